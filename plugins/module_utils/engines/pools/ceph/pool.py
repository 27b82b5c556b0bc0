# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A pool of Ceph, whose volumes are RBD images.

Private to the collection.
"""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from typing import Any

from ....base.resource import Object, ResourceError
from ...ceph.connection import read_omap
from ...image.source import Source
from ...osd.room import refuse_overfill
from ..capabilities import CAPABILITIES, CEPH
from ..image_options import split_snapshot
from ..image_plan import feature_mask
from ..names import ORIGIN, UNFINISHED, check_name
from ..pool import Pool, PoolSilent, QemuImage, Status, Volume, VolumeBusy
from .changes import CephChanges
from .copy import copy_decoded, copy_raw, qemu_target
from .filling import CephFilling
from .header import METADATA
from .listing import describe_all
from .read import Pools, open_image
from .trash import CephTrash, move_to_trash, remove_snapshots
from .volume import CephVolume


class CephPool(Pool):
    """One of `pools`, which are connected."""

    def __init__(self, name: str, pools: Pools, layout: Object | None = None) -> None:
        """Its I/O context is opened when it is first needed. `layout` has the binding's options for new images."""
        super().__init__(name, CAPABILITIES[CEPH])
        self.pools, self.layout = pools, layout or {}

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

    def describe(self, items: list[Object], volumes: Mapping[str, str]) -> dict[str, Object]:
        """Also describe what an interrupted creation has left, as `unfinished`."""
        return describe_all(self.pools, items, volumes)

    def describe_origin(self, name: str, snapshot: str) -> Object | None:
        """Open the snapshot."""
        return self.pools.snapshot(self.name, name, snapshot)

    def with_layout(self, features: list[str] | None, data_pool: str | None) -> CephPool:
        """Both are fixed when an image is created."""
        with self.pools.explained(self.name):
            mask = self.pools.default_features(self.name) if features is None else feature_mask(features)
        return CephPool(self.name, self.pools, {"features": mask, "data_pool": data_pool})

    def create(self, name: str, size: int) -> None:
        """Create an image; without a layout, with the pool's default features."""
        with self.pools.explained(f"{self.name}/{name}"):
            self.pools.rbd.RBD().create(self.ioctx, name, size, old_format=False, **self.layout)

    @contextmanager
    def open(
        self, name: str, *, snapshot: str | None = None, read_only: bool = False, domain: Any = None
    ) -> Iterator[CephVolume]:
        """Open an image."""
        with open_image(self.pools, f"{self.name}/{name}", snapshot=snapshot, read_only=read_only) as image:
            yield CephVolume(self, name, image, running=domain is not None, read_only=read_only)

    def rename(self, name: str, to: str) -> None:
        """Rename an image."""
        with self.pools.explained(f"{self.name}/{name}"):
            self.pools.rbd.RBD().rename(self.ioctx, name, to)

    def remove(self, name: str) -> None:
        """Delete an image, also one that never got its header."""
        rbd = self.pools.rbd
        with self.pools.explained(f"{self.name}/{name}"):
            with suppress(rbd.ImageNotFound), rbd.Image(self.ioctx, name) as image:
                remove_snapshots(image)
            rbd.RBD().remove(self.ioctx, name)

    @contextmanager
    def qemu_image(self, name: str, snapshot: str | None = None) -> Iterator[QemuImage]:
        """QEMU connects to Ceph by itself."""
        head, colon, options = qemu_target(self.pools.cluster, self.name, name).partition(":id=")
        yield QemuImage(head + (f"@{snapshot}" if snapshot else "") + colon + options)

    def notes(self, name: str, identity: str, prefix: str) -> dict[str, str]:
        """Read the header, in one operation."""
        with self.pools.explained(f"{self.name}/{name}"):
            values = read_omap(self.ioctx, f"rbd_header.{identity}", METADATA + prefix)
        return {key.removeprefix(METADATA): value.decode() for key, value in values.items()}

    def trash(self, name: str) -> None:
        """Move an image to RBD's trash."""
        self.trash_for(name, 0)

    def trash_for(self, name: str, seconds: int) -> None:
        """Ceph itself refuses."""
        with self.pools.explained(f"{self.name}/{name}"):
            try:
                move_to_trash(self.pools, self.name, name, seconds)
            except self.pools.rbd.ImageHasSnapshots as error:
                raise VolumeBusy(f"Image {self.name}/{name}: {error}") from error

    @property
    def bin(self) -> CephTrash:
        """RBD's trash."""
        return CephTrash(self, self.pools)

    def clone(self, name: str, origin: str, size: int) -> None:
        """Protect the snapshot, and clone it."""
        check_name(self.name, name)
        path, _at, snapshot = origin.partition("@")
        with open_image(self.pools, path) as parent:
            if not parent.is_protected_snap(snapshot):
                parent.protect_snap(snapshot)
        self.with_layout(None, None).link(name, origin)
        with self.open(name) as volume:
            volume.grow(size)
            volume.set_note(ORIGIN, origin)

    def link(self, name: str, origin: str) -> None:
        """Clone a protected snapshot."""
        pool, parent, snapshot = split_snapshot(origin, self.name)
        with self.pools.explained(f"{self.name}/{name}"):
            self.pools.rbd.RBD().clone(self.pools[pool], parent, snapshot, self.ioctx, name, **self.layout)

    def load(self, name: str, source: Source) -> None:
        """A raw file needs no driver of QEMU for Ceph."""
        if source.format == "raw":
            with self.open(name) as volume:
                copy_raw(source, volume)
        else:
            copy_decoded(source, qemu_target(self.pools.cluster, self.name, name))

    def copy_from(self, source: Volume, name: str) -> None:
        """Make a deep copy of an image."""
        if not isinstance(source, CephVolume):
            super().copy_from(source, name)
            return
        with self.pools.explained(source.path):
            source.image.deep_copy(self.ioctx, name)

    def clear_unfinished(self, name: str, seconds: int) -> bool:
        """Ceph takes an import whose process died less than 30 s ago for one that is under way."""
        rbd, path, deadline = self.pools.rbd, f"{self.name}/{name}", time.monotonic() + seconds
        while name not in self.volumes():
            with self.pools.explained(path):
                try:
                    rbd.RBD().remove(self.ioctx, name + UNFINISHED)
                except rbd.ImageNotFound:
                    return name in self.volumes()
                except rbd.ImageBusy as error:
                    if time.monotonic() > deadline:
                        raise ResourceError(
                            f"Image {path} is still being imported by another client after {seconds} s: see "
                            f"'rbd status {path}{UNFINISHED}'."
                        ) from error
                    time.sleep(1)
                else:
                    return False
        return True

    def is_filling(self, name: str) -> bool:
        """Read the header: to open such an image, its source must answer."""
        number = self.volumes().get(name)
        with self.pools.explained(f"{self.name}/{name}"):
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
