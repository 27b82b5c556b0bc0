# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filters for playbooks/report.yml and playbooks/benchmark.yml."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from ansible.errors import AnsibleFilterError
from ansible.parsing.dataloader import DataLoader

from ..module_utils.base.resource import Object
from ..module_utils.base.units import human, natural, parse_size
from ..module_utils.cluster.health.pools import seen_pools
from ..module_utils.verbs.benchmark.verdict import figure_text
from ..plugin_utils.capacity.reserve import advised_reserve, overcommitted
from ..plugin_utils.cluster.inventory import Inventory, Machine
from ..plugin_utils.common.schema import Problems, some
from ..plugin_utils.planning import controller
from ..plugin_utils.planning.room import room_for_vms
from ..plugin_utils.read import reader
from ..plugin_utils.read.host_variables import node_facts
from ..plugin_utils.reports.status import table
from ..plugin_utils.services.plan import service_memory
from ..plugin_utils.vm.backup import restic_memory
from ..plugin_utils.vm.candidates import needs_of

LARGEST = 10
USAGE = ("VCPUS", "MEMORY", "DISKS", "WRITTEN", "SNAPSHOTS", "PER MONTH")
# For each kind of result, what describes it, and its figures.
COLUMNS = {
    "path": (("network", "from", "to"), ("rate", "latency")),
    "disk": (("osd", "node", "device"), ("write", "latency")),
    "pool": (("pool", "node"), ("write", "read", "latency")),
}


def _room(node: Machine, facts: Object | None, vms: set[str], reserved: int) -> Object | None:
    if not facts:
        return None
    osds = 0 if node.get("ceph_osd_placement") == "vm" else len(facts["ceph"]["osds"])
    own = advised_reserve(node.vars, osds, facts["memory"], monitor=bool(facts["ceph"].get("mon_store")))
    more = overcommitted(node.vars, facts["memory"] - own - reserved)
    room = room_for_vms(node, facts, own + reserved - more, vms)
    return {"memory": max(room.memory, 0), "vcpus": max(room.vcpus, 0)}


def _losses(inventory: Inventory, members: list[str]) -> list[list[str]]:
    if not (inventory.cluster("ha_enabled") and inventory.cluster("ha_spare") and len(members) > 1):
        return []
    domains: dict[str, list[str]] = {}
    if inventory.across_domains:
        for name, domain in inventory.domains.items():
            domains.setdefault(domain, []).append(name)
    return [*([name] for name in members), *domains.values()]


def _other_pools(reports: Mapping[str, Object]) -> Object:
    """Return the room of the pools outside Ceph, and the size of their volumes."""
    listed = [(pool, one.get("volumes") or {}) for own in reports.values() for pool, one in own.items()]
    return {
        "pools": {one.title: {"size": one.size, "free": one.free} for one in seen_pools(reports)},
        "volumes": {f"{pool}/{name}": size for pool, volumes in listed for name, size in volumes.items()},
    }


def declared_usage(hostvars: Mapping[str, Object], groups: Mapping[str, list[str]]) -> Object:
    """Return the sizes of the VMs, their groups, and the room of the nodes, as preflight counts them."""
    schema, problems = controller.schema(DataLoader()), Problems()
    nodes, guests = (reader.machines(groups.get(one, []), hostvars, schema, problems) for one in ("nodes", "vms"))
    if problems:
        raise AnsibleFilterError(" ".join(problems.sentences()))
    inventory = Inventory(nodes, guests)
    # A storage VM counts as a part of its node.
    present = [vm for vm in inventory.present() if vm.name not in groups.get("storage_vms", [])]
    facts = {name: node_facts(hostvars[name]) for name in nodes}
    running = {domain["name"] for own in facts.values() if own for domain in own["domains"] if domain["active"]}
    vms = {
        vm.name: {"running": vm.name in running, "vcpus": vm.get("vm_vcpus"), "memory": parse_size(vm.get("vm_memory"))}
        for vm in present
    }
    members = {group: vms.keys() & names for group, names in groups.items() if group not in ("all", "ungrouped")}
    needs = [needs_of(vm, {}, frozenset()) for vm in present]
    for name, node in nodes.items():
        node.facts = facts[name]
    served, restic = service_memory(inventory), restic_memory(inventory)
    # AWX leaves out disabled hosts, which are still members.
    rooms: Object = {name: None for own in facts.values() if own for name in own["hosts"]}
    rooms |= {name: _room(node, facts[name], set(vms), served.get(name, 0) + restic) for name, node in nodes.items()}
    return {
        "vms": vms,
        "groups": {group: sorted(names) for group, names in members.items() if names},
        "needs": {"memory": sum(vm.memory for vm in needs), "vcpus": sum(vm.vcpus for vm in needs)},
        "nodes": rooms,
        "losses": _losses(inventory, list(rooms)),
        **_other_pools({name: own.get("pools") or {} for name, own in facts.items() if own}),
    }


def _growth(value: float | None, text: Callable[[float], str] = human) -> str:
    return "?" if value is None else f"{'-' if value < 0 else '+'}{text(abs(value))}" if value else "0"


def _occupied(one: Object) -> int:
    return int(one["written"] + one["snapshots"])


def _largest(items: Mapping[str, Object]) -> list[str]:
    return sorted(items, key=lambda name: (-_occupied(items[name]), natural(name)))


def _usage_cells(one: Object) -> tuple[object, ...]:
    sizes = (human(one[field]) for field in ("memory", "provisioned", "written", "snapshots"))
    return one["vcpus"], *sizes, _growth(one["growth"])


def _limit_row(one: Object) -> tuple[object, ...]:
    text: Callable[[float], str] = "{:g}".format if one["kind"] == "vcpus" else human
    if one["days_left"] is None:
        full = "?" if one["growth"] is None else "not in sight"
    else:
        full = f"{one['full_on']} ({one['days_left']} d)" if one["days_left"] else "NOW"
    share = f"{100 * one['used'] / one['capacity']:.0f} %" if one["capacity"] else "-"
    return one["name"], text(one["used"]), text(one["capacity"]), share, _growth(one["growth"], text), full


def usage_table(usage: Object) -> list[str]:
    """Return the result of usage_report as lines of text."""
    groups, vms, others = usage["groups"], usage["vms"], usage["other_images"]
    rows = [
        (name, groups[name]["vms"], groups[name]["running"], *_usage_cells(groups[name])) for name in _largest(groups)
    ]
    lines = table(("GROUP", "VMS", "RUNNING", *USAGE), rows)
    lines += table(("LARGEST VMS", *USAGE), [(name, *_usage_cells(vms[name])) for name in _largest(vms)[:LARGEST]])
    osds = [one for one in usage["limits"] if one["kind"] == "osd"]
    osds.sort(key=lambda one: (one["days_left"] is None, one["days_left"], -one["used"] / one["capacity"]))
    pools = sorted((one for one in usage["limits"] if one["kind"] == "pool"), key=lambda one: one["stored"])
    if len(pools) > 1:
        lines += table(
            ("POOL", "STORED"), [(one["name"].removeprefix("pool "), human(one["stored"])) for one in pools[::-1]]
        )
    # The largest stands for all that share their room.
    shared = {(one["used"], one["capacity"]): one for one in pools}
    limits = [*(one for one in usage["limits"] if one["kind"] not in ("pool", "osd")), *shared.values(), *osds[:1]]
    lines += table(("LIMIT", "USED", "OF", "SHARE", "PER MONTH", "FULL"), map(_limit_row, limits))
    if others:
        total = human(sum(map(_occupied, others.values())))
        lines.append(f"Images of no VM in the inventory take {total}: {some(_largest(others))}.")
    unknown = "Growth needs a report that is a day old: run this again tomorrow, or on a schedule."
    return [*lines, f"Growth is the trend since {usage['since']}." if usage["since"] else unknown, *usage["notes"]]


def _result_row(one: Object) -> tuple[object, ...]:
    fields, names = COLUMNS[one["kind"]]
    values = [(name, one["figures"].get(name, {}).get(when)) for name in names for when in ("now", "earlier")]
    cells = ("-" if value is None else figure_text(name, value) for name, value in values)
    return *(one[field] for field in fields), *cells, "FAILED" if one["error"] else "SLOW" if one["slow"] else ""


def benchmark_table(benchmark: Object) -> list[str]:
    """Return the figures of a benchmark as lines of text."""
    lines = []
    for kind, (fields, names) in COLUMNS.items():
        if rows := [_result_row(one) for one in benchmark["results"] if one["kind"] == kind]:
            header = (*fields, *(word for name in names for word in (name, "earlier")), "")
            lines += table(tuple(word.upper() for word in header), rows)
    return [*lines, *benchmark["notes"]]


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filters by name."""
        return {"declared_usage": declared_usage, "usage_table": usage_table, "benchmark_table": benchmark_table}
