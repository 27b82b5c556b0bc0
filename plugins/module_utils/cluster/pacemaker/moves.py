# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Temporary constraints that move VMs, and the reasons why a VM can't leave or can't move to a node. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from xml.etree.ElementTree import Element, SubElement

from ...base.resource import Object
from .cib import ALWAYS, COPY_CONSTRAINTS, MOVE_CONSTRAINTS, VM, ident, merge, resource_id, vm_of
from .cib_cluster import STICKINESS

DRAINED, MOVED, ASKED = MOVE_CONSTRAINTS
STALE, OWNER = COPY_CONSTRAINTS
# More than the stickiness and vm_prefer, less than vm_apart and vm_together. Nothing outweighs a forbidden node.
PULL = STICKINESS + STICKINESS // 2


def pull(identity: str, vm: str, node: str, score: int | str = PULL) -> Element:
    """Return a constraint that draws a VM to a node or, with a negative score, away from it."""
    return Element("rsc_location", {"id": identity, "rsc": resource_id(vm), "node": node, "score": str(score)})


def pulls(cib: Element, kind: str) -> list[tuple[str, str, str]]:
    """Return ID, VM and node of each constraint whose ID has a prefix."""
    return [
        (one.get("id", ""), vm_of(one.get("rsc", "")) or "", one.get("node", ""))
        for one in cib.iterfind("configuration/constraints/rsc_location")
        if one.get("id", "").startswith(kind)
    ]


def held_by_hand(cib: Element) -> dict[str, str]:
    """Return the VMs for which `crm_resource --move` or `--ban` has left a constraint, each with the remedy."""
    text = "it was moved or banned by hand, which limits where it runs; run 'crm_resource -r {} --clear' on a node"
    return {vm: text.format(resource_id(vm)) for _identity, vm, _node in pulls(cib, "cli-") if vm}


def attributes(cib: Element, node: str) -> dict[str, str]:
    """Return a node's permanent attributes."""
    found = {}
    for entry in cib.iterfind("configuration/nodes/node"):
        if entry.get("uname") == node:
            for pair in entry.iterfind("instance_attributes/nvpair"):
                found[pair.get("name", "")] = pair.get("value", "")
    return found


def set_attribute(cib: Element, node: str, name: str, value: str | None) -> None:
    """Set a permanent attribute of a node in the same place as Pacemaker's own tools; None removes it."""
    for entry in cib.iterfind("configuration/nodes/node"):
        if entry.get("uname") != node:
            continue
        groups, own = entry.findall("instance_attributes"), f"nodes-{entry.get('id')}"
        for group in groups:
            for pair in [one for one in group if one.get("name") == name]:
                group.remove(pair)
        if value is not None:
            there = [group for group in groups if group.get("id") == own]
            group = there[0] if there else SubElement(entry, "instance_attributes", id=own)
            SubElement(group, "nvpair", id=f"{own}-{name}", name=name, value=value)


def vms(resources: Mapping[str, Object]) -> dict[str, Object]:
    """Return the resources that are VMs, by the VM's name."""
    return {vm: one for name, one in resources.items() if (vm := vm_of(name)) is not None}


def running_on(vm: Object) -> str | None:
    """Return the node that runs a VM."""
    return vm["nodes"][0] if vm["role"] != "Stopped" and vm["nodes"] else None


def takes_vms(node: Object) -> bool:
    """Whether a node can take VMs."""
    return bool(node.get("online")) and not any(
        node.get(key) for key in ("standby", "maintenance", "unclean", "witness")
    )


def why_unusable(node: Object) -> str:
    """Return why a node can't take VMs."""
    if not node.get("online"):
        return "offline"
    if node.get("witness"):
        return "a witness"
    return "drained" if node.get("standby") else "in maintenance mode" if node.get("maintenance") else "to be fenced"


def limit(kind: str, vm: str, nodes: Iterable[str]) -> Element:
    """Return a constraint that keeps a VM off all other nodes."""
    found = Element("rsc_location", id=ident(kind, vm), rsc=resource_id(vm))
    rule = SubElement(found, "rule", {"id": ident(f"{kind}.rule", vm), "score": f"-{ALWAYS}", "boolean-op": "and"})
    for number, node in enumerate(sorted(nodes), 1):
        attributes = {"attribute": "#uname", "operation": "ne", "value": node}
        SubElement(rule, "expression", {"id": ident(f"{kind}.{number}", vm), **attributes})
    return found


def limits(cib: Element, kind: str) -> dict[str, set[str]]:
    """Return the nodes in each such constraint, by VM."""
    return {
        vm_of(one.get("rsc", "")) or "": {expression.get("value", "") for expression in one.iter("expression")}
        for one in cib.iterfind("configuration/constraints/rsc_location")
        if one.get("id", "").startswith(ident(kind, ""))
    }


def pairs(cib: Element) -> dict[str, set[str]]:
    """Return the VMs with disks in a mirrored pool, each with the two nodes that have a copy."""
    return limits(cib, "pair")


def stale_copies(cib: Element) -> dict[str, str]:
    """Return the VMs whose second copy is not current, each with the node that has it."""
    return {vm: node for _identity, vm, node in pulls(cib, STALE)}


def allowed_nodes(cib: Element) -> dict[str, set[str]]:
    """Return the VMs that only some nodes may run now, by vm_nodes, their networks, pools and copies, with those."""
    found, stale = {vm: nodes for vm, nodes in limits(cib, "nodes").items() if nodes}, stale_copies(cib)
    return found | {vm: (pair & found.get(vm, pair)) - {stale.get(vm, "")} for vm, pair in pairs(cib).items()}


def pin(vm: str, node: str) -> Element:
    """Return the constraint that keeps a VM on the node that has its disks."""
    found = Element("rsc_location", id=ident("disks", vm), rsc=resource_id(vm))
    rule = SubElement(found, "rule", id=ident("disks.rule", vm), score=f"-{ALWAYS}")
    SubElement(rule, "expression", id=ident("disks.node", vm), attribute="#uname", operation="ne", value=node)
    return found


def pins(cib: Element) -> dict[str, str]:
    """Return the VMs whose disks only one node reaches, each with that node."""
    return {
        vm_of(one.get("rsc", "")) or "": expression.get("value", "")
        for one in cib.iterfind("configuration/constraints/rsc_location")
        if one.get("id", "").startswith(ident("disks", ""))
        for expression in one.iter("expression")
    }


def unpinned(cib: Element, vms: Collection[str]) -> Element:
    """Return a CIB with which crm_simulate shows where these VMs would go if they took their disks along."""
    gone = [ident("disks", vm) for vm in pins(cib) if vm in vms]
    return merge(cib, [], gone) if gone else cib


def closed_nodes(cib: Element) -> dict[str, set[str]]:
    """Return the nodes to which running VMs can't move, because they lack features of their CPUs, by VM."""
    found: dict[str, set[str]] = {}
    for one in cib.iterfind("configuration/constraints/rsc_location"):
        if one.get("id", "").startswith(ident("cpu", "")):
            nodes = {expression.get("value", "") for expression in one.iter("expression")}
            found |= {ref.get("id", "").removeprefix(VM): nodes for ref in one.iter("resource_ref")}
    return found


def resource_of(cib: Element, vm: str) -> Element | None:
    """Return the resource of a VM."""
    return cib.find(f"configuration/resources/primitive[@id='{resource_id(vm)}']")


def existing(cib: Element, names: Iterable[str]) -> list[str]:
    """Return those VMs that have a resource. crm_mon may still show one that somebody has just removed."""
    there = {one.get("id") for one in cib.iterfind("configuration/resources/primitive")}
    return [name for name in names if resource_id(name) in there]


def lacks_features(nodes: Iterable[str]) -> str:
    """Explain why a running VM can't move to these nodes; see `closed_nodes`, which only site.yml updates."""
    return (
        f"when site.yml last ran, it used CPU features that {' and '.join(nodes)} can't provide; if it has restarted "
        "since, run site.yml again, or else shut it down first"
    )
