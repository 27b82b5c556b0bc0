# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filters that describe the state of the cluster as text."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Any

from ..module_utils.base.resource import Object
from ..module_utils.base.units import human
from ..plugin_utils.common import silence
from ..plugin_utils.common.schema import some
from ..plugin_utils.read.host_variables import node_facts
from ..plugin_utils.reports.overview import overview, verified
from ..plugin_utils.reports.status import table


def status_table(
    hostvars: Mapping[str, Object], groups: Mapping[str, list[str]], state: Mapping[str, Any] | None = None
) -> str:
    """Return the state of the cluster as tables, from the results that the nodes have registered.

    `state` has newer ones: `ceph`, `ha`, and the `domains` of each node.
    """
    if state:
        return "\n".join(verified(hostvars, groups, state))
    nodes = {name: hostvars[name] for name in groups.get("nodes", [])}
    facts = {name: node_facts(own) for name, own in nodes.items()}
    answers = [own.get("cairn_status") or single_results(own) for own in nodes.values()]
    asked = {name: own.get("ask_node") or {} for name, own in nodes.items()}
    return "\n".join(overview(hostvars, groups, facts, answers, asked))


def single_results(node: Object) -> Object:
    """Return the results of ceph_info, ha_info, ovn_info and tls_certificate_info as one of health_info."""
    ha, ovn, tls = (node.get(name) or {} for name in ("cairn_ha", "cairn_ovn", "cairn_tls"))
    errors = {"certificates": silence.complaint(tls)} if "msg" in tls else {}
    return {**ha, **ovn, **tls, "ceph": node.get("cairn_ceph") or None, "errors": errors}


def unanswered(hostvars: Mapping[str, Object], names: Iterable[str]) -> list[str]:
    """Return why nodes didn't answer playbooks/steps/ask.yml, each reason once."""
    return silence.reasons(hostvars, {name: hostvars[name].get("ask_node") or {} for name in names})


def snapshot_table(vms: list[Object]) -> list[str]:
    """Return the lines of a table of snapshots, from the result of vm_snapshot_info."""
    found = [one for vm in vms for one in vm["snapshots"]]
    rows = [
        (one["vm"], one["name"], one["at"][:16].replace("T", " "), human(one["held"]), one["reason"] or one["kind"])
        for one in found
    ]
    total = f"Together they hold {human(sum(one['held'] for one in found))}, without Ceph's copies."
    return [*table(("VM", "SNAPSHOT", "TAKEN (UTC)", "HOLDS", "REASON"), rows), total] if rows else ["No snapshots."]


def trash_table(unused: Object) -> list[str]:
    """Return the lines of a table of the trash and of detached images, from the result of rbd_trash_info."""

    def minute(one: Object, key: str) -> str:
        return str(one.get(key) or "-")[:16].replace("T", " ")

    rows = [
        (one["pool"], one["name"], one["id"], human(one["size"]), minute(one, "at"), minute(one, "kept_until"))
        for one in (*unused["trash"], *unused["detached"])
    ]
    titles = ("POOL", "IMAGE", "ID", "SIZE", "IN THE TRASH SINCE (UTC)", "KEPT UNTIL")
    lines = table(titles, rows) if rows else ["The trash is empty, and each image belongs to a VM."]
    return [*lines, *(f"{node} does not answer; its VMs may have some of these." for node in unused["silent"])]


def balance_table(balance: Object) -> list[str]:
    """Return the migrations that balance_info plans, and the usage of the nodes before and after them."""
    before, after = balance["before"], balance["after"]
    migrations = [one for batch in balance["batches"] for one in batch]

    def cell(node: str, what: str, unit: str = " %") -> str:
        now, then = before["nodes"][node][what], after["nodes"][node][what]
        return f"{now}{unit}" if now == then else f"{now} -> {then}{unit}"

    parts = [
        one for one in ("memory", "reserve", "vcpus", "load", "disk") if one in next(iter(after["nodes"].values()))
    ]
    rows = [(node, cell(node, "vms", ""), *(cell(node, one) for one in parts)) for node in after["nodes"]]
    lines = table(("NODE", "VMS", *map(str.upper, parts)), rows)
    steps = [(one["name"], balance["sources"][one["name"]], one["to"]) for one in migrations]
    gain = f"the imbalance from {before['imbalance']} to {after['imbalance']} points."
    if copies := {one["name"]: one["pair"] for one in balance.get("copies", ())}:
        later = [
            (one["name"], copies[one["name"]][0], one["to"]) for batch in balance["later_batches"] for one in batch
        ]
        moved = [(vm, balance["former"][vm], pair[1]) for vm, pair in copies.items()]
        kinds = (("migrate", steps), ("copy", moved), ("migrate", later))
        lines += table(("STEP", "VM", "FROM", "TO"), [(kind, *step) for kind, own in kinds for step in own])
        lines.append(f"These steps lower {gain} While a copy moves, its VM has only one.")
    elif migrations:
        lines += table(("VM", "FROM", "TO"), steps)
        count = "One migration lowers" if len(migrations) == 1 else f"{len(migrations)} migrations lower"
        lines.append(f"{count} {gain}")
    else:
        lines.append(f"No migration is worthwhile; the imbalance is {before['imbalance']} points.")
    losses = after["nodes"] | {f"all of {domain}": one for domain, one in after["domains"].items()}
    stranded = {lost: one["stranded"] for lost, one in losses.items() if one["stranded"]}
    return lines + [f"If {lost} fails, no other node can take {some(vms)}." for lost, vms in stranded.items()]


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filters by name."""
        return {
            "status_table": status_table,
            "snapshot_table": snapshot_table,
            "trash_table": trash_table,
            "balance_table": balance_table,
            "unanswered": unanswered,
        }
