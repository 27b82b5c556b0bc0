# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The backup of one VM.

The repository is the truth: the manifest of the last backup names the snapshots that it was made from, and the
difference to them is read. If one of them is gone, or anything else is in doubt, the disk is read as a whole. With a
disk in a pool that can't tell the difference, QEMU's bitmaps take the place of all snapshots; see served.py.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
import zlib
from contextlib import AbstractContextManager, ExitStack, suppress
from datetime import UTC, datetime
from xml.etree import ElementTree as ET

from ...base.formats import versioned
from ...base.resource import Object, ResourceError
from ...cluster.operations import identities, work
from ...cluster.operations.claims import TIMER_SECONDS, Busy, claim
from ...cluster.operations.conflicts import Operation
from ...cluster.operations.records import Record
from ...engines.libvirt.connection import explained
from ...engines.libvirt.hardware import hardware_of
from ...engines.libvirt.pull import end_backup
from ...engines.pools import chunks
from ...engines.pools.names import BACKUP, BACKUP_NAME
from ...engines.pools.pool import Elsewhere
from ..snapshot.find import FoundVm, VmFinder
from ..snapshot.passports import Passports
from ..snapshot.records import list_snapshots, refuse_unfinished
from ..snapshot.still import release_now
from ..snapshot.take import remove_snapshots, take
from . import manifests, owners, undeclared
from .guide import restore_text
from .records import ORIGIN
from .restic import UNDECLARED, Restic
from .save import Content, Report, store
from .served import ServedDisks, is_served, served_disks
from .settings import Settings

# Days after which a VM is read as a whole, so that an error in a difference is not inherited for ever. VMs take turns.
FULL_DAYS, TURNS = 21, 14
BY = "cairn-backup"


def claim_snapshots(name: str) -> AbstractContextManager[None]:
    """Have a VM for taking or removing snapshots. Raise Busy if that is not possible in a moment."""
    return claim({name: Operation.SNAPSHOT}, by=BY, seconds=TIMER_SECONDS)


def settle(finder: VmFinder, note: work.Note) -> None:
    """End what an interrupted backup has begun in QEMU, and remove its snapshot. The repository has all or nothing."""
    with claim_snapshots(note.vm):
        vm = finder.find([note.vm]).get(note.vm)
        if vm is not None and vm.domain is not None:
            release_now(vm)
            with explained(f"domain {vm.name}"):
                end_backup(vm.domain)
        # Another node would find no snapshot.
        if not (finder.is_here(vm) if vm else note.node == finder.own):
            raise Elsewhere(f"This node lacks the disks to settle {note.title}.")
        remove_snapshots(finder.storage, note.vm, [note.subject], finder)


class VmBackup:
    """The backup of one VM. The caller holds the lock `backup/VM`."""

    def __init__(self, finder: VmFinder, restic: Restic, settings: Settings, report: Report) -> None:
        """`report` is told how many of how many bytes are done."""
        self.finder, self.restic, self.settings, self.report = finder, restic, settings, report
        # The number of the last backup, which is known even if its manifest is unreadable.
        self.number = 0
        # The VM's record, and what each of its backups says about it.
        self.record = Record()
        self.about: Object = {}

    def run(self, name: str, *, requested: bool = False, points: list[Object] | None = None) -> list[Object]:
        """Back up a VM, and return its backups. Raise ResourceError if there is no good new one.

        `points` are the related ones, if the caller knows them. Raise Busy if another operation has the VM.
        """
        with claim({name: Operation.BACKUP}, by=BY, seconds=TIMER_SECONDS):
            note = work.Note(name, work.Job.BACKUP, work.Hold.NOTHING, subject=datetime.now(UTC).strftime(BACKUP_NAME))
            with work.doing(self.finder.store, [note]):
                return self.back_up(name, note.subject, requested=requested, points=points)

    def back_up(self, name: str, snapshot: str, *, requested: bool, points: list[Object] | None) -> list[Object]:
        """Take a snapshot and read it. Only the first keeps migrations and changes away."""
        self.identify(name, requested=requested)
        related = owners.Catalogue(self.restic.by_name()).related(name, self.record) if points is None else points
        last = self.last(name, related)
        with ExitStack() as claimed:
            claimed.enter_context(claim_snapshots(name))
            vm = self.finder.get(name)
            refuse_unfinished(self.finder.storage, vm.images)
            if is_served(self.finder.storage, vm):
                return self.conclude(related, *self.back_up_served(vm, last, claimed))
            self.tidy(name, keep=last["snapshot"] if last else None)
            record = take(self.finder, vm, snapshot, kind=BACKUP, by=BY)
        try:
            parent = parent_of(name, last)
            manifest = self.examine(vm, record, last, full=parent is None)
            point = self.save(vm, manifest, parent)
        except BaseException:
            # No other: if this node stood still, another one has taken over, and reads its own.
            with suppress(Busy), claim_snapshots(name):
                remove_snapshots(self.finder.storage, name, [snapshot])
            raise
        points = self.conclude(related, manifest, point)
        # The next backup needs this snapshot, and no other. Without a schedule, it would grow for ever.
        self.tidy(name, keep=snapshot if name in self.settings.scheduled() else None)
        return points

    def identify(self, name: str, *, requested: bool) -> None:
        """Find out which VM has the name. One that no run has seen since release 2.0 gets its identity now."""
        store, passports = self.finder.store, Passports(self.finder.storage, self.settings.pool)
        self.record = identities.of(store, name)
        if "identity" not in self.record:
            found = passports.recognise(name, self.finder.get(name).images)
            self.record = identities.keep(store, {name: found})[name]
        is_undeclared = bool(self.settings.vms.get(name, {}).get(UNDECLARED))
        self.about = {**passports.issue(name, self.record), "requested": requested, UNDECLARED: is_undeclared}

    def back_up_served(self, vm: FoundVm, last: Object | None, claimed: ExitStack) -> tuple[Object, Object]:
        """Read the disks through QEMU; return manifest and backup. A running VM needs the claim only for the moment."""
        disks, parent = served_disks(self.finder, vm, datetime.now(UTC).strftime(BACKUP_NAME)), parent_of(vm.name, last)
        # Those from before a disk was moved.
        self.tidy(vm.name, keep=None)
        with disks.frozen():
            if vm.node is not None:
                claimed.close()
            manifest = self.examine(vm, disks.record, last, disks, full=parent is None)
            return manifest, self.save(vm, manifest, parent, disks)

    def conclude(self, related: list[Object], manifest: Object, point: Object) -> list[Object]:
        """Keep what the next backup needs, if there will be one, and return the VM's backups."""
        if manifest["vm"] in self.settings.scheduled():
            manifests.write_copy(self.finder.store, manifest, point["id"])
        if "unsorted" in self.record:
            # The next backup tries again, and until then, none of them expires.
            with suppress(ResourceError, ValueError):
                self.inherit([one for one in related if owners.is_unsorted(one, self.record)], manifest)
        return [*owners.own(related, self.record), point]

    def inherit(self, unsorted: list[Object], manifest: Object) -> None:
        """Note which backups from before release 2.0 are of the same VM as a new one."""
        passports = Passports(self.finder.storage, self.settings.pool)
        origins = [passports.notes(disk["image"], ORIGIN).get(ORIGIN, "") for disk in manifest["disks"]]
        found = owners.ancestors(unsorted, manifest, origins, self.restic.manifest)
        self.record = identities.inherit(self.finder.store, manifest["vm"], found)

    def last(self, name: str, related: list[Object]) -> Object | None:
        """Return the manifest of the last of a VM's backups, with its `id`. Numbers go on from those of a namesake."""
        self.restic.refuse_foreign(self.finder.storage.connection.cluster_id(), related)
        self.number = related[-1]["number"] if related else 0
        if not (points := owners.own(related, self.record)):
            return None
        point = points[-1]["id"]
        try:
            copy = manifests.read_copy(self.finder.store, name, point)
            return copy or self.restic.manifest(point) | {"id": point}
        except (ResourceError, ValueError):
            return None

    def tidy(self, name: str, keep: str | None) -> None:
        """Remove the snapshots of interrupted and older backups."""
        found = list_snapshots(self.finder.storage, [name]).get(name, [])
        for one in found:
            if one["kind"] == BACKUP and one["name"] != keep:
                # One that has clones stays, and must not end the backups of its VM. Nor must a migration.
                with suppress(ResourceError), claim_snapshots(name):
                    remove_snapshots(self.finder.storage, name, [one["name"]])

    def examine(
        self, vm: FoundVm, record: Object, last: Object | None, served: ServedDisks | None = None, *, full: bool
    ) -> Object:
        """Return the manifest: what each disk has, and what must be read. If it is `full`, everything will be."""
        number = max(int(record["id"]), 1 + max(self.number, last["number"] if last else 0))
        old = {disk["folder"]: disk for disk in last["disks"]} if last else {}
        disks = []
        for position, image in enumerate(record["disks"]):
            pool, _slash, short = image.partition("/")
            disk = {
                "folder": f"disk{position}",
                "name": short.removeprefix(f"{vm.name}."),
                "pool": pool,
                "image": image,
                "full": full,
            }
            changes = served or self.finder.storage[pool].changes
            disks.append(changes.changed_chunks(disk, record["name"], old.get(disk["folder"]), number))
        return {
            **{key: record[key] for key in ("vm", "at", "clean", "why")},
            **self.about,
            "snapshot": record["name"],
            "cluster": self.finder.storage.connection.cluster_id(),
            "number": number,
            "hardware": hardware_of(ET.fromstring(vm.text)),
            "full": record["at"] if last is None or all(disk["full"] for disk in disks) else last["full"],
            "chunk": chunks.CHUNK,
            "disks": disks,
        }

    def save(self, vm: FoundVm, manifest: Object, parent: str | None, served: ServedDisks | None = None) -> Object:
        """Write the backup into the repository, and return it."""
        own = self.settings.vms.get(vm.name, {}).get("inventory", {})
        own = undeclared.variables(vm.text, manifest["disks"]) if manifest[UNDECLARED] else own
        files = {
            "manifest.json": json.dumps(versioned("backup", manifest)),
            "domain.xml": vm.text,
            "inventory.yml": json.dumps({"vms": {"hosts": {vm.name: own}}}, indent=2),
            "RESTORE.txt": restore_text(manifest, self.restic.repository),
        }
        return store(self.restic, Content(manifest, files, served), parent, self.report)


def parent_of(name: str, last: Object | None) -> str | None:
    """Return the backup with which restic compares; None: it reads everything."""
    return None if last is None or full_due(name, last) else str(last["id"])


def full_due(name: str, last: Object) -> bool:
    """Whether a VM must be read as a whole again, by the clock; a clock that goes back means yes."""
    age = datetime.now(UTC) - datetime.fromisoformat(last["full"])
    return not 0 <= age.days < FULL_DAYS + zlib.crc32(name.encode()) % TURNS
