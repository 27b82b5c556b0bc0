# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A batch of VMs that arrives from vCenter or ESXi. A failure only concerns its VM.

The volumes say how far a VM has come, so an interrupted batch needs no record of its own.

Private to the collection.
"""

from __future__ import annotations

import fcntl
import json
import re
from collections import defaultdict
from collections.abc import Callable, Generator, Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

from ...base.resource import Object, ResourceError
from ...cluster.operations.claims import claim
from ...cluster.operations.conflicts import Operation
from ...engines.image import serve
from ...engines.image.format import SECTOR, used_parts
from ...engines.pools.names import path_of
from ...engines.pools.storage import Storage
from ...engines.vsphere import serve as vsphere_serve
from ...engines.vsphere.api import Vsphere
from ...engines.vsphere.datastore import Datastores
from ...engines.vsphere.serve import CHUNK, Reader
from ...engines.vsphere.vms import OldVms
from . import virtio
from .arrival import SOURCE, ArrivingImages, source_name
from .xva import Block, XvaCopy

# Notes of a volume: whether virt-v2v has converted it, and that it still takes room for its zeros.
DRIVERS, WANTED, CONVERTED = "cairn.import_drivers", "wanted", "virtio"
THICK = "cairn.import_thick"
LOCKS = Path("/run")


class WholeCopy(XvaCopy):
    """For pools that can't start a VM before its disks are there."""

    reader: Reader

    def blocks(self, xapi: Object | None) -> Generator[Block, None, None]:
        """Yield the data of all disks."""
        for key, disk in self.disks.items():
            for at in range(0, disk["size"], CHUNK):
                yield from ((key, *part) for part in used_parts(self.reader.chunk(disk, at // CHUNK), at))


class ArrivingVm(ArrivingImages):
    """One VM of a batch."""

    program, secret = vsphere_serve.__name__, vsphere_serve.LOGIN

    def __init__(self, params: Object, storage: Storage, datastores: Datastores, old: Object) -> None:
        """`params` are those of the module, with the item of its `vms`. `old` is the machine."""
        super().__init__(params | {"machine": params["name"]})
        self.storage, self.datastores, self.old = storage, datastores, old
        self.there: dict[str, Object] = {}

    def key_file(self) -> str:
        """Return the login, which the server needs also after a restart of the node."""
        return json.dumps(self.params["vsphere"], sort_keys=True)

    def look(self, item: Object) -> Object | None:
        """Describe a volume, with its notes."""
        if (found := super().look(item)) is None:
            return None
        pool = self.storage[item["pool"]]
        return found | {"notes": pool.notes(item["name"], pool.volumes()[item["name"]], "cairn.import")}

    @property
    def is_instant(self) -> bool:
        """Whether it can start before its disks are copied."""
        return all(self.storage.can(image["pool"]).instant_restore for image in self.params["images"])

    def is_half(self, image: Object) -> bool:
        """Whether an interrupted run has left a volume that no VM has used, and that must be made again."""
        unmarked = not image["source"] and self.urls.get(path_of(image), "").endswith(f"/{image['name']}")
        unconverted = any(one["notes"].get(DRIVERS) == WANTED for one in self.there.values())
        ours = unconverted and image["source"].startswith(f"{self.datastores.host}/{self.old['id']}/")
        return not self.params["exists"] and (unmarked or ours)

    def survey(self) -> None:
        """Find the old disks and the new volumes. Raise ResourceError unless the import can begin or go on."""
        name, old, host = self.params["name"], self.old, self.datastores.host
        if old["refusals"]:
            raise ResourceError(" ".join(old["refusals"]))
        if len(old["disks"]) != len(self.params["images"]):
            raise ResourceError(f"It has {len(old['disks'])} disks now; run this again.")
        self.wanted = [
            disk
            | image
            | {"host": host, "export": f"{old['id']}/{disk['key']}@{disk['content']}", "length": disk["size"]}
            for disk, image in zip(map(self.datastores.located, old["disks"]), self.params["images"], strict=True)
        ]
        self.there = self.read(self.wanted)
        if self.params["exists"] and len(self.there) < len(self.wanted):
            raise ResourceError(f"The cluster has a VM {name} with other disks; choose another name in names.")
        for disk in self.wanted:
            if not (image := self.there.get(path_of(disk))) or self.is_half(image):
                continue
            if not image["source"].startswith(f"{host}/{old['id']}/"):
                raise ResourceError(f"{path_of(disk)} exists, and does not come from it; choose another name in names.")
            if old["running"] or image["source"] != source_name(disk):
                raise ResourceError(
                    f"It has run on {host} since its import began, so {path_of(disk)} lacks what it has written there; "
                    f"remove {name} with its disks, or choose another name in names."
                )
            if (drivers := image["notes"].get(DRIVERS)) != (CONVERTED if self.params["virtio"] else None):
                raise ResourceError(f"Its import began with virtio={str(bool(drivers)).lower()}; continue with that.")
        # The last sector, so that a truncated file is noticed, too.
        for disk in () if old["running"] else self.missing() + self.uncopied():
            self.datastores.insist(disk, disk["extent"], range(disk["size"] - SECTOR, disk["size"]))

    def missing(self) -> list[Object]:
        """Return the disks that have no usable volume."""
        return [one for one in self.wanted if path_of(one) not in self.there or self.is_half(self.there[path_of(one)])]

    def uncopied(self) -> list[Object]:
        """Return the disks that are still being fetched."""
        return [one for one in self.wanted if path_of(one) in self.urls]

    def is_done(self) -> bool:
        """Whether nothing is left to do."""
        thick = any(THICK in image["notes"] for image in self.there.values())
        return not (self.missing() or self.uncopied() or thick or self.folder.exists())

    @contextmanager
    def alone(self) -> Iterator[None]:
        """Wait until a module that has outlived its playbook is done with this VM."""
        with open(LOCKS / f"cairn-import-{self.params['name']}.lock", "w", encoding="ascii") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.survey()
            yield

    def prepare(self) -> None:
        """Make the volumes of a VM that is off, so that the new one can start."""
        self.old = self.old | {"running": False}
        if not self.missing() and (not self.uncopied() or self.is_needed()):
            return
        with claim({self.params["name"]: Operation.CHANGE}), self.alone():
            if self.is_instant or self.urls:
                self.show(next(iter(self.urls.values()), ""))
            if not (new := self.missing()):
                return
            self.discard([disk for disk in new if path_of(disk) in self.there])
            with self.noted(new):
                self.create(new)
                if self.params["virtio"]:
                    self.convert()

    def create(self, new: list[Object]) -> None:
        """Create volumes that are fetched as they are read, or else complete ones."""
        drivers = {DRIVERS: WANTED} if self.params["virtio"] else {}
        if self.is_instant:
            port = json.loads((self.folder / serve.READY).read_text())["port"]
            for disk in new:
                self.create_linked(disk, port, drivers | {THICK: "true"})
            return
        disks = [disk | {"metadata": {SOURCE: source_name(disk)} | drivers} for disk in new]
        copy = WholeCopy(self.storage, self.params["name"], disks)
        with closing(Reader(self.datastores)) as copy.reader:
            copy.run(None)

    def discard(self, disks: list[Object]) -> None:
        """Delete volumes that no VM has used."""
        for disk in disks:
            pool = self.storage[disk["pool"]]
            (pool.filling.abandon if pool.can.instant_restore else pool.remove)(disk["name"])

    def convert(self) -> None:
        """Give the guest virtio. If that fails, nothing is left of the import."""
        try:
            with ExitStack() as stack:
                images = [stack.enter_context(self.storage[one["pool"]].qemu_image(one["name"])) for one in self.wanted]
                virtio.convert(images, uefi=self.old["firmware"] == "uefi")
        except ResourceError:
            self.discard(self.wanted)
            self.hide()
            raise
        for disk in self.wanted:
            with self.storage.volume(path_of(disk)) as volume:
                volume.set_note(DRIVERS, CONVERTED)

    def finish(self) -> None:
        """Copy the rest of each disk, and free its zeros before the next one needs room."""
        if self.is_done():
            return
        with self.alone():
            if self.missing():
                raise ResourceError("Its disks are not there yet; run this again.")
            for disk in self.wanted:
                pool = self.storage[disk["pool"]]
                if path_of(disk) in self.urls:
                    rest = disk["size"] * (100 - pool.filling.percent(disk["name"])) // 100
                    pool.refuse_overfill(rest, f"Copying the rest of {disk['name']}")
                    try:
                        self.copy(disk)
                    except ResourceError as error:
                        raise ResourceError(f"{error} See 'journalctl -u {self.unit}', and run this again.") from error
                if THICK in self.there[path_of(disk)]["notes"]:
                    pool.filling.free_zeros(disk["name"])
                    with pool.open(disk["name"]) as volume:
                        volume.remove_note(THICK)
            self.hide()


def refuse_overfill(storage: Storage, vms: list[ArrivingVm]) -> None:
    """Raise ResourceError unless all new disks fit. One at a time also takes room for its zeros."""
    data: dict[str, int] = defaultdict(int)
    zeros: dict[str, int] = defaultdict(int)
    for vm in vms:
        for disk in vm.missing():
            data[disk["pool"]] += disk["data"] if storage.can(disk["pool"]).thin else disk["size"]
            zeros[disk["pool"]] = max(zeros[disk["pool"]], disk["size"] - disk["data"] if vm.is_instant else 0)
    for pool, need in data.items():
        storage[pool].refuse_overfill(need + zeros[pool], "Importing these VMs")


class Batch:
    """The VMs that are still on their way, and the problems of the others."""

    def __init__(self) -> None:
        """Begin with none."""
        self.vms: dict[str, ArrivingVm] = {}
        self.problems: dict[str, str] = {}

    def drop(self, name: str, problem: str) -> None:
        """Leave a VM behind."""
        self.vms.pop(name, None)
        # Ceph quotes the address of the server, with which anybody could read the disks.
        self.problems[name] = re.sub(r"(http://[^/ ]+/)[\w-]+/", r"\1.../", problem)

    def each(self, step: Callable[[ArrivingVm], None]) -> None:
        """Do a step with each VM."""
        for name, vm in list(self.vms.items()):
            try:
                step(vm)
            except (ResourceError, OSError) as error:
                self.drop(name, str(error))


def arrive(params: Object, check_mode: bool) -> Object:
    """The module vsphere_import."""
    if params["shutdown_timeout"] < 1:
        raise ResourceError(f"shutdown_timeout: {params['shutdown_timeout']} is too short; give at least 1 second.")
    batch, login = Batch(), params["vsphere"]
    with Storage(params) as storage, closing(Datastores(login)) as datastores:
        with Vsphere(login).session() as server:
            old = OldVms(server)
            machines = old.describe([vm["id"] for vm in params["vms"]])
            for vm in params["vms"]:
                if vm["id"] in machines:
                    batch.vms[vm["name"]] = ArrivingVm(params | vm, storage, datastores, machines[vm["id"]])
                else:
                    batch.drop(vm["name"], f"{login['host']} no longer has it.")
            batch.each(ArrivingVm.survey)
            new = {name: vm for name, vm in batch.vms.items() if vm.missing()}
            if not params["copied"]:
                refuse_overfill(storage, list(new.values()))
                if any(vm.params["virtio"] for vm in new.values()):
                    virtio.check_programs()
            changed = any(not vm.is_done() for vm in batch.vms.values()) if params["copied"] else bool(new)
            if not check_mode and not params["copied"]:
                names = {vm.old["id"]: name for name, vm in new.items()}
                for key, problem in old.shut_down(names, params["shutdown_timeout"]).items():
                    batch.drop(names[key], problem)
        if not check_mode:
            batch.each(ArrivingVm.finish if params["copied"] else ArrivingVm.prepare)
    return {"changed": changed, "ready": list(batch.vms), "left": batch.problems}
