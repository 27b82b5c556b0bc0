"""Change the MTU of a running cluster's storage network, and check that no VM is disturbed.

    python tests/faults/field_network.py INVENTORY

The guests are watched as in run.py while site.yml runs with the edited inventory, INVENTORY-edited. The cluster must be
healthy again before the next node changes, must never lose its quorum, and no guest may restart.
"""

from __future__ import annotations

import sys
import time
from itertools import pairwise
from pathlib import Path
from threading import Event, Thread
from typing import Any

from edited import Site

from tests.lab.harness.basics import wait
from tests.lab.harness.cluster import Cluster
from tests.lab.harness.sampler import ran_twice

HEALTHY_SECONDS = 600.0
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


def edited(cluster: Cluster, tree: Any) -> Any:
    """Return the inventory with a different MTU for the storage network."""
    network = tree["nodes"]["vars"]["network_storage"]
    now = int(cluster.ask(f"cat /sys/class/net/{network['interface']}/mtu"))
    network["mtu"] = next(mtu for mtu in MTUS if mtu != now)
    return tree


def wrong(cluster: Cluster, watch: Watch, changes: list[tuple[float, str]], runs: dict[str, str]) -> list[str]:
    """Return the problems."""
    found = [f"only {len(changes)} of {len(cluster.nodes)} nodes changed"] if len(changes) < len(cluster.nodes) else []
    for (before, one), (after, other) in pairwise(changes):
        if not any(before < moment < after for moment in watch.healthy):
            found.append(f"{other} changed {after - before:.1f} s after {one}, before the cluster was healthy again")
    found += [f"no quorum for about {len(watch.lost) * LOOK_SECONDS:.0f} s"] if watch.lost else []
    return found + cluster.harmed(runs)


def main(inventory: Path) -> int:
    """Change the MTU; return 1 if there are problems."""
    with Cluster(inventory) as cluster:
        cluster.install_witness()
        wait(cluster.ill, HEALTHY_SECONDS)
        runs = cluster.runs()
        site = Site(inventory)
        tree, clock, start = edited(cluster, site.tree()), time.time(), time.monotonic()
        watch = Watch(cluster)
        done = site.play(tree)
        seconds = time.monotonic() - start
        watch.done.set()
        watch.join()
        logs = {name: cluster.on(name, CHANGED.format(since=clock)).stdout.decode().split() for name in cluster.nodes}
        changes = sorted((float(words[0]), name) for name, words in logs.items() if words)
        problems = wrong(cluster, watch, changes, runs)
        problems += [f"{guest} {one}" for guest in runs for one in ran_twice(cluster.sampler.seen[guest], start)]
        stall = max(cluster.acks.stall(guest, start, start + seconds) for guest in cluster.guests)
    problems += ["site.yml failed"] if done.status else []
    print("\n".join(f"{moment - clock:6.1f} s  {name} changed its network" for moment, name in changes))
    print(f"{seconds:6.1f} s  site.yml finished; guests waited at most {stall:.1f} s for their disks")
    print("\n".join([*(f"  ! {problem}" for problem in problems), "FAIL" if problems else "ok"]))
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]).resolve()))
