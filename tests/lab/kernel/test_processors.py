"""Check that guests move between processors of different generations, in both directions."""

from __future__ import annotations

import re

import pytest

from tests.lab.harness.basics import wait
from tests.lab.harness.cluster import Cluster

pytestmark = [pytest.mark.lab("kernel", guests="guests", slow=4), pytest.mark.timeout(4 * 3600)]

SECONDS = 1800.0
FEATURES = "virsh domcapabilities | virsh hypervisor-cpu-baseline --features /dev/stdin | grep require"


def features(cluster: Cluster, node: str) -> set[str]:
    """Return the features of the processor that a node can give to its guests."""
    return set(re.findall(r"name='(\S+)'", cluster.run(node, FEATURES)))


def test_a_guest_moves_everywhere_and_back(cluster, play):
    assert "avx2" in features(cluster, "eta")
    assert "avx2" not in features(cluster, "iota")
    cluster.install_witness()
    wait(cluster.ill, SECONDS)
    guest = next(iter(cluster.guests))
    home, run = cluster.holder(guest), cluster.acks.runs(guest)
    others = [node for node in cluster.nodes if node != home]
    for node in (*others, *reversed(others[:-1]), home):
        play("vm/migrate", vms=guest, to=node)
        assert cluster.holder(guest) == node
    assert cluster.acks.runs(guest) == run, f"{guest} was restarted"
