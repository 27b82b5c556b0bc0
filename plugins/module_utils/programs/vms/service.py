# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""cairn-migrate.service: runs and migrates the highly available VMs of this node; see docs/design.md.

It only reads its own records, when somebody rings, and every few seconds. It writes nothing while nothing happens.
"""

from __future__ import annotations

import time
from contextlib import suppress
from xml.etree.ElementTree import ParseError

from ...base import library
from ...base.resource import Object, ResourceError
from ...cluster.ha import bell, rules, stored
from ...cluster.ha.members import Members
from ...cluster.ha.settling import settle
from ...cluster.ha.table import SHUTDOWN, STANDBY, Table
from ...cluster.ha.view import RUNNING, reported
from ...engines.store.interface import Store
from ..agent import roster
from ..agent.roster import Stage
from .chores import Chores, tidy
from .keeper import Keeper
from .machine import Machine
from .mover import Mover
from .supervisor import Step, Supervisor

STORE_SECONDS = 5
# Seconds between two rounds: while something waits for another node, and otherwise.
BUSY_PAUSE = 0.25
CALM_PAUSE = 1.0
# How old an answer of Pacemaker may be, and after how long without one this node may have been fenced.
MEMBERS_SECONDS = 1.0
CUT_OFF_SECONDS = 5.0
# The same age while its VMs only wait for their turn, as on all nodes when one returns to service.
WAITING_SECONDS = 10.0
# Seconds between two reports that only differ in their progress.
PROGRESS_SECONDS = 2.0
# After so long without the store, a node that shuts down stops waiting to migrate its VMs.
SHUTDOWN_SECONDS = 60.0


class Service:
    """The rounds of one node."""

    def __init__(self, machine: Machine) -> None:
        """Go on from what an earlier process has left."""
        self.machine, self.node = machine, machine.node
        self.supervisor, self.mover = Supervisor(machine), Mover(machine)
        self.chores, self.keeper = Chores(machine, self.supervisor), Keeper(machine)
        self.own: Table | None = None
        self.known: Members | None = None
        self.asked = self.answered = self.stored = machine.clock()
        self.said: tuple[Object, Object, float] | None = None
        # Since when each VM waits for those in its vm_start_after.
        self.held: dict[str, float] = {}
        self.complaint = ""

    def complain(self, error: Exception) -> None:
        """Log an error that is new."""
        if str(error) != self.complaint:
            self.machine.say(error)
        self.complaint = str(error)

    def members(self) -> Members | None:
        """Return what Pacemaker says; None if it doesn't answer, or elects its DC.

        A node that may be fenced must not complete a copy.
        """
        if self.known is None or self.machine.clock() > self.asked + MEMBERS_SECONDS:
            self.answered = self.machine.clock() if self.known else self.answered
            try:
                found = self.machine.members()
                self.known = None if found.electing else found
            except (ResourceError, ParseError) as error:
                self.known = None
                self.complain(error)
            self.asked = self.machine.clock()
        if self.known is None and self.asked > self.answered + CUT_OFF_SECONDS:
            self.mover.cancel_all(f"Pacemaker does not answer on {self.node}")
        elif self.known and not self.known.quorum:
            self.mover.cancel_all(f"{self.node} has lost the quorum")
        return self.known

    def round(self, store: Store) -> bool:
        """Do what is due, and return whether something waits for others. Raise ResourceError if the store fails."""
        own = self.own = stored.read(store, self.own, self.node)
        # After that, or a VM that has just migrated here would seem to have no guest.
        self.supervisor.look()
        self.stored = self.machine.clock()
        if own.active and not (self.said and self.said[0]["active"]):
            self.machine.retire_former_agent()
        is_leaving = self.machine.permit() == roster.LEAVING or bool(own.node(self.node).leaving)
        members = self.members() if is_leaving or own.node(self.node).drain or self.may_move(store, own) else None
        if members and self.must_stop_all(members):
            self.alone()
            return True
        self.supervise(store, own)
        if members and is_leaving:
            self.follow_pacemaker(store, own, members)
        if members and self.mover.has_work(own):
            running = {name for name, one in self.supervisor.entries.items() if one.stage == Stage.RUNNING}
            self.mover.round(store, members, self.supervisor.guests, running.intersection(self.supervisor.guests))
        if members and own.node(self.node).drain and not (own.vms or self.mover.transfers):
            self.end_drain(store)
        self.report(store, own)
        self.keeper.notice(own)
        self.chores.round(store, own, self.members)
        return is_leaving or self.mover.has_work(own) or bool(self.held or own.node(self.node).drain)

    def may_move(self, store: Store, own: Table) -> bool:
        """Whether the migrations need a look, for which Pacemaker is asked."""
        recent = self.known if self.machine.clock() < self.asked + WAITING_SECONDS else None
        return self.mover.has_work(own) and not (recent and self.mover.only_waits(store, recent))

    def must_stop_all(self, members: Members) -> bool:
        """Whether this node shuts down, and can't give its VMs to others. They must not keep it waiting."""
        is_stuck = not members.quorum or self.machine.clock() > self.stored + SHUTDOWN_SECONDS
        return is_stuck and members.has(self.node, "shutdown") and self.machine.permit() == roster.LEAVING

    def alone(self) -> None:
        """Do what needs no store."""
        self.supervisor.look()
        members = self.members() if self.mover.transfers or self.machine.permit() == roster.LEAVING else None
        if stop_all := members is not None and self.must_stop_all(members):
            self.mover.cancel_all(f"{self.node} shuts down")
            self.mover.drop_ended()
            self.chores.let_stop()
        self.supervisor.without_table(self.mover.transfers, stop_all=stop_all)

    def supervise(self, store: Store, own: Table) -> None:
        """Start, watch and stop the guests, and tell the table of those that have ended."""
        supervisor = self.supervisor
        steps = supervisor.steps(own, self.mover.transfers)
        for name, step in steps.items():
            supervisor.take(name, step, own.vms.get(name))
        if Step.FORGET in steps.values():
            self.machine.wake()
        self.start(store, own, [name for name, step in steps.items() if step == Step.START])
        ended: dict[str, Step] = {name: step for name, step in steps.items() if step in (Step.TELL, Step.LET_GO)}
        # Its disks have come with the guest, but their source was lost before it could say so.
        moved = [name for name, step in steps.items() if step == Step.TEND and own.vms[name].pin not in ("", self.node)]
        members = self.members() if any(own.runs(own.vms[name]) for name in ended) else None
        if not (members and members.may_act(self.node) and self.machine.permit()) or self.machine.power_fails():
            ended = {name: step for name, step in ended.items() if not own.runs(own.vms[name])}

        def change(table: Table) -> None:
            if table.node(self.node) == own.node(self.node) and table.stopped == own.stopped:
                supervisor.tell(table, ended, own)
            for name in set(table.on(self.node)).intersection(moved):
                table.set(name, pin=self.node)
            if members:
                settle(table, members, self.machine.now())

        if ended or moved:
            stored.amend(store, change)
            self.machine.wake()

    def start(self, store: Store, own: Table, names: list[str]) -> None:
        """Start VMs by their priority, if the table and the permit agree that this node may."""
        machine, term = self.machine, str(own.node(self.node).term)
        self.held = {name: since for name, since in self.held.items() if name in names}
        if not names or not own.node(self.node).up or machine.permit() != term or machine.power_fails():
            return
        later = self.waiting_for_others(store, own, names)
        for name in sorted(names, key=lambda name: -own.vms[name].terms.priority):
            if name not in later and len(self.supervisor.deadlines) < machine.starts_at_once:
                self.supervisor.start(name, own.vms[name], term)

    def waiting_for_others(self, store: Store, own: Table, names: list[str]) -> set[str]:
        """Return the VMs that start after others which are starting, too. One that fails or hangs holds up none."""
        if not (ordered := [name for name in names if own.vms[name].terms.start_after]):
            return set()
        table, reports, now = stored.read(store), stored.reports(store), self.machine.clock()
        starting = {
            name
            for name, vm in table.vms.items()
            if vm.node and table.runs(vm) and not (vm.failures or vm.handed) and reported(reports, name, vm) != RUNNING
        }
        waiting = (name for name in ordered if starting.intersection(own.vms[name].terms.start_after))
        self.held = {name: self.held.get(name, now) for name in waiting}
        return {name for name, since in self.held.items() if now < since + self.machine.start_seconds()}

    def follow_pacemaker(self, store: Store, own: Table, members: Members) -> None:
        """Let go of the VMs while Pacemaker wants this node's resource stopped. It tries again when they are gone."""
        why = SHUTDOWN if members.has(self.node, "shutdown") else STANDBY if members.has(self.node, "standby") else ""
        why = why if self.machine.permit() == roster.LEAVING and members.may_act(self.node) else ""

        def change(table: Table) -> None:
            if table.node(self.node).up:
                rules.set_leaving(table, self.node, why)
                settle(table, members, self.machine.now())

        if why != own.node(self.node).leaving and own.node(self.node).up and own.active:
            stored.amend(store, change)
        if self.machine.permit() == roster.LEAVING and not self.mover.transfers:
            self.chores.let_stop(at_once=not (members.has(self.node, "shutdown") or members.has(self.node, "standby")))

    def end_drain(self, store: Store) -> None:
        """Go into standby, now that the node is empty. Somebody may end the drain at the same moment."""

        def change(table: Table) -> bool:
            was_wanted = bool(table.node(self.node).drain) or not table.node(self.node).up
            table.set_node(self.node, drain="")
            return was_wanted

        self.machine.say("The drain is done, and this node goes into standby.")
        self.machine.set_standby(standby=True)
        self.known = None
        if not stored.amend(store, change):
            self.machine.set_standby(standby=False)

    def report(self, store: Store, own: Table) -> None:
        """Tell the others what the guests do, if that has changed."""
        found = {"active": own.active, "vms": self.supervisor.report(own.vms.keys())}
        plain, whole = (found | {"moving": self.mover.report(own, progress=one)} for one in (False, True))
        before, now = self.said, self.machine.clock()
        if before is None or plain != before[0] or (whole != before[1] and now > before[2] + PROGRESS_SECONDS):
            stored.publish(store, self.node, whole)
            self.said = plain, whole, now

    def is_idle(self) -> bool:
        """Whether this process can end without disturbing anything."""
        return not (self.supervisor.work or self.mover.transfers)


def main() -> None:
    """Work until there is newer code, and nothing to lose. systemd then starts that."""
    machine = Machine()
    sockets, service = bell.listen(machine.node), Service(machine)
    machine.beside(service.keeper.serve)
    machine.beside(tidy)

    def goes_on() -> bool:
        roster.write(roster.PULSE, str(time.monotonic()))
        return library.is_current() or not service.is_idle()

    while goes_on():
        try:
            with stored.opened(STORE_SECONDS) as store:
                while goes_on():
                    is_busy, service.complaint = service.round(store), ""
                    bell.pause(sockets, BUSY_PAUSE if is_busy else CALM_PAUSE)
        except (ResourceError, ParseError) as error:
            service.complain(error)
        with suppress(ResourceError, ParseError):
            service.alone()
        bell.pause(sockets, BUSY_PAUSE if service.complaint else 0)
