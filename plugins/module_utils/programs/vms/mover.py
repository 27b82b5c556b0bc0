# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carries out the migrations from one node.

A record names the target in `copy` before the first byte is sent, and until the source knows how the copy has ended.
"""

from __future__ import annotations

from collections.abc import Container
from functools import partial

from ...base.resource import Object
from ...cluster.ha import rules, stored
from ...cluster.ha.members import Members
from ...cluster.ha.ownership import is_by_name
from ...cluster.ha.placer import Placer
from ...cluster.ha.settling import settle, turns
from ...cluster.ha.table import Stay, Table
from ...cluster.ha.view import failure_sentence
from ...engines.store.interface import Store
from ...verbs.migrate.journal import COPYING, SWITCHED
from ...verbs.migrate.transfer import WAITING, Transfer
from .machine import Machine

# Why copies end that have not failed. A drain then finds another node for its VM.
NEEDLESS = "the VM is being stopped"
CROWDED = "other VMs have taken its room"
# How long a request waits for a target that is just returning to service.
RETURN_SECONDS = 120.0


def obstacle(table: Table, members: Members, placer: Placer, name: str, to: str) -> str:
    """Return why a VM can't migrate to a node, or no longer; empty if it can. Pure."""
    vm, target = table.vms[name], table.node(to)
    if not table.runs(vm) or vm.evicted:
        return NEEDLESS
    if vm.to != to:
        return rules.CANCELLED
    if not members.quorum:
        return "the cluster has no quorum"
    why = members.obstacle(to) or ("drained" if target.drain or target.leaving else "")
    returns = members.has(to, "online") and not (members.has(to, "standby") or members.has(to, "shutdown"))
    if returns and not (target.drain or vm.copy) and abs(placer.now - vm.asked) < RETURN_SECONDS:
        why = "" if members.has(to, "failed") or target.leaving else why
    elif not target.up:
        why = why or "not ready for VMs"
    if why:
        return f"{to} is {why}"
    if placer.is_overfull(to):
        return f"{to} no longer has room for it" if is_by_name(vm.owner) else CROWDED
    return ""


class Mover:
    """The migrations from one node."""

    def __init__(self, machine: Machine) -> None:
        """Take over those of an earlier process."""
        self.machine = machine
        self.transfers = {one.record.name: one for one in machine.unfinished_transfers()}
        self.whole: Table | None = None

    def has_work(self, own: Table) -> bool:
        """Whether a VM of this node migrates, or should."""
        return bool(self.transfers) or any(vm.to or vm.copy for vm in own.vms.values())

    def only_waits(self, store: Store, members: Members) -> bool:
        """Whether no copy from this node is under way, has ended, is no longer wanted, or has its turn."""
        table = self.whole = stored.read(store, self.whole)
        own = {name: table.vms[name] for name in table.on(self.machine.node)}
        for name, one in self.transfers.items():
            if one.done.is_set() or name not in own or own[name].to != one.record.to or not table.runs(own[name]):
                return False
        return not (any(vm.copy for vm in own.values()) or turns(table, members, own))

    def cancel_all(self, why: str) -> None:
        """End all copies."""
        for one in self.transfers.values():
            if one.record.stage != SWITCHED:
                one.cancel(why)

    def drop_ended(self) -> None:
        """Forget the copies that have failed, while the table can't learn that. Their guests need looking after."""
        ended = (name for name, one in self.transfers.items() if one.done.is_set() and one.record.stage != SWITCHED)
        for name in list(ended):
            del self.transfers[name]

    def round(self, store: Store, members: Members, living: Container[str], running: Container[str]) -> None:
        """Do what is due. The guests of the VMs that are `running` may be copied."""
        ended = {name: one for name, one in self.transfers.items() if one.done.is_set()}
        table = self.whole = stored.read(store, self.whole)
        for name, one in ended.items():
            if one.record.stage == SWITCHED and not table.node(one.record.to).up:
                self.machine.end_elsewhere(name, one.record.to)
        step = partial(self.step, members=members, ended=ended, living=living, judged=table.nodes)
        trial = table.copy()
        step(trial)
        if trial != table:
            stored.amend(store, step)
            table = self.whole = stored.read(store)
        for name, one in ended.items():
            self.forget(name, one, table)
        self.steer(table, members, running)

    def forget(self, name: str, one: Transfer, table: Table) -> None:
        """End a migration about which the table knows."""
        vm = table.vms.get(name)
        if one.record.stage == SWITCHED:
            if vm and vm.node == self.machine.node and vm.copy:
                return
            one.record.remove()
        del self.transfers[name]
        if vm and vm.stayed and one.why == vm.stayed.why:
            self.machine.say(failure_sentence(name, vm.stayed))
        else:
            self.machine.say(f"{name} stays: {one.why}." if one.why else f"{name} runs on {one.record.to}.")

    def step(
        self, table: Table, members: Members, ended: dict[str, Transfer], living: Container[str], judged: Object
    ) -> None:
        """Change the table: the copies that have ended, the requests that can't be met, and the copies that begin."""
        node, now, before = self.machine.node, self.machine.now(), dict(table.vms)
        for name in table.on(node):
            if name in ended:
                self.conclude(table, ended[name], judged)
            elif table.vms[name].copy and name not in self.transfers:
                # The node has rebooted, or the service was killed at the beginning or at the end.
                if name in living:
                    table.set(name, copy="")
                else:
                    rules.lost_source(table, name)
        placer = Placer(table, members, now)
        for name in sorted(table.on(node), key=lambda name: -table.vms[name].asked):
            vm = table.vms[name]
            if vm.to and name not in self.transfers and (why := obstacle(table, members, placer, name, vm.to)):
                self.fail(table, name, why)
                placer.move(name, node if table.runs(vm) else "")
        if table.vms != before:
            settle(table, members, now)
        ready = (name for name, one in self.transfers.items() if one.is_ready and not one.why and name not in ended)
        own = [
            name for name in ready if name in table.on(node) and table.vms[name].to == self.transfers[name].record.to
        ]
        for name in turns(table, members, own):
            table.set(name, copy=table.vms[name].to)

    def conclude(self, table: Table, one: Transfer, judged: Object) -> None:
        """Note how a copy has ended."""
        name, to = one.record.name, one.record.to
        vm = table.vms[name]
        if one.record.stage != SWITCHED:
            if vm.copy or vm.to == to:
                self.fail(table, name, one.why)
        elif vm.copy != to:
            # An earlier process has handed the VM over and was killed, and the VM has come back since.
            return
        # If the target has just gone down, its guest must be ended first.
        elif table.node(to).up or table.node(to) == judged.get(to, table.node(to)):
            rules.hand_over(table, name, to)
            if one.why:
                lost = Stay(self.machine.now(), self.machine.node, to, one.why, vm.owner, restart=False, rest=0)
                table.set(name, stayed=lost)

    def fail(self, table: Table, name: str, why: str) -> None:
        """Give up a migration."""
        reason = "" if why in (NEEDLESS, CROWDED) else why
        rules.stays(table, name, reason, self.machine.now(), restarts=self.machine.drain_restarts())

    def steer(self, table: Table, members: Members, running: Container[str]) -> None:
        """Let the copies begin that the table has, end those that are no longer wanted, and claim the next VMs."""
        node, placer = self.machine.node, Placer(table, members, self.machine.now())
        own = table.on(node)
        for name, one in self.transfers.items():
            why = obstacle(table, members, placer, name, one.record.to) if name in own else "this node has lost the VM"
            if why and one.record.stage != SWITCHED:
                one.cancel(why)
            elif not why and table.vms[name].copy == one.record.to:
                one.turn.set()
        # One that waits for another operation lets the others go ahead.
        waiting = {name for name, one in self.transfers.items() if one.waits}
        # The next ones are claimed while libvirt cleans up after those that have switched. `step` gives the turns.
        soon = table.copy()
        for name in (name for name, one in self.transfers.items() if one.record.stage == SWITCHED and name in own):
            soon.set(name, node=self.transfers[name].record.to, copy="", to="")
        for name in turns(soon, members, (name for name in own if name in running and name not in waiting)):
            if name not in self.transfers:
                self.machine.say(f"Migrating {name} to {table.vms[name].to}.")
                self.transfers[name] = self.machine.transfer(name, table.vms[name].to)

    def report(self, own: Table, *, progress: bool) -> dict[str, Object]:
        """Return the state of each migration."""
        found: dict[str, Object] = {name: {"state": WAITING} for name, vm in own.vms.items() if vm.to or vm.copy}
        for name, one in self.transfers.items():
            found[name] = {"state": one.state()} | ({"waits": one.waits} if one.waits else {})
            found[name] |= one.pace.progress if progress and found[name]["state"] == COPYING else {}
        return found
