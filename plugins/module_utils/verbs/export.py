# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write a VM to files on this node, from a snapshot, so that it can keep running.

A file gets its name when it is complete.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import os
import tarfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import IO, NamedTuple
from xml.etree import ElementTree as ET

from ..base.resource import Object, ResourceError
from ..base.units import parse_size
from ..cluster.operations.claims import Busy, claim
from ..cluster.operations.conflicts import Operation
from ..engines.image.ovf_writer import write_ovf
from ..engines.image.source import qemu_img
from ..engines.image.vmdk import GRAIN, SPAN, vmdk_parts
from ..engines.libvirt.from_xml import network_of, to_dict
from ..engines.pools.names import split
from ..engines.pools.pool import Volume
from .snapshot.find import FoundVm, VmFinder
from .snapshot.records import refuse_unfinished
from .snapshot.take import remove_snapshots, take

# An interrupted export leaves its snapshot behind, and the next one replaces it. Nobody else's has this name.
KIND, SNAPSHOT = "export", "cairn-export"
PART = ".part"
BLOCK = 512
# Seconds that qemu-img may take for a disk.
LONGEST = 7 * 86400


class Still(NamedTuple):
    """The snapshot to read, if there is one, and what raises ResourceError if the disks may have changed."""

    snapshot: str | None
    check: Callable[[], None]


@contextmanager
def held_still(finder: VmFinder, vm: FoundVm) -> Iterator[Still]:
    """Keep a snapshot of the VM for as long as it is read, or keep off one that can't have any."""
    if not finder.can_snapshot(vm):
        with finder.kept_off(vm, "exported") as check:
            yield Still(None, check)
        return
    with claim({vm.name: Operation.SNAPSHOT}):
        remove_snapshots(finder.storage, vm.name, [SNAPSHOT], finder)
        take(finder, finder.get(vm.name).including(vm.images), SNAPSHOT, kind=KIND)
    try:
        yield Still(SNAPSHOT, lambda: None)
    finally:
        with suppress(Busy):
            remove_snapshots(finder.storage, vm.name, [SNAPSHOT], finder)


def guest_disks(vm: FoundVm) -> dict[str, str]:
    """Return the images of the disks that the guest sees, by name."""
    disks = to_dict(ET.fromstring(vm.text))["disks"]
    return {disk["name"]: f"{disk['pool']}/{disk['image']}" for disk in disks if disk.get("image")}


def export_named(finder: VmFinder, name: str, folder: Path, kind: str) -> list[str]:
    """Wait for a VM, and export it. One that was interrupted at the controller goes on here, and keeps its claim."""
    with claim({name: Operation.EXPORT}):
        return export_vm(finder, finder.get(name), folder, kind)


def export_vm(finder: VmFinder, vm: FoundVm, folder: Path, kind: str) -> list[str]:
    """Write a VM to a folder, as `ova`, or each disk as `qcow2` or `raw`; return the files."""
    disks = guest_disks(vm)
    if vm.local or not disks:
        raise ResourceError(f"{vm.name}: not all of its disks are in the cluster, so it can't be exported.")
    finder.require_here(vm)
    finder.require_off(vm, "exported")
    refuse_unfinished(finder.storage, disks.values())
    folder.mkdir(mode=0o700, parents=True, exist_ok=True)
    with held_still(finder, vm) as still:
        if kind == "ova":
            return [write_whole(folder / f"{vm.name}.ova", partial(write_ova, finder, vm, disks, still))]
        return [
            write_whole(folder / f"{vm.name}.{name}.{kind}", partial(convert, finder, image, kind, still))
            for name, image in disks.items()
        ]


def write_whole(path: Path, write: Callable[[Path], None]) -> str:
    """Write a file under another name, readable by root only, and rename it."""
    part = path.with_name(path.name + PART)
    try:
        part.unlink(missing_ok=True)
        os.close(os.open(part, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600))
        write(part)
        part.replace(path)
    except OSError as error:
        raise ResourceError(f"{path} can't be written: {error.strerror}.") from error
    finally:
        with suppress(OSError):
            part.unlink(missing_ok=True)
    return str(path)


def convert(finder: VmFinder, image: str, kind: str, still: Still, path: Path) -> None:
    """Write one disk with qemu-img, which leaves out zeros."""
    pool, name = split(image)
    with finder.storage[pool].qemu_image(name, still.snapshot) as source:
        words = ("-f", source.format, *source.options, "-O", kind, "-W", "-m", "8", source.file, str(path))
        qemu_img("convert", *words, seconds=LONGEST)
    still.check()


class Archive:
    """An OVA that is written from the beginning to the end, except for the sizes of its files."""

    def __init__(self, file: IO[bytes]) -> None:
        """Write to an empty file."""
        self.file = file
        self.digests: dict[str, str] = {}

    def add(self, name: str, parts: Iterator[bytes]) -> int:
        """Add a file; return its length."""
        start, digest, length = self.file.tell(), hashlib.sha256(), 0
        self.file.write(bytes(BLOCK))
        for part in parts:
            self.file.write(part)
            digest.update(part)
            length += len(part)
        self.file.write(bytes(-length % BLOCK))
        self.digests[name] = digest.hexdigest()
        end = self.file.tell()
        self.file.seek(start)
        entry = tarfile.TarInfo(name)
        entry.size, entry.mode = length, 0o644
        # The standard has no room for larger sizes.
        self.file.write(entry.tobuf(tarfile.USTAR_FORMAT if length < 8**11 else tarfile.GNU_FORMAT))
        self.file.seek(end)
        return length


def write_ova(finder: VmFinder, vm: FoundVm, disks: dict[str, str], still: Still, path: Path) -> None:
    """Write an OVA. Its description comes first, and gets the sizes of the disks when they are known."""
    described = to_dict(ET.fromstring(vm.text))
    machine: Object = {
        **{key: described[key] for key in ("name", "vcpus", "firmware", "clock")},
        "memory": parse_size(described["memory"]),
        "nics": [{"network": network_of(nic), "mac": nic["mac"]} for nic in described["nics"]],
        "disks": [{"file": f"{vm.name}-{name}.vmdk", "length": 0, "size": 0} for name in disks],
    }
    # Room for the numbers.
    room = len(write_ovf(machine)) + 40 * len(disks)
    with path.open("r+b") as file:
        archive = Archive(file)
        archive.add(f"{vm.name}.ovf", iter([bytes(room)]))
        for disk, image in zip(machine["disks"], disks.values(), strict=True):
            with finder.storage.volume(image, snapshot=still.snapshot, read_only=True) as source:
                disk["size"] = -(-source.size() // GRAIN) * GRAIN
                parts = vmdk_parts(disk["file"], source.size(), source.read, spans(source).__contains__)
                disk["length"] = archive.add(disk["file"], parts)
        end = file.tell()
        file.seek(0)
        archive.add(f"{vm.name}.ovf", iter([write_ovf(machine).ljust(room)]))
        file.seek(end)
        lines = "".join(f"SHA256({name})= {digest}\n" for name, digest in archive.digests.items())
        archive.add(f"{vm.name}.mf", iter([lines.encode()]))
        file.write(bytes(2 * BLOCK))
    still.check()


def spans(source: Volume) -> set[int]:
    """Return the beginnings of the parts of a disk that have data."""
    return {start for at, length in source.extents() for start in range(at // SPAN * SPAN, at + length, SPAN)}
