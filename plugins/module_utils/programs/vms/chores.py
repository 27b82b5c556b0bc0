# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the service does now and then: it clears away what failures and interrupted runs have left."""

from __future__ import annotations

import time
from collections.abc import Callable
from contextlib import closing, suppress
from functools import partial

from ...base.command import say
from ...base.resource import ResourceError
from ...cluster.ha import rules, stored
from ...cluster.ha.members import Members
from ...cluster.ha.table import Table
from ...cluster.ha.view import RUNNING, reported
from ...engines.libvirt import release
from ...engines.libvirt.connection import binding, connect
from ...engines.store.interface import Store
from ...verbs.migrate import disks, journal
from ...verbs.migrate.transfer import LOCAL, in_background
from ..agent import roster
from .machine import Machine
from .supervisor import Supervisor

# Seconds between two looks at guests without a record here, and for how long a guest may be so after a migration.
STRAY_SECONDS = 3.0
# Seconds between two questions for failures of the nodes' resources, and two attempts to clear that of a stop.
FAILURES_SECONDS = 15.0
CLEAR_SECONDS = 3.0
TIDY_SECONDS = 30.0


def release_guests() -> None:
    """Let the guests go on that a snapshot kept still when its node died. Without such a note, libvirt isn't asked."""
    for name in journal.domains_with(release.NAMESPACE):
        with suppress(binding().libvirtError), closing(connect(LOCAL)) as connection:
            if release.release_overdue(connection.lookupByName(name)):
                say(f"{name} had been kept still by a node that was lost, and goes on.")


def tidy() -> None:
    """Do for ever what may hang, each in a thread of its own."""
    threads = {chore: in_background(chore) for chore in (release_guests, disks.sweep)}
    while True:
        time.sleep(TIDY_SECONDS)
        threads |= {chore: in_background(chore) for chore, thread in threads.items() if not thread.is_alive()}


class Chores:
    """Those that are part of the rounds."""

    def __init__(self, machine: Machine, supervisor: Supervisor) -> None:
        """Nothing is known yet."""
        self.machine, self.supervisor = machine, supervisor
        self.done: dict[str, float] = {}
        # When each guest was first seen without a record on this node, by its process.
        self.strays: dict[int, float] = {}
        self.foreign: set[int] = set()
        self.abandoned: tuple[set[str], int] = (set(), -1)
        self.whole: Table | None = None

    def is_time(self, chore: str, seconds: float) -> bool:
        """Whether a chore is due. It then counts as done."""
        if due := self.machine.clock() >= self.done.get(chore, -seconds) + seconds:
            self.done[chore] = self.machine.clock()
        return due

    def round(self, store: Store, own: Table, members: Callable[[], Members | None]) -> None:
        """Do what is due."""
        machine = self.machine
        if (ended := machine.ended_owners()) and (ended, own.revision) != self.abandoned:
            self.whole = stored.read(store, self.whole)
            asking = {vm.owner for vm in self.whole.vms.values() if vm.to} | {one.drain for one in own.nodes.values()}
            for owner in sorted(ended & asking):
                stored.amend(store, partial(rules.abandon, owner=owner, now=machine.now()))
            self.abandoned = ended, own.revision
        self.look_at_strays(store, own, members)
        if machine.permit() != roster.LEAVING and self.is_time("failures", FAILURES_SECONDS):
            machine.beside(self.clear_failures)

    def clear_failures(self) -> None:
        """Let Pacemaker try the resources again that have failed here. The store answers, so they may work now."""
        with suppress(ResourceError):
            for node in self.machine.failed_resources():
                if node != self.machine.node or self.machine.permit() != roster.LEAVING:
                    self.machine.clear_failures(node)

    def let_stop(self, *, at_once: bool = False) -> None:
        """Clear the failed stop of this node's resource when the node is empty, or `at_once` if it may keep its VMs.

        A node that shuts down would leave without waiting for the probe that follows.
        """
        machine = self.machine
        is_due = (at_once or not machine.is_occupied()) and self.is_time("stop", CLEAR_SECONDS)
        if not (is_due and machine.node in machine.failed_resources()):
            return
        # The caller's answer may be older than the shutdown for which the stop has failed.
        if not (machine.is_occupied() and machine.members().has(machine.node, "shutdown")):
            machine.clear_failures(machine.node)

    def look_at_strays(self, store: Store, own: Table, members: Callable[[], Members | None]) -> None:
        """Find out what the guests are that have no record here."""
        machine, now = self.machine, self.machine.clock()
        guests = {name: one for name, one in self.supervisor.guests.items() if name not in own.vms}
        self.foreign &= {one.pid for one in guests.values()}
        certain = {one.pid for name, one in guests.items() if machine.is_foreign(name, one)}
        self.strays = {one.pid: self.strays.get(one.pid, now) for one in guests.values() if one.pid not in certain}
        names = [name for name, one in guests.items() if now >= self.strays.get(one.pid, now + 1) + STRAY_SECONDS]
        if names and own.active and self.is_time("strays", STRAY_SECONDS):
            table = self.whole = stored.read(store, self.whole)
            self.foreign = {guests[name].pid for name in names if name not in table.vms}
            for name in table.vms.keys() & names:
                known = None if machine.node in (table.vms[name].node, table.vms[name].copy) else members()
                if known and known.may_act(machine.node):
                    self.deal_with(store, table, name)
        machine.ignore(self.foreign | certain if own.active else {one.pid for one in guests.values()})

    def deal_with(self, store: Store, table: Table, name: str) -> None:
        """End a guest that is a second one, or the copy of a failed migration. Adopt one whose VM has no node."""
        machine, vm, guest = self.machine, table.vms[name], self.supervisor.guests[name]

        def adopt(now: Table) -> None:
            if name in now.vms and not now.vms[name].node and str(now.node(machine.node).term) == machine.permit():
                now.assign(name, machine.node)

        if guest.is_copy:
            if name in machine.waiting_copies():
                machine.say(f"Ending the copy of {name} that a failed migration has left.")
                machine.discard_copy(name)
        elif not vm.node and machine.permit().isdecimal():
            stored.amend(store, adopt)
        elif name not in self.supervisor.work and reported(stored.reports(store), name, vm) == RUNNING:
            machine.say(f"Ending {name}, because it runs on {vm.node}.")
            self.supervisor.begin(name, partial(machine.end, name, guest))
