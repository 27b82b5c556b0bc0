"""Faults at random, beside migrations and backups.

SEED repeats a run, FAULTS is the number of faults, and EPISODE the episode to begin with.
"""

from __future__ import annotations

import itertools
import os
import secrets
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import replace
from functools import partial as bind

import pytest

from tests.lab.harness import partial
from tests.lab.harness.basics import play, wait
from tests.lab.harness.drawing import draw, excused
from tests.lab.harness.locks import returned
from tests.lab.harness.repository import FOLDER, PORT, Repository
from tests.lab.harness.sampler import ran_twice

SEED = int(os.environ.get("SEED") or secrets.randbelow(10**6))
FAULTS, FIRST = int(os.environ.get("FAULTS") or 100), int(os.environ.get("EPISODE") or 1)
HEAL_SECONDS = 300
# Unlike the server of the other suites, it outlasts the reboots of its node.
SERVER = f"""[Service]
ExecStart=restic-rest-server --path {FOLDER}-kept --listen :{PORT} --no-auth
[Install]
WantedBy=multi-user.target
"""
INSTALL = """cat > /etc/systemd/system/cairn-backup-test.service
command -v restic-rest-server || {
    apt-get update -qq; apt-get install -y -qq --no-install-recommends restic-rest-server
}
systemctl daemon-reload && systemctl enable --now cairn-backup-test && sync
"""

pytestmark = [pytest.mark.lab("faults"), pytest.mark.timeout(3600 + FAULTS * HEAL_SECONDS)]


@contextmanager
def power(cluster, name):
    """A node and its BMC have no power."""
    cluster.kill_bmc(name)
    cluster.kill(name)
    yield
    cluster.start(name)


@contextmanager
def killed(cluster, name, unit):
    """A daemon crashes, and nobody but systemd starts it again."""
    cluster.on(name, f"systemctl kill --kill-whom=main --signal=KILL '{unit}'")
    yield


def switch(cluster):
    """No node reaches another."""
    return partial.dropped(cluster, list(itertools.permutations(cluster.nodes, 2)), storage_only=False)


def management_link(cluster, name):
    """A node reaches the others only in the storage network."""
    own = ", ".join(node.address.partition("/")[0] for node in cluster.nodes.values())
    return partial.bad_link(cluster, name, f"ip daddr {{ {own} }}", storage_only=False)


INJECT = {
    "power": power,
    "silent": bind(partial.bad_link, storage_only=False),
    "storage_link": partial.bad_link,
    "deaf": partial.deaf,
    "mtu": partial.small_mtu,
    "pair": partial.pair_cut,
    "pair_storage": bind(partial.pair_cut, storage_only=True),
    "one_way": partial.one_way,
    "management_link": management_link,
    "switch": switch,
    "frozen_osd": bind(partial.frozen, daemon="osd"),
    "hanging_disk": partial.hanging_disk,
    "killed_osd": bind(killed, unit="ceph-osd@*"),
    "frozen_monitor": bind(partial.frozen, daemon="mon"),
    "killed_libvirtd": bind(killed, unit="libvirtd"),
}


def inject(cluster, fault, start):
    """Let a fault last for its time. Return it with the times that it really had, because SSH may be slow."""
    time.sleep(max(0, start + fault.start - time.monotonic()))
    begin = time.monotonic()
    with INJECT[fault.kind](cluster, *fault.nodes):
        time.sleep(max(0, begin + fault.seconds - time.monotonic()))
    return replace(fault, start=begin - start, seconds=time.monotonic() - begin)


def restarts(cluster, guest, start):
    """Return the nodes that a guest was on, for each time that it has restarted."""
    acks = cluster.acks.of[guest]
    last = [old for old, new in itertools.pairwise(acks) if old.record.run != new.record.run and new.time > start]
    seen = cluster.sampler.seen[guest]
    return [[one.nodes for one in seen if one.time <= ack.time and one.nodes][-1] for ack in last]


def harm(cluster, start, nodes):
    """Return what has happened to the guests that must not have. The VMs of `nodes` may have restarted."""
    wrong = []
    for guest in cluster.guests:
        found = cluster.lost(guest) + cluster.acks.together(guest, start)
        found += returned(cluster.locks.of[guest], start)
        # The old copy on a node that is cut off may still use its processor, but neither writes nor is reached.
        found += ran_twice([one._replace(running=one.running - nodes) for one in cluster.sampler.seen[guest]], start)
        needless = [homes for homes in restarts(cluster, guest, start) if not homes & nodes]
        found += [f"was restarted on {' or '.join(homes)} without need" for homes in needless]
        wrong += [f"{guest} {problem}" for problem in found]
    return wrong


def live_through(site, episode):
    """Run an episode. Return its faults as they were, and which of the two playbooks have succeeded."""
    cluster, start = site.cluster, time.monotonic()
    # The playbooks may fail. They would wait for each other's lock, and a node that is cut off would keep it.
    options = ("-e", "cluster_lock=false migrate_timeout=120 backup_timeout=120")
    with ThreadPoolExecutor(len(episode.faults) + 2) as pool:
        runs = {
            verb: pool.submit(play, site.path, f"vm/{verb}", *options, "-e", f"vms={guest}")
            for verb, guest in {"migrate": episode.migrates, "backup": episode.backs_up}.items()
        }
        faults = list(pool.map(lambda fault: inject(cluster, fault, start), episode.faults))
    return faults, [verb for verb, run in runs.items() if not run.result().status]


@pytest.fixture
def repository(site):
    first = next(iter(site.hosts))
    site.cluster.run(first, INSTALL, stdin=SERVER.encode(), seconds=600)
    yield Repository(site)
    remove = f"rm -r /etc/systemd/system/cairn-backup-test.service {FOLDER}-kept"
    site.cluster.on(first, f"systemctl disable --now cairn-backup-test; {remove}; systemctl daemon-reload")


def test_faults_at_random(site, cluster, repository, record_property):
    record_property("seed", SEED)
    cluster.install_witness()
    wait(cluster.ill, HEAL_SECONDS)
    site.save()
    done = []
    episodes = draw(SEED, FAULTS, list(cluster.nodes), list(cluster.guests))
    for number, episode in list(enumerate(episodes, 1))[FIRST - 1 :]:
        print(f"\nSEED={SEED} EPISODE={number} at {time.strftime('%T')}: {episode}", flush=True)
        start, runs = time.monotonic(), cluster.runs()
        faults, succeeded = live_through(site, episode)
        healed = wait(lambda: cluster.ill() or cluster.failures(), HEAL_SECONDS)
        assert harm(cluster, start, excused(faults)) == [], f"SEED={SEED} EPISODE={number}: {episode}"
        print(f"Passed; healthy after {healed:.0f} s, restarted: {cluster.restarted(runs)}, succeeded: {succeeded}")
        done += succeeded
    site.succeed("vm/backup", vms=",".join(cluster.guests))
    repository.restic("check", "--no-lock", "--read-data")
    record_property("faults", f"{FAULTS}, with {done.count('migrate')} migrations and {done.count('backup')} backups")
