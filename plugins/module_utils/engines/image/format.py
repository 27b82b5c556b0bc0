# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize disk images, and other files, by their first bytes. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
import struct
from collections.abc import Callable, Iterator

from ...base.resource import ResourceError

# The first bytes that :func:`inspect` needs: the superblock of ISO 9660 begins at 32 KiB, that of btrfs at 64 KiB.
HEAD = 72 * 1024
GRAIN = 64 * 1024
ZERO = bytes(GRAIN)
SECTOR = 512

# Offset and bytes of signatures that a raw disk may have.
SIGNATURES = [
    (510, b"\x55\xaa"),
    (512, b"EFI PART"),
    (1080, b"\x53\xef"),
    (0, b"XFSB"),
    (0, b"LUKS\xba\xbe"),
    (0, b"hsqs"),
    (32769, b"CD001"),
    (65600, b"_BHRfS_M"),
    (536, b"LVM2 001"),
]
OTHERS = [
    (b"\x1f\x8b", "compressed with gzip; unpack it first"),
    (b"\xfd7zXZ\0", "compressed with xz; unpack it first"),
    (b"BZh", "compressed with bzip2; unpack it first"),
    (b"\x28\xb5\x2f\xfd", "compressed with zstd; unpack it first"),
    (b"PK\3\4", "a zip archive; unpack it first"),
    (
        b"# Disk DescriptorFile",
        "only the description of a VMDK disk; use the file beside it that ends with -flat.vmdk, or join its parts with "
        "qemu-img convert -O qcow2",
    ),
    (b"COWD", "a snapshot of a VMDK disk; remove the VM's snapshots first, which merges them into the disk"),
    (b"7z\xbc\xaf\x27\x1c", "a 7-Zip archive; unpack it first"),
    (b"Rar!\x1a\x07", "a RAR archive; unpack it first"),
    (b"\x89LZO\0", "compressed with lzop; unpack it first"),
    (b"\x04\x22\x4d\x18", "compressed with lz4; unpack it first"),
    (b"VMA\0", "a backup of Proxmox; get its disks with 'vma extract', or restore it there and import the VM"),
    (b"QED\0", "a QED image; convert it with qemu-img convert -O qcow2"),
    (b"WithoutFreeSpace", "a Parallels image; convert it with qemu-img convert -O qcow2"),
    (b"WithouFreSpacExt", "a Parallels image; convert it with qemu-img convert -O qcow2"),
    (b"\xbe\xba\xfe\xca\0\0\0\0", "a snapshot of a VMDK disk; remove the VM's snapshots first"),
    (b"\x7fELF", "a program"),
]
# The settings of a VM, which people take for the VM.
SETTINGS = [
    (
        rb"(?im)^(?:config|virtualhw)\.version *=",
        "VMware; export the VM as OVA with ovftool, or import it as a .vmx file beside its disks",
    ),
    (rb"(?m)^<VirtualBox\s", "VirtualBox; export the VM as OVA, or use its disk, the .vdi file"),
    (rb"(?m)^<domain\s+type=", "libvirt; import the VM from libvirt://root@HOST/NAME, or use its disk"),
    (
        rb"(?m)^(?:virtio|scsi|sata|ide)\d+: ",
        "Proxmox; import the VM from proxmox://root@HOST/NUMBER, or use its disk",
    ),
]
# The formats by QEMU's names.
FORMATS = ("raw", "qcow2", "vmdk", "vdi", "vpc", "vhdx")
# A disk of VMware in several sparse files.
SPLIT_VMDK = "split_vmdk"


def inspect(head: bytes, length: int, wanted: str = "auto") -> tuple[str, int]:
    """Return format and virtual size in bytes (0: unknown) of the image that begins with `head`.

    `wanted` is one of FORMATS or auto. For other files, raise ResourceError with the rest of a sentence that begins
    with the file's name.
    """
    if not length:
        raise ResourceError("is empty")
    for mark, kind, measure in READERS:
        if head.startswith(mark) and wanted in {"auto", kind}:
            return kind, measure(head)
    refuse_other(head)
    if wanted not in {"auto", "raw"}:
        raise ResourceError(f"is not a {wanted} image")
    refuse_truncated(head, length)
    if wanted == "auto" and not any(head[at : at + len(mark)] == mark for at, mark in SIGNATURES):
        raise ResourceError("is not in a known disk image format; set format: raw if it is a raw image")
    return "raw", length


def in_sectors(length: int) -> int:
    """Round a length up to whole sectors, as QEMU does with a file."""
    return length + -length % SECTOR


def refuse_other(head: bytes) -> None:
    """Raise ResourceError for a text file, or another known kind of file."""
    start = head[:1024].lstrip().lower()
    for pattern, what in SETTINGS if b"\0" not in head else ():
        if re.search(pattern, head):
            raise ResourceError(f"is a text file with the settings of a VM of {what}")
    if start.startswith((b"<!doctype html", b"<html", b"<?xml")):
        raise ResourceError("is a web page, not a disk image")
    for mark, what in OTHERS:
        if head.startswith(mark):
            raise ResourceError(f"is {what}")
    if b"\0" not in start and start.isascii() and "".join(start.decode("ascii").split()).isprintable():
        raise ResourceError("is a text file, not a disk image")


def refuse_truncated(head: bytes, length: int) -> None:
    """Raise ResourceError if the partition table needs more sectors than the file has."""
    needed = 0
    if head[512:520] == b"EFI PART" and len(head) >= 2 * SECTOR:
        needed = (struct.unpack_from("<Q", head, 512 + 32)[0] + 1) * SECTOR
    elif head[510:512] == b"\x55\xaa":
        entries = [struct.unpack_from("<BxxxBxxxII", head, 446 + 16 * number) for number in range(4)]
        # A file system's boot sector has the same signature, with code in place of a partition table.
        if all(flag in {0, 0x80} for flag, *_rest in entries):
            needed = max(first + count for _flag, _kind, first, count in entries) * SECTOR
    if needed > length:
        raise ResourceError(f"is truncated: its partition table needs {needed} bytes, but the file has {length}")


def qcow2_size(head: bytes) -> int:
    """Return the virtual size of a qcow2 image (QEMU's docs/interop/qcow2.txt).

    Raise ResourceError for one that refers to other files, because it could make the node read any of its own files.
    """
    if len(head) < 104:
        raise ResourceError("is a truncated qcow2 image")
    version, backing, size, crypt, features = struct.unpack_from(">4xIQ8xQI36xQ", head)
    if version not in {2, 3}:
        raise ResourceError(f"is a qcow2 image of the unknown version {version}")
    features = features if version == 3 else 0
    if backing or features & 4:
        raise ResourceError("is a qcow2 image that needs another file (backing file or external data)")
    if crypt:
        raise ResourceError("is an encrypted qcow2 image; decrypt it first")
    if features & 2:
        raise ResourceError("is a qcow2 image marked as corrupt")
    return int(size)


def sparse_size(head: bytes) -> int:
    """Return how much of a disk a sparse extent of VMDK has."""
    return int(struct.unpack_from("<Q", head, 12)[0]) * SECTOR


def vmdk_size(head: bytes) -> int:
    """Return the size of a sparse or stream-optimized VMDK image. Raise ResourceError if it refers to other files."""
    if len(head) < SECTOR:
        raise ResourceError("is a truncated VMDK image")
    capacity = struct.unpack_from("<Q", head, 12)[0]
    # QEMU finds the description here, wherever the header says that it is.
    text = head[SECTOR : 21 * SECTOR].lower()
    extents = [line for line in text.splitlines() if line.startswith((b"rw ", b"rdonly ", b"noaccess "))]
    if not capacity or len(extents) != 1 or b"parentfilenamehint" in text:
        raise ResourceError(
            "is a VMDK image that needs other files; export the VM as OVA, or join them with qemu-img convert -O qcow2"
        )
    return int(capacity) * SECTOR


def vdi_size(head: bytes) -> int:
    """Return the size of a VirtualBox image."""
    if len(head) < SECTOR:
        raise ResourceError("is a truncated VDI image")
    if struct.unpack_from("<I", head, 0x4C)[0] not in {1, 2}:
        raise ResourceError("is a snapshot of a VDI image; clone the disk in VirtualBox first")
    return int(struct.unpack_from("<Q", head, 0x170)[0])


def vhd_size(head: bytes) -> int:
    """Return the size of a dynamic VHD image."""
    if len(head) < SECTOR:
        raise ResourceError("is a truncated VHD image")
    size, kind = struct.unpack_from(">Q4xI", head, 48)
    if kind != 3:
        raise ResourceError("is a VHD image that needs another file; merge its checkpoints first")
    return int(size)


def fixed_vhd_size(footer: bytes, length: int) -> int:
    """Return the size of a fixed VHD image, which is a raw image with one more sector; 0 for other files."""
    if len(footer) < SECTOR or not footer.startswith(b"conectix"):
        return 0
    size, kind = struct.unpack_from(">Q4xI", footer, 48)
    if kind == 2 and size > length - SECTOR:
        raise ResourceError(f"is truncated: it has {length - SECTOR} of {size} bytes; copy the file again")
    return int(size) if kind == 2 else 0


# The size of a VHDX image is too far from its beginning.
READERS: list[tuple[bytes, str, Callable[[bytes], int]]] = [
    (b"QFI\xfb", "qcow2", qcow2_size),
    (b"KDMV", "vmdk", vmdk_size),
    (b"<<< ", "vdi", vdi_size),
    (b"conectix", "vpc", vhd_size),
    (b"vhdxfile", "vhdx", lambda _head: 0),
]


def used_parts(data: bytes, offset: int) -> Iterator[tuple[int, bytes]]:
    """Yield offset and bytes of the parts of `data` (which begins at `offset`) that are not all zero."""
    start = None
    for at in range(0, len(data), GRAIN):
        zero = data[at : at + GRAIN] == ZERO[: len(data) - at]
        if zero and start is not None:
            yield offset + start, data[start:at]
            start = None
        elif not zero and start is None:
            start = at
    if start is not None:
        yield offset + start, data[start:]
