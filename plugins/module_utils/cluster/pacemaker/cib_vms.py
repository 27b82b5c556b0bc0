# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The VMs' part of the CIB: their resources, and constraints for where and in which order they start. Pure.

Private to the collection.
"""

from __future__ import annotations

import copy
import hashlib
from collections.abc import Iterator, Mapping
from itertools import combinations
from xml.etree.ElementTree import Element, SubElement

from ...base.resource import Object
from ...base.units import MIB, parse_size
from ...engines.libvirt.options import overhead
from ...engines.libvirt.spec import SHUTDOWN_TIMEOUT
from .cib import ALWAYS, TEMPLATE, VM_CONSTRAINTS, Wanted, ident, nvpairs, operations, resource_id, vm_of
from .cib_cluster import DOMAIN, STICKINESS
from .cib_power import STOP_MARGIN, TOGETHER, stopped_last
from .moves import limit, pin

# More than the stickiness: a VM is moved, live, to keep it apart from another or together with it.
AFFINITY = 2 * STICKINESS
# Less than the stickiness: the score of the first node in vm_prefer; each further node gets a tenth less.
PREFERENCE = 1_000
# More than a preference: a running VM goes to a node that lacks features of its CPU only if no other can take it,
# because it would restart there. Less than the stickiness, so that it then stays.
CLOSED = 8_000


def primitive(spec: Object) -> Element:
    """Return a VM. It counts with its defined size; a running VM is larger only if it has grown before."""
    name = spec["name"]
    found = Element("primitive", id=resource_id(name), template=TEMPLATE)
    parameters = {"name": name}
    if spec["guest_shutdown"] != "stop":
        parameters["guest_shutdown"] = spec["guest_shutdown"]
    if spec.get("tpm"):
        parameters["tpm"] = spec["uuid"]
    found.append(nvpairs("instance_attributes", "params", name, parameters))
    meta = {"target-role": "Stopped" if spec.get("power") == "stopped" else "Started", "priority": spec["priority"]}
    found.append(nvpairs("meta_attributes", "meta", name, meta))
    if spec.get("shutdown_timeout", SHUTDOWN_TIMEOUT) != SHUTDOWN_TIMEOUT:
        found.append(operations(name, {"name": "stop", "timeout": f"{spec['shutdown_timeout'] + STOP_MARGIN}s"}))
    found.append(nvpairs("utilization", "size", name, {"memory": mebibytes(spec), "vcpus": spec["vcpus"]}))
    return found


def fill_in(cib: Element, wanted: Wanted) -> Wanted:
    """Give the resources of VMs a copy of what a CIB's template says, instead of a reference to it.

    For each reference, Pacemaker searches the whole CIB whenever it reads it (unpack_template in its
    lib/pengine/complex.c). The references stay if somebody's constraint uses the template to mean all VMs.
    """
    template = cib.find(f"configuration/resources/template[@id='{TEMPLATE}']")
    if template is None or any(TEMPLATE in one.attrib.values() for one in cib.iterfind("configuration/constraints//*")):
        return wanted
    meta = {one.get("name", ""): one.get("value") for one in template.iterfind("meta_attributes/nvpair")}
    for resource in (one for _section, one in wanted if one.get("template") == TEMPLATE):
        name = vm_of(resource.get("id", "")) or ""
        resource.attrib = template.attrib | {"id": resource_id(name)}
        # As with a reference, what the resource says itself takes precedence.
        resource.append(nvpairs("meta_attributes", "shared", name, meta))
        resource[-1].set("score", "-1")
        own = resource.find("operations")
        ops = SubElement(resource, "operations") if own is None else own
        known = {one.get("id") for one in ops}
        for one in template.iterfind("operations/op"):
            if (own_id := one.get("id", "").removesuffix("template") + name) not in known:
                SubElement(ops, "op", one.attrib | {"id": own_id})
    return wanted


def mebibytes(spec: Object) -> int:
    """Return the memory that a VM takes from its node, in MiB, rounded up."""
    return -(-(parse_size(spec["memory"]) + overhead(len(spec.get("disks") or ()))) // MIB)


def locations(spec: Object) -> Iterator[Element]:
    """Yield constraints for the only nodes that may run a VM, and for those that it prefers."""
    name = spec["name"]
    if spec["nodes"] is not None:
        yield limit("nodes", name, spec["nodes"])
    if spec.get("pair"):
        yield limit("pair", name, spec["pair"])
    if spec.get("disks_on"):
        yield pin(name, spec["disks_on"])
    for number, node in enumerate(spec["prefer"]):
        score = max(PREFERENCE - number * PREFERENCE // 10, 1)
        attributes = {"rsc": resource_id(name), "node": node, "score": str(score)}
        yield Element("rsc_location", {"id": ident(f"prefer-{number + 1}", name), **attributes})


def closed(specs: list[Object]) -> Iterator[Element]:
    """Yield a constraint for all running VMs that can't move to the same nodes."""
    groups: dict[tuple[str, ...], list[str]] = {}
    for spec in sorted(specs, key=lambda spec: str(spec["name"])):
        if spec.get("closed") and spec.get("power") != "stopped":
            groups.setdefault(tuple(sorted(spec["closed"])), []).append(spec["name"])
    for nodes, names in sorted(groups.items()):
        # No name of a node has two dots in a row.
        label = "..".join(nodes)
        found = Element("rsc_location", id=ident("cpu", label))
        found.append(resource_set(ident("cpu.set", label), names, sequential=False))
        rule = SubElement(found, "rule", {"id": ident("cpu.rule", label), "score": f"-{CLOSED}", "boolean-op": "or"})
        for number, node in enumerate(nodes, 1):
            attributes = {"attribute": "#uname", "operation": "eq", "value": node}
            SubElement(rule, "expression", {"id": ident(f"cpu.{number}", label), **attributes})
        yield found


def order(spec: Object, names: set[str]) -> Iterator[Element]:
    """Yield the constraint to start other VMs before this one if all are starting; a failed one doesn't block it."""
    before = sorted(names & set(spec["start_after"]))
    if before:
        name = spec["name"]
        found = Element("rsc_order", {"id": ident("order", name), "kind": "Optional", "symmetrical": "false"})
        for kind, members in (("order.before", before), ("order.after", [name])):
            found.append(resource_set(ident(kind, name), members, sequential=False))
        yield found


def resource_set(own_id: str, names: list[str], *, sequential: bool = True) -> Element:
    """Return a set of VMs."""
    found = Element("resource_set", id=own_id, sequential=str(sequential).lower())
    for name in names:
        SubElement(found, "resource_ref", id=resource_id(name))
    return found


def shared_labels(specs: list[Object], kind: str) -> dict[str, list[Object]]:
    """Return the labels that at least two VMs share, with those VMs sorted by name."""
    found: dict[str, list[Object]] = {}
    for spec in sorted(specs, key=lambda spec: str(spec["name"])):
        for label in dict.fromkeys(spec[kind]):
            found.setdefault(label, []).append(spec)
    return {label: sharing for label, sharing in sorted(found.items()) if len(sharing) > 1}


def apart(label: str, sharing: list[Object]) -> Iterator[Element]:
    """Keep VMs on different nodes: in a set with a negative score, each is kept away from all before it (Pacemaker's
    lib/pacemaker/pcmk_sched_colocation.c). Sets don't support node-attribute, so failure domains need pairs.
    """
    score = f"-{ALWAYS if strict(sharing) else AFFINITY}"
    names = [spec["name"] for spec in sharing]
    if not by_domain(sharing):
        found = Element("rsc_colocation", id=ident("apart", label), score=score)
        found.append(resource_set(ident("apart.set", label), names))
        yield found
        return
    for one, other in combinations(names, 2):
        digest = hashlib.sha256(f"{label}/{one}/{other}".encode()).hexdigest()[:16]
        pair = {"rsc": resource_id(other), "with-rsc": resource_id(one), "node-attribute": DOMAIN}
        yield Element("rsc_colocation", {"id": ident("domain", digest), "score": score, **pair})


def together(label: str, sharing: list[Object]) -> Iterator[Element]:
    """Keep VMs on one node: in a set with a positive score, each follows the one before it."""
    score = ALWAYS if strict(sharing) else str(AFFINITY)
    found = Element("rsc_colocation", id=f"{TOGETHER}{label}", score=score)
    found.append(resource_set(ident("together.set", label), [spec["name"] for spec in sharing]))
    stopped_last(found[0], {resource_id(spec["name"]) for spec in sharing if spec.get("power") == "stopped"})
    yield found


def strict(sharing: list[Object]) -> bool:
    """Whether a label is binding, because any of the VMs that share it says so."""
    return any(spec["affinity_strict"] for spec in sharing)


def by_domain(sharing: list[Object]) -> bool:
    """Whether a label refers to failure domains, because any of the VMs that share it says so."""
    return any(spec["apart_by"] == "domain" for spec in sharing)


def constraints_with(cib: Element, names: set[str]) -> set[str]:
    """Return the IDs of our constraints that mention these VMs, whichever VM they belong to."""
    ids = set(map(resource_id, names))
    return {
        element.get("id", "")
        for element in cib.iterfind("configuration/constraints/*")
        if element.get("id", "").startswith(VM_CONSTRAINTS)
        and any({one.get("id"), one.get("with-rsc")} & ids for one in element.iter())
    }


def vm_elements(specs: list[Object], others: Mapping[str, set[str]] | None = None) -> Wanted:
    """Return all elements, as pairs of section and element, for the plan's `ha_vms`.

    The largest VMs come first, because Pacemaker places the VMs of a lost node in this order. `others` has
    the nodes to which further VMs can't move.
    """
    there = [spec for spec in specs if spec["state"] == "present"]
    names = {spec["name"] for spec in there}
    largest = sorted(there, key=lambda spec: (-parse_size(spec["memory"]), -spec["vcpus"], spec["name"]))
    found: Wanted = [("resources", primitive(spec)) for spec in largest]
    for spec in there:
        found += [("constraints", one) for one in (*locations(spec), *order(spec, names))]
    kept = others or {}
    own = [spec for spec in there if spec["name"] not in kept]
    found += [
        ("constraints", one)
        for one in closed([*({"name": name, "closed": nodes} for name, nodes in kept.items()), *own])
    ]
    for label, sharing in shared_labels(there, "apart").items():
        found += [("constraints", one) for one in apart(label, sharing)]
    for label, sharing in shared_labels(there, "together").items():
        found += [("constraints", one) for one in together(label, sharing)]
    return found


def renamed_cib(cib: Element, old: str, new: str) -> Element:
    """Return a copy of a CIB in which the resource of a VM has another name, and what refers to it, too."""
    made, before, after = copy.deepcopy(cib), resource_id(old), resource_id(new)
    for section in made.iterfind("configuration/*"):
        for element in section:
            if before in (element.get("id"), element.get("rsc")):
                for inner in element.iter():
                    if inner.get("id", "").endswith(f"-{old}"):
                        inner.set("id", inner.get("id", "").removesuffix(old) + new)
                    if (inner.get("name"), inner.get("value")) == ("name", old):
                        inner.set("value", new)
            for inner in element.iter():
                for key in ("rsc", "with-rsc", "first", "then", "id"):
                    if inner.get(key) == before:
                        inner.set(key, after)
    return made
