# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a machine that another system has exported: an OVA, an OVF beside its disks, an XVA, a .vmx, or a disk.

Nothing is written. A disk is a part of a file, which QEMU can read where it is, unless it is compressed or split.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import os
import posixpath
from itertools import count

from ...base.resource import Object, ResourceError
from ...base.units import human
from . import manifest
from .format import READERS, SECTOR, fixed_vhd_size, in_sectors, inspect, refuse_other
from .ovf import parse_ovf
from .ovf_xml import Fields, position
from .packed import Content
from .parts import BLOCK, Part, find_part, packed_parts, parts_beside, plain
from .truncation import refuse_missing_end
from .vhdx import vhdx_size
from .vmx import read_vmx
from .xva import is_xva, read_xva

LARGEST_DISK = 64 * 1024**4
LARGEST_CD = 64 * 1024**3


def longest_image(head: bytes, size: int | None) -> int:
    """Return how many bytes the image of a disk may have, whose description says `size`."""
    stated = next((measure(head) for mark, _kind, measure in READERS if head.startswith(mark)), None)
    if stated is None:
        return min(size or LARGEST_DISK, LARGEST_DISK) + SECTOR
    # Tables and partly used blocks take room, too.
    most = min(stated or size or LARGEST_DISK, LARGEST_DISK)
    return most + most // 8 + 64 * BLOCK


def read_disk(content: Content, wanted: str = "auto", size: int | None = None) -> Object:
    """Return format, size and place of a disk image. `size` is what a description says."""
    if content.compressed:
        refuse_other(content.head)
    content.measure(longest_image(content.head, size))
    place, length = content.place(), content.length
    footer = content.read(max(0, length - SECTOR), SECTOR)
    if wanted in {"auto", "vpc"} and (fixed := fixed_vhd_size(footer, length)):
        return place | {"format": "raw", "size": fixed, "length": fixed}
    # A data disk may have no signature.
    sparse = any(content.head.startswith(mark) for mark, _kind, _measure in READERS)
    kind, found = inspect(content.head, length, "raw" if length == size and not sparse else wanted)
    refuse_missing_end(kind, content.read, length)
    return place | {"format": kind, "size": in_sectors(vhdx_size(content.read, length) if kind == "vhdx" else found)}


def pieces_of(parts: dict[str, Part], folder: str, file: Fields) -> tuple[str, list[Part]]:
    """Return the name of a file that a description refers to, and its pieces (DSP0243, 7.1)."""
    reference, chunk = file["href"], position(file.get("chunkSize"))
    if name := find_part(parts, folder, reference):
        return name, [parts[name]]
    first = find_part(parts, folder, f"{reference}.{0:09}")
    if not first or not chunk:
        raise ResourceError(f"lacks the disk {reference!r}; copy or export it again, with all its files and no links")
    name = first.rpartition(".")[0]
    number = next(one for one in count() if f"{name}.{one:09}" not in parts)
    pieces = [parts[f"{name}.{one:09}"] for one in range(number)]
    later = sum(one.rpartition(".")[0] == name and one.rpartition(".")[2].isdecimal() for one in parts) > number
    short = sum(piece.length for piece in pieces) < position(file.get("size"))
    if later or short or any(piece.length != chunk for piece in pieces[:-1]):
        raise ResourceError(f"lacks a piece of {reference!r}, or has a truncated one; copy all its files again")
    return name, pieces


def described_disk(disk: Object, file: Fields, pieces: list[Part], notes: list[str]) -> Object:
    """Return a disk of a description, with its place. Add to the notes what is doubtful."""
    content = Content(pieces)
    found = read_disk(content, size=disk["size"])
    # Nothing in a raw image says where it ends. For a piece, the description may not say it either.
    expected = position(file.get("size")) or (disk["size"] if len(pieces) > 1 or file.get("chunkSize") else 0)
    if found["format"] == "raw" and not content.compressed and content.length < (expected or 0):
        raise ResourceError(f"is truncated: it has {content.length} of {expected} bytes; copy the file again")
    if found["format"] == "raw" and found["size"] < (disk["size"] or 0) and not file.get("size"):
        notes.append(
            f"Its raw disk {file['href']!r} has {human(found['size'])} of the {human(disk['size'])} in the "
            "description, and the rest is empty; if the file is truncated, copy it again."
        )
    return disk | found | {"size": max(found["size"], in_sectors(disk["size"] or 0))}


def described_cd(file: Fields, pieces: list[Part]) -> Object:
    """Return a CD of a description, with its place and the checksum by which the cluster knows it."""
    content, digest = Content(pieces), hashlib.sha256()
    content.measure(LARGEST_CD)
    if not content.length or (not content.compressed and content.length < position(file.get("size"))):
        raise ResourceError("is truncated; copy the file again")
    for block in content.blocks(LARGEST_CD):
        digest.update(block)
    found = {"name": posixpath.basename(file["href"]), "format": "raw", "size": in_sectors(content.length)}
    return content.place() | found | {"sha256": digest.hexdigest()}


def read_media(machine: Object, files: dict[str, Fields], found: dict[str, list[Part]]) -> None:
    """Add their places to the disks and CDs of a machine. `found` has the pieces of each file."""
    for kind in ("disks", "cdroms"):
        for medium in machine[kind]:
            if not (reference := medium.pop("file")):
                continue
            file, pieces = files[reference], found[reference]
            try:
                if kind == "disks":
                    medium.update(described_disk(medium, file, pieces, machine["notes"]))
                else:
                    medium.update(described_cd(file, pieces))
            except ResourceError as error:
                raise ResourceError(f"has {reference!r}, which {error}") from error


def read_described(machine: Object, name: str, parts: dict[str, Part], manifests: list[str] | None) -> Object:
    """Return the machine of the description `name`, with the places of its disks. None stands for not verifying."""
    files = machine.pop("files")
    references = [one["file"] for one in machine["disks"] + machine["cdroms"] if one["file"]]
    found = {one: pieces_of(parts, posixpath.dirname(name), files[one]) for one in references}
    if manifests is not None:
        machine["notes"] += manifest.verify(manifests, parts, dict(found.values()))
    if f"{posixpath.splitext(name)[0]}.cert" in parts:
        machine["notes"].append("It is signed, but the signature is not verified.")
    read_media(machine, files, {reference: pieces for reference, (_name, pieces) in found.items()})
    return machine


def ending_with(suffix: str, parts: dict[str, Part]) -> list[str]:
    """The files of one kind."""
    return [name for name in parts if name.lower().endswith(suffix)]


def only_description(parts: dict[str, Part]) -> str:
    """Return the name of the description among these files."""
    names = ending_with(".ovf", parts)
    if len(names) != 1:
        if "ova.xml" in parts:
            raise ResourceError("is an XVA that was unpacked, or packed in another order; give the file as exported")
        raise ResourceError(f"has {len(names)} OVF descriptions instead of one; give the path of an unpacked .ovf file")
    return names[0]


def read_ovf(path: str, name: str, verify: bool) -> Object:
    """Return the machine of a description in a folder, where other appliances may have their manifests, too."""
    machine = parse_ovf(Part(path, 0, os.path.getsize(path)).text(), name)
    parts, own = parts_beside(os.path.dirname(path) or ".", machine["files"]), plain(os.path.basename(path))
    if verify and os.path.islink(link := f"{path[:-4]}.mf"):
        machine["notes"].append(f"Its manifest {link} is a symbolic link, so its checksums are not verified.")
    others = {one.lower()[:-4] for one in ending_with(".ovf", parts) + ending_with(".ova", parts)} - {own.lower()[:-4]}
    manifests = [one for one in ending_with(".mf", parts) if one.lower()[:-3] not in others]
    manifests = [one for one in manifests if one.lower()[:-3] == own.lower()[:-4]] or manifests
    return read_described(machine, own, parts, manifests if verify else None)


def read_file(path: str, wanted: str, name: str, verify: bool) -> Object:
    """Return the machine in a file or folder."""
    if os.path.isdir(path):
        parts = parts_beside(path)
        return read_ovf(parts[only_description(parts)].path, name, verify)
    if path.lower().endswith(".ovf"):
        return read_ovf(path, name, verify)
    if path.lower().endswith(".vmx"):
        return read_vmx(path)
    if is_xva(path):
        return read_xva(path, name, verify)
    whole = Part(path, 0, os.path.getsize(path))
    if whole.read(257, 5) != b"ustar":
        if path.lower().endswith(".xva") and wanted == "auto":
            raise ResourceError("doesn't begin as an XVA does: it is damaged, or an encrypted backup; export it again")
        # A compressed one too, because nothing says how large it may become.
        if whole.length:
            refuse_other(whole.read(0, BLOCK))
        disk = read_disk(Content([whole]), wanted)
        is_cd = disk["format"] == "raw" and whole.read(32769, 5) == b"CD001"
        note = "The file is a CD, but becomes a disk, from which it may not boot; to install from it, use vm_cdroms."
        return {"disks": [disk]} | ({"notes": [note]} if is_cd else {})
    parts = packed_parts(path)
    own = only_description(parts)
    return read_described(parse_ovf(parts[own].text(), name), own, parts, ending_with(".mf", parts) if verify else None)


def read_machine(path: str, wanted: str = "auto", *, verify: bool = True, name: str = "") -> Object:
    """Return the machine in a file, or of several the one with this name. Only a description has more than disks."""
    if not os.path.isfile(path) and not os.path.isdir(path):
        raise ResourceError(f"{path} is not a file on this node: copy it here first.")
    try:
        machine = read_file(path, wanted, name, verify)
        if (size := max((disk["size"] for disk in machine["disks"]), default=0)) > LARGEST_DISK:
            raise ResourceError(f"has a disk of {human(size)}, and the limit is {human(LARGEST_DISK)}")
    except ResourceError as error:
        raise ResourceError(f"{path} {error}.") from error
    except OSError as error:
        raise ResourceError(f"{path} can't be read: {error.strerror}.") from error
    return machine
