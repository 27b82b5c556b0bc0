# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Elements of Pacemaker's CIB: create, compare, and merge ours into a CIB that also has others. Pure.

Our IDs are `cairn-KIND-NAME`; KIND comes first, so that two names never give the same ID.

Private to the collection.
"""

from __future__ import annotations

import copy
from collections.abc import Iterable, Mapping
from xml.etree.ElementTree import Element, SubElement

from ...base.resource import ResourceError

Wanted = list[tuple[str, Element]]
# How the name of a VM begins among the resources that ha_info lists.
VM = "vm-"
# The prefix of the ID of the resource that stands for all VMs of a node.
VMS = "vms-"
# Likewise for the fence device of a node's BMC, and for a service of the storage.
BMC, SERVICE = "fence-bmc-", "service-"
ALWAYS = "INFINITY"
PROPERTIES = "cairn-properties"
# Left by an interrupted destroy.yml; Pacemaker would no longer move or restart anything.
DESTROY = "cairn-destroy"
REMOTE = "cairn-remote"
# The attribute of a node that runs no VMs.
WITNESS = "cairn-witness"
STANDBY = "standby"
# The MiB by which the kernel's count of a node's memory may differ from one look to the next.
MEMORY_DRIFT = 16
# "power" is left over from a power failure, see programs/agent/power.py, and has long expired.
CLUSTER_CONSTRAINTS = tuple(f"cairn-{kind}-" for kind in ("off", "asleep", "power", "connection", "home", "away"))
# What the releases 1.x had for VMs, beside their resources; see ha/changeover.py.
FORMER_TEMPLATE = "cairn-vm"
FORMER_CONSTRAINTS = (
    *(f"cairn-{kind}-" for kind in ("nodes", "disks", "pair", "prefer", "apart", "domain", "together", "order")),
    *(f"cairn-{kind}" for kind in ("cpu-", "place-", "stale-", "owner-", "there-", "stopped")),
    *("drained-", "moved-", "asked-"),
)


def node_resource(node: str) -> str:
    """Return the ID of the resource that stands for the VMs of a node."""
    return f"{VMS}{node}"


def resource_id(vm: str) -> str:
    """Return the name of a VM among resources."""
    return f"{VM}{vm}"


def vm_of(resource: str) -> str | None:
    """Return the VM that a resource belongs to, by its ID; None for other resources."""
    return resource.removeprefix(VM) if resource.startswith(VM) else None


def ident(kind: str, name: str) -> str:
    """Return one of our IDs."""
    return f"cairn-{kind}-{name}"


def name_of(section: str, element: Element) -> str:
    """Return the unique name of an element: its ID, but nodes/NAME for a node, since a remote node has a resource with
    the same ID.
    """
    return f"nodes/{element.get('uname')}" if section == "nodes" else element.get("id") or element.tag


def nvpairs(tag: str, kind: str, name: str, pairs: Mapping[str, object]) -> Element:
    """Return a set of name-value pairs, such as instance_attributes, meta_attributes or utilization."""
    found = Element(tag, id=ident(kind, name))
    for key, value in pairs.items():
        SubElement(found, "nvpair", id=ident(f"{kind}.{key}", name), name=key, value=str(value))
    return found


def operations(name: str, *ops: Mapping[str, str]) -> Element:
    """Return the operations of a resource."""
    found = Element("operations")
    for op in ops:
        SubElement(found, "op", {"id": ident(f"op.{op['name']}", name), "interval": "0", **op})
    return found


def same_element(one: Element, other: Element) -> bool:
    """Whether two elements mean the same; the order matters only in a resource_set."""
    if one.tag != other.tag or one.attrib != other.attrib or len(one) != len(other):
        return False
    pairs = (
        zip(one, other, strict=True) if one.tag == "resource_set" else zip(_sorted(one), _sorted(other), strict=True)
    )
    return all(same_element(left, right) for left, right in pairs)


def _sorted(element: Element) -> list[Element]:
    """Return the children in an order that does not depend on how they are written."""
    return sorted(element, key=lambda child: (child.tag, child.get("id", "")))


def fence_levels(cib: Element) -> dict[str, list[list[str]]]:
    """Return the fence devices of each node, level by level."""
    found: dict[str, list[list[str]]] = {}
    for level in cib.iterfind("configuration/fencing-topology/fencing-level"):
        found.setdefault(level.get("target", ""), []).append(level.get("devices", "").split(","))
    return found


def cluster_ids(cib: Element) -> set[str]:
    """Return the IDs in a CIB that `cib_cluster.cluster_elements` created."""
    levels = cib.iterfind("configuration/fencing-topology/fencing-level")
    found = {PROPERTIES} | {one.get("id", "") for one in levels if one.get("id", "").startswith("cairn-")}
    if cib.find(f"configuration/crm_config/cluster_property_set[@id='{DESTROY}']") is not None:
        found.add(DESTROY)
    for primitive in cib.iterfind("configuration/resources/primitive"):
        name, remote = primitive.get("id", ""), primitive.find("instance_attributes")
        if primitive.get("class") == "stonith" and name.startswith(("fence-bmc-", "fence-storage", "watchdog")):
            found.add(name)
        if (primitive.get("provider"), primitive.get("type")) == ("cairn", "vms"):
            found.add(name)
        if primitive.get("type") == "remote" and remote is not None and remote.get("id", "").startswith(REMOTE):
            found.add(name)
    constraints = (one.get("id", "") for one in cib.iterfind("configuration/constraints/*"))
    return found | {name for name in constraints if name.startswith(CLUSTER_CONSTRAINTS)}


def merge(cib: Element, wanted: Wanted, ours: Iterable[str]) -> Element:
    """Return a copy of a CIB with the elements `wanted`, and without those in `ours` that are no longer wanted.

    Nothing else is touched, nor is an element that means the same already. Raise ResourceError for an invalid CIB.
    """
    made = copy.deepcopy(cib)
    configuration = made.find("configuration")
    if configuration is None:
        raise ResourceError("The CIB has no configuration; see 'cibadmin --query' on the node.")
    lost = set(ours) - {element.get("id", "") for _section, element in wanted}
    for section in configuration:
        if section.tag != "nodes":
            for element in [child for child in section if child.get("id") in lost]:
                section.remove(element)
    for tag, elements in _by_section(wanted).items():
        found = configuration.find(tag)
        section = SubElement(configuration, tag) if found is None else found
        if tag == "nodes":
            _merge_nodes(section, elements)
        else:
            _put(section, elements)
    return made


def _by_section(wanted: Wanted) -> dict[str, list[Element]]:
    """Group the elements by section."""
    found: dict[str, list[Element]] = {}
    for tag, element in wanted:
        found.setdefault(tag, []).append(element)
    return found


def _put(parent: Element, elements: Iterable[Element]) -> None:
    """Replace the elements that have the same ID, and append the others."""
    places = {child.get("id"): place for place, child in enumerate(parent)}
    for element in elements:
        place = places.get(element.get("id"))
        if place is None:
            parent.append(copy.deepcopy(element))
        elif not same_element(parent[place], element):
            parent[place] = copy.deepcopy(element)


def _merge_nodes(nodes: Element, wanted: Iterable[Element]) -> None:
    """Merge our sets into the nodes, found by name: their IDs and other attributes belong to Pacemaker."""
    there = {node.get("uname"): node for node in nodes}
    for element in wanted:
        node = there.get(element.get("uname"))
        if node is None:
            nodes.append(copy.deepcopy(element))
        else:
            _put(node, (_steady(node, one) for one in element))


def _steady(node: Element, wanted: Element) -> Element:
    """Return a set of a node, with the memory that the node has now if that is nearly the same."""
    path = "nvpair[@name='memory']"
    now, new = node.find(f"utilization[@id='{wanted.get('id')}']/{path}"), copy.deepcopy(wanted)
    if now is not None and (pair := new.find(path)) is not None:
        before, after = now.get("value", ""), pair.get("value", "")
        if before.isdecimal() and after.isdecimal() and abs(int(before) - int(after)) <= MEMORY_DRIFT:
            pair.set("value", before)
    return new
