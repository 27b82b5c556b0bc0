"""OSDs run in storage VMs. Guests survive power cuts and reboots of nodes, and crashes of storage VMs."""

from __future__ import annotations

import json
import time

import pytest

from tests.lab.harness.basics import wait
from tests.lab.harness.cluster import Cluster
from tests.lab.passthrough_smoke.test_storage_vms import check_storage_vm

pytestmark = [pytest.mark.lab("passthrough", guests="guests", slow=4), pytest.mark.timeout(4 * 3600)]

# An emulated node and its storage VM take about ten minutes to boot before Ceph is healthy again.
WHOLE_SECONDS = 3600.0
# The time until the others report an OSD down (osd_heartbeat_grace is 20 s), with a margin for slow processors.
NOTICE_SECONDS = 300.0
# Ceph's default of mon_clock_drift_allowed, and twice mon_timecheck_interval.
CLOCK_DRIFT, CLOCK_SECONDS = 0.05, 600.0


@pytest.fixture
def cluster(cluster):
    """It is healthy, and its guest writes records."""
    cluster.install_witness()
    wait(cluster.ill, WHOLE_SECONDS)
    return cluster


def osds_down(cluster: Cluster) -> int:
    """Return how many OSDs are down according to Ceph."""
    status = json.loads(cluster.ask("timeout 60 ceph osd stat -f json") or '{"num_osds": 0, "num_up_osds": 0}')
    return int(status["num_osds"]) - int(status["num_up_osds"])


def clocks_apart(cluster: Cluster) -> list[str]:
    """Return the monitors whose clocks differ too much from the leader's. The lab has no time server."""
    status = json.loads(cluster.ask("timeout 60 ceph time-sync-status -f json") or "{}")
    skews = {name: entry["skew"] for name, entry in status.get("time_skew_status", {}).items()}
    unknown = [f"{name}: no clock" for name in cluster.nodes if name not in skews]
    return unknown + [f"{name}: {skew:.3f} s" for name, skew in skews.items() if abs(skew) > CLOCK_DRIFT]


def boots(cluster: Cluster) -> list[str]:
    """Return the boot ID of each node; empty if it does not answer."""
    return [str(cluster.on(name, "cat /proc/sys/kernel/random/boot_id").stdout.decode()) for name in cluster.nodes]


@pytest.mark.parametrize(("vm", "node"), [("store1", "delta"), ("store2", "epsilon"), ("store3", "zeta")])
def test_an_osd_runs_in_each_storage_vm_on_the_disk_of_its_node(host, vm, node):
    check_storage_vm(host, vm, node)


def test_a_guest_writes_on_without_a_node_which_rejoins_by_itself(cluster, record_property):
    guest = next(iter(cluster.guests))
    lost = next(name for name in cluster.nodes if name != cluster.holder(guest))
    run, start = cluster.acks.runs(guest), time.monotonic()
    cluster.kill(lost)
    wait(lambda: [] if osds_down(cluster) else [f"no OSD of {lost} is down"], NOTICE_SECONDS)
    noticed = time.monotonic()
    wait(lambda: [] if cluster.acks.since(guest, noticed) else [f"{guest} does not write"], NOTICE_SECONDS)
    stall = cluster.acks.stall(guest, start, time.monotonic())
    record_property("a guest waits after the loss of a node", f"{stall:.1f} s")
    cluster.start(lost)
    wait(cluster.ill, WHOLE_SECONDS)
    assert cluster.acks.runs(guest) == run
    assert cluster.lost(guest) == []


def test_a_storage_vm_whose_kernel_panics_starts_again(cluster, host, record_property):
    guest = next(iter(cluster.guests))
    run, start = cluster.acks.runs(guest), time.monotonic()
    # One second later, so that this command can finish.
    panic = "sudo systemd-run --on-active=1 sh -c 'echo c > /proc/sysrq-trigger'"
    host("store1").check_output(panic)
    wait(lambda: [] if osds_down(cluster) else ["the OSD of store1 is not down"], NOTICE_SECONDS)
    wait(cluster.ill, WHOLE_SECONDS)
    record_property("healthy after the panic of a storage VM", f"{time.monotonic() - start:.0f} s")
    assert cluster.acks.runs(guest) == run
    assert cluster.lost(guest) == []


def test_all_is_back_by_itself_when_all_nodes_restart(cluster, record_property):
    before, start = boots(cluster), time.monotonic()
    for name in cluster.nodes:
        cluster.on(name, "systemctl reboot")
    wait(
        lambda: [
            f"{name} has not restarted"
            for name, old, new in zip(cluster.nodes, before, boots(cluster), strict=True)
            if new in ("", old)
        ],
        WHOLE_SECONDS,
    )
    wait(cluster.ill, WHOLE_SECONDS)
    record_property("healthy after a reboot of all nodes", f"{time.monotonic() - start:.0f} s")
    wait(lambda: clocks_apart(cluster), CLOCK_SECONDS)
    assert [problem for guest in cluster.guests for problem in cluster.lost(guest)] == []
