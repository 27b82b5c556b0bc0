# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the cluster does by itself: it places VMs that wait, empties nodes, and keeps the rules. Pure.

Whoever has changed the table may call `settle`, because the write is conditional. So it needs no leader.

Private to the collection.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Mapping
from dataclasses import replace
from functools import cached_property

from ...base.basics import majority
from ..capacity.model import fits, total
from . import rules
from .members import Members
from .placer import Placer
from .table import NO_PLACE, SHUTDOWN, Table

# A loss is predicted in so many rounds of stops, migrations and starts.
ROUNDS = 3


class Settling:
    """One pass over a table."""

    def __init__(self, table: Table, members: Members, now: float) -> None:
        """Evictions are decided anew, but those of before are preferred."""
        self.table, self.members, self.now = table, members, now
        self.placer = Placer(table, members, now)
        self.evicted = {name for name, vm in table.vms.items() if vm.evicted == NO_PLACE}
        for name in self.evicted:
            table.set(name, evicted="")

    @cached_property
    def residents(self) -> Mapping[str, list[str]]:
        """The VMs of each node."""
        found = defaultdict[str, list[str]](list)
        for name, node in self.table.places().items():
            found[node].append(name)
        return found

    def is_steady(self, name: str) -> bool:
        """Whether a VM runs, is not about to leave its node, and may be told to."""
        vm = self.table.vms[name]
        return name in self.placer.at and not (vm.to or vm.copy or vm.evicted) and self.members.may_act(vm.node)

    def rests(self, name: str) -> bool:
        """Whether a migration of a VM has failed too recently to try again."""
        stayed = self.table.vms[name].stayed
        return stayed is not None and abs(self.now - stayed.time) < stayed.rest

    def send(self, name: str, to: str, owner: str = "") -> None:
        """Have a VM migrate."""
        self.placer.move(name, to)
        rules.ask(self.table, name, to, owner, self.now)

    def evict(self, name: str) -> None:
        """Have a VM shut down. It starts again wherever and whenever it can."""
        self.placer.move(name, "")
        self.table.set(name, evicted=NO_PLACE)

    def refuge(self, name: str) -> str:
        """Return where a VM could migrate. Only a person has local disks copied."""
        return "" if self.table.vms[name].pin else self.placer.best([name], live=True)

    def start_waiting(self) -> None:
        """Give nodes to the VMs that have none."""
        for name, node in self.placer.place(self.table.waiting(), live=False):
            if node:
                self.table.assign(name, node)
            else:
                self.make_room(name)

    def victims(self, name: str, node: str) -> list[str] | None:
        """Return the VMs with a lower vm_priority that must leave a node for this one; None if that is not enough."""
        vms, placer = self.table.vms, self.placer
        lower = (one for one in self.residents[node] if vms[one].terms.priority < vms[name].terms.priority)
        found: list[str] = []
        left = sorted(
            filter(self.is_steady, lower),
            key=lambda one: (one in self.evicted, -vms[one].terms.priority, vms[one].terms.memory, one),
        )
        while not fits(vms[name].terms, total([placer.later[node], *(vms[one].terms for one in found)])):
            if not left:
                return None
            found.append(left.pop())
        return found

    def make_room(self, name: str) -> None:
        """Move or stop less important VMs for one that waits, and keep their room for it."""
        placer, vms = self.placer, self.table.vms
        able = placer.conflicts([name], (node for node in placer.takers if placer.admits(name, node, live=False)))
        ways = {node: self.victims(name, node) for node, (strict, _wishes) in able.items() if not strict}
        costs = {
            node: sorted((vms[one].terms.priority for one in found if one not in self.evicted), reverse=True)
            for node, found in ways.items()
            if found is not None
        }
        if costs:
            node = min(costs, key=costs.__getitem__)
            for rooms in (placer.free, placer.later):
                placer.take(rooms, node, vms[name].terms)
            for one in ways[node] or ():
                if one not in self.evicted and not self.rests(one) and (to := self.refuge(one)):
                    self.send(one, to)
                else:
                    self.evict(one)

    def empty(self, node: str) -> None:
        """Move the VMs off a node that is being drained, is in standby, or shuts down."""
        table, own = self.table, self.table.node(node)
        names = list(filter(self.is_steady, table.on(node)))
        if own.leaving:
            for name in (name for name in names if table.vms[name].pin):
                self.evict(name)
            names = [one for one in names if self.is_steady(one) and (own.leaving == SHUTDOWN or not self.rests(one))]
        targets = dict(self.placer.place(names, live=True))
        for name, to in targets.items():
            if to:
                self.send(name, to, own.drain)
            elif own.leaving:
                self.evict(name)
        stranded = [name for name, to in targets.items() if not (to or own.leaving)]
        if not any(table.vms[name].to for name in table.on(node)):
            for name in stranded:
                table.set(name, to="another node", owner=own.drain)
                rules.stays(table, name, self.placer.why_not(name, self.placer.takers), self.now)

    def keep_rules(self) -> None:
        """Move VMs that break a rule, or overfill their node. One that breaks a strict rule, and can't move, stops."""
        placer, vms, takers = self.placer, self.table.vms, set(self.placer.takers)

        def faults(name: str) -> tuple[bool, int]:
            vm = vms[name]
            strict, wishes = placer.conflicts([name], [vm.node])[vm.node]
            barred = vm.terms.nodes is not None and vm.node not in vm.terms.nodes
            return barred or strict > 0, wishes + placer.is_overfull(vm.node)

        suspects = [
            name
            for name, node in placer.at.items()
            if node in takers and (name in placer.labels or vms[name].terms.nodes or placer.is_overfull(node))
        ]
        # The least important VM moves, or else the last by name.
        suspects = sorted(sorted(suspects, reverse=True), key=lambda name: vms[name].terms.priority)
        for name in filter(self.is_steady, suspects):
            must, wishes = faults(name)
            to = self.refuge(name) if (must or wishes) and not self.rests(name) else ""
            if to and (must or placer.conflicts([name], [to])[to][1] < wishes):
                self.send(name, to)
        for name in filter(self.is_steady, suspects):
            if faults(name)[0] and not self.could_move(name):
                self.evict(name)

    def could_move(self, name: str) -> bool:
        """Whether a VM, or one that it is in conflict with, only waits for the end of its rest."""
        rivals = {one for rule in self.placer.labels.get(name, ()) if rule.strict for one in rule.vms}
        return any(self.rests(one) and self.refuge(one) for one in filter(self.is_steady, {name, *rivals}))


def settle(table: Table, members: Members, now: float) -> None:
    """Decide all that is due. Without a quorum, or in maintenance mode, nothing is."""
    if members.quorum and not members.maintenance and table.active:
        one = Settling(table, members, now)
        one.start_waiting()
        for node in sorted(name for name, own in table.nodes.items() if own.leaving or own.drain):
            one.empty(node)
        one.keep_rules()


def turns(table: Table, members: Members, names: Iterable[str]) -> list[str]:
    """Return those of some VMs that want to migrate whose copy may begin now."""
    free, busy = Placer(table, members, 0, ()).free, Counter[str]()
    for vm in (vm for vm in table.vms.values() if vm.copy):
        busy.update((vm.node, vm.copy))
        Placer.take(free, vm.copy, vm.terms)
    asking = {name: vm for name, vm in table.vms.items() if vm.to and not vm.copy}
    ahead = ""
    if not busy and not any(fits(vm.terms, free[vm.to]) for vm in asking.values()):
        # If all wait for each other's room, one goes ahead.
        stopping = {vm.node for vm in table.vms.values() if vm.evicted or not table.runs(vm)}
        ahead = min((name for name, vm in asking.items() if vm.to not in stopping), default="")
    found = []
    for name in sorted(asking.keys() & names, key=lambda name: (asking[name].asked, name)):
        vm = asking[name]
        has_turn = not 0 < members.migrations <= max(busy[vm.node], busy[vm.to])
        if has_turn and table.node(vm.to).up and (fits(vm.terms, free[vm.to]) or name == ahead):
            found.append(name)
            busy.update((vm.node, vm.to))
            Placer.take(free, vm.to, vm.terms)
    return found


def complete(table: Table) -> None:
    """Pretend that all stops and migrations have ended."""
    for name, vm in list(table.vms.items()):
        if vm.node and (vm.evicted or not table.runs(vm)):
            rules.let_go(table, name)
        elif vm.to:
            table.assign(name, vm.to, pin=vm.pin and vm.to)


def after_loss(table: Table, members: Members, lost: Collection[str], now: float) -> dict[str, str]:
    """Return the VMs that the loss of some nodes would shut down, each with the node where it restarts, if any."""
    then, hit = table.copy(), {name for name, vm in table.vms.items() if vm.node in lost and table.runs(vm)}
    left = {name for name in members.voters if members.has(name, "online") and name not in lost}
    if (members.voters and len(left) < majority(len(members.voters))) or not all(map(members.may_act, lost)):
        return dict.fromkeys(sorted(hit), "")
    others = replace(members, nodes={name: node for name, node in members.nodes.items() if name not in lost})
    for node in lost:
        rules.went_down(then, node)
    earlier = {name for name, vm in table.vms.items() if vm.evicted}
    for _round in range(ROUNDS):
        Settling(then, others, now).start_waiting()
        hit |= {name for name, vm in then.vms.items() if vm.evicted} - earlier
        if hit.isdisjoint(then.waiting()):
            break
        complete(then)
    return {name: then.vms[name].node for name in sorted(hit)}
