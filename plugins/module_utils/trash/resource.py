# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The trash of RBD pools as a resource.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from contextlib import closing, suppress
from datetime import UTC, datetime
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.basics import read_only_image
from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import SERVED, Cluster, read_omap
from ansible_collections.cairn.hci.plugins.module_utils.operations.claiming import ClaimsFirst
from ansible_collections.cairn.hci.plugins.module_utils.operations.pairs import Operation
from ansible_collections.cairn.hci.plugins.module_utils.pools.names import HELD, UNFINISHED, path_of
from ansible_collections.cairn.hci.plugins.module_utils.rbd.header import METADATA, MIGRATING, number_in
from ansible_collections.cairn.hci.plugins.module_utils.rbd.read import Pools, RbdResource, watchers
from ansible_collections.cairn.hci.plugins.module_utils.rbd.trash import move_to_trash
from ansible_collections.cairn.hci.plugins.module_utils.resource import Change, Object, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.trash.contents import Trashed, trash_of, vm_of
from ansible_collections.cairn.hci.plugins.module_utils.trash.plan import ABSENT, RESTORED, TRASHED, Found, plan
from ansible_collections.cairn.hci.plugins.module_utils.trash.users import Users, find_users

# Has the ID of an image that was restored. Clones inherit the key, but have other IDs.
CAME_BACK = "cairn.restored"
# The feature of an image that only the second cluster can write to.
NON_PRIMARY = 1 << 10


class Trash(ClaimsFirst, RbdResource):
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
        names = {pool: self.pools.images(pool) for pool in {item["pool"] for item in items} & self.pools.names}
        trash: dict[str, list[Trashed]] = {}
        for pool in names:
            with self.pools.explained(pool):
                for entry in trash_of(self.pools[pool], pool):
                    trash.setdefault(f"{pool}/{entry['name']}", []).append(entry)
        for item in (item for item in items if item["pool"] in names):
            with self.pools.explained(path_of(item)):
                found = self.look(item, names[item["pool"]], trash.get(path_of(item), []))
            self.found[self.identity(item)] = found
            if number := chosen(found, item):
                there[self.identity(item)] = {"pool": item["pool"], "id": number, "in_trash": number != found.number}
        if self.users is None and any(item["state"] == TRASHED for item in items):
            self.users = find_users(self.cluster, self.params["nodes"])
        return there

    def look(self, item: Object, names: dict[str, str], trash: list[Trashed]) -> Found:
        """Return what has the name of an image, and what needs one that is to go."""
        ioctx, name = self.pools[item["pool"]], item["name"]
        found = Found(names.get(name, ""), busy=name + HELD in names or name + UNFINISHED in names, trash=trash)
        header = read_omap(ioctx, f"rbd_header.{found.number}") if found.number else {}
        found.came_back = header.get(METADATA + CAME_BACK) == found.number.encode()
        # To open such an image, its source must answer.
        found.fetching = bool(number_in(header.get("features", b"")) & MIGRATING) and item["state"] == TRASHED
        if item["state"] != RESTORED and not found.fetching and (number := chosen(found, item)):
            # One whose deletion was interrupted has no header any more.
            rbd = self.pools.rbd
            with suppress(rbd.ImageNotFound), read_only_image(rbd, ioctx, None, image_id=number) as image:
                found.watchers, found.is_copy = watchers(image), bool(image.features() & NON_PRIMARY)
                found.clones = sorted(
                    f"{one['pool']}/{one['image']}" + (" (in the trash)" if one["trash"] else "")
                    for one in image.list_children2()
                )
        return found

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Return the change of one image."""
        if wanted["pool"].startswith(SERVED):
            raise ResourceError(f"Image {path_of(wanted)} belongs to a storage client; use that client's own tools.")
        if self.identity(wanted) not in self.found:
            raise ResourceError(f"Image {path_of(wanted)}: there is no pool {wanted['pool']}; see 'ceph osd pool ls'.")
        now = datetime.now(UTC).isoformat(timespec="seconds")
        return plan(self.found[self.identity(wanted)], wanted, self.users or Users(), now)

    def predict(self, current: Object | None, wanted: Object, changes: list[Change]) -> Object | None:
        """Return where the image will be."""
        return None if wanted["state"] == ABSENT else (current or {}) | {"in_trash": wanted["state"] == TRASHED}

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Move or delete one image."""
        rbd, ioctx, number = self.pools.rbd, self.pools[wanted["pool"]], (current or {})["id"]
        with self.pools.explained(path_of(wanted)):
            if wanted["state"] == TRASHED:
                move_to_trash(self.pools, wanted["pool"], wanted["name"])
            elif wanted["state"] == RESTORED:
                with rbd.Image(ioctx, image_id=number) as image:
                    image.metadata_set(CAME_BACK, number)
                rbd.RBD().trash_restore(ioctx, number, wanted["name"])
            else:
                with suppress(rbd.ImageNotFound), rbd.Image(ioctx, image_id=number) as image:
                    remove_snapshots(image)
                rbd.RBD().trash_remove(ioctx, number)


def chosen(found: Found, item: Object) -> str:
    """Return the ID of the image that is meant; empty if there is none."""
    if found.number and item["id"] in ("", found.number) and not found.in_trash(found.number):
        return found.number
    entry = found.in_trash(item["id"])
    return entry["id"] if entry else ""


def remove_snapshots(image: Any) -> None:
    """Remove the snapshots of an open image, because Ceph deletes none that has any."""
    for name in [one["name"] for one in image.list_snaps() if not one.get("namespace")]:
        if image.is_protected_snap(name):
            image.unprotect_snap(name)
        image.remove_snap(name)


def unused(params: Object) -> Object:
    """Return the images in the trash, and those in the pools that no definition has."""
    with Cluster(params) as cluster, closing(Pools(cluster)) as pools:
        users, trash, images = find_users(cluster, params["nodes"]), [], []
        for pool, names in pools.homes():
            with pools.explained(pool):
                trash += trash_of(pools[pool], pool)
                for name, number in sorted(names.items()):
                    if f"{pool}/{name}" not in users.of and not name.endswith((HELD, UNFINISHED)):
                        size = number_in(read_omap(pools[pool], f"rbd_header.{number}", "size").get("size", b""))
                        images.append({"pool": pool, "name": name, "id": number, "size": size})
    return {"trash": trash, "detached": images, "silent": users.silent}
