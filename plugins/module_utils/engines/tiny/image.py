# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The disk image of the tiny guest: a hybrid ISO with kernel and initramfs, and partitions for /data and programs.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import io
import json
import os
import struct
import tempfile
from pathlib import Path

from ...base.command import run
from ...base.resource import Object, ResourceError
from ..image.iso import pycdlib
from . import initramfs, packages

# Raise it if a change of the code must replace existing images.
LAYOUT = 2
PACKAGES = (
    *("linux-image-cloud-amd64", "isolinux", "syslinux-common"),
    *("busybox-static", "bash", "e2fsprogs", "dropbear-bin", "qemu-guest-agent"),
)
MIB, SECTOR = 2**20, 512
PROGRAMS_AT, DATA_AT, SIZE = 24 * MIB, 48 * MIB, 256 * MIB
SECOND_PARTITION, LINUX = 462, 0x83
KERNEL_OPTIONS = (
    "console=ttyS0,115200 quiet loglevel=3 panic=1 memhp_default_state=online "
    # With slots for more memory, Linux would set 64 MiB aside for DMA, and run out of the rest.
    "swiotlb=noforce "
    # The rest saves time under emulation.
    "mitigations=off nokaslr norandmaps no5lvl nowatchdog no_timer_check rcupdate.rcu_expedited=1 cryptomgr.notests "
    "audit=0 lsm=capability init_on_alloc=0 noreplace-smp rodata=off 8250.nr_uarts=1 i8042.noaux clearcpuid=erms,fsrm"
)


def recipe(scripts: dict[str, str]) -> str:
    """Return a digest of what an image is built from. Newer versions of the packages are no reason to build again."""
    texts = {name: text.rstrip() for name, text in scripts.items()}
    parts = [LAYOUT, PACKAGES, KERNEL_OPTIONS, initramfs.PROGRAMS, initramfs.MODULES, texts]
    return hashlib.sha256(json.dumps(parts, sort_keys=True).encode()).hexdigest()


def bootable(root: Path, initrd: bytes) -> bytes:
    """Return an ISO 9660 file system that a BIOS boots as a disk."""
    files = {
        "ISOLINUX.BIN": initramfs.find(root, "isolinux.bin", "lib/ISOLINUX").read_bytes(),
        "LDLINUX.C32": initramfs.find(root, "ldlinux.c32", "lib/syslinux/modules/bios").read_bytes(),
        "ISOLINUX.CFG": f"default tiny\nlabel tiny\nlinux /linux\ninitrd /initrd\nappend {KERNEL_OPTIONS}\n".encode(),
        "LINUX.": next(root.glob("boot/vmlinuz-*")).read_bytes(),
        "INITRD.": initrd,
    }
    disc = pycdlib().PyCdlib()
    disc.new(vol_ident="tiny")
    for name, data in files.items():
        disc.add_fp(io.BytesIO(data), len(data), f"/{name};1")
    disc.add_eltorito("/ISOLINUX.BIN;1", boot_load_size=4, boot_info_table=True)
    disc.add_isohybrid()
    output = io.BytesIO()
    disc.write_fp(output)
    disc.close()
    return output.getvalue()


def write_disk(raw: Path, system: bytes, programs: bytes) -> None:
    """Write a sparse disk whose partitions have the system, an empty ext4 file system, and an archive of programs."""
    if len(system) > PROGRAMS_AT or len(programs) > DATA_AT - PROGRAMS_AT:
        raise ResourceError("The tiny guest's system does not fit into its partitions; build it on Debian 12 or 13.")
    with raw.open("wb") as disk:
        disk.write(system)
        disk.seek(SECOND_PARTITION)
        for start, end in ((DATA_AT, SIZE), (PROGRAMS_AT, DATA_AT)):
            disk.write(struct.pack("<4xB3xII", LINUX, start // SECTOR, (end - start) // SECTOR))
        disk.seek(PROGRAMS_AT)
        disk.write(programs)
        disk.truncate(SIZE)
    options = f"offset={DATA_AT},nodiscard,assume_storage_prezeroed=1"
    run("mkfs.ext4", "-qF", "-b", "4096", "-L", "data", "-E", options, str(raw), f"{(SIZE - DATA_AT) // MIB}M")


def checksum(path: Path) -> str:
    """Return a file's checksum, as vm_images takes it."""
    with path.open("rb") as file:
        return f"sha256:{hashlib.file_digest(file, 'sha256').hexdigest()}"


def build(path: Path, note: Path, scripts: dict[str, str]) -> None:
    """Build the image, and the note that says from what. An interruption leaves no incomplete image."""
    pycdlib()  # fails before the download if it is missing
    path.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix=".tiny-", dir=path.parent) as name:
        work = Path(name)
        root = packages.unpack(PACKAGES, work)
        initrd, programs = initramfs.archives(root, scripts)
        write_disk(work / "raw", bootable(root, initrd), programs)
        run("qemu-img", "convert", "-f", "raw", "-O", "qcow2", str(work / "raw"), str(work / "image"))
        note.write_text(json.dumps({"recipe": recipe(scripts), "checksum": checksum(work / "image")}))
        os.replace(work / "image", path)


def is_current(path: Path, note: Path, scripts: dict[str, str]) -> bool:
    """Whether the image is built from these scripts, and unchanged since."""
    try:
        return bool(json.loads(note.read_text()) == {"recipe": recipe(scripts), "checksum": checksum(path)})
    except (FileNotFoundError, ValueError):
        return False


def ensure(params: Object, check_mode: bool) -> Object:
    """Build the image at `path` from `scripts` unless it is there; return the module's result."""
    path, scripts = Path(params["path"]).absolute(), params["scripts"]
    note = path.with_name(f"{path.name}.json")
    if "boot" not in scripts or any("/" in name or not isinstance(text, str) for name, text in scripts.items()):
        raise ResourceError("scripts: give the text of each file in roles/selftest/files/guest, by its base name.")
    if path.exists() and not note.exists():
        raise ResourceError(f"{path} exists, but is not an image of the tiny guest; remove it, or choose another path.")
    try:
        changed = not is_current(path, note, scripts)
        if changed and not check_mode:
            build(path, note, scripts)
        return {"changed": changed, "path": str(path), "checksum": None if changed and check_mode else checksum(path)}
    except OSError as error:
        raise ResourceError(f"{path} can't be built: {error}. Choose a path with 500 MiB of free space.") from error
