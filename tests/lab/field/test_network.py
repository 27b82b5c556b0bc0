"""The network of a running cluster changes, and no VM is disturbed."""

from __future__ import annotations

import time
from itertools import pairwise
from threading import Event, Thread

import pytest

from tests.lab.harness.cluster import Cluster

pytestmark = [pytest.mark.lab("field"), pytest.mark.number(3)]

LOOK_SECONDS = 1.0
MTUS = (1500, 1400)
# The time of the change, from systemd's own log entry, because systemd-run creates the unit.
CHANGED = "journalctl --output=short-unix --since=@{since:.0f} --unit=cairn-network-apply | grep -m1 Started"


class Watch(Thread):
    """Record when the cluster is healthy and when it has no quorum, until `done` is set."""

    def __init__(self, cluster: Cluster) -> None:
        """Start the thread."""
        super().__init__(daemon=True)
        self.cluster = cluster
        self.healthy: list[float] = []
        self.lost: list[float] = []
        self.done = Event()
        self.start()

    def run(self) -> None:
        """Check the cluster repeatedly."""
        while not self.done.wait(LOOK_SECONDS):
            now = time.time()
            if not self.cluster.ill():
                self.healthy.append(now)
            found = self.cluster.crm_mon().find(".//current_dc")
            if found is not None and found.get("with_quorum") == "false":
                self.lost.append(now)


def test_a_new_mtu_reaches_one_node_after_another_and_keeps_the_quorum(healthy, site, record_property):
    network = site.tree["nodes"]["vars"]["network_storage"]
    now = int(healthy.ask(f"cat /sys/class/net/{network['interface']}/mtu"))
    network["mtu"] = next(mtu for mtu in MTUS if mtu != now)
    clock, watch = time.time(), Watch(healthy)
    try:
        figure = site.undisturbed(lambda: site.succeed("site", "--skip-tags=manager"))
    finally:
        watch.done.set()
        watch.join()
    record_property("the MTU of the storage network is changed", figure)
    logs = {name: healthy.run(name, CHANGED.format(since=clock)) for name in healthy.nodes}
    changes = sorted((float(line.split()[0]), name) for name, line in logs.items())
    for (before, one), (after, other) in pairwise(changes):
        between = [moment for moment in watch.healthy if before < moment < after]
        assert between, f"{other} changed {after - before:.1f} s after {one}, before the cluster was healthy again"
    assert not watch.lost, f"no quorum for about {len(watch.lost) * LOOK_SECONDS:.0f} s"
