# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The one rule for which disks a pattern, a filter or bootstrap.yml may take. Pure.

A disk with a `doubt` (see `attachment.doubt`) is taken only by its full name, and no disk by two paths.

Private to the collection.
"""

from __future__ import annotations

import re

from ...base.resource import Object

# Linux and QEMU make these up for NVMe disks, so virtual machines that were set up alike have the same.
MADE_UP = ("nvme.", "eui.525400")


def identifier(disk: Object, kind: str) -> str:
    """A disk's `wwn` or `serial`; empty if it has none, or only a placeholder, as cheap disks do."""
    text = str(disk.get(kind) or "").strip().lower()
    return "" if re.fullmatch(r"(0x|naa\.|eui\.|uuid\.)?([0-]*|[f-]*)", text) else text


def same_wwn(one: Object, other: Object) -> bool:
    """Whether the WWN shows two devices to be one disk. Some vendors give all their disks the same WWN."""
    serials = {identifier(disk, "serial") for disk in (one, other)} - {""}
    wwn = identifier(one, "wwn")
    return bool(wwn) and wwn == identifier(other, "wwn") and len(serials) < 2 and one["size"] == other["size"]


def same_disk(one: Object, other: Object) -> bool:
    """Whether two devices of one server are paths of one disk. The volumes of a RAID controller share its serial."""
    if identifier(one, "wwn") or identifier(other, "wwn"):
        return same_wwn(one, other)
    serial = identifier(one, "serial")
    return bool(serial) and serial == identifier(other, "serial") and one["size"] == other["size"]


def shared(one: Object, other: Object) -> bool:
    """Whether devices of two servers are one disk."""
    return same_wwn(one, other) and not identifier(one, "wwn").startswith(MADE_UP)


def passed_over(device: Object) -> str | None:
    """Why a device that a pattern or filter matches is not taken."""
    return None if device.get("named") else device.get("doubt")


def two_paths(one: Object, other: Object) -> bool:
    """Whether two declared devices are paths of one disk. Full names outweigh a serial number, but not a WWN."""
    if not any(a.get("kernel") in b.get("other_paths", []) for a, b in ((one, other), (other, one))):
        return False
    return bool(identifier(one, "wwn")) or not (one["named"] and other["named"])
