"""Upgrades while the guests write records: from our last release, and from Debian 12 to 13.

SEED repeats the moments at which the last test kills the playbook.
"""

from __future__ import annotations

import json
import math
import os
import random
import signal
import time
from contextlib import contextmanager

import pytest

from tests.lab.harness import basics
from tests.lab.harness.basics import expect_no_change, start, wait
from tests.lab.harness.cluster import Cluster
from tests.unit.last_release import chosen_release

pytestmark = [
    pytest.mark.lab("upgrade", start="stock", slow=2),
    pytest.mark.story,
    pytest.mark.long,
    pytest.mark.timeout(3 * 3600),
]

# Seconds between two records. At the usual rate, emulated guests leave dpkg little of two processors.
PERIOD = 1.0
LONG = 1800
# About the seconds that a node takes.
LATEST = 400
# What 0.1.0 needed in a lab.
KEY = "{{ lookup('file', ansible_ssh_private_key_file ~ '.pub') }}"
OLD_VARIABLES = json.dumps({"vm_ssh_keys": [KEY], "ha_storage_fencing": "alone"})


def releases(cluster: Cluster) -> list[str]:
    """Return the number of Debian's release on each node; empty if it doesn't answer."""
    return [cluster.on(node, "cut -d. -f1 /etc/debian_version").stdout.decode().strip() for node in cluster.nodes]


@contextmanager
def witnessed(cluster: Cluster, record_property):
    """Fail if a guest restarts, runs twice or loses a record meanwhile."""
    cluster.install_witness(PERIOD)
    since, runs = time.monotonic(), cluster.runs()
    yield
    wait(cluster.ill, 300)
    stall = max(cluster.acks.stall(guest, since, time.monotonic()) for guest in runs)
    assert cluster.harmed(runs) == []
    assert [f"{guest} {one}" for guest in runs for one in cluster.acks.together(guest, since)] == []
    records = sum(len(cluster.acks.since(guest, since)) for guest in runs)
    record_property("records lost", f"0 of {records}; longest stall {stall:.1f} s")


@pytest.mark.number(201)
def test_the_last_release_builds_a_cluster_on_debian_12(lab, tmp_path):
    clone = chosen_release().unpack(tmp_path)
    assert not basics.play(lab.inventory, "site", "-e", OLD_VARIABLES, clone=clone).status


@pytest.mark.number(202)
def test_this_release_takes_the_cluster_over(cluster, lab, play, record_property):
    with witnessed(cluster, record_property):
        play("site", "-e", OLD_VARIABLES)
        expect_no_change(lab.inventory, "site", "-e", OLD_VARIABLES)
        play("site")


def test_the_vms_restart_with_the_hardware_that_migrates_to_debian_13(cluster, play):
    play("site", vm_hardware=3, vm_restart="allowed")
    assert [vm for vm, node in cluster.homes().items() if "<topology" in cluster.run(node, f"virsh dumpxml {vm}")] == []


@pytest.mark.number(203)
def test_obstacles_on_the_last_nodes_are_found_first_and_check_mode_changes_nothing(cluster, site, play):
    source = "/etc/apt/sources.list.d/vendor.list"
    cluster.run("node2", "apt-mark hold corosync")
    cluster.run("node3", f"echo deb file:/opt/vendor bookworm main > {source}")
    done = site.play("upgrade", no_return=True)
    cluster.run("node2", "apt-mark unhold corosync")
    cluster.run("node3", f"rm {source}")
    assert done.status
    assert "apt-mark unhold corosync" in done.text
    assert "/opt/vendor" in done.text

    assert "To upgrade now: node1." in play("upgrade", "--check")
    assert [node for node in cluster.nodes if cluster.succeeds(node, "grep -r trixie /etc/apt/sources*")] == []
    assert set(releases(cluster)) == {"12"}


@pytest.mark.number(204)
def test_without_consent_one_node_is_upgraded_despite_a_power_cut_in_dpkg(cluster, lab, play, record_property):
    half = "dpkg-query -Wf '${Version}' librados2 | grep -q ^18"
    with witnessed(cluster, record_property):
        run = start(lab.inventory, "upgrade")
        packed = ["Ceph 18 is not unpacked"]
        wait(lambda: packed if run.poll() is None and not cluster.succeeds("node1", half) else [], LONG)
        assert cluster.succeeds("node1", "test -e /var/lib/cairn/upgrade/unfinished"), "dpkg is not at work"
        cluster.kill("node1")
        run.wait()
        cluster.start("node1")
        text = play("upgrade")
        assert "no_return=true" in text, "the point of no return is not announced"
        assert releases(cluster) == ["13", "12", "12"]
        assert "interrupted package installation" not in text, "the node returned before dpkg had finished"


@pytest.mark.number(205)
def test_the_upgraded_node_goes_back_to_debian_12(cluster, lab, play, record_property):
    with witnessed(cluster, record_property):
        play("drain", node="node1")
        cluster.on("node1", "systemctl poweroff")
        cluster.wait_off("node1")
        lab("reinstall", "node1")
        play("replace_node", node="node1")
        assert set(releases(cluster)) == {"12"}


def interrupt(cluster: Cluster, upgraded: int, seconds: int) -> None:
    """Kill upgrade.yml some seconds after a number of nodes has been upgraded, and at the latest with the next node."""
    run = start(cluster.inventory, "upgrade", "-e", "no_return=true")

    def await_nodes(number: int, end: float = math.inf) -> None:
        while run.poll() is None and releases(cluster).count("13") < number and (left := end - time.monotonic()) > 0:
            time.sleep(min(10, left))

    try:
        # Otherwise, all moments would hit the first node on a slow machine, or come too late on a fast one.
        await_nodes(upgraded)
        await_nodes(upgraded + 1, time.monotonic() + seconds)
        assert run.poll() is None, "upgrade.yml has ended by itself"
    finally:
        if run.poll() is None:
            os.killpg(run.pid, signal.SIGKILL)
            run.wait()
    wait(lambda: [] if all(releases(cluster)) else ["a node does not answer"], LONG)


@pytest.mark.number(206)
def test_all_nodes_are_upgraded_although_the_controller_is_killed_three_times(cluster, lab, play, record_property):
    seed = int(os.environ.get("SEED", random.randrange(1000)))
    print(f"SEED={seed}")
    with witnessed(cluster, record_property):
        since = time.monotonic()
        for upgraded, seconds in enumerate(random.Random(seed).sample(range(30, LATEST), 3)):
            interrupt(cluster, upgraded, seconds)
        play("upgrade", no_return=True)
        minutes = (time.monotonic() - since) / 60 / len(cluster.nodes)
        record_property("upgrade from Debian 12 to 13, per node", f"{minutes:.1f} min")
        assert set(releases(cluster)) == {"13"}
        dump = json.loads(cluster.ask("ceph osd dump -f json"))
        assert dump["require_osd_release"] == "reef"
        assert not dump["crush_node_flags"]
        expect_no_change(lab.inventory, "upgrade")
