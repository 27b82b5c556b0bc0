# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The versions of the formats that we store. A record without a version has version 1.

Raise a version when an older release would misread the new records; a key that it can ignore needs none.

Private to the collection.
"""

from __future__ import annotations

from .resource import Object, ResourceError

VERSIONS = {
    "backup": 1,
    "ha": 1,
    "mirror": 1,
    "mirrored_volume": 1,
    "record": 1,
    "recovery": 1,
    "relocation": 1,
    "snapshot": 1,
    "volume": 1,
}
KEY = "format"


class UnknownFormat(ResourceError):
    """A record is from a newer release, or its version is damaged."""


def versioned(kind: str, record: Object) -> Object:
    """A record as it is stored."""
    return record | {KEY: VERSIONS[kind]}


def understood(kind: str, record: Object, what: str) -> Object:
    """A stored record without its version. Raise UnknownFormat unless this release can read it; `what` names it."""
    version = record.get(KEY, 1)
    if isinstance(version, bool) or not isinstance(version, int) or version < 1:
        raise UnknownFormat(f"{what} is damaged: its format, {version!r}, is not a version.")
    if version > VERSIONS[kind]:
        raise UnknownFormat(
            f"{what} has format {version}, which a newer release of cairn.hci has written; this one reads up to format "
            f"{VERSIONS[kind]}. Upgrade cairn.hci."
        )
    return {key: value for key, value in record.items() if key != KEY}
