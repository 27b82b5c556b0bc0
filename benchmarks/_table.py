"""The table and the members of a large cluster, for the benchmarks that need no lab."""

from __future__ import annotations

from collections.abc import Container
from itertools import cycle

from ansible_collections.cairn.hci.plugins.module_utils.cluster.capacity.model import NodeSize
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.members import Members
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import NodeRecord, Record, Table, Terms

GIB = 2**30
TERM = 1


def spread(nodes: list[str], vms: int) -> Table:
    """Return a table whose VMs of 1 to 7 GiB run evenly on the nodes."""
    places = zip(range(vms), cycle(nodes))
    records = {f"vm{n}": Record(Terms((1 + n % 7) * GIB, 2), wanted=True, node=node) for n, node in places}
    return Table(records, dict.fromkeys(nodes, NodeRecord(up=True, term=TERM)), active=True)


def members_without(nodes: list[str], lost: Container[str]) -> Members:
    """Return what Pacemaker says when some nodes are fenced."""
    state = dict.fromkeys(("standby", "maintenance", "unclean", "shutdown"), False)
    shown = {name: state | {"online": name not in lost} for name in nodes}
    return Members(shown, {name: NodeSize(name, 1024 * GIB, 1024, 0, name) for name in nodes})
