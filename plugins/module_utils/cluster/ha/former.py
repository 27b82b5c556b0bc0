# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the VMs of a cluster of the releases 1.x, where each was a resource of Pacemaker. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from xml.etree.ElementTree import Element

from ...base.resource import Object
from ...base.units import MIB
from ..pacemaker import cli
from ..pacemaker.cib import ALWAYS, FORMER_TEMPLATE, resource_id, vm_of
from .table import NodeRecord, Record, Table, Terms

# The timeout of a stop was so much longer than vm_shutdown_timeout.
STOP_MARGIN = 120


def primitives(cib: Element) -> dict[str, Element]:
    """Return the resource of each VM."""
    found = cib.iterfind("configuration/resources/primitive")
    ours = (one for one in found if one.get("template") == FORMER_TEMPLATE or one.get("provider") == "cairn")
    return {name: one for one in ours if (name := vm_of(one.get("id", "")))}


def _constraints(cib: Element, prefix: str) -> Iterator[tuple[Element, list[str], list[str]]]:
    """Yield the constraints whose IDs begin alike, with their VMs and their nodes."""
    for one in cib.iterfind("configuration/constraints/*"):
        if one.get("id", "").startswith(prefix):
            ids = (one.get("rsc"), one.get("with-rsc"), *(ref.get("id") for ref in one.iter("resource_ref")))
            nodes = (one.get("node"), *(part.get("value") for part in one.iter("expression")))
            yield one, [name for part in ids if part and (name := vm_of(part))], list(filter(None, nodes))


def _labels(cib: Element) -> dict[str, Object]:
    """Return the terms that follow from the labels of each VM."""
    rules = defaultdict[str, list[tuple[str, str, bool]]](list)
    for kind in ("apart", "domain", "together"):
        for one, vms, _nodes in _constraints(cib, f"cairn-{kind}-"):
            for name in vms:
                rules[name].append(
                    (kind, one.get("id", "").removeprefix(f"cairn-{kind}-"), ALWAYS in one.get("score", ""))
                )
    # What one VM says holds for all of a label, so a VM only says what holds for all of its labels.
    return {
        name: {
            "apart": tuple(label for kind, label, _strict in own if kind != "together"),
            "together": tuple(label for kind, label, _strict in own if kind == "together"),
            "apart_by": "domain" if {kind for kind, _label, _strict in own} - {"together"} == {"domain"} else "node",
            "affinity_strict": all(strict for _kind, _label, strict in own),
        }
        for name, own in rules.items()
    }


def _terms(cib: Element) -> dict[str, Terms]:
    """Return what the inventory has said about each VM."""
    found = defaultdict[str, Object](dict, _labels(cib))
    for _one, [name], nodes in _constraints(cib, "cairn-nodes-"):
        found[name]["nodes"] = tuple(nodes)
    for _one, [name], nodes in sorted(_constraints(cib, "cairn-prefer-"), key=lambda one: -int(one[0].get("score", 0))):
        found[name]["prefer"] = (*found[name].get("prefer", ()), *nodes)
    for _one, [*before, name], _nodes in _constraints(cib, "cairn-order-"):
        found[name]["start_after"] = tuple(before)
    for name, one in primitives(cib).items():
        pairs = {pair.get("name", ""): pair.get("value", "") for pair in one.iter("nvpair")}
        found[name] |= {key: int(pairs.get(key, 0)) for key in ("vcpus", "priority")}
        found[name] |= {key: pairs[key] for key in ("guest_shutdown", "tpm") if key in pairs}
        found[name]["memory"] = int(pairs.get("memory", 0)) * MIB
        for stop in one.iterfind("operations/op[@name='stop']"):
            found[name]["shutdown_timeout"] = int(stop.get("timeout", "").rstrip("s")) - STOP_MARGIN
    return {name: Terms(**found[name]) for name in primitives(cib)}


def former_table(cib: Element, shown: Element) -> Table:
    """Return the table that says the same as a CIB, and as what crm_mon shows."""
    resources, terms, table = cli.resources(shown), _terms(cib), Table()
    for name, node in cli.nodes(shown).items():
        table.nodes[name] = NodeRecord(up=node["online"] and not node["standby"])
    for name, one in primitives(cib).items():
        now = resources.get(resource_id(name), {"role": "Stopped", "nodes": []})
        stopped = one.find("meta_attributes/nvpair[@name='target-role'][@value='Stopped']") is not None
        at = now["nodes"][0] if now["role"] != "Stopped" and now["nodes"] else ""
        table.vms[name] = Record(terms[name], not stopped, at)
    for prefix, key in (("cairn-disks-", "pin"), ("cairn-stale-", "stale"), ("drained-", "home")):
        for _one, vms, nodes in _constraints(cib, prefix):
            for name in vms:
                table.set(name, **{key: nodes[0]})
    for prefix, key in (("cairn-pair-", "pair"), ("cairn-cpu-", "closed")):
        for _one, vms, nodes in _constraints(cib, prefix):
            for name in vms:
                table.set(name, **{key: tuple(nodes)})
    return table
