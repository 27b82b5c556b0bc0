# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""RBD images that are usable at once and complete later: `rbd migration prepare --import-only`.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping

from ....base.resource import ResourceError
from ...ceph.connection import read_omap
from ...image.format import GRAIN
from ..filling import Filled
from .header import METADATA, decode_migration, number_in, read_header
from .read import Pools

# Ceph's numbers of the states of an import.
PREPARING, PREPARED, EXECUTING, EXECUTED = range(1, 5)
# In the source of an image that Ceph still copies.
ADDRESS = re.compile(rb'"url" *: *"(http[^"]+)"')


class CephFilling:
    """The imports of one pool."""

    def __init__(self, pools: Pools, pool: str) -> None:
        """Use connected pools."""
        self.pools, self.pool = pools, pool

    def state(self, name: str) -> tuple[int | None, str]:
        """Return the state of an import and its description; None if the image is complete, or doesn't exist."""
        number = self.pools.images(self.pool).get(name) if self.pool in self.pools.names else None
        with self.pools.explained(f"{self.pool}/{name}"):
            found = read_omap(self.pools[self.pool], f"rbd_header.{number}", "migration") if number else {}
        return decode_migration(found["migration"]) if found else (None, "")

    def begin(self, name: str, url: str, notes: Mapping[str, str]) -> None:
        """Prepare the import."""
        rbd, spec = self.pools.rbd, json.dumps({"type": "qcow", "stream": {"type": "http", "url": url}})
        with self.pools.explained(f"{self.pool}/{name}"):
            rbd.RBD().migration_prepare_import(spec, self.pools[self.pool], name)
            with rbd.Image(self.pools[self.pool], name) as image:
                for key, text in notes.items():
                    image.metadata_set(key, text)

    def describe(self, name: str) -> Filled | None:
        """Describe an image by its header, because it can't be opened while the server is down."""
        number = self.pools.images(self.pool).get(name)
        header = read_header(self.pools[self.pool], number) if number else None
        if header is None:
            return None
        notes = {key.removeprefix(METADATA): header[key].decode() for key in header if key.startswith(METADATA)}
        address = ADDRESS.search(header.get("migration", b""))
        return Filled(number_in(header["size"]), notes, address[1].decode() if address else "")

    def address(self) -> str:
        """Return this node's address in the network where all nodes reach Ceph."""
        match = re.match(r"(?:v[12]:)?\[?([0-9a-f.:]+?)\]?:\d+/", self.pools.cluster.rados.get_addrs().strip("[]"))
        if match is None:
            raise ResourceError(f"Ceph's client has the unknown address {self.pools.cluster.rados.get_addrs()}.")
        return match[1]

    def discard_half(self, name: str) -> None:
        """Abort an import that is still being prepared."""
        if self.state(name)[0] == PREPARING:
            with self.pools.explained(f"{self.pool}/{name}"):
                self.pools.rbd.RBD().migration_abort(self.pools[self.pool], name)

    def percent(self, name: str) -> int:
        """Read it from the description of the state."""
        state, words = self.state(name)
        if state == EXECUTING:
            found = re.match(r"(\d+)%", words)
            return int(found[1]) if found else 0
        return 0 if state == PREPARED else 100

    def finish(self, name: str) -> None:
        """Execute and commit the import."""
        api, ioctx = self.pools.rbd.RBD(), self.pools[self.pool]
        state = self.state(name)[0]
        with self.pools.explained(f"{self.pool}/{name}"):
            if state == PREPARING:
                self.discard_half(name)
            elif state is not None:
                if state != EXECUTED:
                    api.migration_execute(ioctx, name)
                api.migration_commit(ioctx, name)

    def free_zeros(self, name: str) -> None:
        """Sparsify the image. The OSDs do that, object by object."""
        with self.pools.explained(f"{self.pool}/{name}"), self.pools.rbd.Image(self.pools[self.pool], name) as image:
            image.sparsify(GRAIN)

    def abandon(self, name: str) -> None:
        """Abort the import, or remove the image."""
        with self.pools.explained(f"{self.pool}/{name}"):
            if self.state(name)[0] is None:
                self.pools.rbd.RBD().remove(self.pools[self.pool], name)
            else:
                self.pools.rbd.RBD().migration_abort(self.pools[self.pool], name)
