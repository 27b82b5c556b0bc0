# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The one rule for erasing: only a device that nothing uses, and only with consent to its present content. Pure.

Private to the collection.
"""

from __future__ import annotations

from ...base.resource import Object, ResourceError
from . import content


class NotEmpty(ResourceError):
    """A device whose content may be erased only if the variable `consent` contains `word`."""

    def __init__(self, device: Object, lost: str, consent: str) -> None:
        self.word = content.word(device["aliases"], device["content"])
        super().__init__(f"{device['path']} {lost}; to erase it, add {self.word} to {consent}.")


def contents(device: Object) -> str | None:
    """Describe what would be lost if a device were erased; None if it is empty."""
    if device["label"]:
        return "holds an OSD of Ceph"
    if device["lvm"]:
        names = [volume["name"] for volume in device["lvm"]["volumes"]]
        return f"has logical volumes ({', '.join(names)})" if names else "is an LVM physical volume"
    if device["partitions"]:
        return f"has partitions ({', '.join(device['partitions'])})"
    if device["signatures"]:
        return f"is not empty ({', '.join(device['signatures'])})"
    return None


def check_use(device: Object, variable: str) -> None:
    """Raise ResourceError for a device that is mounted, read-only or in use, whatever the consent says."""
    path = device["path"]
    if device["mounts"]:
        raise ResourceError(
            f"{path} is mounted on {', '.join(device['mounts'])}; unmount it, or leave it out of {variable}, where "
            f"'!{path}' excludes it from a pattern."
        )
    if device.get("read_only"):
        raise ResourceError(f"{path} is read-only; make it writable, or leave it out of {variable}.")
    if device["lvm"]:
        # The device itself counts as in use as soon as one of its volumes is active.
        by = [volume["name"] for volume in device["lvm"]["volumes"] if volume["busy"]]
        used = bool(by)
    else:
        by, used = device["holders"], bool(device["holders"] or device["busy"])
    if used:
        who = f" by {', '.join(by)}" if by else ""
        raise ResourceError(f"{path} is in use{who}; free it, or leave it out of {variable}.")


def claim(device: Object, lost: str | None, wipe: list[str], variable: str, consent: str) -> bool:
    """Return whether a device must be erased before it is used. Raise ResourceError if it may not be used.

    `lost` describes its content. `variable` declares the device, and `consent` is the variable that has `wipe`.
    """
    check_use(device, variable)
    if lost is None:
        return False
    if device["content"] is None:
        raise ResourceError(f"{device['path']} can't be read; replace it, or remove it from {variable}.")
    if not content.consented(device["aliases"], device["content"], wipe):
        raise NotEmpty(device, lost, consent)
    if device["lvm"] and device["lvm"]["devices"] > 1:
        raise ResourceError(
            f"{device['path']} shares the volume group {device['lvm']['group']} with other devices; "
            f"remove it from that group with pvmove and vgreduce, or from {variable}."
        )
    return True
