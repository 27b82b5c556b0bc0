# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses the nodes of new VMs by their load, of which the table knows nothing, and says why. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Set
from dataclasses import replace

from ...engines.libvirt.load import NodeLoad
from ..balance.placement import ChosenNode, choose_nodes
from ..capacity.model import NOWHERE
from .capacity import Capacity, preferences
from .members import Members
from .table import Table


def place_new(table: Table, members: Members, loads: Mapping[str, NodeLoad], names: Set[str]) -> dict[str, ChosenNode]:
    """Return the nodes of new VMs, which the table already has. `loads` has the nodes that can take VMs.

    A VM with a pair starts on the first node of that, for which the room after a failure was planned.
    """
    at = {name: node for name, node in table.places().items() if node in loads}
    capacity, everyone = Capacity(table, members), at | dict.fromkeys(names, NOWHERE)
    groups = capacity.groups(everyone, {**loads, NOWHERE: NodeLoad(0, {})})
    running = [group for group in groups if group.node != NOWHERE]
    # A new VM is expected to be as busy as the others.
    busy = sum(group.load for group in running) / max(sum(group.vcpus for group in running), 1)
    joined = ([vm.names[0] for vm in own] for own in capacity.together(everyone))
    joins = {name: {at[one] for one in own if one in at} for own in joined for name in own}
    new = {}
    for group in groups:
        if group.node == NOWHERE:
            vms = [table.vms[name] for name in group.names]
            among = frozenset(filter(group.runs_on, joins[group.names[0]] or loads))
            among = among.intersection(vm.pair[0] for vm in vms if vm.pair) or among
            preferred = sum((Counter(preferences(vm)) for vm in vms), Counter[str]())
            new[replace(group, load=busy * group.vcpus, among=among)] = preferred
    found = choose_nodes(capacity.measured(at, loads), running, new)
    chosen = {name: one for group, one in found.items() for name in group.names}
    # In a full cluster, an even spread may leave no gap for the last VMs.
    return chosen if len(found) == len(new) else {}


def explain_placement(name: str, node: str, chosen: ChosenNode | None) -> str:
    """Say why a new VM runs where it does."""
    if chosen is None:
        return f"{name} starts on {node}, as after a failover, because the planner could not keep all rules."
    if chosen.node != node:
        return f"{name} starts on {node}, because it could not start on the planner's {chosen.node}."
    return f"{name} starts on {node}, {chosen.why}."
