# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The parts of the self-test whose subject is Ceph: its health, its OSDs, and the guests' images, which are clones.

Private to the collection.
"""

from __future__ import annotations

import uuid
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from ...base.command import wait
from ...base.resource import Object
from ...cluster.volumes.images import Images
from ...engines.ceph.connection import librados
from ...engines.pools.pool import VolumeBusy
from ...engines.pools.storage import Storage
from ...engines.store.ceph import down_osds
from ...engines.store.interface import StoreSilent
from ...verbs.benchmark.storage import unfit_reasons
from .apply import apply
from .results import Fault, failed, held

# Ceph keeps the watch of a guest that has lost its node for 30 s.
BUSY_SECONDS = 90
IMAGE: Object = {"state": "present", "format": "auto", "flatten": False, "trash": False}


@contextmanager
def silence_explained() -> Iterator[None]:
    """Turn the errors of a Ceph that doesn't answer into a Fault."""
    try:
        yield
    except (librados().Error, StoreSilent) as error:
        raise Fault("ceph_silent", f"Ceph does not answer: {error}", "See playbooks/status.yml.") from error


def check_ceph(storage: Storage) -> Object:
    """Return the state of Ceph."""
    status = storage.cluster.command({"prefix": "status"})
    if why := unfit_reasons(status):
        return failed("cluster", "Ceph", "ceph_unwell", f"Ceph reports: {why}.", "See playbooks/status.yml.")
    return held("cluster", "Ceph", status["health"]["status"])


def has_osds(storage: Storage, node: str) -> bool:
    """Whether all OSDs of a node are up that should be."""
    return bool(storage.cluster.external) or not down_osds(storage.cluster, node)


def guest_options(storage: Storage, fsid: str) -> Object:
    """Return the options of a domain with which it reaches Ceph."""
    external = storage.cluster.external
    return {
        "ceph_user": external["guests"].removeprefix("client.") if external else "libvirt",
        "ceph_secret_uuid": str(uuid.uuid5(uuid.UUID(fsid), "client.libvirt")),
    }


def create_images(pool: str, items: list[Object]) -> None:
    """Do what the module rbd_image does."""
    apply(Images, [IMAGE | {"pool": pool} | item for item in items], tmp_dir="/var/tmp", import_timeout=600)


def remove_image(storage: Storage, pool: str, name: str) -> None:
    """Delete an image with its snapshots, also one that is still being restored."""
    path = f"{pool}/{name}"

    def is_deleted() -> bool:
        with suppress(VolumeBusy):
            if storage[pool].is_filling(name):
                storage[pool].filling.abandon(name)
            if storage.exists(path):
                storage[pool].remove(name)
            return True
        return False

    wait(is_deleted, BUSY_SECONDS, f"Image {path} is in use or has clones, and could not be removed", pause=2)
