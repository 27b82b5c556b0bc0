# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses other nodes for the second copies of VMs, from the nodes' facts alone. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping

from ...module_utils.base.resource import Object
from ...module_utils.cluster.balance.pairs import MirroredPools, PairPlanner
from ...module_utils.cluster.capacity.model import NodeSize, VmGroup


def second_nodes(
    facts: Mapping[str, Object],
    kept: Mapping[str, str],
    able: Mapping[str, Collection[str]],
    domains: Mapping[str, str],
) -> dict[str, str | None]:
    """The new second node of each VM in `kept`, which has the node that it keeps; None if no pool has room.

    `able` has the nodes that may get each of them, and `domains` the failure domains that are set. The largest choose
    first: another domain, then room for each failover, and then what evens out memory and disk space best.
    """
    pools = MirroredPools({name: own.get("pools") for name, own in facts.items()})
    nodes = [NodeSize(name, own["memory"], 0, 0, domains.get(name) or name) for name, own in facts.items()]
    running = {
        one["name"]: (name, one["memory"]) for name, own in facts.items() for one in own["domains"] if one["active"]
    }
    reports = (report for own in facts.values() for report in (own.get("pools") or {}).values())
    records = {vm: record for report in reports for vm, record in report.get("pairs", {}).items()}
    groups, paired = [], {}
    for vm in sorted(running.keys() | records.keys()):
        node, memory = running.get(vm) or (records[vm]["owner"], 0)
        if (node := kept.get(vm, node)) not in facts:
            continue
        groups.append(VmGroup((vm,), node, memory, 0))
        if vm in records:
            second = next(other for other in records[vm]["pair"] if other != node)
            paired[vm] = pools.paired(groups[-1], second, able.get(vm, ()))
    planner = PairPlanner(nodes, groups, list(paired.values()), pools.spaces)
    numbers = {vm: at for at, vm in enumerate(paired)}
    largest = sorted(kept.keys() & paired.keys(), key=lambda vm: (-pools.disks[vm].total(), vm))
    return dict.fromkeys(kept) | {vm: planner.replace_second(numbers[vm]) for vm in largest}
