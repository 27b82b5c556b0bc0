# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run would do to VMs, their disks and their backups, in sentences. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from ...module_utils.base.resource import Object
from ...module_utils.verbs.backup.expiry import rules
from ...module_utils.verbs.backup.schedule import NEVER

POWER = {"running": "starts", "stopped": "shuts down", "paused": "is paused"}
# The modules that define VMs, and those that make their disks.
DEFINING = ("vm", "domain")
MAKING = ("rbd_image", "restored_vm", "vm_clone", "vm_disk")


def vm_effects(diffs: Sequence[Object]) -> list[str]:
    """Return what the diffs of the module vm_steps mean for the guests."""
    made = {
        name.rpartition("/")[2]
        for diff in diffs
        for name in diff["after"]
        if diff["module"] in MAKING and (diff["module"] != "rbd_image" or not diff["before"].get(name))
    }
    vms = ((name, fields) for diff in diffs if diff["module"] in DEFINING for name, fields in diff["after"].items())
    return [f"{name} {text}." for name, fields in vms for text in _of_vm(fields, None if name in made else made)]


def _of_vm(fields: Object, made: set[str] | None) -> Iterator[str]:
    """Yield what happens to one VM. `made` has the images that are new; None if all of its own are."""
    if fields.get("state") == "absent":
        yield "is shut down and removed"
    if "name" in fields:
        yield "is created" + (", and starts" if fields.get("power") == "running" else "")
    elif "power" in fields:
        yield POWER[fields["power"]]
    if "restart" in fields:
        yield "restarts"
    disks = {one["name"]: one for one in fields.get("disks") or ()}
    disks |= {
        path[6:]: one for path, one in fields.items() if path.startswith("disks.") and isinstance(one, Mapping | None)
    }
    for name, disk in disks.items():
        if disk is None:
            yield f"loses {name}, which stays in its pool with its data"
        elif made is not None and disk.get("image") not in made:
            yield f"gets {name} from the pool, with the data that is there"


def all_expiring(settings: Object, vms: Mapping[str, Object]) -> list[str]:
    """Return what VMs lose when the `settings` that a node has for backups get new ones for each VM."""
    old, backed_up = settings["vms"], bool(settings.get("repository"))
    return [
        f"{name}: {text}" for name in vms if name in old for text in expiring(old[name], vms[name], backed_up=backed_up)
    ]


def expiring(old: Object, new: Object, *, backed_up: bool) -> Iterator[str]:
    """Yield what a VM loses with other settings, each with `backup`, `keep` and `snapshots`."""
    if backed_up and old["backup"] != NEVER:
        if new["backup"] == NEVER:
            yield "it is no longer backed up."
        yield from _fewer(rules(old), rules(new), "backups")
    yield from _fewer(old["snapshots"] or {}, new["snapshots"] or {}, "snapshots")


def _fewer(old: Object, new: Object, what: str) -> Iterator[str]:
    for period, number in old.items():
        if number and not new.get(period):
            yield f"{period} {what} are no longer kept, and those that there are will expire."
        elif number and new[period] < number:
            yield f"{new[period]} {period} {what} are kept instead of {number}, and older ones will expire."
