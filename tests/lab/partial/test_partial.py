"""Faults between dead and alive end by themselves, and the status names their cause."""

from __future__ import annotations

import json
import os
import re
import time
from contextlib import ExitStack
from typing import NamedTuple

import pytest

from tests.lab.harness import partial
from tests.lab.harness.basics import wait
from tests.lab.harness.partial import step
from tests.lab.harness.scenarios import Guests, Scenario, Step
from tests.lab.harness.trial import HEALTHY_SECONDS, survive

pytestmark = pytest.mark.lab("faults")

SATURATED_SECONDS = int(os.environ.get("SECONDS_SATURATED", "600"))
PAIRS = [("busy", "second"), ("busy", "third"), ("second", "third")]
LOSES = r"link of {busy} \(eno2\) loses "


class Case(NamedTuple):
    """A fault, a pattern for the status, and the seconds that the VMs which keep running may wait for their disks."""

    fault: Step
    says: str
    waits: float
    hold: float = 20
    guests: Guests = Guests.STAY


CASES = {
    "frozen_osd": Case((step(partial.frozen, daemon="osd"), "busy"), r"osd.\d on {busy} is frozen", 10),
    "hanging_disk": Case((step(partial.hanging_disk), "second"), r"/dev/loop\d+ of osd.\d on {second} hangs", 12),
    "frozen_monitor": Case((step(partial.frozen, daemon="mon"), "leader"), "monitor on {leader} is frozen", 10),
    **{
        f"pair_{links}_{one}_{other}": Case(
            (step(partial.pair_cut, storage_only=links == "storage"), one, other),
            rf"storage network loses all packets between(?:(?: and)? (?:{{{one}}}|{{{other}}}) \(eno2\))+\.",
            waits=30,
            hold=45,
            guests=guests,
        )
        for links, guests in {"storage": Guests.STAY, "all": Guests.ANY}.items()
        for one, other in PAIRS
    },
    "one_way": Case((step(partial.one_way), "busy", "third"), r"all packets from {busy} \(eno2\) to {third}", 15),
    "mtu": Case((step(partial.small_mtu), "busy"), f"{LOSES}packets as large as the MTU of 1500", 15, 40, Guests.MOVE),
    "deaf": Case((step(partial.deaf), "busy"), f"{LOSES}all packets, in what it receives", 15, 40, Guests.MOVE),
    "storage_pause": Case((step(partial.bad_link), "busy"), rf"{LOSES}all packets\.", 20, hold=8),
}


@pytest.mark.parametrize("name", CASES)
def test_a_partial_fault_ends_by_itself(cluster, play, name, record_property):
    case, repair = CASES[name], (lambda _cluster: cluster.repairs.close(),)
    trial = survive(cluster, Scenario(name, name, (case.fault,), case.guests, case.hold, heal=(repair,), within=60))
    restarted = cluster.restarted(trial.runs)
    kept = [guest for guest in cluster.guests if guest not in restarted]
    stall = max(cluster.acks.stall(guest, trial.start, time.monotonic()) for guest in kept)
    record_property(f"disks wait in `{name}`", f"{stall:.1f} s")
    assert re.search(case.says.format(**{word: names[0] for word, names in trial.targets.items()}), play("status"))
    assert stall <= case.waits
    assert len({trial.places[guest] for guest in restarted}) <= 1, "the VMs of two nodes were restarted"
    osds = json.loads(cluster.ask("timeout 25 ceph osd dump -f json"))["osds"]
    assert {osd["primary_affinity"] for osd in osds} == {1}


def test_the_last_copies_stay_up(cluster):
    """With one OSD stopped, a second one that hangs for a while is waited for."""
    first, second, _third = cluster.nodes
    cluster.install_witness()
    wait(cluster.ill, HEALTHY_SECONDS)
    cluster.repairs.callback(cluster.run, first, "systemctl start --all 'ceph-osd@*'")
    cluster.run(first, "systemctl stop 'ceph-osd@*'")
    wait(lambda: [] if 0 in partial.osd_lives(cluster).values() else ["no OSD is down"], HEALTHY_SECONDS)
    before = partial.osd_lives(cluster)
    noticed = "grep -q 'is frozen[^}]*\"until\": null' /run/cairn/causes.json"
    with partial.frozen(cluster, second, "osd"):
        wait(lambda: [] if cluster.succeeds(second, noticed) else ["the frozen OSD is not noticed"], 15)
        assert [partial.osd_lives(cluster) for _look in range(3)] == [before] * 3
    cluster.repairs.close()
    wait(cluster.ill, HEALTHY_SECONDS)


def test_ceph_starts_again_however_often_it_has_found_no_monitor(cluster):
    """Here they give up after a second instead of five minutes. Debian's units stay failed after three times."""
    name, units = list(cluster.nodes)[-1], "'ceph-osd@*' 'ceph-mgr@*'"
    drop_ins = " ".join(f"/run/systemd/system/ceph-{daemon}@.service.d/impatient.conf" for daemon in ("osd", "mgr"))
    text = b'[Service]\nRestartSec=1\nEnvironment="CEPH_ARGS=--client-mount-timeout=1"\n'
    cluster.install_witness()
    wait(cluster.ill, HEALTHY_SECONDS)
    cluster.repairs.callback(cluster.run, name, f"rm {drop_ins} && systemctl daemon-reload")
    cluster.run(name, f"mkdir -p $(dirname {drop_ins}) && tee {drop_ins} && systemctl daemon-reload", stdin=text)
    ways = [(name, receiver) for receiver in cluster.nodes]

    def few() -> list[str]:
        counts = cluster.run(name, f"systemctl show --all -P NRestarts {units}").split()
        return [f"they have started {counts} times"] if min(map(int, counts)) < 5 else []

    # Only new connections of the daemons fail, so the guard keeps the node's VMs.
    with partial.dropped(cluster, ways, "tcp dport { 3300, 6789 } tcp flags syn", storage_only=True):
        cluster.run(name, f"systemctl restart {units}")
        wait(few, 240)
    wait(cluster.ill, HEALTHY_SECONDS)


def saturate(cluster, stack):
    """Load processors, disks and storage links, and keep Ceph copying a pool."""
    first = next(iter(cluster.nodes))
    remove = "ceph osd pool rm load load --yes-i-really-really-mean-it"
    stack.callback(
        cluster.run,
        first,
        f"ceph config set mon mon_allow_pool_delete true && {remove}; ceph config rm mon mon_allow_pool_delete",
    )
    cluster.run(first, "ceph osd pool create load 8 --autoscale-mode=off && ceph osd pool application enable load test")
    cluster.run(first, "rados -p load bench 60 write -b 1M --max-objects 200 --no-cleanup --run-name kept", seconds=120)
    loads = (
        "seq $(nproc) | xargs -P0 -I. sha256sum /dev/zero",
        "dd if=$(ls /var/lib/ceph/osd/*/block) of=/dev/null bs=4M iflag=direct",
        "rados -p load bench 15 write -b 1M -t 16 --run-name $(hostname)",
    )
    for name in cluster.nodes:
        stack.callback(cluster.run, name, "tc qdisc del dev eno2 root")
        cluster.run(name, "tc qdisc add dev eno2 root tbf rate 100mbit burst 128k latency 50ms")
        for load in loads:
            stack.enter_context(partial.running(cluster, name, f"sh -c 'while :; do {load}; done >/dev/null 2>&1'"))
    copy = "ceph osd pool set load size 2; sleep 10; ceph osd pool set load size 3; sleep 30"
    stack.enter_context(partial.running(cluster, first, f"sh -c 'while :; do {copy}; done'"))


@pytest.mark.long
def test_saturation_fences_nobody_and_marks_no_osd_down(cluster, record_property):
    cluster.install_witness()
    wait(cluster.ill, HEALTHY_SECONDS)
    runs, osds, start = cluster.runs(), partial.osd_lives(cluster), time.monotonic()
    boots = {name: cluster.run(name, "cat /proc/sys/kernel/random/boot_id") for name in cluster.nodes}
    states = []
    with ExitStack() as stack:
        saturate(cluster, stack)
        end = time.monotonic() + SATURATED_SECONDS
        while time.monotonic() < end:
            states.append(cluster.ask("timeout 25 ceph pg stat"))
    wait(cluster.ill, HEALTHY_SECONDS)
    stall = max(cluster.acks.stall(guest, start, time.monotonic()) for guest in cluster.guests)
    record_property("disks wait under saturation", f"{stall:.1f} s")
    assert any(re.search("recovering|backfilling", state) for state in states), "Ceph has copied nothing"
    assert partial.osd_lives(cluster) == osds
    assert {name: cluster.run(name, "cat /proc/sys/kernel/random/boot_id") for name in cluster.nodes} == boots
    assert cluster.harmed(runs) == []
