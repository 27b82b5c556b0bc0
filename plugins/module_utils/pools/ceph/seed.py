# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cloud-init seeds in RBD images or files, as a resource.

Private to the collection.
"""

from __future__ import annotations

import json
import os
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import Cluster
from ansible_collections.cairn.hci.plugins.module_utils.config_file import write_atomically
from ansible_collections.cairn.hci.plugins.module_utils.image import iso
from ansible_collections.cairn.hci.plugins.module_utils.operations.claiming import PartOfVms
from ansible_collections.cairn.hci.plugins.module_utils.pools.ceph.header import METADATA, Header, read_header
from ansible_collections.cairn.hci.plugins.module_utils.pools.ceph.read import Pools
from ansible_collections.cairn.hci.plugins.module_utils.pools.names import ADDRESSES, INSTANCE
from ansible_collections.cairn.hci.plugins.module_utils.resource import Change, Object, ResourceError, given
from ansible_collections.cairn.hci.plugins.module_utils.units import MIB

DIGEST = "cairn.sha256"
DOCUMENTS = ("user_data", "meta_data", "network_config", "files")
MODE = "0600"
THREADS = 16


def recorded_addresses(header: Header) -> dict[str, str]:
    """Return the addresses that are recorded in the header of a seed."""
    return dict(json.loads(header.get(METADATA + ADDRESSES, b"{}")))


class Seeds(PartOfVms):
    """Seeds; the cluster is needed only if one of them is an RBD image."""

    plural = "seeds"

    def __init__(self, params: Object) -> None:
        """Keep the parameters."""
        super().__init__(params)
        self.cluster = Cluster(params)
        self.pools: Pools | None = None
        self.content: dict[str, dict[str, bytes]] = {}
        self.instances: dict[str, str] = {}

    def items(self) -> list[Object]:
        """Return the items of the task, whether it has one or a list."""
        return [self.params] if self.params.get("seeds") is None else self.params["seeds"]

    def open(self) -> None:
        """Connect if any seed is an RBD image."""
        if any(item.get("pool") for item in self.items()):
            self.cluster.open()
            self.pools = Pools(self.cluster)

    def close(self) -> None:
        """Disconnect, and clear the documents: Ansible returns the options, and they may hold password hashes."""
        if self.pools is not None:
            self.pools.close()
        self.cluster.close()
        for item in self.items():
            item |= {name: "hidden" for name in DOCUMENTS if item.get(name)}
        super().close()

    def identity(self, item: Object) -> str:
        """Return the file, or `pool/name`."""
        return str(item["file"] or f"{item['pool']}/{item['name']}")

    # -- reading

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the seeds with the digests of their content."""
        found = {}
        pools = {item["pool"] for item in self.items() if item.get("pool")}
        numbers = {} if self.pools is None else {pool: self.pools.images(pool) for pool in pools & self.pools.names}
        for item in wanted or []:
            entry = self.read_file(item) if item.get("file") else self.read_image(item, numbers.get(item["pool"], {}))
            if entry is not None:
                found[self.identity(item)] = entry
        self.hide(found.values())
        return found

    def hide(self, seeds: Iterable[Object]) -> None:
        """Mask the digests in Ansible's output: a password in the documents could be guessed from them."""
        self.hidden |= {seed["sha256"] for seed in seeds if seed.get("sha256")}

    def read_image(self, item: Object, numbers: dict[str, str]) -> Object | None:
        """Read the seed in an RBD image; it has no digest while it is being written."""
        if self.pools is None or item["name"] not in numbers:
            return None
        with self.pools.explained(self.identity(item)):
            header = read_header(self.pools[item["pool"]], numbers[item["name"]]) or {}
        value = header.get(METADATA + DIGEST, b"").decode()
        if METADATA + INSTANCE in header:
            self.instances[self.identity(item)] = header[METADATA + INSTANCE].decode()
        addresses = None if item.get("addresses") is None else recorded_addresses(header)
        return given(name=item["name"], pool=item["pool"], sha256=value, addresses=addresses)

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
        """Apply in threads, because most of the time is spent waiting for Ceph."""
        with ThreadPoolExecutor(THREADS) as threads:
            for _done in threads.map(lambda one: self.apply(*one), work):
                pass

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Write or remove one seed."""
        removes = any(change.action == "remove" for change in changes)
        if wanted.get("file"):
            self.remove_file(wanted["file"]) if removes else self.write_file(wanted["file"], self.bytes_of(wanted))
        elif removes:
            self.remove_image(wanted)
        else:
            self.write_image(wanted, self.bytes_of(wanted))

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

    def connected(self) -> Pools:
        """Return the pools of the cluster."""
        if self.pools is None:
            raise ResourceError("There is no connection to a Ceph cluster.")
        return self.pools

    def write_image(self, wanted: Object, data: bytes) -> None:
        """Write in place, because a running guest may have the image open; the digest is set last."""
        pools = self.connected()
        pool, name = pools[wanted["pool"]], wanted["name"]
        size = -(-len(data) // MIB) * MIB
        with pools.explained(f"{wanted['pool']}/{name}"):
            with suppress(pools.rbd.ImageExists):
                pools.rbd.RBD().create(pool, name, size, old_format=False)
            with pools.rbd.Image(pool, name) as image:
                with suppress(KeyError):
                    image.metadata_remove(DIGEST)
                if "addresses" in wanted:
                    image.metadata_set(ADDRESSES, json.dumps(wanted["addresses"]))
                if image.size() < size:
                    image.resize(size)
                image.write(data, 0)
                image.flush()
                image.metadata_set(DIGEST, wanted["sha256"])

    def remove_image(self, wanted: Object) -> None:
        """Move an image to the trash."""
        pools = self.connected()
        with pools.explained(f"{wanted['pool']}/{wanted['name']}"), suppress(pools.rbd.ImageNotFound):
            pools.rbd.RBD().trash_move(pools[wanted["pool"]], wanted["name"], 0)
