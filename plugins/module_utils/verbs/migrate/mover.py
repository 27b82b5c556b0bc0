# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carries out the requests and holds of one node, from what Pacemaker shows and from its own copies.

Each `step` starts from what is, so that a step that fails, or a process that is killed, is made up for by the next.

Private to the collection.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Set
from threading import Thread

from ...base.command import say
from ...base.resource import Object
from ...cluster.pacemaker import cib_migrations, cli, drain, moves, progress, underway
from ...cluster.pacemaker.cib import ALWAYS, DRAINING, STANDBY
from .holds import NOTICE, Holds, forget_migrations, refresh
from .journal import COPYING, SWITCHED, Record, waiting_copies
from .transfer import Transfer, discard_own_copy
from .turns import View

CANCELLED, NEEDLESS = "the migration was cancelled", "the VM is being stopped"
# The state of a Transfer whose VM another operation has.
WAITING = "waiting"
# Why copies end that have not failed. A drain finds another node for its VM when it has moved the others.
POSTPONED, CROWDED = "other VMs go first", "other VMs have taken its room"
# For how long a VM that waits for its claim keeps its turn from others.
TURN_SECONDS = 5.0
# The failures in a report.
REMEMBERED = 20
# Seconds between two reports that only differ in their progress. Pacemaker logs each on all nodes.
REPORT = 5.0


class Mover:
    """The migrations from one node."""

    def __init__(self, node: str, settings: Callable[[str], Object]) -> None:
        """`settings` returns those of a Transfer to a node, and whether a drain may `restart` a VM."""
        self.node, self.settings = node, settings
        self.transfers: dict[str, Transfer] = {}
        self.failures: dict[str, Object] = {}
        # The requests of the last step; one that is gone was cancelled.
        self.asked: dict[str, str] = {}
        # Their owners, and those of the requests for which the copies were begun.
        self.owners: dict[str, str] = {}
        self.started: dict[str, float] = {}
        # The VMs that have given their turn to others, with the `time` and what each `waits` for.
        self.postponed: dict[str, Object] = {}
        self.holds, self.standby = Holds(node), False
        self.reported: tuple[float, object] = (0.0, None)

    def start(self, record: Record, *, begun: bool = False) -> None:
        """Begin a migration, or follow one that an earlier process has `begun`."""
        say(f"{'Following the migration of' if begun else 'Migrating'} {record.name} to {record.to}.")
        transfer = self.transfers[record.name] = Transfer(record, self.settings(record.to))
        self.started[record.name] = time.monotonic()
        Thread(target=transfer.run, kwargs={"begun": begun}, daemon=True).start()

    def cancel_all(self, why: str) -> None:
        """End all copies."""
        for transfer in self.transfers.values():
            if transfer.record.stage != SWITCHED:
                transfer.cancel(why)

    def step(self, view: View, reports: dict[str, Object]) -> bool:
        """Do what is due, and return whether there is more to watch. A change of the cluster ends the step."""
        if self.node in reports and not self.failures:
            self.failures = reports[self.node]["failures"]
        copying = self.transfers.keys()
        if self.conclude(view) or self.reconsider(view) or self.holds.attend(view, copying) or self.finish(view):
            self.report(view)
            return True
        others = {name for node, report in reports.items() if node != self.node for name in report["moving"]}
        self.discard_copies(view, others)
        elsewhere = [report.get("postponed", {}) for node, report in reports.items() if node != self.node]
        times = {name: one["time"] for known in (*elsewhere, self.postponed) for name, one in known.items()}
        if turns := [name for name in view.turns(others | copying, times) if name in self.asked]:
            for name in turns:
                self.start(Record(name, self.asked[name]))
        else:
            self.give_way(view, others | copying, times)
        busy = bool(self.transfers or self.asked or self.node in view.held.values())
        if busy or reports.get(self.node, {}).get("moving"):
            self.report(view)
        busy |= forget_migrations(view, self.node)
        return busy or bool(self.finished(view) or self.holds.spent(view)) or self.node in view.requests.values()

    def give_way(self, view: View, moving: Set[str], times: dict[str, float]) -> None:
        """Postpone a VM that waits for another operation, if some other VM could be copied instead."""
        for name, one in self.transfers.items():
            if one.state() == WAITING and not one.why and time.monotonic() - self.started[name] >= TURN_SECONDS:
                instead = view.turns(moving - {name}, times | {name: time.time()})
                if set(instead) - {name, *view.turns(moving, times)}:
                    self.postponed[name] = {"time": time.time(), "waits": one.waits}
                    one.cancel(POSTPONED)
                    return

    def report(self, view: View) -> None:
        """Tell the other nodes what happens here, if that has changed or is due."""
        moving = {name: {"to": one.record.to, "state": one.state()} for name, one in self.transfers.items()}
        for name, one in self.transfers.items():
            moving[name] |= {"waits": one.waits} if moving[name]["state"] == WAITING else {}
        found = {"moving": moving, "resting": sorted(self.holds.resting(view)), "failures": self.failures}
        found["postponed"] = self.postponed
        if (essence := repr(found)) == self.reported[1] and time.monotonic() - self.reported[0] < REPORT:
            return
        for name, one in self.transfers.items():
            moving[name] |= one.pace.progress if one.state() == COPYING else {}
        underway.publish(found)
        self.reported = (time.monotonic(), essence)

    # -- copies that have ended

    def conclude(self, view: View) -> bool:
        """Tell Pacemaker of the guests that have moved, and give up the requests of those that have not."""
        for name, one in [pair for pair in self.transfers.items() if pair[1].done.is_set()]:
            if one.record.stage != SWITCHED:
                if one.why != POSTPONED:
                    # A power-off may end the copy before it is cancelled.
                    stopped = view.should_stop(name) or not view.vms[name]["nodes"]
                    self.fail(view, {name: one.record.to}, NEEDLESS if stopped else one.why)
                del self.transfers[name], self.started[name]
                return True
            self.asked.pop(name, None)
            vm = view.vms.get(name)
            if moves.pins(view.cib).get(name, one.record.to) != one.record.to:
                # Whatever else Pacemaker believes, the VM can only run there now.
                self.holds.change(view, cib_migrations.requested(view.cib, {name: one.record.to}, ALWAYS))
                return True
            if vm is None or (vm["nodes"] == [one.record.to] and not vm["pending"]):
                self.forget(one)
                return True
            if self.hand_over(view, one):
                return True
        return False

    def owner(self, view: View, name: str) -> str:
        """Return for whom a VM migrates, or did until its request was cancelled."""
        return self.owners.get(name, view.owner(name))

    def hand_over(self, view: View, transfer: Transfer) -> bool:
        """Take the next step towards Pacemaker knowing where a guest runs, if one is due.

        Usually it "migrates" the VM once its request is binding, which the agent only confirms. If it has other plans,
        or has stopped the VM here, it must search for it.
        """
        name, to = transfer.record.name, transfer.record.to
        vm = view.vms[name]
        if view.is_searched(name):
            if not self.holds.has_reacted(view):
                return False
            if view.nodes.get(to, {}).get("online"):
                refresh(name, to)
            self.holds.changed = time.monotonic()
            self.forget(transfer)
        elif self.node not in vm["nodes"] and not vm["pending"]:
            self.holds.override(view, [name], cib_migrations.SEARCH)
        elif name not in cib_migrations.binding(view.cib) or view.requests[name] != to:
            made = cib_migrations.requested(view.cib, {name: to}, ALWAYS)
            follow = cib_migrations.FOLLOW if name in view.held else None
            self.holds.change(view, cib_migrations.overridden(made, [name], follow, self.node))
        elif name in view.held and name not in view.overrides:
            self.holds.override(view, [name], cib_migrations.FOLLOW)
        elif self.holds.has_reacted(view) or (view.time - self.holds.changed > NOTICE and view.declines(name, to)):
            self.holds.override(view, [name], cib_migrations.SEARCH)
        else:
            return False
        return True

    def forget(self, transfer: Transfer) -> None:
        """End a migration whose guest has left."""
        name, to = transfer.record.name, transfer.record.to
        transfer.record.remove()
        for known in (self.transfers, self.holds.rests, self.failures, self.started):
            known.pop(name, None)
        if transfer.why:
            self.note(name, to, transfer.why, self.owners.get(name, ""), restart=False)
        else:
            say(f"{name} runs on {to}.")

    def discard_copies(self, view: View, moving: Set[str]) -> None:
        """End the copies that failed migrations have left here, because their source could not reach this node."""
        for name in waiting_copies() - moving - view.requests.keys() - view.overrides.keys() - view.held.keys():
            if view.quorum and view.places.get(name) != self.node and view.idle:
                say(f"Ending the copy of {name} that a failed migration has left.")
                discard_own_copy(name)

    def note(self, name: str, to: str, why: str, owner: str, *, restart: bool) -> None:
        """Remember a failure."""
        self.failures.pop(name, None)
        self.failures[name] = {"time": time.time(), "node": self.node, "to": to, "why": why[:400], "restart": restart}
        self.failures[name]["owner"] = owner
        self.failures = dict(list(self.failures.items())[-REMEMBERED:])
        say(progress.failure_sentence(name, self.failures[name]), problem=True)

    def fail(self, view: View, failed: dict[str, str], why: str) -> None:
        """Give up requests of one owner. Their VMs stay, and so do its others that wait, unless they must leave."""
        owner = self.owner(view, next(iter(failed)))
        # Somebody may have made a new request meanwhile.
        failed = {
            name: to
            for name, to in failed.items()
            if name not in view.requests or (view.requests[name], view.owner(name)) == (to, owner)
        }
        state, harmless = view.nodes[self.node], why in (NEEDLESS, CROWDED)
        allowed = why != CANCELLED and state["standby"] and self.settings("")["restart"]
        restart = bool(state.get("shutdown") or (allowed and not cib_migrations.is_by_name(owner))) and not harmless
        for name, to in () if harmless else failed.items():
            self.note(name, to, why, owner, restart=restart)
            if restart:
                self.holds.rests.pop(name, None)
            else:
                self.holds.rest(view, name)
        # Before the requests go, so that nobody takes their end for success.
        self.report(view)
        gone, drains = set(failed), set[str]()
        if failed and not (harmless or restart):
            if why != CANCELLED and not failed.keys() <= view.held.keys():
                gone |= {name for name in self.waiting(view) if view.owner(name) == owner}
            drains = cib_migrations.drains_of(view.cib, owner) & {
                self.node,
                *(view.places.get(vm) or "" for vm in gone),
            }
        cli.patch(view.cib, cib_migrations.withdrawn(view.cib, gone, drains))
        self.asked = {name: to for name, to in self.asked.items() if name not in gone}
        if held := failed.keys() & self.holds.own(view):
            self.holds.release(view, held, restart=restart)

    def waiting(self, view: View) -> set[str]:
        """Return the VMs on all nodes whose copy has not begun, except for those that Pacemaker wants to move."""
        moving = (pair for report in underway.reports().values() for pair in report["moving"].items())
        copying = {name for name, one in moving if one["state"] != WAITING}
        return view.open.keys() - copying - view.held.keys() - cib_migrations.binding(view.cib)

    # -- requests

    def reconsider(self, view: View) -> bool:
        """End the migrations that are no longer wanted or possible."""
        own = {name: to for name, (home, to) in view.open.items() if home == self.node and name not in view.overrides}
        before, self.asked = self.asked, own
        self.postponed = {name: one for name, one in self.postponed.items() if name in own}
        kept = {name: self.owner(view, name) for name in self.transfers.keys() | (before.keys() - view.requests.keys())}
        self.owners = view.owners | kept
        standby, self.standby = self.standby, drain.in_standby(view.cib, self.node)
        reasons: dict[tuple[str, str], dict[str, str]] = {}
        for name, to in (before | own | {name: one.record.to for name, one in self.transfers.items()}).items():
            if view.should_stop(name):
                why = NEEDLESS
            elif view.requests.get(name) != to or (standby and not self.standby and name in view.held):
                why = CANCELLED
            elif cib_migrations.is_for_nodes(self.owner(view, name)) and view.lacks_room(name, to):
                why = CROWDED
            else:
                why = view.obstacle(name, to)
            if name in self.transfers:
                if why and self.transfers[name].record.stage != SWITCHED:
                    self.transfers[name].cancel(why)
            elif why and view.places.get(name) == self.node and name not in view.overrides:
                reasons.setdefault((why, self.owner(view, name)), {})[name] = to
        for (why, _owner), failed in reasons.items():
            self.fail(view, failed, why)
            return True
        return False

    def finished(self, view: View) -> set[str]:
        """Return the requests whose VMs are on their target or off, if it is up to this node to remove them."""
        found = {name for name, to in view.requests.items() if self.node in (to, view.dc)}
        return found - view.open.keys() - self.transfers.keys()

    def finish(self, view: View) -> bool:
        """Remove the requests that are done, and end this node's drain after the last one."""
        if self.node in cib_migrations.draining(view.cib) and not (self.asked or self.transfers):
            self.end_drain(view)
            return True
        # Pacemaker would restart a VM that it is still moving, and those that belong with it have yet to follow.
        if (done := self.finished(view)) and view.idle:
            cli.patch(view.cib, cib_migrations.withdrawn(view.cib, done))
            return True
        return self.holds.tidy(view, self.transfers.keys())

    def end_drain(self, view: View) -> None:
        """Go into standby, whereupon Pacemaker moves the VMs that have come meanwhile; not if it would stop one."""
        if stranded := view.stranded(self.node):
            for name, why in stranded.items():
                self.note(name, "another node", why, cib_migrations.drain_owners(view.cib)[self.node], restart=False)
            self.report(view)
            cli.patch(view.cib, cib_migrations.withdrawn(view.cib, (), [self.node]))
            return
        say("The drain is done, and this node goes into standby.")
        # What has failed or was cancelled for somebody else must not keep a VM here.
        self.holds.rests.clear()
        # A patch of the nodes would make Pacemaker 3 elect its DC again.
        for change in ((STANDBY, "--update", "on"), (DRAINING, "--delete")):
            cli.ask_pacemaker("crm_attribute", "--node", self.node, "--name", *change)
