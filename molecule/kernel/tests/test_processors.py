"""Check that guests move between processors of different generations, in both directions."""

from __future__ import annotations

import pytest

from tests.lab.harness.basics import succeed, wait
from tests.lab.harness.cluster import Cluster

# An emulated node takes minutes for everything.
SECONDS = 1800.0


def features(cluster: Cluster, node: str) -> set[str]:
    """Return the features of a node's processor."""
    return set(cluster.on(node, "grep -m 1 ^flags /proc/cpuinfo").stdout.decode().split())


def move(cluster: Cluster, guest: str, node: str) -> float:
    """Migrate a guest, and return the seconds that it took."""
    return succeed(cluster.lab.inventory, "vm/migrate", "-e", f"vms={guest} to={node}").seconds


def test_a_guest_moves_everywhere_and_back(cluster: Cluster, capsys: pytest.CaptureFixture[str]) -> None:
    assert "avx2" in features(cluster, "eta")
    assert "avx2" not in features(cluster, "iota")
    wait(cluster.ill, SECONDS)
    guest = next(iter(cluster.guests))
    home, run = cluster.holder(guest), cluster.acks.runs(guest)
    others = [node for node in cluster.nodes if node != home]
    for node in (*others, *reversed(others[:-1]), home):
        seconds = move(cluster, guest, node)
        assert cluster.holder(guest) == node
        with capsys.disabled():
            print(f"\n{guest} has moved to {node} in {seconds:.0f} s")
    assert cluster.acks.runs(guest) == run, f"{guest} was restarted"
