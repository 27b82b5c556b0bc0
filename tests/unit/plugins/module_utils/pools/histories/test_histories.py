"""The rules of mirrored pools in seeded histories of a simulated cluster.

In each history, no stale copy is used or overwrites the other, no two QEMUs write, and the cluster heals by itself
unless its last current copy is destroyed. A failure prints the seed and the history. HISTORIES=50 in the environment
runs 50 times as many.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Callable
from pathlib import Path
from types import ModuleType
from unittest.mock import patch

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.pools import mirrored
from ansible_collections.cairn.hci.plugins.module_utils.pools.mirrored import custody, rules

from .cluster import Cluster

SCALE = int(os.environ.get("HISTORIES", "1"))
OUTAGES = ("link", "link", "store", "no majority", "all links")
LOSSES = ("power", "power", "power cut", "reboot", "lying fence")
DISKS = ("disk", "disk", "dead disk")
WORK = ("migrate", "migrate", "rest", "move", "job")
History = Callable[[Cluster], None]


def mix(cluster: Cluster, *groups: tuple[str, ...]) -> None:
    """One fault of each group, overlapping."""
    random = cluster.random
    span = random.choice((3, 10, 25))
    cluster.play([(random.uniform(0, span), random.choice(kinds), random.uniform(0, span)) for kinds in groups])


def outages(cluster: Cluster) -> None:
    """What passes by itself restarts nothing."""
    mix(cluster, *[OUTAGES] * cluster.random.randint(1, 4))
    cluster.require(not cluster.starts, "an outage restarts the VM")


def second_lost(cluster: Cluster) -> None:
    """The VM waits only until DRBD has noticed, and the handler has written."""
    cluster.lateness = 0
    cluster.play([(1, cluster.random.choice(("second's link", "second's power")), 20)])
    cluster.require(not cluster.starts and cluster.longest_wait < 10, "the VM waits for its second node")


def losses(cluster: Cluster) -> None:
    mix(cluster, OUTAGES, OUTAGES, LOSSES, LOSSES + WORK)


def disks(cluster: Cluster) -> None:
    mix(cluster, DISKS, LOSSES, OUTAGES, DISKS + OUTAGES + WORK)


def work(cluster: Cluster) -> None:
    mix(cluster, WORK, WORK, OUTAGES, WORK + LOSSES)


def anything(cluster: Cluster) -> None:
    mix(cluster, *[OUTAGES + LOSSES + DISKS + WORK] * cluster.random.randint(2, 9))


HISTORIES = {outages: 300, second_lost: 50, losses: 600, disks: 600, work: 600, anything: 850}


@pytest.mark.parametrize("history", HISTORIES)
def test_histories(history: History) -> None:
    for seed in range(SCALE * HISTORIES[history]):
        history(Cluster(rules, custody, f"{history.__name__} {seed}"))
