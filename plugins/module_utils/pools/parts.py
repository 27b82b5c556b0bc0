# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The resources of the modules cloud_init_seed and secure_boot_certificates: in Ceph, and without it in the store.

Private to the collection.
"""

from __future__ import annotations

import json
from contextlib import nullcontext, suppress

from ansible_collections.cairn.hci.plugins.module_utils.operations import identities
from ansible_collections.cairn.hci.plugins.module_utils.pools.ceph import secure_boot, seed
from ansible_collections.cairn.hci.plugins.module_utils.pools.names import ADDRESSES, INSTANCE, path_of
from ansible_collections.cairn.hci.plugins.module_utils.pools.pool import VolumeMissing
from ansible_collections.cairn.hci.plugins.module_utils.pools.stored import table
from ansible_collections.cairn.hci.plugins.module_utils.pools.stored.pool import StoredPool
from ansible_collections.cairn.hci.plugins.module_utils.resource import Change, Object, ResourceError, given
from ansible_collections.cairn.hci.plugins.module_utils.store.opener import has_ceph, home_pool, open_store
from ansible_collections.cairn.hci.plugins.module_utils.units import MIB


def stored_pool(item: Object) -> StoredPool:
    """Return the pool of an item. Raise ResourceError if it names another one than the store's."""
    if item["pool"] != (home := home_pool()):
        raise ResourceError(f"{path_of(item)}: without Ceph, only the pool {home} has seeds and variables; name that.")
    return StoredPool(home)


class Seeds(seed.Seeds):
    """In the store, a seed has the same notes as in Ceph."""

    def open(self) -> None:
        """Connect to Ceph, if the node has it."""
        if has_ceph():
            super().open()

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the seeds with the digests of their content."""
        stored = [] if has_ceph() else [item for item in wanted or [] if item.get("pool") and not item.get("file")]
        pools = {item["pool"]: stored_pool(item) for item in stored}
        entries = {name: pool.entries() for name, pool in pools.items()}
        found = {}
        for item in stored:
            if entry := entries[item["pool"]].get(item["name"]):
                if INSTANCE in entry.notes:
                    self.instances[path_of(item)] = entry.notes[INSTANCE]
                addresses = None if item.get("addresses") is None else json.loads(entry.notes.get(ADDRESSES, "{}"))
                digest = entry.notes.get(seed.DIGEST, "")
                found[path_of(item)] = given(name=item["name"], pool=item["pool"], sha256=digest, addresses=addresses)
        self.hide(found.values())
        found = super().read(wanted) | found
        self.recall_instances([item for item in wanted or [] if item.get("pool") and item["state"] != "absent"])
        return found

    def recall_instances(self, items: list[Object]) -> None:
        """A renamed VM that has come back, such as from a backup, has its instance in its record."""
        vms = {path_of(item): item["name"].removesuffix(".seed") for item in items}
        with open_store() if vms else nullcontext() as store:
            known = identities.known(store, set(vms.values())) if store else {}
        self.instances |= {path: known[vm]["instance"] for path, vm in vms.items() if "instance" in known.get(vm, {})}

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """In the store, one after the other: each write would make those of other threads begin again."""
        if has_ceph() or all(wanted.get("file") for _current, wanted, _changes in work):
            super().apply_all(work)
            return
        with table.opened(home_pool()):
            for one in work:
                self.apply(*one)

    def write_image(self, wanted: Object, data: bytes) -> None:
        """Write a seed; the digest is set last."""
        if has_ceph():
            super().write_image(wanted, data)
            return
        pool, name, size = stored_pool(wanted), wanted["name"], -(-len(data) // MIB) * MIB
        try:
            with pool.open(name) as volume:
                volume.remove_note(seed.DIGEST)
        except VolumeMissing:
            pool.create(name, size)
        with pool.open(name) as volume:
            if "addresses" in wanted:
                volume.set_note(ADDRESSES, json.dumps(wanted["addresses"]))
            volume.grow(size)
            volume.write(0, data.ljust(volume.size(), b"\0"))
            volume.flush()
            volume.set_note(seed.DIGEST, wanted["sha256"])

    def remove_image(self, wanted: Object) -> None:
        """Move a seed to the trash."""
        if has_ceph():
            super().remove_image(wanted)
            return
        with suppress(VolumeMissing):
            stored_pool(wanted).trash(wanted["name"])


class SecureBootCertificates(secure_boot.SecureBootCertificates):
    """In the store, variables are in use while a node holds them."""

    def open(self) -> None:
        """Connect to Ceph, if the node has it."""
        if has_ceph():
            super().open()

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the volumes that exist."""
        if has_ceph():
            return super().read(wanted)
        found = {}
        for item in wanted or []:
            with suppress(VolumeMissing), stored_pool(item).open(item["name"], read_only=True) as volume:
                data = volume.read(0, secure_boot.LARGEST)
                found[path_of(item)] = self.describe(item, data, used=bool(volume.entry().holders))
        return found

    def write(self, item: Object, before: bytes, after: bytes) -> bool:
        """Replace the variables, unless they have changed or are in use."""
        if has_ceph():
            return super().write(item, before, after)
        with stored_pool(item).open(item["name"]) as volume:
            if is_unused := volume.read(0, len(before)) == before and not volume.entry().holders:
                volume.write(0, after)
        return is_unused
