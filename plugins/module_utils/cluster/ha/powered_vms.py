# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The power of VMs, as a resource: quick, because it reads and changes nothing else.

The nodes' services start and stop the highly available VMs, so that none runs twice. Others are domains of one node.

Private to the collection.
"""

from __future__ import annotations

import os
from collections.abc import Collection, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from typing import Any

from ...base.resource import Change, NotInstalled, Object, ResourceError, converge, warn
from ...engines.libvirt.connection import connect, connect_to, explained, unless_gone
from ...engines.libvirt.power import Guest
from ...engines.store.interface import Store, StoreSilent
from ...engines.store.opener import TIMEOUT_SECONDS, open_store
from ..operations import stamps
from ..operations.claiming import WISH, ClaimsFirst
from ..operations.claims import claim, is_covered
from ..operations.conflicts import Operation
from ..pacemaker import cli
from . import orders, outcome, stored, unrecorded
from .members import Members, read_members
from .table import Table
from .view import View, view_of

# Seconds that a node may take in addition to the guests' time, and Pacemaker for the election of its coordinator.
PATIENCE, ELECTION = 180.0, 10.0
AGAIN = {"restarted", "from_cd"}
OFF = {"stopped", "powered_off", *AGAIN}
# All others are a START.
OPERATIONS = {"stopped": Operation.STOP, "powered_off": Operation.POWER_OFF}


class PoweredVms(ClaimsFirst):
    """VMs that should be running, paused, stopped, powered off, restarted or reset."""

    plural = "vms"
    needs_store = False

    def __init__(self, params: Object) -> None:
        """Keep the options."""
        super().__init__(params)
        self.connections: dict[str, Any] = {}
        self.members = Members({}, {})
        self.table = Table()
        # Whether there is a table, but it can't be read.
        self.is_silent = False
        self.managed: set[str] = set()
        self.drained: set[str] = set()
        self.guests: dict[str, Guest] = {}
        self.homes: dict[str, str] = {}
        # Those whose power is about to change without this request.
        self.turning: set[str] = set()
        self.store: Store | None = None
        self.wish = stamps.Wish()

    def operations(self) -> dict[str, Operation]:
        """A start includes all that leaves the VM on."""
        return {item["name"]: OPERATIONS.get(item["power"], Operation.START) for item in self.wanted}

    def take_claims(self, vms: Mapping[str, Operation]) -> None:
        """Stamp the request and wait for its VMs, with one connection; or do without both if Ceph is silent.

        Beside a power-off, the others are claimed after that is done.
        """
        urgent = {vm: operation for vm, operation in vms.items() if operation == Operation.POWER_OFF}
        on = [vm for vm, operation in vms.items() if operation == Operation.START]
        run, step = WISH.get(), self.params.get("step_since")
        by = self.params.get("by") or (run or stamps.Wish()).by
        if step and not on and all(is_covered(operation, vm) for vm, operation in vms.items()):
            return
        try:
            self.store = self.claims.enter_context(open_store(stamps.HURRY_SECONDS if urgent else TIMEOUT_SECONDS))
            if self.store is None:
                return
            # Before its stamp: whoever misses this claim then has an older wish.
            self.claims.enter_context(claim(urgent, by=by, needs_store=False))
            self.wish = stamps.Wish(as_of=step) if step else run or stamps.Wish(by)
            if not step:
                stamps.stamp(self.store, self.wish, stamps.ON, on)
                stamps.stamp(self.store, self.wish, stamps.POWER, vms)
        except StoreSilent as error:
            warn(f"{', '.join(vms)}: going on without a claim. {error}")
            self.is_silent = True
            return
        if not urgent:
            self.claims.enter_context(claim(vms, by=by, needs_store=False))
            self.spared |= self.left_off(on)

    def left_off(self, names: Collection[str]) -> set[str]:
        """Return the VMs that somebody has switched off since this request, and warn of them."""
        found = {}
        with suppress(StoreSilent):
            found = stamps.switched_off(self.store, self.wish, names) if self.store else {}
        for name, wish in sorted(found.items()):
            warn(f"{name} is not started, because it was switched off {wish.describe()}.")
        return set(found)

    def close(self) -> None:
        """Disconnect."""
        for connection in self.connections.values():
            connection.close()
        super().close()

    # -- reading

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the VMs with their power and their node."""
        names = {item["name"] for item in wanted or []}
        view = self.look()
        vms = {name: view.vms[name] for name in names & view.vms.keys()}
        homes = {name: view.places.get(name) for name in vms}
        self.managed = set(vms)
        self.guests = {}
        found: dict[str, Object] = {
            name: {"name": name, "node": node, "power": "running" if node else "stopped"}
            for name, node in homes.items()
        }
        if self.is_silent:
            # Those that were just switched off.
            found |= {name: {"name": name, "node": None, "power": "stopped"} for name in self.homes}
        self.turning = {name for name, vm in vms.items() if vm["pending"] or vm["failed"]}
        self.turning |= {name for name in vms if view.table.vms[name].wanted != bool(homes[name])}
        self.drained = {name for name, node in view.nodes.items() if node.get("standby")}
        for node, guest in self.domains(self.needed(names, homes, view.nodes), names):
            # A highly available VM counts only on its own node.
            if homes.get(guest.name, node) == node:
                with explained(f"domain {guest.name}"), unless_gone():
                    found[guest.name] = {"name": guest.name, "node": node, "power": guest.power()}
                    self.turning |= {guest.name} if guest.is_kept_still() else set()
                    self.guests[guest.name], self.homes[guest.name] = guest, node
        return found

    def look(self) -> View:
        """Return the highly available VMs; none in a cluster without Pacemaker, or while the store is silent."""
        try:
            self.members = read_members()
            if not self.members.quorum:
                cli.wait_ready(ELECTION)
                self.members = read_members()
        except NotInstalled:
            self.is_silent = False
            return View(self.table, self.members, {})
        if self.is_silent:
            return View(self.table, self.members, {})
        with stored.opened() as store:
            view = view_of(stored.read(store), self.members, stored.reports(store))
        self.table = view.table
        return view

    def needed(self, names: set[str], homes: dict[str, str | None], nodes: dict[str, Object]) -> set[str]:
        """Return the nodes whose libvirt must be asked: it alone has the other VMs, and knows whether one is paused."""
        if names > self.managed:
            return {name for name in self.params["nodes"] if nodes.get(name, {"online": True})["online"]}
        if {item["power"] for item in self.wanted} <= {"stopped", "restarted"}:
            return set()
        return {node for node in homes.values() if node}

    def domains(self, nodes: set[str], names: set[str]) -> list[tuple[str, Guest]]:
        """Return these domains of these nodes; none of a node whose libvirt does not answer."""

        def ask(node: str) -> list[tuple[str, Guest]]:
            try:
                if node not in self.connections:
                    own = node == os.uname().nodename
                    self.connections[node] = connect(self.params["uri"]) if own else connect_to(node)
                with explained(f"domains of {node}"):
                    there = self.connections[node].listAllDomains()
                    return [(node, Guest(domain)) for domain in there if domain.name() in names]
            except ResourceError as error:
                warn(str(error))
                return []

        if not nodes:
            return []
        with ThreadPoolExecutor() as pool:
            return [one for found in pool.map(ask, sorted(nodes)) for one in found]

    # -- planning

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Plan to start, stop, pause, resume or restart a VM."""
        name, power = wanted["name"], wanted["power"]
        if current is None and self.is_silent:
            raise StoreSilent(
                f"{name} runs on no node that answers, and nothing more is known while the store is silent."
            )
        if self.is_silent and power in AGAIN and not self.guests[name].domain.isPersistent():
            raise StoreSilent(f"{name} is not restarted, because it could not start while the store is silent.")
        if current is None:
            raise ResourceError(f"{name}: no node that answers has this VM; run site.yml to create it.")
        if name in self.params["storage_vms"]:
            raise ResourceError(f"{name} is a storage VM; drain its node instead, with playbooks/drain.yml.")
        if power == "reset" and current["node"] and name not in self.guests:
            raise ResourceError(f"{name} can't be reset, because libvirt on {current['node']} does not answer.")
        starts = current["power"] == "stopped" and power not in OPERATIONS and not self.params.get("step_since")
        if starts and name not in self.managed and current["node"] in self.drained:
            warn(f"{name} starts on {current['node']}, which is drained; a rolling run will stop there, or end the VM.")
        there = current["power"] == ("stopped" if power == "powered_off" else power)
        return [] if there and name not in self.turning else [Change("power", current["power"], power)]

    # -- acting

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Tell all VMs at once, then wait for them."""
        powers = {wanted["name"]: wanted["power"] for _current, wanted, _changes in work}
        urgent = {name: power for name, power in powers.items() if power == "powered_off"}
        if any(item["power"] == "powered_off" for item in self.wanted):
            self.turn(urgent)
            if rest := [{"name": name, "power": powers[name]} for name in sorted(powers.keys() - urgent.keys())]:
                with closing(PoweredVms(self.params | {"step_since": self.wish.as_of})) as others:
                    converge(others, rest, check_mode=False)
            return
        for name in sorted(powers.keys() & self.guests.keys()):
            if powers[name] == "reset":
                with explained(f"domain {name}"):
                    self.guests[name].reset()
        self.turn(powers)
        again = {name for name, power in powers.items() if power in AGAIN}
        again -= self.left_off(again)
        self.turn(dict.fromkeys(sorted(again), "running"))
        if names := [name for name in sorted(again) if powers[name] == "from_cd"]:
            self.reset_to_cd(names)

    def reset_to_cd(self, names: list[str]) -> None:
        """Let VMs that have just started boot from their CDs; all at once, so that none is reset late in its boot."""

        def reset_one(name: str) -> None:
            if name not in self.guests:
                raise ResourceError(f"{name} starts from its disk, because its node does not answer; try again.")
            with explained(f"domain {name}"):
                self.guests[name].reset_to_cd()

        self.read(self.wanted)
        with ThreadPoolExecutor(len(names)) as pool:
            list(pool.map(reset_one, names))

    def turn(self, powers: dict[str, str]) -> None:
        """Bring VMs into a state."""
        others = {name: guest for name, guest in self.guests.items() if name in powers.keys() - self.managed}
        self.tell(powers)
        self.cut_power({name for name in powers.keys() & self.guests.keys() if powers[name] == "powered_off"})
        for name, guest in others.items():
            with explained(f"domain {name}"):
                if powers[name] in OFF:
                    guest.ask_to_stop()
                else:
                    guest.start(paused=powers[name] == "paused")
        # A power-off that has come just before the start has found nothing to do.
        if late := dict.fromkeys(self.left_off([name for name in powers if powers[name] not in OFF]), "powered_off"):
            self.turn(late)
            powers = {name: power for name, power in powers.items() if name not in late}
        self.wait_for({name: powers[name] not in OFF for name in powers.keys() & self.managed})
        for name, guest in others.items():
            if powers.get(name) in OFF:
                with explained(f"domain {name}"):
                    guest.stop(self.params["shutdown_timeout"], force=False)
        self.hold({name: power == "paused" for name, power in powers.items() if power not in OFF})

    def tell(self, powers: dict[str, str]) -> None:
        """Write what is wanted before a guest ends, or its node would take that for a crash."""
        if self.is_silent:
            for name in (name for name in powers.keys() & self.guests.keys() if powers[name] in OFF):
                if not self.guests[name].domain.isPersistent():
                    unrecorded.note_off(name, self.homes[name])
        elif running := {name: powers[name] not in OFF for name in powers.keys() & self.managed}:
            orders.switch(running)

    def cut_power(self, names: set[str]) -> None:
        """End guests at once."""
        for name in sorted(names):
            with explained(f"domain {name}"):
                self.guests[name].cut_power()

    def wait_for(self, running: dict[str, bool]) -> None:
        """Wait until the nodes have started or stopped VMs, and warn of guests that ignored the shutdown."""
        if not running:
            return
        patience = {name: self.table.vms[name].terms.shutdown_timeout for name in running}
        try:
            taken = outcome.await_powers(running, max(patience.values()) + PATIENCE)
        except ResourceError:
            if not (off := self.left_off([name for name in running if running[name]])):
                raise
            self.wait_for({name: on for name, on in running.items() if name not in off})
            return
        cut = {item["name"] for item in self.wanted if item["power"] == "powered_off"} & self.guests.keys()
        for name in sorted(name for name in taken if not running[name] and name not in cut):
            # The node has begun a moment before this wait.
            if taken[name] > max(patience[name] - 1, 1):
                warn(f"{name} ignored the shutdown for {patience[name]} s, so its power was cut; see its console.")

    def hold(self, paused: dict[str, bool]) -> None:
        """Pause and resume VMs."""
        if any(paused.values()):
            # One may just have started.
            self.read(self.wanted)
        for name in paused.keys() & self.guests.keys():
            with explained(f"domain {name}"), unless_gone():
                self.guests[name].hold(paused=paused[name])
