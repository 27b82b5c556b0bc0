# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The resource of the module rbd_image: the volumes of all kinds of pool.

Private to the collection.
"""

from __future__ import annotations

from contextlib import ExitStack, suppress
from pathlib import Path

from ...base.resource import Change, Object, ResourceError
from ...base.units import format_size
from ...engines.image.source import Source
from ...engines.pools import copying, image_options, image_plan
from ...engines.pools.capabilities import STORED
from ...engines.pools.image_order import missing_origins, waves
from ...engines.pools.names import HELD, UNFINISHED, path_of, split
from ...engines.pools.parallel import each
from ...engines.pools.pool import Elsewhere, Pool, Volume, VolumeBusy
from ...engines.pools.storage import StorageResource
from ..operations.claiming import WISH, PartOfVms
from ..operations.stamps import Wish
from .disposal import Way, disposing
from .flattening import free_clones

Work = tuple["Object | None", Object, list[Change]]
# The options that only a pool with linked clones and a trash of its own has.
OF_RBD = ("features", "data_pool", "protected", "trash_delay", "snapshots", "snapshots_absent")


class Images(PartOfVms, StorageResource):
    """The metadata of an image are the volume's notes. In a pool without linked clones, a clone is a copy."""

    plural = "images"

    def __init__(self, params: Object) -> None:
        """Keep the parameters."""
        super().__init__(params)
        self.stack = ExitStack()
        self.parents: dict[str, Object | None] = {}
        self.sources: dict[str, Source] = {}
        self.held: set[str] = set()

    def open(self) -> None:
        """Connect without a cache: every volume that is open for writing would have its own."""
        self.storage.open_pools(cache=False)

    def close(self) -> None:
        """Close the files, and disconnect."""
        self.stack.close()
        super().close()

    def identity(self, item: Object) -> str:
        """`pool/name`."""
        return path_of(item)

    def vm_of(self, item: Object) -> str | None:
        """A base image belongs to no VM."""
        return None if item.get("protected") else super().vm_of(item)

    # -- reading

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """List each pool once, then read the volumes that exist."""
        if wanted is None:
            pool = self.params["pool"]
            wanted = [{"pool": pool, "name": name} for name in self.storage[pool].volumes()]
        # An unknown pool is one that a run in check mode has not set up.
        pools = {item["pool"] for item in wanted} & {*self.storage.names, *self.storage.capabilities}
        names = {pool: self.storage[pool].volumes() for pool in sorted(pools)}
        self.held = {path_of(item) for item in wanted if item["name"] + HELD in names.get(item["pool"], {})}
        # A change is refused in the plan, after the wait for whoever is at work.
        for path in () if self.wanted else sorted(self.held):
            self.refuse_held(path)
        found: dict[str, Object] = {}
        for pool, volumes in names.items():
            found |= self.storage[pool].describe([item for item in wanted if item["pool"] == pool], volumes)
        self.read_parents([item for item in wanted if found.get(path_of(item), {"unfinished": True}).get("unfinished")])
        return found

    def read_parents(self, items: list[Object]) -> None:
        """Look up the snapshots from which `items` are to be cloned."""
        for item in items:
            # A malformed name is reported together with all other errors, when the plans are made.
            with suppress(ResourceError):
                pool, name, snapshot = image_options.split_snapshot(item.get("clone_of") or "", item["pool"])
                key = f"{pool}/{name}@{snapshot}"
                if self.parents.get(key) is None and pool in self.storage.names:
                    self.parents[key] = self.storage[pool].describe_origin(name, snapshot)

    def refuse_held(self, path: str) -> None:
        """Raise ResourceError for an image that has another name for the time being."""
        if path in self.held:
            raise ResourceError(
                f"Image {path} is being rolled back or renamed, or replaced by a backup, or that was interrupted; "
                "run that playbook again."
            )

    # -- planning

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Convert all options to one spelling."""
        self.refuse_held(path_of(wanted))
        return image_options.normalise(wanted)

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Return the changes of one volume."""
        if (needed := wanted.get("requires")) and not (current or self.has(needed)):
            raise Elsewhere(f"Image {needed} is not on this node; if its VM has just migrated, run this again.")
        wanted = self.within_capabilities(wanted)
        if users := ", ".join((current or {}).get("users", ())):
            raise ResourceError(f"Image {path_of(wanted)} is in use by {users}: stop the VM, then run this again.")
        if current and self.frees_clones(current, wanted):
            current = current | {"children": {}}
        changes = image_plan.plan(current, wanted, (self.parents.get(wanted["parent"]) or {}).get("size"))
        if current and wanted["state"] == "present" and self.is_awaited(wanted):
            changes = [*changes, Change("acquired", False, True)]
        self.storage.refuse_stale([path_of(wanted)] if changes else [])
        return changes

    def frees_clones(self, current: Object | None, wanted: Object) -> bool:
        """Whether it is a disk with clones that a run removes with its VM. They get their own data first."""
        is_removed = wanted["state"] == "absent" and WISH.get() is not None and self.vm_of(wanted)
        return bool(is_removed and any((current or {}).get("children", {}).values()))

    def within_capabilities(self, wanted: Object) -> Object:
        """Return the options as the pool carries them out. Raise Unsupported for those that it can't."""
        if self.storage.can(wanted["pool"]).linked_clones:
            origin = split(wanted["parent"] or "")[0]
            if origin and not self.storage.can(origin).linked_clones:
                raise self.storage[origin].unsupported(f"have {path_of(wanted)} as a linked clone")
            return wanted
        pool = self.storage[wanted["pool"]]
        if option := next((name for name in OF_RBD if wanted.get(name)), None):
            raise pool.unsupported(f"give {wanted['name']} the option {option}")
        return wanted | {"flatten": True, "protected": None}

    def has(self, path: str) -> bool:
        """Whether this node has a volume, and not just what a migration has left of it."""
        return self.storage.exists(path) and not self.storage.stale([path])

    # -- acting

    def apply_all(self, work: list[Work]) -> None:
        """Note which volumes of each VM go to the trash, and make all changes."""
        if origins := [path_of(wanted) for current, wanted, _changes in work if self.frees_clones(current, wanted)]:
            free_clones(self.storage, origins, (WISH.get() or Wish()).by)
        leaving = [wanted for _current, wanted, changes in work if changes[0].action == "remove" and wanted["trash"]]
        owned = [(vm, item) for item in leaving if WISH.get() and (vm := self.vm_of(item))]
        there = {pool: self.storage[pool].volumes() for pool in {item["pool"] for _vm, item in owned}}
        ways = [(vm, Way(path_of(item), there[item["pool"]].get(item["name"], ""), True)) for vm, item in owned]
        with disposing(ways):
            self.change_all(work)

    def change_all(self, work: list[Work]) -> None:
        """Those that are made one by one come last, because they may be copies of the others."""
        many = [one for one in work if self.storage[one[1]["pool"]].can.own_library]
        others = [one for one in work if not self.storage[one[1]["pool"]].can.own_library]
        if errors := missing_origins(work, self.storage.names, self.parents):
            raise ResourceError("\n".join(errors))
        self.change_at_once(many)
        # A VM that has a disk counts as one whose UEFI variables have been made, if it ever gets any.
        others.sort(key=lambda one: self.storage.can(one[1]["pool"]) is not STORED)
        each(lambda one: self.apply(*one), others, in_threads=False)

    def change_at_once(self, work: list[Work]) -> None:
        """Verify all sources, then create parents before their clones."""
        for _current, wanted, changes in work:
            if wanted.get("source") and changes[0].action == "create":
                self.source_of(wanted)
        for wave in waves(work):
            # One by one, because an import uses its own threads, and memory for them.
            for one in [one for one in wave if path_of(one[1]) in self.sources]:
                self.apply(*one)
            each(lambda one: self.apply(*one), [one for one in wave if path_of(one[1]) not in self.sources])

    def source_of(self, wanted: Object) -> Source:
        """Fetch and verify the source, once. Raise ResourceError if the image would be smaller."""
        if (path := path_of(wanted)) not in self.sources:
            self.sources[path] = Source(wanted, self.params["tmp_dir"], self.params["import_timeout"])
            self.stack.callback(self.sources[path].close)
        source = self.sources[path]
        if wanted["size"] and wanted["size"] < source.size:
            raise ResourceError(
                f"Image {path}: {format_size(wanted['size'])} is smaller than the image in {source.name} "
                f"({format_size(source.size)}): set at least that size."
            )
        return source

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Create, change or remove one volume."""
        pool = self.storage[wanted["pool"]]
        if changes[0].action == "remove":
            remove(pool, wanted, current or {})
            return
        if changes[0].action != "create":
            self.change(pool, wanted, changes)
        elif current and self.is_finished_elsewhere(pool, wanted, current):
            self.change(pool, wanted, self.plan(self.read([wanted])[path_of(wanted)], wanted))
        else:
            self.create(pool.with_layout(wanted["features"], wanted.get("data_pool")), wanted, changes)
        self.hand_over(wanted)

    def is_finished_elsewhere(self, pool: Pool, wanted: Object, current: Object) -> bool:
        """Remove what an interrupted creation has left, or wait for an import. Return whether that was completed."""
        if current["unfinished"] == "import":
            return pool.clear_unfinished(wanted["name"], self.params["import_timeout"])
        remove_half(pool, wanted)
        return False

    def create(self, pool: Pool, wanted: Object, changes: list[Change]) -> None:
        """Create a volume: from a file, from a snapshot, or empty. Then make the changes that are left."""
        name, size = wanted["name"], wanted["size"] or 0
        notes: dict[str, str] = next((change.after for change in changes if change.field == "metadata"), {})
        left = {"snapshots", "protected"}
        if wanted.get("source"):
            copying.fill_from_file(pool, name, self.source_of(wanted), notes, size)
        elif wanted["parent"] and pool.can.linked_clones:
            pool.link(name, wanted["parent"])
            left |= {"metadata", "size", "flatten"}
            changes = [*changes, Change("flatten", False, True, "flatten")] if wanted.get("flatten") else changes
        elif wanted["parent"]:
            path, _at, snapshot = wanted["parent"].partition("@")
            with self.storage[split(path)[0]].qemu_image(split(path)[1], snapshot) as source:
                copying.fill(pool, name, source, notes, size)
        elif pool.can.tells_unfinished:
            pool.create(name, size)
            left |= {"metadata"}
        else:
            with copying.unfinished(pool, name, size) as new, pool.open(new) as volume:
                volume.set_notes(notes)
        self.change(pool, wanted, [change for change in changes if change.field in left])

    def change(self, pool: Pool, wanted: Object, changes: list[Change]) -> None:
        """Apply the changes to a volume that exists."""
        if not changes:
            return
        fields = {change.field: change for change in changes}
        with pool.open(wanted["name"]) as volume:
            if "metadata" in fields:
                set_metadata(volume, fields["metadata"])
            if "size" in fields:
                self.grow(volume, fields["size"].after)
            if "features" in fields:
                set_features(volume, fields["features"])
            set_snapshots(volume, fields.get("snapshots"), fields.get("protected"))
            if any(change.action == "flatten" for change in changes):
                volume.flatten()

    def grow(self, volume: Volume, size: int) -> None:
        """Grow a volume, or leave that to the QEMU that has it open."""
        try:
            volume.grow(size)
        except VolumeBusy:
            if volume.pool.can.format == "raw":
                raise
            self.warnings.append(f"{volume.path} is in use, so it grows when its domain gets that size.")

    def is_awaited(self, wanted: Object) -> bool:
        """Whether the VM of a volume runs here, and could not open it."""
        vm = self.vm_of(wanted)
        return bool(vm and runs_here(vm) and not self.storage[wanted["pool"]].is_acquired(wanted["name"]))

    def hand_over(self, wanted: Object) -> None:
        """Make a volume ready for a VM that runs here. The module that plugs it in may run on another node."""
        if self.is_awaited(wanted):
            self.storage[wanted["pool"]].acquire(wanted["name"])


def runs_here(vm: str) -> bool:
    """Whether libvirt has a process for a domain."""
    return Path(f"/run/libvirt/qemu/{vm}.pid").exists()


def remove(pool: Pool, wanted: Object, current: Object) -> None:
    """Move a volume to the trash, or delete it with its snapshots if `trash` is off."""
    name = wanted["name"]
    if current.get("unfinished") == "import":
        pool.remove(name + UNFINISHED)
    elif current.get("unfinished"):
        remove_half(pool, wanted)
    elif current.get("fetching"):
        pool.filling.abandon(name)
    elif not wanted["trash"]:
        pool.remove(name)
    elif wanted.get("trash_delay"):
        pool.trash_for(name, wanted["trash_delay"])
    else:
        pool.trash(name)


def remove_half(pool: Pool, wanted: Object) -> None:
    """Remove a volume whose creation was interrupted, unless it was completed meanwhile."""
    if pool.describe([wanted], pool.volumes()).get(path_of(wanted), {}).get("unfinished") == "creation":
        pool.remove(wanted["name"])


def set_metadata(volume: Volume, change: Change) -> None:
    """Write and remove notes."""
    before, after = change.before or {}, change.after
    for key in before.keys() - after.keys():
        volume.remove_note(key)
    volume.set_notes(dict(after.items() - before.items()))


def set_features(volume: Volume, change: Change) -> None:
    """Disable and enable features."""
    before, after = both(change)
    for names, on in ((before - after, False), (after - before, True)):
        if names:
            volume.set_features(names, on=on)


def set_snapshots(volume: Volume, snapshots: Change | None, protected: Change | None) -> None:
    """Unprotect, remove, create and protect snapshots, in this order."""
    before, after = both(snapshots)
    locked, locked_after = both(protected)
    for name in sorted(locked - locked_after):
        volume.protect(name, on=False)
    for name in sorted(before - after):
        volume.remove_snapshot(name)
    for name in sorted(after - before):
        volume.take_snapshot(name)
    for name in sorted(locked_after - locked):
        volume.protect(name)


def both(change: Change | None) -> tuple[set[str], set[str]]:
    """Return a list before and after a change."""
    return (set(change.before or []), set(change.after)) if change else (set(), set())
