"""Pacemaker clusters: of any size, built from inventories for its own scheduler, and one in memory."""

from __future__ import annotations

import copy
from collections.abc import Callable, Iterable
from functools import partial
from pathlib import Path
from typing import Any
from xml.etree import ElementTree as ET

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cib_vms, cli, migration, moves
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import node as pacemaker_node

from .simulator import Cluster, simulated

Build = Callable[..., Cluster]
Show = Callable[[Cluster], ET.Element]
NODES = ("node1", "node2", "node3")
VMS = {"web1": "node1", "web2": "node2", "db1": "node2"}


def cib(
    vms: Iterable[str], *, memory: int = 1024, only: dict[str, list[str]] | None = None, older: str | None = None
) -> ET.Element:
    """Three nodes of 4096 MiB and 8 vcpus, and these VMs, which can't move to the node `older` while they run."""
    root = ET.Element("cib", {"have-quorum": "1", "dc-uuid": "1"})
    configuration = ET.SubElement(root, "configuration")
    entries, resources, constraints = (
        ET.SubElement(configuration, name) for name in ("nodes", "resources", "constraints")
    )
    for number, name in enumerate(NODES, 1):
        text = (
            f'<node id="{number}" uname="{name}"><utilization id="u{number}">'
            f'<nvpair id="m{number}" name="memory" value="4096"/>'
            f'<nvpair id="v{number}" name="vcpus" value="8"/></utilization></node>'
        )
        entries.append(ET.fromstring(text))
    for name in vms:
        text = (
            f'<primitive id="vm-{name}"><utilization id="u-{name}">'
            f'<nvpair id="m-{name}" name="memory" value="{memory}"/>'
            f'<nvpair id="v-{name}" name="vcpus" value="1"/></utilization></primitive>'
        )
        resources.append(ET.fromstring(text))
    for name, nodes in (only or {}).items():
        expressions = "".join(f'<expression attribute="#uname" operation="ne" value="{node}"/>' for node in nodes)
        rule = f'<rule score="-INFINITY">{expressions}</rule>'
        text = f'<rsc_location id="cairn-nodes-{name}" rsc="vm-{name}">{rule}</rsc_location>'
        constraints.append(ET.fromstring(text))
    constraints.extend(cib_vms.closed([{"name": name, "closed": {older}} for name in vms if older]))
    return root


def resource(node: str | None, **changes: Any) -> dict[str, Any]:
    """A VM as crm_mon shows it."""
    role = "Started" if node else "Stopped"
    plain = {"agent": "ocf:cairn:vm", "target_role": "Started", "blocked": False, "pending": None}
    return {"role": role, "nodes": [node] if node else [], **plain, **changes}


class Pacemaker:
    """Answers and records what the modules do; `would` has where crm_simulate would place VMs."""

    def __init__(self) -> None:
        self.vms: dict[str, str | None] = dict(VMS)
        self.cib = cib(self.vms)
        self.offline: set[str] = set()
        self.would: dict[str, str | None] = {}
        self.patches = 0
        # Why libvirt does not answer, on all nodes.
        self.silent = ""
        # The nodes that lack features of all VMs' CPUs, without Pacemaker knowing.
        self.older: set[str] = set()

    def nodes(self, _shown: object) -> dict[str, Any]:
        standby = {name for name in NODES if moves.attributes(self.cib, name).get("standby") == "on"}
        return {name: {"online": name not in self.offline, "standby": name in standby} for name in NODES}

    def patch(self, _before: ET.Element, after: ET.Element) -> None:
        self.cib = after
        self.patches += 1

    def resources(self, shown: object) -> dict[str, Any]:
        now = self.vms if shown is None else self.vms | self.would
        return {f"vm-{name}": resource(node) for name, node in now.items()}

    def failing_moves(self, moving: dict[str, tuple[str, str]]) -> dict[str, str]:
        return {vm: f"{vm} can't go from {home} to {to}." for vm, (home, to) in moving.items() if to in self.older}

    def constraints(self) -> dict[str, tuple[str | None, ...]]:
        """The constraints that pull VMs."""
        found = self.cib.iterfind("configuration/constraints/rsc_location[@score]")
        return {one.get("id", ""): (one.get("rsc"), one.get("node"), one.get("score")) for one in found}


@pytest.fixture
def pacemaker(monkeypatch: pytest.MonkeyPatch) -> Pacemaker:
    """Replaces the real Pacemaker; Ceph can do without any node, and all domains are managed by Pacemaker."""
    fake = Pacemaker()
    replaced: dict[str, Callable[..., Any]] = {
        "wait_ready": lambda _seconds: None,
        "query": lambda: copy.deepcopy(fake.cib),
        "monitor": lambda: None,
        "simulate": lambda made: made,
        "nodes": fake.nodes,
        "resources": fake.resources,
        "patch": fake.patch,
    }
    for name, function in replaced.items():
        monkeypatch.setattr(cli, name, function)
    monkeypatch.setattr(pacemaker_node.ClusterNodes, "storage_blockers", lambda _self, _down: iter(()))
    monkeypatch.setattr(pacemaker_node.ClusterNodes, "domains", lambda _self, _node: {})
    for module in (pacemaker_node, migration):
        monkeypatch.setattr(module, "silent_nodes", lambda nodes: {node: fake.silent for node in nodes if fake.silent})
        monkeypatch.setattr(module, "failing_moves", fake.failing_moves)
    return fake


@pytest.fixture
def build(tmp_path: Path) -> Build:
    """Build a cluster: `build({"web1": {"vm_memory": gib(2)}}, nodes=3, room=8)`."""
    return partial(simulated, tmp_path)


@pytest.fixture
def show(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Show:
    """Let Pacemaker's tools work on a cluster; return what crm_mon shows."""
    monkeypatch.setenv("PATH", "/usr/sbin", prepend=":")

    def shown(cluster: Cluster) -> ET.Element:
        ET.ElementTree(cluster.cib).write(tmp_path / "live.xml")
        monkeypatch.setenv("CIB_file", str(tmp_path / "live.xml"))
        monkeypatch.setattr(cli, "SETTINGS", str(tmp_path))
        return cli.monitor()

    return shown
