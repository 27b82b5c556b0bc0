# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the changes of an RBD image. Pure.

Private to the collection.
"""

from __future__ import annotations

from ...base.resource import Change, Object, ResourceError, remove
from ...base.units import format_size
from .names import CHECKSUM, ORIGIN, path_of

# Bits of the feature mask, in the spelling of `rbd feature` (src/include/rbd/features.h).
FEATURES = {
    "layering": 1,
    "exclusive-lock": 4,
    "object-map": 8,
    "fast-diff": 16,
    "deep-flatten": 32,
    "journaling": 64,
}
FIXED = {"layering"}
ONLY_DISABLE = {"deep-flatten"}


def feature_names(mask: int) -> list[str]:
    """Return the features in `mask` that can be chosen; Ceph sets others by itself."""
    return sorted(name for name, bit in FEATURES.items() if mask & bit)


def feature_mask(names: list[str]) -> int:
    """Return the mask of the features `names`."""
    return sum(FEATURES[name] for name in names)


def plan(current: Object | None, wanted: Object, parent_size: int | None = None) -> list[Change]:
    """Return the changes of one image; `parent_size` is the size of the snapshot to clone, if it exists."""
    where = f"Image {path_of(wanted)}"
    if wanted["state"] == "absent":
        return plan_absent(where, current, bool(wanted.get("trash")))
    if current is None or current.get("unfinished"):
        return plan_new(where, wanted, parent_size)
    check_origin(where, current, wanted)
    return [
        *plan_size(where, current, wanted),
        *plan_features(where, current, wanted),
        *plan_metadata(current, wanted),
        *plan_snapshots(where, current, wanted),
        *plan_flatten(current, wanted),
    ]


def plan_absent(where: str, current: Object | None, trash: bool) -> list[Change]:
    """Remove the image, unless it is in use."""
    if current is None:
        return []
    if current["watchers"]:
        raise ResourceError(
            f"{where} is in use by {users(current)}: stop the VM or unmap the device, then run this again. "
            "If the client has died, Ceph forgets it after 30 s."
        )
    if current.get("fetching") and trash:
        raise ResourceError(
            f"{where} is still being copied from a backup, and Ceph can't move it to the trash yet: wait until that is "
            f"done (see 'rbd status {where.partition(' ')[2]}'), or set trash to false to delete it."
        )
    for snapshot in current.get("children", {}):
        refuse_clones(where, current, snapshot)
    return remove()


def describe_watcher(watcher: Object) -> str:
    """Return a client that has an image open, for an error message."""
    return f"{watcher['client']} at {watcher['address']}" + (f" ({watcher['host']})" if watcher.get("host") else "")


def users(current: Object) -> str:
    """Return the clients that have the image open, for an error message."""
    return ", ".join(map(describe_watcher, current["watchers"]))


def refuse_clones(where: str, current: Object, snapshot: str) -> None:
    """Raise ResourceError if `snapshot` has clones."""
    if clones := current.get("children", {}).get(snapshot):
        raise ResourceError(
            f"{where}: its snapshot {snapshot} has the clones {', '.join(clones)}: remove or flatten them first."
        )


def plan_new(where: str, wanted: Object, parent_size: int | None) -> list[Change]:
    """Return the changes that create the image."""
    if not (wanted["size"] or wanted["parent"] or wanted.get("source")):
        raise ResourceError(f"{where} does not exist: set size, clone_of or source to create it.")
    if wanted["size"] and parent_size and wanted["size"] < parent_size:
        raise ResourceError(
            f"{where}: {format_size(wanted['size'])} is smaller than {wanted['parent']}, the snapshot to clone "
            f"({format_size(parent_size)}): set at least that size."
        )
    metadata = {key: value for key, value in wanted["metadata"].items() if value is not None}
    if wanted.get("source") and wanted["checksum"]:
        metadata[CHECKSUM] = wanted["checksum"]
    fields = {
        "size": wanted["size"] or parent_size,
        "parent": None if wanted.get("flatten") else wanted["parent"],
        "features": wanted["features"],
        "data_pool": wanted.get("data_pool"),
        "metadata": metadata,
        "snapshots": wanted["snapshots"],
        "protected": wanted["protected"],
    }
    changes = [Change(field, None, value, "create") for field, value in fields.items() if value]
    # A file without a checksum may be all that is known.
    return changes or [Change("source", None, wanted["source"], "create")]


def check_origin(where: str, current: Object, wanted: Object) -> None:
    """Raise ResourceError if the image has another origin or data pool than wanted."""
    metadata = current["metadata"]
    if wanted["parent"] and wanted["parent"] != (current["parent"] or metadata.get(ORIGIN)):
        actual = f"a clone of {current['parent']}" if current["parent"] else "a standalone image"
        raise ResourceError(
            f"{where} is {actual}, not a clone of {wanted['parent']}: use another name, or remove the image first."
        )
    if wanted.get("source") and wanted["checksum"] and metadata.get(CHECKSUM) != wanted["checksum"]:
        raise ResourceError(
            f"{where} was created from a source with {metadata.get(CHECKSUM, 'an unknown checksum')}, "
            f"not {wanted['checksum']}: use another name, or remove the image first."
        )
    if wanted.get("data_pool") and wanted["data_pool"] != current["data_pool"]:
        raise ResourceError(
            f"{where} keeps its data in the pool {current['data_pool'] or wanted['pool']}, not {wanted['data_pool']}; "
            "the data pool of an existing image can't be changed."
        )


def plan_size(where: str, current: Object, wanted: Object) -> list[Change]:
    """Grow the image; never shrink it."""
    before, after = current["size"], wanted["size"] or current["size"]
    if after < before:
        raise ResourceError(
            f"{where} can't be shrunk from {format_size(before)} to {format_size(after)}, which would cut off data: "
            f"set at least {format_size(before)}."
        )
    return [Change("size", before, after, "grow")] if after > before else []


def plan_features(where: str, current: Object, wanted: Object) -> list[Change]:
    """Enable and disable the features that can be changed on an existing image."""
    before, after = current["features"], wanted["features"]
    if after is None or after == before:
        return []
    fixed = (set(before) ^ set(after)) & FIXED | (set(after) - set(before)) & ONLY_DISABLE
    if fixed:
        raise ResourceError(f"{where}: the feature {min(fixed)} can only be set when an image is created.")
    return [Change("features", before, after)]


def plan_metadata(current: Object, wanted: Object) -> list[Change]:
    """Set the given keys, remove those set to null, leave the others."""
    before = current["metadata"]
    after = {key: value for key, value in (before | wanted["metadata"]).items() if value is not None}
    return [Change("metadata", before, after)] if after != before else []


def plan_snapshots(where: str, current: Object, wanted: Object) -> list[Change]:
    """Create, protect, unprotect and remove snapshots; those not named are left alone."""
    before, locked = current["snapshots"], current["protected"]
    gone = set(wanted["snapshots_absent"]) & set(before)
    if both := set(wanted["snapshots"]) & set(wanted["snapshots_absent"]):
        raise ResourceError(f"{where}: the snapshot {min(both)} can't be both present and absent.")
    open_ = set() if wanted["protected"] is None else set(wanted["snapshots"]) - set(wanted["protected"])
    for snapshot in sorted(gone | open_ & set(locked)):
        refuse_clones(where, current, snapshot)
    after = sorted(set(before) - gone | set(wanted["snapshots"]))
    locked_after = sorted(set(locked) - gone - open_ | set(wanted["protected"] or []))
    changes = [Change("snapshots", before, after)] if after != before else []
    return changes + ([Change("protected", locked, locked_after)] if locked_after != locked else [])


def plan_flatten(current: Object, wanted: Object) -> list[Change]:
    """Copy the data that the clone still shares with its parent, so that it no longer needs the parent."""
    return [Change("parent", current["parent"], None, "flatten")] if wanted.get("flatten") and current["parent"] else []


def shows_users(item: Object) -> bool:
    """Whether to report who uses `item`: before its removal, and in info modules."""
    return bool(item.get("state", "absent") == "absent")


def endangered(current: Object, item: Object) -> list[str]:
    """Return the snapshots whose clones matter: in info modules all, else those that may be removed or unprotected."""
    if shows_users(item):
        return list(current["snapshots"])
    absent, protected = item.get("snapshots_absent") or [], item.get("protected")
    loose = [] if protected is None else set(item.get("snapshots") or []) - set(protected)
    return [name for name in current["snapshots"] if name in absent or (name in loose and name in current["protected"])]
