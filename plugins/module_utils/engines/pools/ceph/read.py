# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read RBD images.

They are opened read-only, which takes no lock and sets no watch.

Private to the collection.
"""

from __future__ import annotations

import math
import re
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from types import ModuleType
from typing import Any

from ....base.basics import read_only_image
from ....base.command import wait
from ....base.resource import Object, ResourceError, import_library
from ...ceph.connection import SERVED, CephResource, Cluster, librados
from ..image_plan import endangered, feature_names
from ..names import ORIGIN, UNFINISHED, path_of, split
from ..pool import VolumeBusy, VolumeMissing
from .header import MIGRATING
from .lock import RETURN, owner_answers


def librbd() -> ModuleType:
    """Return the binding. Raise MissingLibrary if it is not installed."""
    return import_library("rbd", "python3-rbd")


class Pools:
    """The pools of a connected cluster, each opened once, and the images in them."""

    def __init__(self, cluster: Cluster) -> None:
        """Use the connected `cluster`."""
        self.cluster = cluster
        self.rbd = librbd()
        self.names = set(cluster.pool_names())
        self._open: dict[str, Any] = {}
        self._stack = ExitStack()
        self._waited = -math.inf
        self._features: dict[str, int | None] = {}

    def close(self) -> None:
        """Close all pools."""
        self._stack.close()
        self._open.clear()

    def __getitem__(self, pool: str) -> Any:
        """Return the I/O context of `pool`. Raise ResourceError if the pool does not exist."""
        if pool not in self._open:
            self._open[pool] = self._stack.enter_context(self.cluster.ioctx(pool))
        return self._open[pool]

    @contextmanager
    def explained(self, where: str) -> Iterator[None]:
        """Turn the bindings' errors into a sentence about the image `where`."""
        try:
            yield
        except self.rbd.ImageBusy as error:
            raise VolumeBusy(f"Image {where} has come into use; see 'rbd status {where}'.") from error
        except self.rbd.ImageNotFound as error:
            raise VolumeMissing(f"Image {where}: {error}") from error
        except (self.rbd.Error, librados().Error) as error:
            if "errno 110" in str(error):
                message = f"Image {where}: Ceph did not answer within {self.cluster.timeout} s; see 'ceph status'."
                raise ResourceError(message) from error
            raise ResourceError(f"Image {where}: {error}") from error

    def await_owner(self, pool: str, image: Any) -> None:
        """Before a change of an open image, give the owner of its lock time to come back. If it doesn't, it is dead.

        Many die together, so one wait in vain counts for all that are met in the next minutes.
        """
        if time.monotonic() > self._waited + 10 * RETURN and not wait(lambda: owner_answers(self[pool], image), RETURN):
            self._waited = time.monotonic()

    def images(self, pool: str) -> dict[str, str]:
        """Return the ID of each image in `pool`, by name."""
        with self.explained(pool):
            return {entry["name"]: entry["id"] for entry in self.rbd.RBD().list2(self[pool])}

    def default_features(self, pool: str) -> int | None:
        """Return the features of a pool's new images, read once; if None, librbd asks the OSDs for every image."""
        if pool not in self._features:
            found = {option["name"]: option["value"] for option in self.rbd.RBD().config_list(self[pool])}
            text = found.get("rbd_default_features", "")
            self._features[pool] = int(text) if text.isdecimal() else None
        return self._features[pool]

    def homes(self) -> Iterator[tuple[str, dict[str, str]]]:
        """Yield the pools of RBD images that this client may read, with the ID of each image by name."""
        for pool in sorted(name for name in self.names if not name.startswith(SERVED)):
            if "rbd" in self[pool].application_list():
                try:
                    yield pool, self.images(pool)
                except ResourceError as error:
                    # Somebody else's pool has no disks of VMs.
                    if not isinstance(error.__cause__, self.rbd.PermissionError):
                        raise

    def snapshot(self, pool: str, name: str, snapshot: str) -> Object | None:
        """Return size in bytes and protection of a snapshot; None if it does not exist."""
        try:
            with read_only_image(self.rbd, self[pool], name, snapshot=snapshot) as image:
                return {"size": image.size(), "protected": image.is_protected_snap(snapshot)}
        except self.rbd.ImageNotFound:
            return None

    def describe(self, item: Object, number: str) -> Object:
        """Describe the image `item`, whose ID is `number`, as the modules return it."""
        pool = self[item["pool"]]
        try:
            with self.explained(path_of(item)), read_only_image(self.rbd, pool, item["name"]) as image:
                found = self.to_dict(image, item)
                if names := endangered(found, item):
                    found["children"] = clones_of(image, names)
                if never_cloned(found, item) and not has_data(pool, image.block_name_prefix()):
                    found["unfinished"] = "creation"
                return found
        except ResourceError as error:
            if not isinstance(error.__cause__, self.rbd.ImageNotFound):
                raise
        if has_data(pool, f"rbd_data.{number}"):
            raise ResourceError(
                f"Image {path_of(item)} has data but no header: recover the data, then remove the image."
            )
        return {"pool": item["pool"], "name": item["name"], "unfinished": "creation", "watchers": []}

    def leftover(self, item: Object) -> Object:
        """Describe the unfinished import of `item`, either interrupted or under way."""
        with self.explained(path_of(item)):
            name = item["name"] + UNFINISHED
            with read_only_image(self.rbd, self[item["pool"]], name) as image:
                return {"pool": item["pool"], "name": item["name"], "unfinished": "import", "watchers": watchers(image)}

    def to_dict(self, image: Any, item: Object) -> Object:
        """Describe an open image."""
        snapshots = sorted(entry["name"] for entry in image.list_snaps() if not entry.get("namespace"))
        home = image.data_pool_id()
        return {
            "pool": item["pool"],
            "name": item["name"],
            "size": image.size(),
            "parent": self.parent(image),
            "features": feature_names(image.features()),
            "data_pool": None if home == self[item["pool"]].get_pool_id() else self.pool_name(home),
            "snapshots": snapshots,
            "protected": [snapshot for snapshot in snapshots if image.is_protected_snap(snapshot)],
            "metadata": dict(image.metadata_list()),
            "watchers": watchers(image),
        } | ({"fetching": True} if image.features() & MIGRATING else {})

    def pool_name(self, number: int) -> str:
        """The name of the pool with this number."""
        return str(self.cluster.rados.pool_reverse_lookup(number))

    def parent_of(self, item: Object) -> str | None:
        """Return the snapshot of which the image `item` is a clone."""
        with (
            self.explained(path_of(item)),
            read_only_image(self.rbd, self[item["pool"]], item["name"]) as image,
        ):
            return self.parent(image)

    def parent(self, image: Any) -> str | None:
        """Return the snapshot of which an open image is a clone."""
        try:
            spec = image.get_parent_image_spec()
        except self.rbd.ImageNotFound:
            return None
        return f"{spec['pool_name']}/{spec['image_name']}@{spec['snap_name']}"

    def hosts(self) -> dict[str, str]:
        """Return the cluster's hosts by address, as its OSDs report them; empty if this client may not ask."""
        try:
            entries = self.cluster.command({"prefix": "osd metadata"}) or []
        except ResourceError:
            return {}
        addresses = [(entry, entry.get("front_addr", "") + entry.get("back_addr", "")) for entry in entries]
        return {
            ip: entry["hostname"] for entry, text in addresses for ip in re.findall(r"v[12]:\[?([^,\]/]+)\]?:", text)
        }


@contextmanager
def open_image(pools: Pools, path: str, *, snapshot: str | None = None, read_only: bool = False) -> Iterator[Any]:
    """Open an image, or its snapshot. Errors name it, also those that follow while it is open."""
    pool, name = split(path)
    opened = partial(read_only_image, pools.rbd) if read_only else pools.rbd.Image
    with pools.explained(path), opened(pools[pool], name, snapshot=snapshot) as image:
        if not (read_only or snapshot):
            pools.await_owner(pool, image)
        yield image


def watchers(image: Any) -> list[Object]:
    """Return the clients that have an image open for writing."""
    return [
        {"client": f"client.{entry['id']}", "address": entry["addr"].rsplit(":", 1)[0].strip("[]")}
        for entry in image.watchers_list()
    ]


def clones_of(image: Any, snapshots: list[str]) -> dict[str, list[str]]:
    """Return the clones of each snapshot."""
    found = {}
    for snapshot in snapshots:
        image.set_snap(snapshot)
        found[snapshot] = sorted(
            f"{child['pool']}/{child['image']}"
            + (f" (in the trash; 'rbd trash rm {child['pool']}/{child['id']}' deletes it)" if child["trash"] else "")
            for child in image.list_children2()
        )
    image.set_snap(None)
    return found


def extents_of(image: Any, *, with_parent: bool) -> list[tuple[int, int]]:
    """Return place and length of the objects that an open image has."""
    found: list[tuple[int, int]] = []

    def note(at: int, length: int, exists: bool) -> None:
        if exists:
            found.append((at, length))

    image.diff_iterate(0, image.size(), None, note, include_parent=with_parent, whole_object=True)
    return found


def never_cloned(found: Object, item: Object) -> bool:
    """Whether an image that should be a clone has no trace of a parent: its creation may have been interrupted."""
    return bool(item.get("clone_of")) and not (found["parent"] or found["snapshots"] or ORIGIN in found["metadata"])


def has_data(pool: Any, prefix: str) -> bool:
    """Whether the first block of an image was ever written, as on every disk in use."""
    try:
        pool.stat(f"{prefix}.{0:016x}")
    except librados().ObjectNotFound:
        return False
    return True


class RbdResource(CephResource):
    """A kind of object that consists of RBD images."""

    pools: Pools

    def open(self) -> None:
        """Connect."""
        super().open()
        self.pools = Pools(self.cluster)

    def close(self) -> None:
        """Close the pools, and disconnect."""
        if hasattr(self, "pools"):
            self.pools.close()
        super().close()
