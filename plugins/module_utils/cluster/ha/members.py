# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What Pacemaker says about the nodes, as far as VMs depend on it.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from xml.etree.ElementTree import Element

from ...base.resource import Object
from ...base.units import MIB
from ..capacity.model import NodeSize
from ..pacemaker import cli, sleep
from ..pacemaker.cib import node_resource
from ..pacemaker.cib_cluster import DOMAIN, SURVIVE

# What keeps a node that is online from taking VMs, in the order in which it is named.
OBSTACLES = {
    "witness": "a witness",
    "standby": "drained",
    "maintenance": "in maintenance mode",
    "unclean": "to be fenced",
    "shutdown": "shutting down",
    "failed": "without its service cairn-migrate",
}


def why_unusable(node: Object) -> str:
    """Return why a node, as crm_mon shows it, can't take VMs; empty if it can."""
    if not node.get("online"):
        return "offline"
    return next((text for key, text in OBSTACLES.items() if node.get(key)), "")


@dataclass(frozen=True)
class Members:
    """The nodes at one moment, as crm_mon shows them, and what each has for VMs."""

    nodes: Mapping[str, Object]
    sizes: Mapping[str, NodeSize]
    quorum: bool = True
    maintenance: bool = False  # of the whole cluster
    voters: frozenset[str] = frozenset()
    migrations: int = 0  # in which a node takes part at a time; 0 is any number
    # The nodes and the properties of the CIB.
    cib: Element = field(default_factory=lambda: Element("cib"), compare=False, repr=False)
    electing: bool = False  # Without a DC, nobody can tell whether there is a quorum.

    def obstacle(self, name: str) -> str:
        """Return why a node can't take VMs; empty if it can."""
        return why_unusable(self.nodes.get(name, {}))

    def has(self, name: str, state: str) -> bool:
        """Whether a node is online, in standby, and so on."""
        return bool(self.nodes.get(name, {}).get(state))

    def may_act(self, name: str) -> bool:
        """Whether the cluster may start, stop and move the VMs of a node by itself."""
        return self.quorum and not (self.maintenance or self.has(name, "maintenance"))

    def size(self, name: str) -> NodeSize:
        """Return what a node has for VMs in all. One that site.yml has yet to describe has no room."""
        return self.sizes.get(name) or NodeSize(name, 0, 0, 0, name)


def members_of(cib: Element, shown: Element) -> Members:
    """Return the members in a CIB, and in what crm_mon shows. Pure."""
    with_domain, sizes, voters = sleep.cluster_property(cib, SURVIVE) == "domain", {}, set()
    for one in cib.iterfind("configuration/nodes/node"):
        name, pair = one.get("uname", ""), one.find(f"instance_attributes/nvpair[@name='{DOMAIN}']")
        room = {part.get("name"): int(part.get("value", "0")) for part in one.iterfind("utilization/nvpair")}
        domain = name if pair is None else pair.get("value", "")
        sizes[name] = NodeSize(name, room.get("memory", 0) * MIB, room.get("vcpus", 0), 0, domain, 0, with_domain)
        voters |= set() if one.get("type") == "remote" else {name}
    nodes, resources = cli.nodes(shown), cli.resources(shown)
    for name, node in nodes.items():
        own = resources.get(node_resource(name))
        if own and name in own["nodes"] and (own["failed"] or own["blocked"]):
            node["failed"] = True
    quorum = shown.find("summary/current_dc[@present='true'][@with_quorum='true']") is not None
    limit = max(int(sleep.cluster_property(cib, "migration-limit", "0")), 0)
    electing = shown.find("summary/current_dc[@present='false']") is not None
    return Members(nodes, sizes, quorum, cli.in_maintenance(shown), frozenset(voters), limit, cib, electing)


def read_members() -> Members:
    """Ask Pacemaker. Raise NotInstalled if it was never started here, and ResourceError if it doesn't answer."""
    with ThreadPoolExecutor(1) as pool:
        shown = pool.submit(cli.monitor)
        return members_of(cli.sections("crm_config", "nodes"), shown.result())
