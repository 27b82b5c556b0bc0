# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whose each backup is.

A backup has the identity of its VM as a tag. Those from before release 2.0 have none, and restic can't add one without
changing their IDs. So a VM's record lists those that are known to be its own. Nobody expires the others.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping

from ...base.resource import Object
from ...cluster.operations import identities
from ...cluster.operations.records import Record
from ...engines.store.interface import Store
from . import records
from .restic import in_order, to_points


class Catalogue:
    """The backups of all VMs."""

    def __init__(self, snapshots: Mapping[str, list[Object]]) -> None:
        """Take the repository's snapshots by name."""
        self.named = {name: to_points(there) for name, there in snapshots.items()}
        self.by_id = {point["id"]: point for points in self.named.values() for point in points}
        self.tagged: dict[str, list[Object]] = {}
        for point in self.by_id.values():
            if point["identity"]:
                self.tagged.setdefault(point["identity"], []).append(point)

    def related(self, name: str, record: Record) -> list[Object]:
        """Return the backups that were made under a name, and those that its VM has from others; oldest first."""
        found = [*self.named.get(name, ()), *self.named.get(record.get("unsorted", ""), ())]
        found += [self.by_id[one] for one in record.get("inherited", ()) if one in self.by_id]
        if "identity" in record:
            found += self.tagged.get(record["identity"], ())
        elif found:
            # The last VM with this name is gone, and may have had another name before.
            last = found[-1]
            found += [one for one in self.tagged.get(last["identity"], ()) if one["number"] < last["number"]]
        return in_order({one["id"]: one for one in found}.values())


def is_certain(point: Object, record: Record) -> bool:
    """Whether a backup is known to be one of a VM."""
    if point["identity"]:
        return bool(point["identity"] == record.get("identity"))
    return point["id"] in record.get("inherited", ())


def is_unsorted(point: Object, record: Record) -> bool:
    """Whether only the next backup of a VM will tell if this old one is its own."""
    return not point["identity"] and point["vm"] == record.get("unsorted")


def own(related: Iterable[Object], record: Record) -> list[Object]:
    """Return those of the related backups that a VM is restored from; all if no VM has the name."""
    return [one for one in related if "identity" not in record or is_certain(one, record) or is_unsorted(one, record)]


def _began(manifest: Object) -> int:
    """Return the number of the first backup from which a chunk was taken over. All since are of the same disks."""
    return int(min((run[2] for disk in manifest["disks"] for run in disk["chunks"]), default=manifest["number"]))


def _volumes(manifest: Object) -> set[tuple[str, str, str]]:
    """Return what tells the disks in a backup from all others, as far as their pools say that."""
    return {(manifest.get("cluster", ""), disk["pool"], disk["id"]) for disk in manifest["disks"] if disk.get("id")}


def ancestors(
    unsorted: list[Object], newest: Object, origins: Collection[str], read: Callable[[str], Object]
) -> list[str]:
    """Return the IDs of the old backups that are of the same VM as the manifest `newest`.

    `origins` are the backups from which its disks were restored. `read` returns a manifest, which takes long.
    """
    found, began, volumes = [], _began(newest), _volumes(newest)
    is_unbroken = True
    for point in reversed(unsorted):
        if not (is_unbroken and point["number"] >= began):
            manifest = read(point["id"])
            is_unbroken = point["id"] in origins or not volumes.isdisjoint(_volumes(manifest))
            if not is_unbroken:
                continue
            began, volumes = _began(manifest), volumes | _volumes(manifest)
        found.append(point["id"])
    return found[::-1]


def _describes(state: Object, name: str, record: Record) -> bool:
    """Whether the state of backups that the store has under a name is that of a VM."""
    if "identity" in state:
        return bool(state["identity"] == record["identity"])
    return record.get("unsorted") == name


def misplaced(states: Mapping[str, Object], vms: Mapping[str, Record]) -> dict[str, str | None]:
    """Return the VMs whose names have another VM's state of backups, or not theirs, each with the name that has it."""
    places = {state["identity"]: name for name, state in states.items() if "identity" in state}
    found: dict[str, str | None] = {}
    for name, record in vms.items():
        state = states.get(name, {})
        if _describes(state, name, record) and "at" in state:
            continue
        source = places.get(record["identity"], record.get("unsorted", name))
        if source != name and source in states and _describes(states[source], source, record):
            found[name] = source
        elif "at" in state:
            found[name] = None
    return found


def follow(store: Store) -> None:
    """Move the state of each VM's backups to its present name, and drop what an earlier VM has left there."""
    states = records.read_backups(store)
    if wrong := misplaced(states, identities.known(store)):
        moved = {name: states[source] for name, source in wrong.items() if source}
        store.write(records.OBJECT, moved, {*wrong, *filter(None, wrong.values())} - moved.keys())
