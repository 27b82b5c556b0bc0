# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the way of an image into the trash, back from it, or out of its pool. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from ...base.resource import Change, Object, ResourceError
from ...engines.pools.names import HELD, UNFINISHED, path_of
from ...engines.pools.trash import Needs, Trashed
from .contents import vm_of
from .users import Users

RESTORED, TRASHED, ABSENT = "restored", "trashed", "absent"


@dataclass
class Found:
    """All that has one name in a pool. The last two are about the image that is asked for, if it is to go."""

    number: str = ""  # the ID of the image in the pool
    came_back: bool = False  # that one was in the trash before
    busy: bool = False  # a rollback, a renaming or an import has the name
    trash: Sequence[Trashed] = ()  # the newest first
    foreign: Sequence[Trashed] = ()  # not among these, because they are an earlier VM's and no ID asks for them
    needs: Needs = field(default_factory=Needs)
    fetching: bool = False

    def in_trash(self, number: str) -> Trashed | None:
        """Return the image in the trash with this ID; without one, the newest."""
        return next((one for one in self.trash if number in ("", one["id"])), None)


def plan(found: Found, wanted: Object, in_use: Users, now: str) -> list[Change]:
    """Return the change of one image."""
    where, number = f"Image {path_of(wanted)}", wanted["id"]
    if wanted["state"] == ABSENT:
        return _delete(where, found, number, now)
    if found.busy or wanted["name"].endswith((HELD, UNFINISHED)):
        raise ResourceError(
            f"{where} is being imported, rolled back or renamed, or that was interrupted; let that finish first."
        )
    return _restore(where, found, number) if wanted["state"] == RESTORED else _trash(where, found, wanted, in_use)


def _restore(where: str, found: Found, number: str) -> list[Change]:
    # While it is in both places, a restore was interrupted.
    is_back = found.number == number if number else found.came_back or not (found.trash or found.foreign)
    if found.number and is_back and not found.in_trash(found.number):
        return []
    entry = found.in_trash(number)
    if entry is None and found.foreign:
        ids = " or ".join(one["id"] for one in found.foreign)
        raise ResourceError(
            f"{where} in the trash is the disk of an earlier VM with this name; to get it, set id to {ids}."
        )
    if entry is None:
        which = f" with the ID {number}" if number else ""
        raise ResourceError(f"{where}{which} is neither in its pool nor in the trash; only a backup can bring it back.")
    if found.number not in ("", entry["id"]):
        raise ResourceError(
            f"{where} can't be restored, because another image has its name now; move that one to the trash first."
        )
    if not number and len(same := [one["id"] for one in found.trash if one["at"] == entry["at"]]) > 1:
        raise ResourceError(f"{where} went to the trash twice in one second; set id to {' or '.join(same)}.")
    return [Change("state", TRASHED, RESTORED, "restore")]


def _delete(where: str, found: Found, number: str, now: str) -> list[Change]:
    if not number:
        there = ", ".join(f"{one['id']} (since {one['at']})" for one in found.trash) or "none of that name"
        raise ResourceError(f"{where}: set id to the one that may be deleted for good. The trash has {there}.")
    if found.number == number:
        raise ResourceError(f"{where} is not in the trash, so it is not deleted; move it there first.")
    if (entry := found.in_trash(number)) is None:
        return []
    if entry["kept_until"] > now:
        raise ResourceError(f"{where} must stay in the trash until {entry['kept_until']}; delete it after that.")
    _refuse_needed(where, found)
    return [Change("state", TRASHED, ABSENT, "remove")]


def _trash(where: str, found: Found, wanted: Object, in_use: Users) -> list[Change]:
    number = wanted["id"]
    if not found.number or number not in ("", found.number):
        if found.in_trash(number):
            return []
        which = f" with the ID {number}" if number else ""
        raise ResourceError(f"{where}{which} is neither in its pool nor in the trash; check its name.")
    if vms := sorted(in_use.of.get(path_of(wanted), ())):
        raise ResourceError(
            f"{where} is a disk or CD of {', '.join(vms)}: take it out of the VM first, and restart that if the guest "
            "has not released it."
        )
    if in_use.silent and vm_of(wanted["name"]) not in in_use.vms:
        raise ResourceError(
            f"{where} may belong to a VM of {', '.join(in_use.silent)}, whose libvirt does not answer; try again later."
        )
    if found.needs.is_copy:
        raise ResourceError(f"{where} is the copy of a disk of the second cluster; remove the disk there.")
    if found.fetching:
        raise ResourceError(f"{where} is still being copied; wait until that is done.")
    _refuse_needed(where, found)
    return [Change("state", "present", TRASHED, "move to the trash")]


def _refuse_needed(where: str, found: Found) -> None:
    if users := ", ".join(found.needs.users):
        raise ResourceError(f"{where} is in use by {users}: stop that first.")
    if clones := ", ".join(found.needs.clones):
        raise ResourceError(f"{where} stays, because its clones need it: {clones}. Delete them first.")
