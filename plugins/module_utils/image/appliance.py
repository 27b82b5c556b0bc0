# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a machine that another system has exported: an OVA, an OVF beside its disks, or only a disk image.

Nothing is unpacked. A disk is a part of a file, which QEMU can read where it is.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import json
import os
import re
import tarfile
import unicodedata
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import unquote

from ansible_collections.cairn.hci.plugins.module_utils.image.format import HEAD, inspect
from ansible_collections.cairn.hci.plugins.module_utils.image.ovf import parse_ovf
from ansible_collections.cairn.hci.plugins.module_utils.image.serve import block_device
from ansible_collections.cairn.hci.plugins.module_utils.image.source import qemu_img
from ansible_collections.cairn.hci.plugins.module_utils.image.truncation import refuse_missing_end
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, ResourceError

BLOCK = 1024 * 1024
# A description of a hundred disks takes 100 KiB.
LONGEST_TEXT = 4 * BLOCK
MOST_PARTS = 1000
# A line of a manifest, as OVF tools and OpenSSL write it.
DIGEST = re.compile(r"\s*(SHA\d+)\s*\((.+)\)\s*=\s*([0-9a-f]+)\s*", re.IGNORECASE)


@dataclass(frozen=True)
class Part:
    """A file, or a part of one."""

    path: str
    offset: int
    length: int

    def blocks(self, most: int | None = None) -> Iterator[bytes]:
        """Yield the content, at most `most` bytes of it."""
        left = self.length if most is None else min(most, self.length)
        with open(self.path, "rb") as file:
            file.seek(self.offset)
            while left > 0 and (data := file.read(min(BLOCK, left))):
                left -= len(data)
                yield data

    def text(self) -> bytes:
        """Return the whole content. Raise ResourceError if it is too long for a text."""
        if self.length > LONGEST_TEXT:
            raise ResourceError(f"has {self.length} bytes, which is too long for a description")
        return b"".join(self.blocks())

    def digest(self, algorithm: str) -> str:
        """Return the checksum of the content."""
        found = hashlib.new(algorithm, usedforsecurity=False)
        for block in self.blocks():
            found.update(block)
        return found.hexdigest()


def packed_parts(path: str) -> dict[str, Part]:
    """Return the files in an OVA by name. Raise ResourceError for what doesn't belong in one."""
    found: dict[str, Part] = {}
    length = os.path.getsize(path)
    try:
        with tarfile.open(path, "r:") as archive:
            for entry in archive:
                if "/" in entry.name.removeprefix("./") or not entry.isreg() or entry.issparse():
                    raise ResourceError(f"has {entry.name!r}, but an OVA has only plain files without folders")
                if entry.offset_data + entry.size > length:
                    raise ResourceError(f"is truncated: {entry.name!r} is incomplete; copy the file again")
                found[entry.name.removeprefix("./")] = Part(path, entry.offset_data, entry.size)
                if len(found) > MOST_PARTS:
                    raise ResourceError(f"has more than {MOST_PARTS} files, so it is not an OVA")
    except tarfile.TarError as error:
        raise ResourceError(f"is a damaged OVA: {error}") from error
    return found


def parts_beside(path: str) -> dict[str, Part]:
    """Return the files in the folder of an OVF description."""
    with os.scandir(os.path.dirname(path) or ".") as entries:
        return {
            entry.name: Part(entry.path, 0, entry.stat().st_size)
            for entry in entries
            if entry.is_file(follow_symlinks=False)
        }


def check_manifest(name: str, parts: dict[str, Part], used: set[str]) -> None:
    """Compare the files with the manifest of the description `name`, if there is one."""
    manifest = parts.get(str(Path(name).with_suffix(".mf")))
    lines = manifest.text().decode("utf-8", "replace").splitlines() if manifest else []
    for match in filter(None, map(DIGEST.fullmatch, lines)):
        algorithm, file, digest = match[1].lower(), match[2], match[3].lower()
        if algorithm not in {"sha1", "sha256", "sha384", "sha512"}:
            raise ResourceError(f"has checksums of the unknown kind {match[1]}")
        if file in used and parts[file].digest(algorithm) != digest:
            raise ResourceError(f"has a damaged {file!r}: its checksum is not that of the manifest; export it again")


def read_disk(part: Part, wanted: str = "auto") -> Object:
    """Return format, size and place of a disk image."""
    kind, size = inspect(b"".join(part.blocks(HEAD)), part.length, wanted)
    with open(part.path, "rb") as file:
        refuse_missing_end(kind, lambda at, count: os.pread(file.fileno(), count, part.offset + at), part.length)
    disk = {"path": part.path, "offset": part.offset, "length": part.length, "format": kind}
    return disk | {"size": size or measure(disk)}


def measure(disk: Object) -> int:
    """Return the size that QEMU sees."""
    report = qemu_img("info", "--output=json", f"json:{json.dumps(block_device(disk))}")
    return int(json.loads(report)["virtual-size"])


def named_part(parts: dict[str, Part], reference: str) -> str:
    """Return the name of the file that a description refers to: as it is, as a URL, or with other umlauts."""
    plain = {unicodedata.normalize("NFC", name): name for name in parts}
    for text in (reference, unquote(reference)):
        if found := plain.get(unicodedata.normalize("NFC", text.removeprefix("./"))):
            return found
    raise ResourceError(f"lacks the disk {reference!r}; copy or export it again, with all its files")


def read_described(name: str, parts: dict[str, Part], verify: bool) -> Object:
    """Return the machine of an OVF description, with the places of its disks."""
    machine = parse_ovf(parts[name].text())
    used = {name}
    for disk in machine["disks"]:
        if reference := disk.pop("file"):
            file = named_part(parts, reference)
            used.add(file)
            try:
                found = read_disk(parts[file])
                disk.update(found | {"size": max(found["size"], disk["size"] or 0)})
            except ResourceError as error:
                raise ResourceError(f"has {file!r}, which {error}") from error
    if verify:
        check_manifest(name, parts, used)
    return machine


def read_machine(path: str, wanted: str = "auto", *, verify: bool = True) -> Object:
    """Return the machine in a file. Only a description has more than disks."""
    if not os.path.isfile(path):
        raise ResourceError(f"{path} is not a file on this node: copy it here first.")
    try:
        if path.lower().endswith(".ovf"):
            return read_described(os.path.basename(path), parts_beside(path), verify)
        whole = Part(path, 0, os.path.getsize(path))
        if b"".join(whole.blocks(512))[257:262] != b"ustar":
            return {"disks": [read_disk(whole, wanted)]}
        parts = packed_parts(path)
        names = [name for name in parts if name.lower().endswith(".ovf")]
        if len(names) != 1:
            raise ResourceError(f"has {len(names)} OVF descriptions instead of one")
        return read_described(names[0], parts, verify)
    except ResourceError as error:
        raise ResourceError(f"{path} {error}.") from error
    except OSError as error:
        raise ResourceError(f"{path} can't be read: {error.strerror}.") from error
