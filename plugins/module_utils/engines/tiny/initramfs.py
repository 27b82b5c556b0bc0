# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The root file system of the tiny guest. It is in memory, so that the guest stays alive while its disk hangs.

Private to the collection.
"""

from __future__ import annotations

import lzma
import re
import stat
import struct
from collections.abc import Iterable
from pathlib import Path, PurePosixPath

from ...base.resource import ResourceError

PROGRAMS = ("busybox", "bash", "chattr", "dropbear", "qemu-ga")
# The script `boot` loads the later ones in the background, unless it needs them for the first disk. Debian 12's
# cloud kernel has no driver for SATA.
MODULES = {
    "first": ("virtio_pci", "virtio_blk", "virtio_net", "virtio_console", "virtio_rng", "isofs", "button", "evdev"),
    "later": ("virtio_scsi", "ahci", "sd_mod", "virtio_balloon"),
}
LOADER = "ld-linux-x86-64.so.2"
SHT_DYNAMIC, DT_NEEDED = 6, 1
SIGNED = b"~Module signature appended~\n"


def find(root: Path, name: str, *folders: str) -> Path:
    """Return a file of the unpacked packages. Debian 13 has everything below /usr, Debian 12 doesn't."""
    for folder in folders:
        for path in (root / folder / name, root / "usr" / folder / name):
            if path.is_file():
                return path
    raise ResourceError(f"The tiny guest needs {name}, which its packages don't have; build it on Debian 12 or 13.")


def needed(program: bytes) -> list[str]:
    """Return the shared libraries that a 64-bit ELF file names."""
    (table,), (size, count) = struct.unpack_from("<Q", program, 40), struct.unpack_from("<HH", program, 58)
    sections = [struct.unpack_from("<4xI16xQQI", program, table + number * size) for number in range(count)]
    places = [
        sections[strings][1] + value
        for kind, start, length, strings in sections
        if kind == SHT_DYNAMIC
        for tag, value in struct.iter_unpack("<qQ", program[start : start + length])
        if tag == DT_NEEDED
    ]
    return [program[place : program.index(0, place)].decode() for place in places]


def programs(root: Path) -> dict[str, bytes]:
    """Return the programs and their libraries, by their paths in the guest."""
    files = {f"bin/{name}": find(root, name, "bin", "sbin").read_bytes() for name in PROGRAMS}
    unread = list(files.values())
    while unread:
        for name in needed(unread.pop()):
            path = f"lib64/{name}" if name == LOADER else f"lib/{name}"
            if path not in files:
                files[path] = find(root, name, "lib/x86_64-linux-gnu").read_bytes()
                unread.append(files[path])
    return files


def quick_to_load(module: bytes) -> bytes:
    """Return a kernel module without its signature and type information, whose checks take seconds if emulated."""
    if module.endswith(SIGNED):
        end = len(module) - len(SIGNED)
        module = module[: end - 12 - int.from_bytes(module[end - 4 : end], "big")]  # struct module_signature
    return module.replace(b"\0.BTF\0", b"\0.btf\0")


def modules(root: Path) -> dict[str, bytes]:
    """Return the kernel modules, by paths in the guest that sort in load order. Built-in ones have no file."""
    paths = {path.name.partition(".")[0].replace("-", "_"): path for path in root.glob("**/kernel/**/*.ko*")}
    files: dict[str, bytes] = {}

    def add(stage: str, names: Iterable[str]) -> None:
        for name in names:
            if path := paths.pop(name.replace("-", "_"), None):
                data = lzma.decompress(path.read_bytes()) if path.suffix == ".xz" else path.read_bytes()
                add(stage, b"".join(re.findall(rb"\0depends=([^\0]*)", data)).decode().split(","))
                files[f"lib/modules/{stage}/{len(files):02}-{name}.ko"] = quick_to_load(data)

    for stage, names in MODULES.items():
        add(stage, names)
    return files


def cpio(files: dict[str, bytes], links: dict[str, str]) -> bytes:
    """Return an archive in the format "newc" with executable files, symbolic links, and their directories."""
    folders = {str(folder) for path in (*files, *links) for folder in PurePosixPath(path).parents[:-1]}
    entries = [
        *((path, stat.S_IFDIR | 0o755, b"") for path in sorted(folders)),
        *((path, stat.S_IFREG | 0o755, data) for path, data in sorted(files.items())),
        *((path, stat.S_IFLNK | 0o777, target.encode()) for path, target in sorted(links.items())),
        ("TRAILER!!!", 0, b""),
    ]
    archive = bytearray()
    for inode, (path, mode, data) in enumerate(entries, 1):
        name = path.encode() + b"\0"
        fields = (inode, mode, 0, 0, 1, 0, len(data), 0, 0, 0, 0, len(name), 0)
        for part in (b"070701" + b"%08x" * len(fields) % fields + name, data):
            archive += part + bytes(-len(part) % 4)
    return bytes(archive)


def archives(root: Path, scripts: dict[str, str]) -> tuple[bytes, bytes]:
    """Return the initramfs, and what the script `boot` adds to it, because Linux reads a disk faster than a BIOS.

    They are not compressed, because unpacking would take longer than reading.
    """
    own = {f"bin/{name}": f"{text.rstrip()}\n".encode() for name, text in scripts.items()}
    rest = programs(root)
    first = {"bin/busybox": rest.pop("bin/busybox")} | modules(root) | own
    return cpio(first, {"bin/sh": "busybox", "init": "bin/boot"}), cpio(rest, {})
