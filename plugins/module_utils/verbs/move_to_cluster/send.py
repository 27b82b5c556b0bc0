# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The source's steps of a move to another cluster: the module vm_send.

Private to the collection.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import closing, suppress
from dataclasses import replace
from functools import partial
from threading import Thread
from typing import Any

from ...base.basics import running_domain
from ...base.resource import Object, ResourceError, tell, warn
from ...cluster.ha.orders import retry_starts, want
from ...cluster.ha.state import is_managed
from ...cluster.operations import custody, identities
from ...cluster.operations.claims import claim
from ...cluster.operations.conflicts import Operation
from ...cluster.operations.custody import IN, OUT, Move, Stage
from ...cluster.vms import registry
from ...engines.libvirt import cpu
from ...engines.libvirt.connection import binding, connect, explained
from ...engines.libvirt.from_xml import disks_of
from ...engines.libvirt.migration_progress import progress_line
from ...engines.ovn.network import withdraw_floating
from ...engines.pools.names import ADDRESSES, split
from ...engines.pools.storage import Storage
from ...engines.store.interface import Store
from ...engines.store.opener import TIMEOUT_SECONDS, home_pool, options_here
from ..migrate.settings import settings_for
from ..migrate.transfer import LOCAL
from ..snapshot.passports import Passports
from ..snapshot.records import list_snapshots
from . import declaration, machine, tunnel
from .sender import Departure, Small
from .ticket import from_ticket, to_ticket

REPORT_SECONDS = 2.0


def switch(vm: str, *, off: bool) -> None:
    """Tell the cluster whether to run a VM. That only spares failed starts: each start asks the record."""
    with suppress(ResourceError):
        want(vm, running=not off)


def processor_of(connection: Any, guest: str) -> Object:
    """Return what the target must compare with its processors."""
    root = machine.parsed(guest)
    here, own = cpu.Processor(connection, root.get("type")), cpu.cpu_text(root.find("cpu"))
    return {"guest": own and here.known_part(own), "own": here.cpu, "reports_topology": here.reports_topology}


class Source:
    """One VM of this cluster."""

    def __init__(self, storage: Storage, vm: str, *, check_mode: bool) -> None:
        """Use the open `storage`."""
        self.storage, self.vm, self.check_mode = storage, vm, check_mode
        self.store: Store = storage.store(home_pool())

    def definition(self) -> str:
        """Return the XML with which the VM starts next."""
        text = self.store.get(registry.OBJECT, [self.vm]).get(self.vm)
        if text is None or not is_managed(self.vm):
            raise ResourceError(
                f"{self.vm} is not highly available, and only such VMs move to another cluster; remove its vm_node "
                "or vm_ha: false, and run site.yml."
            )
        return text

    def losses(self, paths: list[str], domain: Any) -> Iterator[str]:
        """Yield a sentence for all that would be lost with the old disks."""
        snapshots = list_snapshots(self.storage, [self.vm]).get(self.vm, [])
        if precious := [one["name"] for one in snapshots if one["kind"] == "manual"]:
            yield f"{self.vm} has snapshots, which can't move to another cluster; remove {', '.join(precious)} first."
        elif snapshots:
            warn(f"{self.vm}: {', '.join(one['name'] for one in snapshots)} will go to the trash with its old disks.")
        for path in paths:
            if self.storage[split(path)[0]].is_filling(split(path)[1]):
                yield f"{path} is still being restored or imported; wait for that."
                continue
            with self.storage.volume(path, read_only=True, domain=domain) as volume:
                if volume.is_mirrored():
                    yield f"{path} is mirrored; use playbooks/vm/demote.yml, or set vm_mirror: false and run site.yml."
                if clones := [clone for snapshot in volume.snapshots() for clone in volume.clones(snapshot)]:
                    yield f"{', '.join(clones)} need the data of {path}; remove these clones, or flatten them."

    def describe(self, domain: Any) -> Object:
        """Return what the target needs of a guest. Raise ResourceError with all that can't go along."""
        libvirt, definition = binding(), self.definition()
        # Without the flag for secrets, which the definition shows if there are any.
        guest = domain.XMLDesc(libvirt.VIR_DOMAIN_XML_MIGRATABLE)
        now, later = machine.parsed(guest), machine.parsed(definition)
        found = machine.obstacles(later) or machine.obstacles(now)
        if not found and machine.volumes(now) != machine.volumes(later):
            found = [f"{self.vm} gets other disks at its next start; restart it first."]
        paths = {name: f"{pool}/{name}" for name, pool in machine.volumes(now).items()}
        if found := found or list(self.losses(list(paths.values()), domain)):
            raise ResourceError("\n".join(found))
        sizes = {disk["image"]: domain.blockInfo(disk["target"])[0] for disk, _element in disks_of(now)}
        for name in paths.keys() - sizes.keys():
            with self.storage.volume(paths[name], read_only=True) as volume:
                sizes[name] = volume.size()
        return {"guest": guest, "definition": definition, "sizes": sizes}

    def small(self, guest: str) -> Iterator[Small]:
        """Yield the volumes that are no disks."""
        root = machine.parsed(guest)
        disks = {disk["image"] for disk, _element in disks_of(root)}
        for name, pool in machine.volumes(root).items():
            if name not in disks:
                with self.storage[pool].open(name, read_only=True) as volume:
                    yield Small(name, volume.read(0, volume.size()), volume.notes())

    def warn_of_detached(self, used: Object) -> None:
        """Name the volumes that stay."""
        there = (f"{pool}/{name}" for pool, names in self.storage.homes() for name in names if name not in used)
        if left := [path for path in there if path.partition("/")[2].rpartition(".")[0] == self.vm]:
            warn(f"{self.vm}: the detached {', '.join(left)} will stay in this cluster.")

    def offer(self, variables: Object) -> Move:
        """Begin a move."""
        with closing(connect(LOCAL)) as connection, explained(self.vm):
            if (domain := running_domain(connection, self.vm)) is None:
                raise ResourceError(f"{self.vm} doesn't run; start it, or use playbooks/vm/export.yml.")
            details = self.describe(domain)
            details["processor"] = processor_of(connection, details["guest"])
        self.warn_of_detached(details["sizes"])
        notes = {key: text for one in self.small(details["guest"]) for key, text in one.notes.items()}
        details["variables"] = declaration.pinned(variables, details, notes.get(ADDRESSES, "{}"))
        details["certificate"] = tunnel.certificate()
        details |= Passports(self.storage, home_pool()).issue(self.vm, identities.of(self.store, self.vm))
        new = Move(
            self.vm, Stage.OFFERED, self.storage.connection.cluster_id(), 0, os.uname().nodename, details=details
        )
        return replace(new, number=2**62) if self.check_mode else custody.offer(self.store, new)

    def recheck(self, ticket: Move, domain: Any) -> tuple[str, list[Small]]:
        """Raise ResourceError unless the VM is still as it was offered. It is claimed now."""
        move = custody.known(custody.read(self.store, OUT + self.vm), ticket)
        if move.stage != Stage.OFFERED or move.origin != os.uname().nodename:
            raise ResourceError("it has restarted or migrated since it was offered")
        now = self.describe(domain)
        if any(now[part] != move.details[part] for part in ("definition", "sizes")):
            raise ResourceError("it has changed since it was offered")
        return move.details["guest"], list(self.small(now["guest"]))

    def copy(self, ticket: Move) -> Move:
        """Migrate the guest. If the caller is gone, the copy is cancelled."""
        one = Departure(self.store, ticket, settings_for(ticket.target), partial(self.recheck, ticket))
        thread = Thread(target=one.run)
        thread.start()
        while thread.is_alive():
            shown = {"node": ticket.origin, "to": ticket.target, "state": one.state(), "waits": one.waits}
            try:
                tell(progress_line(self.vm, shown | one.pace.progress))
            except OSError:
                one.cancel("the run has ended")
            thread.join(REPORT_SECONDS)
        move = custody.known(custody.keep(self.store, self.vm, ticket), ticket)
        if move.stage == Stage.KEPT:
            raise ResourceError(f"{self.vm} stays in this cluster: {one.why.rstrip('.')}. Run the move again.")
        if one.why:
            warn(f"{self.vm} may wait on {ticket.target}, paused, until that cluster gets the next ticket: {one.why}")
        return move

    def take_back(self, move: Move | None, lost: str) -> Move:
        """Do without the target's word, because somebody knows that it is gone for good."""
        if move is None or move.stage != Stage.GIVEN or lost != move.target:
            given = f"was given to {move.target}" if move and move.stage == Stage.GIVEN else "waits for no cluster"
            raise ResourceError(f"lost is {lost}, but {self.vm} {given}; correct it, or leave it out.")
        return self.answer(replace(move, stage=Stage.DROPPED))

    def answer(self, ticket: Move) -> Move:
        """Do what the target's ticket asks for."""
        move = custody.known(custody.read(self.store, OUT + self.vm), ticket)
        if self.check_mode:
            after = {Stage.ARRIVING: Stage.GIVEN, Stage.ARRIVED: Stage.LEFT, Stage.DROPPED: Stage.KEPT}
            return replace(move, stage=after[Stage(ticket.stage)])
        if ticket.stage == Stage.ARRIVING:
            return self.copy(ticket) if move.stage == Stage.OFFERED else move
        returns = (move.stage, ticket.stage) == (Stage.GIVEN, Stage.DROPPED)
        with claim({self.vm: Operation.MIGRATE}):
            # First, because afterwards nothing tells that it should run.
            if returns:
                switch(self.vm, off=False)
            done = custody.conclude(self.store, ticket)
        if returns:
            retry_starts([self.vm])
        return done

    def step(self, params: Object) -> Move | None:
        """Take the next step, and return the record. Without a ticket, wait for a copy that is under way."""
        arrival = custody.read(self.store, IN + self.vm)
        if arrival and arrival.stage in (Stage.ARRIVING, Stage.TAKEN):
            raise ResourceError(f"{self.vm} is arriving from the cluster of {arrival.origin}; finish that move first.")
        if params["ticket"]:
            return self.answer(from_ticket(params["ticket"], target=False))
        with claim({} if self.check_mode else {self.vm: Operation.MIGRATE}):
            move = custody.read(self.store, OUT + self.vm)
            if params["lost"]:
                return self.take_back(move, params["lost"])
            if move and move.stage in (Stage.GIVEN, Stage.LEFT):
                return move
            if not params["cancel"]:
                return self.offer(params["variables"])
            if self.check_mode:
                return move and replace(move, stage=Stage.KEPT)
            return custody.keep(self.store, self.vm)


def forget(store: Store, vms: list[str], *, check_mode: bool) -> bool:
    """Free the names of VMs that have left. While a node could start one, its record must stay."""
    left = [vm for vm, move in custody.summary(store).items() if vm in vms and move["stage"] == Stage.LEFT]
    free = set(left) - store.get(registry.OBJECT, left).keys() if left else set()
    for vm in () if check_mode else free:
        custody.forget(store, vm)
    return bool(free)


def send(params: Object, check_mode: bool) -> Object:
    """Return the result of the module vm_send."""
    with Storage(options_here(3 * TIMEOUT_SECONDS)) as storage:
        if not params["name"]:
            return {"changed": forget(storage.store(home_pool()), params["forget"], check_mode=check_mode)}
        source = Source(storage, params["name"], check_mode=check_mode)
        before = custody.read(source.store, OUT + source.vm)
        move = source.step(params)
    if move is None:
        return {"changed": False, "stage": Stage.KEPT.value, "ticket": "", "node": ""}
    if move.stage == Stage.GIVEN and not check_mode:
        switch(move.vm, off=True)
    if move.stage == Stage.LEFT and not check_mode:
        withdraw_floating([move.vm])
    ticket = "" if move.stage == Stage.LEFT else to_ticket(move)
    found = {"changed": move != before, "stage": str(move.stage), "ticket": ticket, "node": move.target}
    return found | {"variables": move.details.get("variables", {})}
