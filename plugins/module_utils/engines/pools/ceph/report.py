# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a cluster has, read on nodes that may have no cluster yet.

Private to the collection.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from typing import Any

from ....base.resource import MissingLibrary, Object, ResourceError
from ...ceph.config import CephConfig
from ...ceph.connection import SERVED, Cluster, is_admin, librados, read_omap
from ...ceph.crush import CephLocation
from ...ceph.health import pool_room
from ...ceph.mgr import CephMgr, bcrypt_fails
from ...ceph.pool import CephPool, erasure_of
from ..names import ADDRESSES, HARDWARE, HELD
from .header import METADATA, Header, number_in, read_header

NOTHING: Object = dict.fromkeys(
    ("images", "image_hardware", "seed_addresses", "objects", "pool_room", "isolated_vms", "vm_macs", "vm_hardware")
) | dict.fromkeys(("bridge_vms", "vm_sizes", "vm_relocations", "vm_volumes", "vm_records"))
# Seconds to wait for the cluster, which this run may be about to repair.
PATIENCE = 5
CONNECTION = {"conf": "/etc/ceph/ceph.conf", "client": "client.admin", "keyring": None, "timeout": PATIENCE}
# Options that may be secret, including those of the manager's modules, such as mgr/dashboard/key.
PRIVATE = re.compile(r"^(?!mgr/prometheus/).*/|password|passwd|secret|token|key", re.IGNORECASE)


def report(of_vms: Callable[[Cluster, set[str]], Object], *, objects: bool) -> Object:
    """The size of every RBD image by `pool/name` and, with `objects`, what the roles compare with the inventory.

    Also the addresses in seeds, and what `of_vms` finds in their pools. All are None if no cluster answers.
    """
    if not is_admin():
        return NOTHING
    try:
        rados = librados()
    except MissingLibrary:
        return NOTHING
    try:
        with Cluster(CONNECTION) as cluster:
            images = image_headers(cluster)
            notes = {name: header.get(METADATA + HARDWARE, b"") for name, header in images.items()}
            return {
                "images": {name: number_in(header["size"]) for name, header in images.items()},
                "image_hardware": {name: int(note) for name, note in notes.items() if note.isdigit()},
                "seed_addresses": seed_addresses(images),
                "objects": managed_objects(cluster) if objects and not cluster.external else None,
                "pool_room": pool_room(cluster.pool_details(), cluster.command({"prefix": "df"})["pools"]),
                **of_vms(cluster, {image.partition("/")[0] for image in images}),
            }
    except (ResourceError, rados.Error):
        return NOTHING


def managed_objects(cluster: Cluster) -> Object:
    """The objects that the Ceph modules manage, by module and name, without secrets."""

    def objects(kind: type[CephConfig | CephLocation | CephMgr | CephPool]) -> dict[str, Object]:
        resource = kind(CONNECTION)
        resource.cluster = cluster
        return resource.read(None)

    sections = objects(CephConfig)
    for section in sections.values():
        section["options"] = {name: value for name, value in section["options"].items() if not PRIVATE.search(name)}
    managers = {name: manager | {"bcrypt_fails": bcrypt_fails()} for name, manager in objects(CephMgr).items()}
    keys = [entry["entity"] for entry in cluster.command({"prefix": "auth export"})]
    return {
        "served_keys": [name for name in keys if name.startswith(f"client.{SERVED}")],
        "ceph_config": sections,
        "ceph_mgr": managers,
        "ceph_pool": objects(CephPool),
        "ceph_location": objects(CephLocation),
        "stored": {pool["name"]: pool["stats"]["stored"] for pool in cluster.command({"prefix": "df"})["pools"]},
    }


def seed_addresses(images: dict[str, Header]) -> dict[str, dict[str, str]]:
    """Return the addresses in each seed that has any, also in one that is being renamed."""
    seeds = {path.removesuffix(HELD): header.get(METADATA + ADDRESSES, b"{}") for path, header in images.items()}
    return {path: found for path in seeds if path.endswith(".seed") and (found := json.loads(seeds[path]))}


def image_headers(cluster: Cluster) -> dict[str, Header]:
    """Return the header object of every RBD image, by `pool/name`. Opening a thousand images would take seconds."""
    pools = cluster.pool_details()
    names = [pool["pool_name"] for pool in pools if "rbd" in pool["application_metadata"] and not erasure_of(pool)]
    ours = [name for name in names if not name.startswith(SERVED)]
    return {f"{pool}/{name}": header for pool in ours for name, header in pool_images(cluster, pool)}


def pool_images(cluster: Cluster, pool: str) -> Iterator[tuple[str, Header]]:
    """Yield name and header of each image in a pool."""
    with cluster.ioctx(pool) as context:
        for name, number in directory(context).items():
            if "size" in (header := read_header(context, number) or {}):
                yield name, header


def directory(context: Any) -> dict[str, str]:
    """Return the ID of each image by name, from the pool's object rbd_directory (Ceph's src/cls/rbd/cls_rbd.cc)."""
    # Ceph encodes a string as its length in four bytes, then its text.
    return {
        key.removeprefix("name_"): value[4:].decode()
        for key, value in read_omap(context, "rbd_directory", "name_").items()
    }
