"""The networks, security groups and so on that an inventory declares, and who uses each. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.networks import listed
from ansible_collections.cairn.hci.plugins.plugin_utils.guest_networks.groups import ENDS

from cairn.errors import Missing
from cairn.models import NetworkKind, NetworkPart
from cairn.server.inventory.declared import Declared
from cairn.server.inventory.networks.kinds import KINDS, Kind

Options = dict[str, Any]
# The options that name another part: kind -> option -> the kinds that it can name.
LINKS = (NetworkKind.BRIDGE, NetworkKind.BOND, NetworkKind.VLAN)
NAMING: dict[NetworkKind, dict[str, tuple[NetworkKind, ...]]] = {
    NetworkKind.BRIDGE: {"ports": LINKS},
    NetworkKind.VLAN: {"interface": LINKS},
    NetworkKind.ISOLATED: {"router": (NetworkKind.ROUTER,)},
    NetworkKind.ROUTER: {"uplink": (NetworkKind.BRIDGE,)},
}
CEPH = {"network_storage": "the storage network", "network_cluster": "Ceph's cluster network"}


@dataclass(frozen=True)
class Difference:
    """A part that changes in the same way on some nodes; the options are the first one's. None: it isn't there."""

    kind: Kind
    name: str
    before: Options | None
    after: Options | None
    nodes: list[str]

    @property
    def changed(self) -> dict[str, tuple[Any, Any]]:
        """The options that differ, with both values."""
        old, new = self.before or {}, self.after or {}
        return {key: (old.get(key), new.get(key)) for key in self.kind.options if old.get(key) != new.get(key)}


def on_node(declared: Declared, node: str, kind: Kind) -> dict[str, Options]:
    """Return the options of each part of a kind that a node has, without those that have their defaults."""
    found = declared.lean(kind.variable, declared.nodes[node].get(kind.variable))
    return {name: one for name, one in found.items() if isinstance(one, dict)} if isinstance(found, dict) else {}


def variants(declared: Declared, kind: Kind) -> dict[str, dict[str, Options]]:
    """Return each part of a kind, with its options on each node that has it."""
    found: dict[str, dict[str, Options]] = {}
    for node in declared.nodes:
        for name, options in on_node(declared, node, kind).items():
            found.setdefault(name, {})[node] = options
    return found


def parts_of(declared: Declared) -> list[NetworkPart]:
    """Return all parts."""
    found = []
    for kind in KINDS.values():
        for name, on_nodes in variants(declared, kind).items():
            first, *others = on_nodes.values()
            differs = [key for key in kind.options if any(one.get(key) != first.get(key) for one in others)]
            found.append(NetworkPart(kind=kind.name, name=name, options=first, nodes=list(on_nodes), differs=differs))
    for part in found:
        part.vms = vms_of(declared, KINDS[part.kind], part.name)
        part.needed_by = list(dict.fromkeys(_needing(declared, part, found)))
    return found


def part_of(declared: Declared, kind: Kind, name: str) -> NetworkPart:
    """Return one part. Raise Missing if there is none."""
    for part in parts_of(declared):
        if (part.kind, part.name) == (kind.name, name):
            return part
    raise Missing(f"There is no {kind.title} {name}.")


def vms_of(declared: Declared, kind: Kind, name: str) -> list[str]:
    """Return the VMs in a network or security group."""
    option = "network" if kind.for_vms else "groups" if kind.name == NetworkKind.SECURITY_GROUP else ""
    return [
        vm
        for vm, values in declared.vms.items()
        if values["vm_state"] == "present" and any(name in listed(nic.get(option)) for nic in values["vm_nics"] or [])
    ]


def _needing(declared: Declared, part: NetworkPart, every: list[NetworkPart]) -> Iterator[str]:
    """Yield what names a part, besides VMs."""
    is_peer = KINDS[part.kind].is_peer
    for other in every:
        keys = [key for key, kinds in NAMING.get(other.kind, {}).items() if part.kind in kinds]
        named = [name for key in keys for name in listed(other.options.get(key))]
        rules = [(rule, end) for key, end in ENDS.items() for rule in other.options.get(key) or [] if is_peer]
        named += [str(rule.get(end)) for rule, end in rules if isinstance(rule, dict)]
        if other is not part and part.name in named:
            yield f"the {KINDS[other.kind].title} {other.name}"
    for variable, title in CEPH.items():
        used = [(node.get(variable) or {}).get("interface") for node in declared.nodes.values()]
        if part.kind in LINKS and part.name in used:
            yield title


def differences(before: Declared, after: Declared) -> list[Difference]:
    """Return what has changed on the nodes that stay."""
    found: dict[str, Difference] = {}
    for kind in KINDS.values():
        for node in (node for node in after.nodes if before.nodes.get(node, after.nodes[node]) != after.nodes[node]):
            old, new = on_node(before, node, kind), on_node(after, node, kind)
            for name in (name for name in old | new if old.get(name) != new.get(name)):
                one = Difference(kind, name, old.get(name), new.get(name), [])
                found.setdefault(repr((kind.name, name, name in old, name in new, one.changed)), one).nodes.append(node)
    return list(found.values())
