# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The target's steps of a move from another cluster: the module vm_receive.

Private to the collection.
"""

from __future__ import annotations

import os
import ssl
import uuid
from collections.abc import Iterator
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from xml.etree import ElementTree as ET

from ...base import library
from ...base.command import output, run, wait
from ...base.resource import Object, ResourceError
from ...base.units import format_size, human
from ...cluster.capacity.model import fits, in_words
from ...cluster.ha.room import needed_by, read_rooms
from ...cluster.operations import custody, identities
from ...cluster.operations.claims import claim
from ...cluster.operations.conflicts import Operation
from ...cluster.operations.custody import IN, OUT, Move, Stage
from ...cluster.vms import registry
from ...cluster.vms.domain import capabilities_of
from ...engines.libvirt import cpu
from ...engines.libvirt.connection import connect, explained
from ...engines.libvirt.from_xml import to_dict
from ...engines.libvirt.hardware import PLAIN
from ...engines.pools.copying import unfinished
from ...engines.pools.lvm.pool import whole_extents
from ...engines.pools.names import HARDWARE, split
from ...engines.pools.storage import Storage
from ...engines.store.interface import Store
from ...engines.store.opener import TIMEOUT_SECONDS, home_pool, options_here
from ..migrate.transfer import LOCAL
from . import copy, machine, tunnel
from .ticket import from_ticket, to_ticket

PROGRAM = Path("/usr/local/lib/cairn/receive.py")
GATE_SECONDS = 60


def processor_faults(connection: object, guest: str, source: Object) -> Iterator[str]:
    """Yield what this node lacks to run a guest. `source` describes the processor of the node that it leaves."""
    root = ET.fromstring(guest)
    here, element = cpu.Processor(connection, root.get("type")), root.find("cpu")
    itself = element is not None and element.get("mode") in cpu.PASSED_THROUGH
    if (wanted := str(source.get("own" if itself else "guest") or "")) and not here.accepts(wanted):
        yield f"it lacks features of the guest's CPU, {cpu.model_of(wanted)}; restart the VM with an older vm_cpu_model"
    elif itself and cpu.model_of(wanted) != cpu.model_of(here.cpu):
        yield f"the guest has the processor itself, a {cpu.model_of(wanted)}; restart it with a vm_cpu_model"
    if cpu.depends_on_qemu(root) and here.reports_topology != source.get("reports_topology"):
        yield "several vCPUs in one socket don't migrate between Debian 12 and 13; restart it with vm_hardware: 3"


class Arrival:
    """A VM that has been offered, as this node would run it."""

    def __init__(self, storage: Storage, store: Store, ticket: Move, place: Object) -> None:
        """`place` has what the inventory plans for it. Raise ResourceError if the guest doesn't fit that."""
        self.storage, self.store, self.ticket, self.place, self.vm = storage, store, ticket, place, ticket.vm
        common = place["step"]["params"]
        self.spec = next(one for one in common["vms"] if one["name"] == self.vm)
        access = {key: common[key] for key in ("ceph_user", "ceph_secret_uuid")}
        places = machine.Places(storage.capabilities, home_pool(), access)
        self.guest, self.definition = (
            machine.settled(ticket.details[part], self.spec, places) for part in ("guest", "definition")
        )
        root, sizes = machine.parsed(self.guest), ticket.details["sizes"]
        self.now = to_dict(root)
        self.sizes = {f"{pool}/{name}": sizes.get(name) for name, pool in machine.volumes(root).items()}
        if not all(isinstance(size, int) and size > 0 for size in self.sizes.values()):
            raise ResourceError(f"The ticket lacks the size of a disk of {self.vm}; make a new one.")

    def node_faults(self) -> Iterator[str]:
        """Yield why this node can't run the guest now."""
        node = os.uname().nodename
        room = read_rooms([node])[node]
        if room.obstacle or not PROGRAM.exists():
            yield f"it is {room.obstacle}" if PROGRAM.exists() else "it is out of date; run site.yml"
            return
        needed, left = needed_by(self.spec), room.free
        if not fits(needed, left):
            yield f"the VM needs {in_words(needed)}, and the node has {in_words(left)} left; make room"
        with closing(connect(LOCAL)) as connection, explained(self.vm):
            host = capabilities_of(
                connection.getCapabilities(), connection.getLibVersion(), self.now["domain_type"], ""
            )
            if host.machines and self.now["machine"] not in host.machines:
                yield f"its QEMU doesn't know the machine type {self.now['machine']}; upgrade this cluster"
            yield from processor_faults(connection, self.guest, self.ticket.details["processor"])

    def pool_faults(self) -> Iterator[str]:
        """Yield why the pools can't take the volumes. QEMU may write every block, also of a thin volume."""
        earlier = custody.read(self.store, IN + self.vm)
        # Only in check mode are they still there.
        going = earlier.details.get("volumes", ()) if earlier else ()
        names = {split(path)[1] for path in self.sizes}
        for pool, there in self.storage.homes():
            taken = [f"{pool}/{name}" for name in names & there.keys() if f"{pool}/{name}" not in going]
            yield from (f"there is another {path}; move it to the trash" for path in sorted(taken))
        for path, size in self.sizes.items():
            if self.storage.can(split(path)[0]).disk_type == "block" and size != whole_extents(size):
                yield f"{path} can't have the disk's exact size; grow that to {format_size(whole_extents(size))} first"
        for pool in sorted({disk["pool"] for disk in self.now["disks"]}):
            need = sum(size for path, size in self.sizes.items() if split(path)[0] == pool)
            if need > (free := self.storage[pool].status().free):
                yield f"its disks take {human(need)}, and the pool {pool} has {human(free)} left; make room"

    def check(self) -> None:
        """Raise ResourceError with all reasons why the VM can't arrive here."""
        twins = [name for name, text in registry.read(self.store)[0].items() if f"<uuid>{self.now['uuid']}<" in text]
        if twins:
            raise ResourceError(f"{self.vm} has the same UUID as {twins[0]} in this cluster, so it can't move here.")
        if found := [*self.node_faults(), *self.pool_faults()]:
            raise ResourceError("\n".join(f"{self.vm} can't arrive on {os.uname().nodename}: {one}." for one in found))

    def create(self, path: str, size: int) -> None:
        """Make an empty volume."""
        pool, name = self.storage[split(path)[0]], split(path)[1]
        with unfinished(pool, name, size) as new, pool.open(new) as volume:
            if self.now["hardware"] != PLAIN and name in {disk["image"] for disk in self.now["disks"]}:
                volume.set_note(HARDWARE, str(self.now["hardware"]))

    def begin(self) -> Move:
        """Make the volumes, and wait for the source."""
        details: Object = {"guest": self.guest, "definition": self.definition, "volumes": list(self.sizes)}
        details |= {"peer": self.ticket.details["certificate"], "certificate": tunnel.certificate()}
        details |= {key: self.place[key] for key in ("address", "step", "declared")}
        details |= identities.passport(self.ticket.details)
        move = replace(self.ticket, stage=Stage.ARRIVING, target=os.uname().nodename, copy=uuid.uuid4().hex)
        custody.expect(self.store, move := replace(move, details=details))
        for pool in {split(path)[0] for path in self.sizes}:
            if self.storage.can(pool).paired:
                self.storage[pool].assign(self.vm, self.spec["pair"])
        for path, size in self.sizes.items():
            self.create(path, size)
        unit = copy.unit_of(self.vm)
        output("systemctl", "stop", unit)
        # A guest is paused until it is started here.
        options = ("--quiet", "--collect", f"--unit={unit}", "--nice=-10", "--property=OOMScoreAdjust=-1000")
        run("systemd-run", *options, library.PYTHON, "-BI", str(PROGRAM), self.vm, move.copy)

        def now() -> Move:
            return custody.read(self.store, IN + self.vm) or move

        wait(lambda: "port" in now().details, GATE_SECONDS, f"{unit} (see its journal on {move.target}) did not start")
        return custody.known(now(), move)


def refuse_existing(store: Store, ticket: Move) -> None:
    """Raise ResourceError unless an offer is new, and its name is free."""
    custody.check_offer(custody.read(store, IN + ticket.vm), ticket)
    left = custody.read(store, OUT + ticket.vm)
    if left and left.stage == Stage.GIVEN:
        raise ResourceError(
            f"The move of {ticket.vm} to the cluster of {left.target} is not finished; repeat it first."
        )
    if store.get(registry.OBJECT, [ticket.vm]):
        raise ResourceError(f"This cluster has a VM {ticket.vm} already; rename one of the two first.")


def check_certificate(ticket: Move) -> None:
    """Raise ResourceError if the gate could not tell the source from a stranger."""
    try:
        ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).load_verify_locations(cadata=ticket.details["certificate"])
    except (ssl.SSLError, ValueError, TypeError) as error:
        raise ResourceError("The ticket has no certificate; make a new one.") from error


def settle(storage: Storage, store: Store, vm: str, ticket: Move | None) -> Move | None:
    """Take the copy that a ticket gives, or delete one that it ends; without a ticket, any. Return the record."""
    if ticket and ticket.stage == Stage.GIVEN:
        move: Move | None = custody.take(store, ticket)[0]
    else:
        move = custody.drop(store, vm, ticket)
    if move and move.stage == Stage.DROPPED and move.details:
        # The run that has made it may still be adding volumes.
        with claim({vm: Operation.CHANGE}):
            now = custody.read(store, IN + vm) or move
            return copy.discard(storage, store, now) if now.is_of_copy(move) else move
    return copy.install(store, move) if move and move.stage == Stage.TAKEN else move


def predict(move: Move | None, ticket: Move | None) -> Move | None:
    """Return what `settle` would."""
    if move is None or move.stage not in (Stage.ARRIVING, Stage.TAKEN):
        return move
    takes = move.stage == Stage.TAKEN or (ticket and ticket.stage == Stage.GIVEN and move.is_of_copy(ticket))
    return replace(move, stage=Stage.ARRIVED if takes else Stage.DROPPED)


def receive(params: Object, check_mode: bool) -> Object:
    """Return the result of the module vm_receive."""
    ticket, vm = from_ticket(params["ticket"], target=True) if params["ticket"] else None, params["name"]
    with Storage(options_here(3 * TIMEOUT_SECONDS)) as storage:
        store = storage.store(home_pool())
        before = custody.read(store, IN + vm)
        if ticket and ticket.source == storage.connection.cluster_id():
            raise ResourceError(f"This cluster has made that ticket for {vm}; pass it to the other one.")
        if ticket and ticket.stage == Stage.OFFERED:
            refuse_existing(store, ticket)
            check_certificate(ticket)
            if params["place"]:
                arrival = Arrival(storage, store, ticket, params["place"])
                arrival.check()
                with claim({} if check_mode else {vm: Operation.CHANGE}):
                    answer = "" if check_mode else to_ticket(arrival.begin())
                return {"changed": True, "stage": Stage.ARRIVING.value, "ticket": answer, "node": os.uname().nodename}
        move = predict(before, ticket) if check_mode else settle(storage, store, vm, ticket)
    if move is None or (ticket and ticket.stage != Stage.GIVEN):
        return {"changed": move != before, "stage": Stage.DROPPED.value, "ticket": "", "node": ""}
    found = {"changed": move != before, "stage": str(move.stage), "node": move.target}
    return found | {"ticket": "" if check_mode else to_ticket(move), "declared": move.details.get("declared", {})}
