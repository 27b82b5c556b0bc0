# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Owners of the exclusive locks of VMs' disks.

Private to the collection.
"""

from __future__ import annotations

import importlib
from collections.abc import Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any

from ....base.basics import lock_holders
from ....base.resource import Object
from ...ceph.connection import Cluster, librados

THREADS = 16
# Seconds that the owner of a lock has to answer, and to come back after an outage.
ANSWER, RETURN = 3, 45


def owner_answers(ioctx: Any, image: Any) -> bool:
    """Whether the client that has locked an open image is in touch with Ceph now, if there is one.

    For any change of an image, librbd takes the lock from an owner whose watch has expired, and blocklists it. A watch
    expires in an outage of 30 s, so the first to come back after it would cut a running VM off from its disk for good.
    """
    owners = {one["owner"] for one in lock_holders(image)}
    if not owners:
        return True
    try:
        # Each watcher takes an empty message for a change of the header, and confirms it.
        ioctx.notify(f"rbd_header.{image.id()}", "", ANSWER * 1000)
    except librados().TimedOut:
        return False
    return owners <= {one["addr"] for one in image.watchers_list()}


def lock_owners(cluster: Cluster, pool: str, images: Iterable[str]) -> dict[str, str]:
    """Return the IP address of the client that has locked each image; free and missing images are left out."""
    rbd = importlib.import_module("rbd")
    found: dict[str, str] = {}
    with cluster.ioctx(pool) as ioctx:

        def look(name: str) -> None:
            with suppress(rbd.ImageNotFound), rbd.Image(ioctx, name) as image:
                for owner in lock_holders(image):
                    found[name] = owner["owner"].rpartition(":")[0].strip("[]")

        with ThreadPoolExecutor(THREADS) as threads:
            list(threads.map(look, images))
    return found


def stale_locks(held: Mapping[str, str], disks: Mapping[str, str], where: Mapping[str, str | None]) -> list[Object]:
    """Return the locks of nodes that don't run the VM: `disks` is image -> VM, `where` VM -> its node's address."""
    return [
        {"image": image, "vm": disks[image], "owner": owner}
        for image, owner in sorted(held.items())
        if where.get(disks[image]) != owner
    ]
