"""A cluster of three nodes that has been recorded."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, cast

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import difference
from cairn.models import Problem, State
from cairn.server.cluster.news.known import Known
from cairn.server.cluster.news.machine import Machine
from cairn.server.cluster.news.pacemaker import Status, understand, with_orders
from cairn.server.cluster.news.watch import Watch
from cairn.server.cluster.picture.assemble import assemble
from cairn.server.cluster.picture.problems import problems

RECORDING = Path(__file__).with_name("healthy.jsonl")
NODE = {
    "network_bridges": {"lan": {"ports": ["eno1"]}},
    "network_storage": {"interface": "eno2", "cidr": "10.77.1.0/24"},
    "libvirt_reserved_memory": "4GiB",
    "ceph_osd_memory": "1GiB",
    "ha_enabled": True,
    "ha_fencing": True,
}
VM = {
    "vm_vcpus": 1,
    "vm_memory": "384MiB",
    "vm_nics": [{"network": "lan"}],
    "vm_state": "present",
    "vm_power": "running",
    "vm_ha": True,
    "vm_apart": [],
    "vm_together": [],
}


class Recording:
    """What nodes have said, and what the manager makes of it."""

    def __init__(self) -> None:
        nodes = {f"node{number}": NODE | {"ansible_host": f"10.77.0.1{number}"} for number in (1, 2, 3)}
        vms = {
            name: VM | {"ansible_host": f"10.77.0.{place}"} for place, name in enumerate(("web1", "web2", "db1"), 101)
        }
        self.watch = Watch(cast(Any, None), cast(Any, None), lambda _other: None)
        self.watch.known = Known({name: Machine(name) for name in nodes}, nodes, vms)
        self.watch.speaker = "node1"
        self.known.machines["node1"].answers = self.known.machines["node1"].pacemaker = True
        for line in RECORDING.read_text(encoding="utf-8").splitlines():
            self.watch.hear(*json.loads(line))
        self.cib(lambda text: text)
        self.last: State | None = None

    @property
    def known(self) -> Known:
        return self.watch.known

    @property
    def pacemaker(self) -> Status:
        assert self.known.pacemaker
        return self.known.pacemaker

    def know(self, **news: Any) -> None:
        """Replace something that is known."""
        self.watch.known = replace(self.known, **news)

    def cib(self, change: Callable[[str], str]) -> None:
        """Change Pacemaker's CIB."""
        self.watch.cib = change(self.watch.cib or "")
        self.know(pacemaker=with_orders(understand(self.watch.cib), **self.watch.orders))

    def record(self, vm: str, **changes: Any) -> None:
        """Change the record of a VM."""
        table = self.pacemaker.table.copy()
        table.set(vm, **changes)
        put, remove = difference(self.pacemaker.table, table)
        self.hear_store(ha=put | dict.fromkeys(remove))

    def hear_store(self, **news: Any) -> None:
        """Hear news about the table of the VMs, or about the reports of the nodes."""
        self.watch.hear("node1", {"at": 1, **news})
        self.know(pacemaker=with_orders(self.pacemaker, **self.watch.orders))

    @property
    def state(self) -> State:
        """The state, after the one that was asked for before."""
        self.last = assemble(self.known.without_outdated(self.watch.speaker), datetime.now(UTC), self.last)
        return self.last

    @property
    def problems(self) -> list[Problem]:
        return problems(self.known.without_outdated(self.watch.speaker), self.state, [])

    @property
    def sentences(self) -> list[str]:
        return [problem.text for problem in self.problems]


@pytest.fixture
def healthy() -> Recording:
    """All is well."""
    return Recording()
