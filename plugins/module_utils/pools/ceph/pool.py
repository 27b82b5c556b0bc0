# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A pool of Ceph, whose volumes are RBD images.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.basics import read_only_image
from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import read_omap
from ansible_collections.cairn.hci.plugins.module_utils.osd.room import refuse_overfill
from ansible_collections.cairn.hci.plugins.module_utils.pools.capabilities import CAPABILITIES, CEPH
from ansible_collections.cairn.hci.plugins.module_utils.pools.ceph.changes import CephChanges
from ansible_collections.cairn.hci.plugins.module_utils.pools.ceph.filling import CephFilling
from ansible_collections.cairn.hci.plugins.module_utils.pools.ceph.volume import CephVolume
from ansible_collections.cairn.hci.plugins.module_utils.pools.pool import Pool, PoolSilent, QemuImage, Status
from ansible_collections.cairn.hci.plugins.module_utils.rbd.copy import qemu_target
from ansible_collections.cairn.hci.plugins.module_utils.rbd.header import METADATA
from ansible_collections.cairn.hci.plugins.module_utils.rbd.read import Pools
from ansible_collections.cairn.hci.plugins.module_utils.rbd.trash import move_to_trash
from ansible_collections.cairn.hci.plugins.module_utils.rbd.write import delete_image
from ansible_collections.cairn.hci.plugins.module_utils.resource import ResourceError


class CephPool(Pool):
    """One of `pools`, which are connected."""

    def __init__(self, name: str, pools: Pools) -> None:
        """Its I/O context is opened when it is first needed."""
        super().__init__(name, CAPABILITIES[CEPH])
        self.pools = pools

    @property
    def ioctx(self) -> Any:
        """Its I/O context. Raise ResourceError if the pool does not exist."""
        return self.pools[self.name]

    def status(self) -> Status:
        """Ask the monitors."""
        try:
            there = {one["name"]: one["stats"] for one in self.pools.cluster.command({"prefix": "df"})["pools"]}
        except ResourceError as error:
            raise PoolSilent(str(error)) from error
        if self.name not in there:
            raise PoolSilent(f"Ceph has no pool {self.name!r}: add it to ceph_pools and run the role ceph.")
        return Status(there[self.name]["stored"] + there[self.name]["max_avail"], there[self.name]["max_avail"])

    def volumes(self) -> dict[str, str]:
        """Return its images."""
        return self.pools.images(self.name)

    def create(self, name: str, size: int) -> None:
        """Create an image with the pool's default features."""
        with self.pools.explained(f"{self.name}/{name}"):
            self.pools.rbd.RBD().create(self.ioctx, name, size, old_format=False)

    @contextmanager
    def open(
        self, name: str, *, snapshot: str | None = None, read_only: bool = False, domain: Any = None
    ) -> Iterator[CephVolume]:
        """Open an image. Errors name it, also those that follow while it is open."""
        opened = partial(read_only_image, self.pools.rbd) if read_only else self.pools.rbd.Image
        with self.pools.explained(f"{self.name}/{name}"), opened(self.ioctx, name, snapshot=snapshot) as image:
            if not (read_only or snapshot):
                self.pools.await_owner(self.name, image)
            yield CephVolume(self, name, self.pools, image, running=domain is not None)

    def rename(self, name: str, to: str) -> None:
        """Rename an image."""
        with self.pools.explained(f"{self.name}/{name}"):
            self.pools.rbd.RBD().rename(self.ioctx, name, to)

    def remove(self, name: str) -> None:
        """Delete an image."""
        with self.pools.explained(f"{self.name}/{name}"):
            delete_image(self.pools.rbd, self.ioctx, name)

    @contextmanager
    def qemu_image(self, name: str, snapshot: str | None = None) -> Iterator[QemuImage]:
        """QEMU connects to Ceph by itself."""
        head, colon, options = qemu_target(self.pools.cluster, self.name, name).partition(":id=")
        yield QemuImage(head + (f"@{snapshot}" if snapshot else "") + colon + options)

    def notes(self, name: str, identity: str, prefix: str) -> dict[str, str]:
        """Read the header, in one operation."""
        values = read_omap(self.ioctx, f"rbd_header.{identity}", METADATA + prefix)
        return {key.removeprefix(METADATA): value.decode() for key, value in values.items()}

    def trash(self, name: str) -> None:
        """Move an image to RBD's trash."""
        with self.pools.explained(f"{self.name}/{name}"):
            move_to_trash(self.pools, self.name, name)

    def is_filling(self, name: str) -> bool:
        """Read the header: to open such an image, its source must answer."""
        number = self.volumes().get(name)
        return bool(number and read_omap(self.ioctx, f"rbd_header.{number}", "migration"))

    @property
    def changes(self) -> CephChanges:
        """The differences between its snapshots."""
        return CephChanges(self.pools)

    @property
    def filling(self) -> CephFilling:
        """Its imports."""
        return CephFilling(self.pools, self.name)

    def refuse_overfill(self, need: int, what: str) -> None:
        """The data must also fit after the loss of a node."""
        refuse_overfill(self.pools.cluster, self.name, need, what)
