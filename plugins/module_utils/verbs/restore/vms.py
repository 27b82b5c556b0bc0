# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Disks of new VMs that are made from backups.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace
from datetime import UTC, datetime

from ...base.command import run
from ...base.resource import Change, Object, ResourceError, create
from ...base.units import format_size, parse_size
from ...cluster.operations import identities, labels, work
from ...cluster.operations.claiming import ClaimsChanged
from ...cluster.operations.claims import confirm
from ...cluster.operations.conflicts import Operation
from ...cluster.operations.records import Record
from ...cluster.sites.site import SETTINGS
from ...cluster.volumes.creation import creating
from ...engines.image.iso import instance_id
from ...engines.image.qcow2 import Chunks
from ...engines.libvirt.hardware import PLAIN
from ...engines.pools.capabilities import STORED
from ...engines.pools.names import HELD, split
from ...engines.pools.storage import StorageResource
from ..backup import owners
from ..backup.records import ORIGIN
from ..backup.restic import Restic
from ..backup.settings import read_settings
from ..second_cluster.guard import refuse_start
from ..second_cluster.restored import keep_owner
from ..snapshot.find import VmFinder
from ..snapshot.passports import Passports
from ..snapshot.records import find_image
from ..snapshot.rollback import rename_image
from ..trash.contents import vm_of
from . import fetch, replacement
from .address import secret_word, source
from .copied import copy_disk
from .points import find

# What a VM has besides its disks, if it needs it: the variables of UEFI, and the state of its TPM.
STATE = ("nvram", "tpm")
JOB = "cairn-restore-fetch.service"


def pool_with(image: str, existing: Collection[str], home: str) -> str:
    """Return the pool that has an image now, or else `home`. Pure."""
    pools = sorted({pool for pool, name in map(split, existing) if name.removesuffix(HELD) == image})
    if len(pools) > 1:
        raise ResourceError(
            f"{image} is in the pools {' and '.join(pools)}; finish its move with site.yml, or rename the copy."
        )
    return pools[0] if pools else home


def chunks_of(manifest: Object, entry: Object) -> Chunks:
    """Return where a disk of a backup has data. Pure."""
    return Chunks(entry["size"], manifest["chunk"], [(run[0], run[1]) for run in entry["chunks"]])


def disks_to_make(
    manifest: Object, wanted: Object, home: str, existing: Collection[str] = (), usual: str = ""
) -> list[Object]:
    """Return the disks of a backup that a VM needs, each with the `image` to make; the first disk last. Pure.

    A disk that the inventory doesn't name takes the place of the `existing` image, or goes to the `usual` pool,
    by default `home`.
    """
    there = {disk["name"]: disk for disk in manifest["disks"]}
    disks = wanted["disks"] or [
        {"name": name, "pool": pool_with(f"{wanted['name']}.{name}", existing, usual or home)}
        for name in there
        if name not in STATE
    ]
    found = []
    for disk in [*disks, *({"name": name, "pool": home} for name in STATE)]:
        entry = there.get(disk["name"])
        if entry is None:
            continue
        if "." in disk["name"]:
            raise ResourceError(
                f"{wanted['name']}: the backup has a disk {disk['name']!r}, whose image could be that of another VM; "
                "choose another backup, or restore it as a new VM."
            )
        if disk.get("size") and parse_size(disk["size"]) < entry["size"]:
            raise ResourceError(
                f"{wanted['name']}: {disk['name']} has {format_size(entry['size'])} in the backup, which does not "
                f"fit into {disk['size']}; set at least that size."
            )
        chunks = chunks_of(manifest, entry)
        image = f"{disk['pool']}/{wanted['name']}.{disk['name']}"
        found.append({"image": image, "folder": entry["folder"], "bytes": chunks.data(), "chunks": chunks})
    if disks[0]["name"] not in there:
        raise ResourceError(
            f"{wanted['name']}: the backup of {manifest['vm']} has no {disks[0]['name']}, only "
            f"{', '.join(sorted(there))}; give the disks in vm_disks these names."
        )
    return found[::-1]


def returning(manifest: Object, name: str) -> Record:
    """Return the record of a VM that comes back from a backup, which may be from before it was renamed."""
    instance = None if manifest["vm"] == name else instance_id(manifest["vm"])
    return identities.earlier(name, identities.passport({"instance": instance, **manifest}))


class RestoredVms(ClaimsChanged, StorageResource):
    """One object per VM. It exists as soon as its first disk does."""

    plural = "vms"

    def __init__(self, params: Object) -> None:
        """Keep the parameters."""
        super().__init__(params)
        self.restic: Restic
        self.home = ""
        self.existing: list[str] = []
        self.disks: dict[str, list[Object]] = {}
        self.restored: dict[str, Object] = {}
        # What the record of each VM becomes, unless it has an identity.
        self.records: dict[str, Record] = {}

    def open(self) -> None:
        """Connect, and read the settings of the backups."""
        super().open()
        settings = read_settings()
        self.home, self.restic = settings.pool, Restic(settings, reader=True)

    def operation(self, item: Object, changes: list[Change]) -> Operation:
        """Also for a new VM."""
        return Operation.RESTORE

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the VMs whose first disk exists."""
        self.existing = [f"{pool}/{name}" for pool, images in self.storage.homes() for name in images]
        names = {item["name"] for item in wanted or []}
        self.storage.refuse_stale(path for path in self.existing if split(path)[1].rpartition(".")[0] in names)
        self.existing += self.attached([item["name"] for item in wanted or [] if item["over"]])
        found = {}
        for item in wanted or []:
            first, *_others = item["disks"] or [
                {"name": "disk0", "pool": pool_with(f"{item['name']}.disk0", self.existing, self.home)}
            ]
            if f"{item['name']}.{first['name']}" in self.storage[first["pool"]].volumes():
                found[item["name"]] = self.restored.get(item["name"], {"name": item["name"]})
        return found

    def attached(self, names: list[str]) -> list[str]:
        """Return the volumes of VMs. The listing lacks those in a silent pool, or in a local one of another node."""
        if not (names and self.storage.capabilities):
            return []
        with VmFinder(self.storage, self.home, read_settings().nodes) as finder:
            vms = list(finder.find(names).values())
            for vm in vms:
                # A lost local disk belongs on the node that has the others.
                left = tuple(path for path in vm.images if find_image(self.storage, path))
                has_one = not all(self.storage.can(split(path)[0]).shared for path in left)
                finder.require_here(replace(vm, images=left) if has_one else vm)
        return [path for vm in vms for path in vm.images if split(path)[0] in self.storage.capabilities]

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Choose the backup, and check that its disks fit."""
        if current is not None and not wanted["over"]:
            return wanted
        if wanted["over"] and SETTINGS.exists() and (reason := refuse_start(wanted["name"])):
            raise ResourceError(f"The disks of {wanted['name']} were not replaced: {reason}")
        source = wanted["vm"] or wanted["name"]
        if not hasattr(self, "restic"):
            # In check mode, before the programs for backups are installed.
            return {"name": wanted["name"], "vm": source, "backup": wanted["point"], "over": wanted["over"]}
        if wanted["over"]:
            labels.refuse_protected(self.storage.store(self.home), wanted["name"], labels.REPLACED)
        point = find(self.restic, self.storage.store(self.home), source, wanted["point"])
        manifest = self.restic.manifest(point["id"])
        disks = disks_to_make(manifest, wanted, self.home, self.existing, self.usual_pool(wanted))
        self.disks[wanted["name"]] = disks
        self.records[wanted["name"]] = returning(manifest, source) if source == wanted["name"] else identities.new()
        # Before the VM is shut down for it.
        for disk in disks if current is not None else ():
            fetch.check_copied(self.storage, disk["image"])
        for pool in {disk["image"].partition("/")[0] for disk in disks}:
            own = [disk for disk in disks if disk["image"].startswith(f"{pool}/")]
            need = sum(disk["bytes"] if self.storage[pool].can.thin else disk["chunks"].size for disk in own)
            self.storage[pool].refuse_overfill(need + self.coming(pool), f"Restoring {wanted['name']}")
        found = {"backup": point["id"], "at": point["at"], "hardware": manifest.get("hardware", PLAIN)}
        return {"name": wanted["name"], "vm": point["vm"], **found, "over": wanted["over"]}

    def usual_pool(self, wanted: Object) -> str:
        """Return the pool for a disk that has none. The home has no disks without Ceph; that of another disk serves."""
        if self.storage.can(self.home) is not STORED or wanted["disks"]:
            return self.home
        own = {pool for pool, name in map(split, self.existing) if vm_of(name) == wanted["name"]} - {self.home}
        if not own and len(self.storage.declared) != 1:
            raise ResourceError(f"{wanted['name']} has no disk left; set vm_from: backup for it, and run site.yml.")
        return min(own or self.storage.declared)

    def coming(self, pool: str) -> int:
        """Return the bytes that other restores have yet to copy into a pool."""
        there = fetch.fetching(self.storage, self.storage.store(self.home))
        return sum(
            record["bytes"] * (100 - record["done"]) // 100
            for path, record in there.items()
            if path.startswith(f"{pool}/")
        )

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Restore a VM that has no disks. Replace those of another one only with `over`."""
        if current is None:
            return create(wanted, ignore=("state", "over"))
        return [Change("backup", current.get("backup"), wanted["backup"], "replace")] if wanted["over"] else []

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Make the disks, and start the job that completes those that are only prepared."""
        name, store = wanted["name"], self.storage.store(self.home)
        confirm(name)
        kept, old = self.survey(wanted)
        notes = self.identify(name, over=wanted["over"])
        if not wanted["over"]:
            with creating(self.storage, name, work.Job.RESTORE, self.images(wanted)):
                self.make_all(wanted, kept, notes)
        else:
            note = replacement.begin(store, name, self.images(wanted))
            self.set_aside(old)
            try:
                self.make_all(wanted, kept, notes)
            except ResourceError:
                replacement.give_back(self.storage, store, note)
                raise
            replacement.finish(self.storage, store, note)
        self.restored[wanted["name"]] = {key: value for key, value in wanted.items() if key != "over"}
        run("systemctl", "start", "--no-block", JOB)

    def make_all(self, wanted: Object, kept: set[str], notes: dict[str, str]) -> None:
        """Make the disks that an interrupted restore hasn't made."""
        now = datetime.now(UTC).isoformat(timespec="seconds")
        record = {"vm": wanted["vm"], "backup": wanted["backup"], "at": now}
        for disk in self.disks[wanted["name"]]:
            if disk["image"] not in kept:
                self.make(wanted["name"], disk, record, notes)
        keep_owner(self.storage, self.home, wanted["name"], self.images(wanted))

    def identify(self, vm: str, *, over: bool) -> dict[str, str]:
        """Give a VM an identity before its first disk, and return the notes for its disks. It keeps one that it has."""
        store, passports = self.storage.store(self.home), Passports(self.storage, self.home)
        old = [path for path in self.existing if over and vm_of(split(path)[1]) == vm]
        found = passports.recognise(vm, old) if old else self.records[vm]
        record = identities.keep(store, {vm: found})[vm]
        owners.follow(store)
        return {identities.NOTE: identities.note(vm, passports.issue(vm, record))}

    def make(self, vm: str, disk: Object, record: Object, notes: dict[str, str]) -> None:
        """Prepare a disk, which takes a second, or copy it if its pool can't do that."""
        pool, name = split(disk["image"])
        if self.storage[pool].can.instant_restore:
            about = {"folder": disk["folder"], "bytes": disk["bytes"], "problem": ""}
            fetch.prepare_image(self.storage, self.home, disk["image"], record | about, notes)
            return
        url = source(secret_word(self.storage.store(self.home)), record["backup"], disk["folder"])
        copy_disk(self.storage[pool], name, url, disk["chunks"], notes | {ORIGIN: record["backup"]})
        # That may have taken hours.
        confirm(vm)

    def images(self, wanted: Object) -> list[str]:
        """Return the images to make, the first disk first."""
        return [disk["image"] for disk in reversed(self.disks[wanted["name"]])]

    def survey(self, wanted: Object) -> tuple[set[str], list[str]]:
        """Return the disks that an interrupted restore has already made, and the old ones that are in the way."""
        images = self.images(wanted)
        there = [path for path in images if self.storage.exists(path)]
        held = {path for path in images if self.storage.exists(path + HELD)}
        if held and not wanted["over"]:
            raise ResourceError(
                f"Image {min(held)} is being rolled back or replaced, or that was interrupted; run that playbook again."
            )
        # An old disk may be from the same backup, but have changed since.
        made = {
            path
            for path in there
            if images[0] not in there
            and (path in held or not wanted["over"])
            and fetch.made_from(self.storage, path) == wanted["backup"]
        }
        old = [path for path in there if path not in made]
        if old and not wanted["over"]:
            raise ResourceError(
                f"{wanted['name']}: the disk {old[0]} exists, but is not from the backup {wanted['backup']}; move it "
                "to the trash, or restore over this VM by its name."
            )
        for path in old:
            fetch.check_unused(self.storage, path)
        return made, old

    def set_aside(self, old: list[str]) -> None:
        """Give old disks another name. One that has such a twin is from an interrupted restore of another backup."""
        for path in old:
            if self.storage.exists(path + HELD):
                fetch.discard(self.storage, path)
            else:
                rename_image(self.storage, path, path + HELD)
