# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The resource of the module rbd_image: RBD images, and with the same options the volumes of all other pools.

Private to the collection.
"""

from __future__ import annotations

from contextlib import ExitStack
from pathlib import Path

from ansible_collections.cairn.hci.plugins.module_utils.operations.claiming import WISH
from ansible_collections.cairn.hci.plugins.module_utils.pools import copying
from ansible_collections.cairn.hci.plugins.module_utils.pools.capabilities import STORED
from ansible_collections.cairn.hci.plugins.module_utils.pools.ceph import image
from ansible_collections.cairn.hci.plugins.module_utils.pools.disposal import Way, disposing
from ansible_collections.cairn.hci.plugins.module_utils.pools.image_order import missing_origins
from ansible_collections.cairn.hci.plugins.module_utils.pools.names import CHECKSUM, HELD, path_of, split
from ansible_collections.cairn.hci.plugins.module_utils.pools.pool import Elsewhere, QemuImage, VolumeBusy
from ansible_collections.cairn.hci.plugins.module_utils.pools.storage import Storage
from ansible_collections.cairn.hci.plugins.module_utils.resource import Change, Object, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.store.opener import has_ceph

Work = tuple["Object | None", Object, list[Change]]
# The options that only a pool with linked clones and a trash of its own has.
OF_RBD = ("features", "data_pool", "protected", "trash_delay", "snapshots", "snapshots_absent")


class Images(image.Images):
    """Outside Ceph, a clone is a copy, and the metadata are the volume's notes."""

    def __init__(self, params: Object) -> None:
        """Keep the parameters."""
        super().__init__(params)
        self.storage = Storage()

    def open(self) -> None:
        """Connect."""
        if has_ceph():
            super().open()
            self.storage = Storage.over(self.pools)

    def is_rbd(self, item: Object) -> bool:
        """Whether librbd has it."""
        return self.storage.can(item["pool"]).disk_type == "network"

    def read_parents(self, items: list[Object]) -> None:
        """Look up the snapshots from which `items` are to be cloned, which only Ceph can protect."""
        if has_ceph():
            super().read_parents(items)

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """List each pool once, then read the volumes that exist."""
        if wanted is None and has_ceph() and self.is_rbd(self.params):
            return super().read(None)
        if wanted is None:
            pool = self.params["pool"]
            wanted = [{"pool": pool, "name": name} for name in self.storage[pool].volumes()]
        # Without Ceph, an unknown pool is one that a run in check mode has not set up.
        found = super().read([item for item in wanted if self.is_rbd(item)]) if has_ceph() else {}
        others = [item for item in wanted if not self.is_rbd(item)]
        names = {pool: self.storage[pool].volumes() for pool in {item["pool"] for item in others}}
        self.held |= {path_of(item) for item in others if item["name"] + HELD in names[item["pool"]]}
        self.read_parents([item for item in others if item["name"] not in names[item["pool"]]])
        there = [item for item in others if item["name"] in names[item["pool"]]]
        return found | dict(zip(map(path_of, there), self.each(self.describe, there), strict=True))

    def describe(self, item: Object) -> Object:
        """Describe a volume as an image."""
        with self.storage.volume(path_of(item), read_only=True) as volume:
            own = {"size": volume.size(), "snapshots": sorted(volume.snapshots()), "metadata": volume.notes()}
            users = {"users": volume.users()} if item.get("state", "absent") == "absent" else {}
        plain: Object = {"parent": None, "features": [], "data_pool": None, "protected": [], "watchers": []}
        return {"pool": item["pool"], "name": item["name"], **plain, **own, **users}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Refuse what only Ceph can do."""
        if (needed := wanted.get("requires")) and not (current or self.has(needed)):
            raise Elsewhere(f"Image {needed} is not on this node; if its VM has just migrated, run this again.")
        if self.is_rbd(wanted):
            origin = split(wanted["parent"] or "")[0]
            if origin and not self.storage.can(origin).linked_clones:
                raise self.storage[origin].unsupported(f"have {path_of(wanted)} as a linked clone")
            return super().plan(current, wanted)
        pool = self.storage[wanted["pool"]]
        if option := next((name for name in OF_RBD if wanted.get(name)), None):
            raise pool.unsupported(f"give {wanted['name']} the option {option}")
        if users := ", ".join((current or {}).get("users", ())):
            raise ResourceError(f"Image {path_of(wanted)} is in use by {users}: stop the VM, then run this again.")
        changes = super().plan(current, wanted | {"flatten": True, "protected": None})
        if current and wanted["state"] == "present" and self.is_awaited(wanted):
            changes = [*changes, Change("acquired", False, True)]
        self.storage.refuse_stale([path_of(wanted)] if changes else [])
        return changes

    def has(self, path: str) -> bool:
        """Whether this node has a volume, and not just what a migration has left of it."""
        return self.storage.exists(path) and not self.storage.stale([path])

    def apply_all(self, work: list[Work]) -> None:
        """Note which volumes of each VM go to the trash, and make all changes."""
        leaving = [wanted for _current, wanted, changes in work if changes[0].action == "remove" and wanted["trash"]]
        owned = [(vm, item) for item in leaving if WISH.get() and (vm := self.vm_of(item))]
        there = {pool: self.storage[pool].volumes() for pool in {item["pool"] for _vm, item in owned}}
        ways = [(vm, Way(path_of(item), there[item["pool"]].get(item["name"], ""), True)) for vm, item in owned]
        with disposing(ways):
            self.change_all(work)

    def change_all(self, work: list[Work]) -> None:
        """RBD images come first, because the others may be copies of them. Those are made one by one."""
        others = [one for one in work if not self.is_rbd(one[1])]
        # A VM that has a disk counts as one whose UEFI variables have been made, if it ever gets any.
        others.sort(key=lambda one: self.storage.can(one[1]["pool"]) is not STORED)
        if not has_ceph() and (unknown := [one[1]["pool"] for one in work if self.is_rbd(one[1])]):
            raise ResourceError(f"There is no pool {unknown[0]}; add it to storage_pools, and run site.yml.")
        if errors := missing_origins(work, self.storage.names, self.parents):
            raise ResourceError("\n".join(errors))
        if has_ceph():
            super().apply_all([one for one in work if self.is_rbd(one[1])])
        errors = []
        for current, wanted, changes in others:
            try:
                self.create(wanted) if current is None else self.change(wanted, changes)
            except ResourceError as error:
                errors.append(str(error))
        if errors:
            raise ResourceError("\n".join(errors))

    def create(self, wanted: Object) -> None:
        """Create a volume: from a file, from a snapshot, or empty."""
        pool, name, size = self.storage[wanted["pool"]], wanted["name"], wanted["size"] or 0
        notes = {key: text for key, text in wanted["metadata"].items() if text is not None}
        with ExitStack() as stack:
            if wanted.get("source"):
                file = self.open_source(wanted)
                notes |= {CHECKSUM: file.checksum} if file.checksum else {}
                copying.fill(pool, name, QemuImage(file.path, file.format), size=size, notes=notes)
            elif wanted["parent"]:
                path, _at, snapshot = wanted["parent"].partition("@")
                source = stack.enter_context(self.storage[split(path)[0]].qemu_image(split(path)[1], snapshot))
                copying.fill(pool, name, source, size=size, notes=notes)
            else:
                with copying.unfinished(pool, name, size) as new, pool.open(new) as volume:
                    for key, text in notes.items():
                        volume.set_note(key, text)
        self.hand_over(wanted)

    def change(self, wanted: Object, changes: list[Change]) -> None:
        """Remove a volume, grow it, change its notes, or hand it over."""
        pool, fields = self.storage[wanted["pool"]], {change.field: change for change in changes}
        if "state" in fields:
            (pool.trash if wanted["trash"] else pool.remove)(wanted["name"])
            return
        with pool.open(wanted["name"]) as volume:
            if "metadata" in fields:
                before, after = fields["metadata"].before, fields["metadata"].after
                for key in before.keys() - after.keys():
                    volume.remove_note(key)
                for key, text in after.items() - before.items():
                    volume.set_note(key, text)
            if "size" in fields:
                try:
                    volume.grow(fields["size"].after)
                except VolumeBusy:
                    if pool.can.format == "raw":
                        raise
                    self.warnings.append(f"{volume.path} is in use, so it grows when its domain gets that size.")
        self.hand_over(wanted)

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
