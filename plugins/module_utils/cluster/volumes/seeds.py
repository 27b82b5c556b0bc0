# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cloud-init seeds in volumes or files, as a resource.

Private to the collection.
"""

from __future__ import annotations

import json
import os
from collections.abc import Collection, Iterable
from contextlib import nullcontext, suppress
from pathlib import Path

from ...base.config_file import write_atomically
from ...base.resource import Change, Object, ResourceError, given
from ...base.units import MIB
from ...engines.image import iso
from ...engines.pools.capabilities import STORED
from ...engines.pools.names import ADDRESSES, INSTANCE, path_of, split
from ...engines.pools.parallel import each
from ...engines.pools.pool import VolumeMissing
from ...engines.pools.storage import StorageResource
from ...engines.store.opener import open_store
from ..operations import identities
from ..operations.claiming import PartOfVms

# Begins the keys of all notes of a seed.
NOTES = "cairn."
DIGEST = "cairn.sha256"
DOCUMENTS = ("user_data", "meta_data", "network_config", "files")
MODE = "0600"


class Seeds(PartOfVms, StorageResource):
    """Seeds; the cluster is needed only if one of them is in a pool."""

    plural = "seeds"

    def __init__(self, params: Object) -> None:
        """Keep the parameters."""
        super().__init__(params)
        self.content: dict[str, dict[str, bytes]] = {}
        self.instances: dict[str, str] = {}

    def items(self) -> list[Object]:
        """Return the items of the task, whether it has one or a list."""
        return [self.params] if self.params.get("seeds") is None else self.params["seeds"]

    def open(self) -> None:
        """Connect if any seed is in a pool."""
        if any(item.get("pool") for item in self.items()):
            self.storage.open_pools()

    def close(self) -> None:
        """Disconnect, and clear the documents: Ansible returns the options, and they may hold password hashes."""
        for item in self.items():
            item |= {name: "hidden" for name in DOCUMENTS if item.get(name)}
        super().close()

    def identity(self, item: Object) -> str:
        """Return the file, or `pool/name`."""
        return str(item["file"] or f"{item['pool']}/{item['name']}")

    # -- reading

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the seeds with the digests of their content."""
        pooled = {path_of(item): item for item in wanted or [] if item.get("pool") and not item.get("file")}
        found = {path: self.describe(pooled[path], notes) for path, notes in self.read_notes(pooled).items()}
        for item in wanted or []:
            if item.get("file") and (entry := self.read_file(item)):
                found[self.identity(item)] = entry
        self.hide(found.values())
        self.recall_instances([item for item in pooled.values() if item["state"] != "absent"])
        return found

    def hide(self, seeds: Iterable[Object]) -> None:
        """Mask the digests in Ansible's output: a password in the documents could be guessed from them."""
        self.hidden |= {seed["sha256"] for seed in seeds if seed.get("sha256")}

    def read_notes(self, paths: Collection[str]) -> dict[str, dict[str, str]]:
        """Return the notes of the seeds that exist, by path."""
        listed: dict[str, dict[str, str]] = {}
        for path, identity in self.storage.listed_parts(paths).items():
            listed.setdefault(split(path)[0], {})[split(path)[1]] = identity
        notes = {pool: self.storage[pool].notes_of(volumes, NOTES) for pool, volumes in listed.items()}
        return {f"{pool}/{name}": own for pool in notes for name, own in notes[pool].items()}

    def describe(self, item: Object, notes: dict[str, str]) -> Object:
        """Describe a seed in a pool; it has no digest while it is being written."""
        if INSTANCE in notes:
            self.instances[path_of(item)] = notes[INSTANCE]
        addresses = None if item.get("addresses") is None else json.loads(notes.get(ADDRESSES, "{}"))
        return given(name=item["name"], pool=item["pool"], sha256=notes.get(DIGEST, ""), addresses=addresses)

    def recall_instances(self, items: list[Object]) -> None:
        """A renamed VM that has come back, such as from a backup, has its instance in its record."""
        vms = {path_of(item): item["name"].removesuffix(".seed") for item in items}
        with open_store() if vms else nullcontext() as store:
            known = identities.known(store, set(vms.values())) if store else {}
        self.instances |= {path: known[vm]["instance"] for path, vm in vms.items() if "instance" in known.get(vm, {})}

    def read_file(self, item: Object) -> Object | None:
        """Read the seed in a file."""
        try:
            with open(item["file"], "rb") as handle:
                handle.seek(iso.MARK_AT)
                value = iso.digest_in(handle.read(iso.MARK_LENGTH))
                mode = f"{os.fstat(handle.fileno()).st_mode & 0o7777:04o}"
        except FileNotFoundError:
            return None
        except OSError as error:
            raise ResourceError(f"Seed {item['file']}: {error.strerror}.") from error
        return {"name": item["name"], "file": item["file"], "sha256": value, "mode": mode}

    # -- planning

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Replace the documents by their digest, so that they never enter a plan."""
        if bool(wanted.get("pool")) == bool(wanted.get("file")):
            raise ResourceError(f"Seed {wanted['name']} needs either a pool or a file.")
        where = {name: wanted[name] for name in ("name", "pool", "file", "state") if wanted.get(name)}
        if wanted["state"] == "absent":
            return where
        if wanted.get("file") and wanted.get("addresses"):
            raise ResourceError(f"Seed {wanted['name']}: only a seed in a pool can have addresses; remove them.")
        where |= given(addresses=wanted.get("addresses") if wanted.get("pool") else None)
        if instance := self.instances.get(self.identity(wanted)):
            wanted = wanted | {"meta_data": (wanted["meta_data"] or {}) | {"instance-id": instance}}
        content = self.content[self.identity(wanted)] = iso.seed_files(wanted["name"], wanted)
        seed = where | {"sha256": iso.seed_digest(content)} | ({"mode": MODE} if wanted.get("file") else {})
        self.hide([seed])
        return seed

    # -- acting

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Apply in threads, because most of the time is spent waiting.

        In the store, one after the other: each write would make those of other threads begin again.
        """
        in_store = any(self.storage.can(wanted.get("pool", "")) is STORED for _current, wanted, _changes in work)
        with open_store() if in_store else nullcontext():
            each(lambda one: self.apply(*one), work, in_threads=not in_store)

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Write or remove one seed."""
        removes = any(change.action == "remove" for change in changes)
        if wanted.get("file"):
            self.remove_file(wanted["file"]) if removes else self.write_file(wanted["file"], self.bytes_of(wanted))
        elif removes:
            with suppress(VolumeMissing):
                self.storage.pool_for_parts(path_of(wanted)).trash(wanted["name"])
        else:
            self.write_volume(wanted, self.bytes_of(wanted), is_new=current is None)

    def bytes_of(self, wanted: Object) -> bytes:
        """Return the file system of a seed."""
        return iso.image(self.content[wanted.get("file") or f"{wanted['pool']}/{wanted['name']}"])

    def write_file(self, name: str, data: bytes) -> None:
        """Write atomically, readable by root only; libvirt gives QEMU access while a domain runs."""
        try:
            write_atomically(name, data)
        except OSError as error:
            raise ResourceError(f"Seed {name}: {error.strerror}.") from error

    def remove_file(self, name: str) -> None:
        """Remove a file."""
        Path(name).unlink(missing_ok=True)

    def write_volume(self, wanted: Object, data: bytes, *, is_new: bool) -> None:
        """Write in place, because a running guest may have the volume open; the digest is set last."""
        pool, name, size = self.storage.pool_for_parts(path_of(wanted)), wanted["name"], -(-len(data) // MIB) * MIB
        try:
            if is_new:
                pool.create(name, size)
        except ResourceError:
            # Another node may have been quicker.
            if name not in pool.volumes():
                raise
        with pool.open(name) as volume:
            volume.remove_note(DIGEST)
            if "addresses" in wanted:
                volume.set_note(ADDRESSES, json.dumps(wanted["addresses"]))
            volume.grow(size)
            volume.write(0, data if is_new else data.ljust(volume.size(), b"\0"))
            volume.flush()
            volume.set_note(DIGEST, wanted["sha256"])
