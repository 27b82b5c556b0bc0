# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Points in time that all disks of a mirrored VM have.

Ceph copies each disk for itself, so one may be ahead of another when a cluster is lost. That is why every copy begins
with a snapshot of the whole VM, which is copied, too: the newest one that is complete on all disks is what the other
cluster starts from. The next one is taken only when the last one has arrived everywhere, so two are enough, and a
second cluster that is away costs no space. After a disk is added, the last point without it counts until one with it
has arrived.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from typing import Any

from ...engines.pools.ceph.read import librbd
from ...engines.pools.names import RECORD, split

# Before the time at which a point was taken.
POINT = "mirror-"


def snapshots(image: Any) -> dict[str, int]:
    """Return the IDs of an open image's snapshots, by name, without those of Ceph itself."""
    user = librbd().RBD_SNAP_NAMESPACE_TYPE_USER
    return {entry["name"]: entry["id"] for entry in image.list_snaps() if entry["namespace"] == user}


def points(image: Any) -> dict[str, int]:
    """Return the IDs of an open image's points, by name."""
    return {name: number for name, number in snapshots(image).items() if name.startswith(POINT)}


def copied_points(image: Any) -> dict[str, int]:
    """Return only those points of a copy whose data has arrived in full."""
    last = last_transfer(image)
    return {name: number for name, number in points(image).items() if number < last}


def last_transfer(image: Any) -> int:
    """Return the ID of the last completed transfer. Ceph creates newer snapshots before it copies their data."""
    return max((int(entry["id"]) for entry in transfers(image) if entry["mirror"]["complete"]), default=0)


def transfers(image: Any) -> list[Any]:
    """Return the snapshots with which Ceph copies an image from the other cluster."""
    rbd = librbd()
    states = (rbd.RBD_SNAP_MIRROR_STATE_NON_PRIMARY, rbd.RBD_SNAP_MIRROR_STATE_NON_PRIMARY_DEMOTED)
    found = [entry for entry in image.list_snaps() if "mirror" in entry and entry["mirror"]["state"] in states]
    # A forced promotion creates one that comes from nowhere.
    return [entry for entry in found if entry["mirror"]["primary_mirror_uuid"]]


def has_demotion(image: Any) -> bool:
    """Whether a copy has all that was written to the image before the other cluster gave it up."""
    return bool(last_state(image) == librbd().RBD_SNAP_MIRROR_STATE_NON_PRIMARY_DEMOTED)


def is_given(image: Any) -> bool:
    """Whether an image is still as this cluster gave it up."""
    return bool(last_state(image) == librbd().RBD_SNAP_MIRROR_STATE_PRIMARY_DEMOTED)


def last_state(image: Any) -> int | None:
    """Return the state of the newest transfer or own demotion; None if there is none, or it is incomplete."""
    own = librbd().RBD_SNAP_MIRROR_STATE_PRIMARY_DEMOTED
    given = [entry for entry in image.list_snaps() if "mirror" in entry and entry["mirror"]["state"] == own]
    last = max([*transfers(image), *given], key=lambda entry: int(entry["id"]), default=None)
    return last["mirror"]["state"] if last and (last in given or last["mirror"]["complete"]) else None


def newest_common(disks: Iterable[dict[str, int]]) -> str | None:
    """Return the newest point that all disks have; the IDs of the first disk say which one that is."""
    first, *others = list(disks) or [{}]
    common = [name for name in first if all(name in other for other in others)]
    return max(common, key=lambda name: first[name], default=None)


def disks_of_points(name: str, image: Any) -> dict[str, list[str]]:
    """Return the disks that its VM had at each point, if an open image was the first of them."""
    found = {}
    for key, value in image.metadata_list():
        if key.startswith(RECORD + POINT):
            found[key.removeprefix(RECORD)] = [split(path)[1] for path in json.loads(value).get("disks", ())]
    # A clone has inherited the records of its parent.
    return {point: disks for point, disks in found.items() if disks[:1] == [name]}


def newest_whole(there: Mapping[str, dict[str, int]], had: Mapping[str, list[str]]) -> tuple[str | None, list[str]]:
    """Return the newest point from which a VM can start, and with which disks.

    `there` has the points of each of its present disks, and `had` the disks of each point.
    """
    if common := newest_common(there.values()):
        return common, list(there)
    for point in sorted(had, reverse=True):
        disks = [name for name in had[point] if name in there]
        if disks and all(point in there[name] for name in disks):
            return point, disks
    return None, list(there)


def newest_copy(names: Iterable[str], images: Mapping[str, Any]) -> tuple[str | None, list[str]]:
    """Return `newest_whole` of a VM with these disks. `images` are the open copies of those that exist here."""
    had = {point: disks for name, image in images.items() for point, disks in disks_of_points(name, image).items()}
    return newest_whole({name: copied_points(images[name]) if name in images else {} for name in names}, had)


def taken_at(point: str | None) -> str | None:
    """Return the time at which a point was taken."""
    return point.removeprefix(POINT) if point else None
