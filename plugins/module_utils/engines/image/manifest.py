# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the files of an appliance with the checksums of its manifests.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import posixpath
import re
from collections.abc import Collection, Iterator

from ...base.resource import ResourceError
from .parts import Part, find_part, in_utf8, plain

# A line as OVF tools and OpenSSL write it, and as sha256sum does.
TAGGED = re.compile(r"([\w/-]+) *\((.+)\) *= *([0-9a-f]+)", re.IGNORECASE)
UNTAGGED = re.compile(r"([0-9a-f]{32,128}) [ *]?(.+)", re.IGNORECASE)
BY_DIGITS = {32: "md5", 40: "sha1", 56: "sha224", 64: "sha256", 96: "sha384", 128: "sha512"}
ALGORITHMS = {*BY_DIGITS.values(), "sha3_256", "sha3_384", "sha3_512"}
LONGEST_LINE = 2000


def checksums(name: str, manifest: Part) -> Iterator[tuple[str, str, str]]:
    """Yield algorithm, file and digest of each line. Raise ResourceError for a line that is none."""
    for line in map(str.strip, in_utf8(manifest.text()).decode("utf-8", "replace").splitlines()):
        if not line or line.startswith("#"):
            continue
        short = line if len(line) <= LONGEST_LINE else ""
        if match := TAGGED.fullmatch(short):
            kind, file, digest = match.groups()
        elif match := UNTAGGED.fullmatch(short):
            digest, file = match.groups()
            kind = BY_DIGITS.get(len(digest), f"with {len(digest)} digits")
        else:
            raise ResourceError(f"has a line in {name!r} that is not a checksum: {line[:80]!r}; export it again")
        algorithm = re.sub(r"^sha2?-", "sha", kind.lower()).replace("-", "_")
        if algorithm not in ALGORITHMS:
            raise ResourceError(f"has checksums of the unknown kind {kind}; verify them yourself, and remove {name!r}")
        yield algorithm, file.strip(), digest.lower()


def digest_of(pieces: list[Part], algorithm: str) -> str:
    """Return the checksum of a file, which may be in several pieces."""
    found = hashlib.new(algorithm, usedforsecurity=False)
    for piece in pieces:
        for block in piece.blocks():
            found.update(block)
    return found.hexdigest()


def verify(manifests: Collection[str], parts: dict[str, Part], used: dict[str, list[Part]]) -> list[str]:
    """Raise ResourceError if a file differs from its checksum. Return a note for each that can't be compared.

    `used` are the disks and CDs, each with its pieces. A manifest may have the checksum of the whole, or of each piece.
    """
    files = {name: [part] for name, part in parts.items()} | used
    # Manifests are also written in another folder, or on Windows.
    loosely = {posixpath.basename(name).casefold(): name for name in (*files, *used)}
    digests: dict[tuple[str, str], str] = {}
    notes = []
    for manifest in manifests:
        for algorithm, file, digest in checksums(manifest, parts[manifest]):
            name = find_part(files, posixpath.dirname(manifest), file)
            name = name or loosely.get(posixpath.basename(plain(file.replace("\\", "/"))).casefold())
            if name is None:
                notes.append(f"Its manifest has a checksum for {file!r}, but there is no such file.")
                continue
            if (name, algorithm) not in digests:
                digests[name, algorithm] = digest_of(files[name], algorithm)
            if digests[name, algorithm] != digest:
                edited = f", or if you have edited it, remove its line from {manifest!r}" * name.endswith(".ovf")
                raise ResourceError(
                    f"has a damaged {name!r}: its checksum is not that of the manifest; export it again{edited}"
                )
    good = {piece for name, _algorithm in digests for piece in files[name]}
    lacking = [name for name, pieces in used.items() if manifests and not good.issuperset(pieces)]
    return notes + [f"Its manifest has no checksum for {name!r}, so that file is not verified." for name in lacking]
