# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The trash of all pools as a resource.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from datetime import UTC, datetime

from ...base.resource import Change, Object, ResourceError
from ...cluster.operations import identities
from ...cluster.operations.claiming import ClaimsFirst
from ...cluster.operations.conflicts import Operation
from ...cluster.operations.records import Record
from ...cluster.volumes.base_images import sizes_here
from ...cluster.volumes.disposal import Way, disposing
from ...engines.pools.names import HELD, MEMORY, UNFINISHED, path_of
from ...engines.pools.names import TRASHED as IN_TRASH
from ...engines.pools.pool import Elsewhere
from ...engines.pools.storage import Storage, StorageResource, is_served
from ...engines.pools.trash import Trashed
from ...engines.store.opener import home_pool, open_store
from .contents import is_image_file, vm_of
from .plan import ABSENT, RESTORED, TRASHED, Found, plan
from .users import Users, find_users, image_files


class Trash(ClaimsFirst, StorageResource):
    """Images that go to the trash, come back, or are deleted there."""

    plural = "images"

    def __init__(self, params: Object) -> None:
        """Keep the options."""
        super().__init__(params)
        self.found: dict[str, Found] = {}
        self.users: Users | None = None

    def expand(self, items: list[Object]) -> list[Object]:
        """Refuse two wishes for one name, unless they delete images."""
        paths = [path_of(item) for item in items if item["state"] != ABSENT]
        if twice := [path for path in paths if paths.count(path) > 1]:
            raise ResourceError(f"Image {twice[0]} is listed more than once; use a task for each step.")
        return [item | {"id": item["id"] or ""} for item in items]

    def identity(self, item: Object) -> str:
        """`pool/name`, and the ID of one that is deleted: the trash may have several with one name."""
        return path_of(item) + (f" ({item['id']})" if item["state"] == ABSENT and item["id"] else "")

    def operations(self) -> dict[str, Operation]:
        """A disk that leaves its pool waits for a backup, too, which may still read it."""
        leaving = {vm_of(item["name"]) for item in self.wanted if item["state"] == TRASHED}
        vms = {vm_of(item["name"]) for item in self.wanted} - {""}
        return {vm: Operation.MOVE if vm in leaving else Operation.CHANGE for vm in vms}

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """List each pool and its trash once. Return the images that are in either."""
        items, there = wanted or [], {}
        self.storage.refuse_stale(path_of(item) for item in items if item["state"] != ABSENT)
        names = {pool: self.storage[pool].volumes() for pool in {item["pool"] for item in items} & self.storage.names}
        trash: dict[str, list[Trashed]] = {}
        for pool in names:
            for entry in self.storage[pool].bin.entries():
                trash.setdefault(f"{pool}/{entry['name']}", []).append(entry)
        for item in (item for item in items if item["pool"] in names):
            found = self.look(item, names[item["pool"]], trash.get(path_of(item), []))
            self.found[self.identity(item)] = found
            if number := chosen(found, item):
                there[self.identity(item)] = {"pool": item["pool"], "id": number, "in_trash": number != found.number}
        if self.users is None and any(item["state"] == TRASHED for item in items):
            self.users = find_users(self.storage, self.params["nodes"])
        return there

    def is_file(self, item: Object) -> bool:
        """Whether it is a base image in the nodes' files. Those have no trash, so it is deleted at once."""
        return is_image_file(self.storage.can(item["pool"]), item["name"])

    def look(self, item: Object, names: dict[str, str], trash: list[Trashed]) -> Found:
        """Return what has the name of an image, and what needs one that is to go."""
        pool, name = self.storage[item["pool"]], item["name"]
        if self.is_file(item):
            return Found(name if image_files(self.storage, self.params["nodes"], name) else "")
        found = Found(names.get(name, ""), busy=name + HELD in names or name + UNFINISHED in names, trash=trash)
        if item["state"] == RESTORED and not item["id"] and trash:
            found.foreign = self.foreign(vm_of(name), trash)
            found.trash = [one for one in trash if one not in found.foreign]
        found.came_back = bool(found.number) and pool.bin.came_back(found.number)
        # To open such an image, its source must answer.
        found.fetching = item["state"] == TRASHED and bool(found.number) and pool.is_filling(name)
        if item["state"] != RESTORED and not found.fetching and (number := chosen(found, item)):
            found.needs = pool.bin.needs(number)
        return found

    def foreign(self, vm: str, trash: list[Trashed]) -> list[Trashed]:
        """Return those images in the trash that are not of the VM that has their name now."""
        with open_store() as store:
            record = identities.of(store, vm) if store else Record()
        return [
            one
            for one in trash
            if identities.is_foreign(
                vm, record, self.storage[one["pool"]].bin.notes(one["id"], identities.NOTE), one["at"]
            )
        ]

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Return the change of one image."""
        if is_served(wanted["pool"]):
            raise ResourceError(f"Image {path_of(wanted)} belongs to a storage client; use that client's own tools.")
        # One node can't tell an image that is gone from one that another node has.
        if not (self.storage.can(wanted["pool"]).shared or current):
            raise Elsewhere(f"Image {self.identity(wanted)} is neither in this node's pool nor in its trash.")
        if self.identity(wanted) not in self.found:
            raise ResourceError(f"Image {path_of(wanted)}: there is no pool {wanted['pool']}; see 'ceph osd pool ls'.")
        if self.is_file(wanted) and not current and wanted["state"] != RESTORED:
            return []
        now = datetime.now(UTC).isoformat(timespec="seconds")
        return plan(self.found[self.identity(wanted)], wanted, self.users or Users(), now)

    def predict(self, current: Object | None, wanted: Object, changes: list[Change]) -> Object | None:
        """Return where the image will be."""
        is_deleted = wanted["state"] == ABSENT or (self.is_file(wanted) and wanted["state"] == TRASHED)
        return None if is_deleted else (current or {}) | {"in_trash": wanted["state"] == TRASHED}

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Note the ways of each VM's volumes, and go them."""
        ways = [
            (vm, Way(path_of(wanted), current["id"], wanted["state"] == TRASHED))
            for current, wanted, _changes in work
            if current and wanted["state"] != ABSENT and (vm := vm_of(wanted["name"]))
        ]
        with disposing(ways):
            super().apply_all(work)

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Move or delete one image."""
        pool, number = self.storage[wanted["pool"]], (current or {})["id"]
        if self.is_file(wanted):
            image_files(self.storage, self.params["nodes"], wanted["name"], delete=True)
        elif wanted["state"] == TRASHED:
            pool.trash(wanted["name"])
        elif wanted["state"] == RESTORED:
            pool.bin.restore(number, wanted["name"])
        else:
            pool.bin.purge(number)


def chosen(found: Found, item: Object) -> str:
    """Return the ID of the image that is meant; empty if there is none."""
    if found.number and item["id"] in ("", found.number) and not found.in_trash(found.number):
        return found.number
    entry = found.in_trash(item["id"])
    return entry["id"] if entry else ""


def unused(params: Object) -> Object:
    """Return the images in the trash, and those in the pools that no definition has."""
    with Storage(params) as storage:
        users, trash, images = find_users(storage, params["nodes"]), [], []
        for pool, names in storage.homes():
            trash += storage[pool].bin.entries()
            taken = {*users.of, *storage.stale(f"{pool}/{name}" for name in names)}
            taken |= {f"{pool}/{vm}.{MEMORY}" for vm in users.vms}
            for name, number in sorted(names.items()):
                if f"{pool}/{name}" not in taken and not name.endswith((HELD, UNFINISHED)) and IN_TRASH not in name:
                    images.append({"pool": pool, "name": name, "id": number, "size": storage[pool].bin.size(number)})
    for name, size in sizes_here().items():
        if f"{home_pool()}/{name}" not in users.of:
            images.append({"pool": home_pool(), "name": name, "id": name, "size": size})
    return {"trash": trash, "detached": images, "silent": users.silent}
