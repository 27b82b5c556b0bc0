# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How much of each disk in RBD is used."""

from __future__ import annotations

import threading
import time
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from ...base.basics import rados, rbd, read_only_image
from ...base.resource import ResourceError
from ...engines.ceph.connection import our_pools
from .ceph import connect
from .watcher import Watcher, pause

# Reading the map of an image takes about 10 ms of CPU time; wait for so many times as long, and between rounds.
REST, ROUND = 200, 600


def disks(watcher: Watcher, bell: threading.Event) -> None:
    """Report the size of each image and the bytes that it occupies, with long pauses."""
    while True:
        if watcher.ceph:
            with suppress(ResourceError, rados.Error, rbd.Error), connect() as cluster:
                for name, sizes in images(cluster.rados):
                    watcher.say(images={name: sizes})
            time.sleep(ROUND)
        else:
            pause(bell, 3600)


def images(cluster: Any) -> Iterator[tuple[str, list[int | None]]]:
    """Yield the images, one after the other."""
    for pool in our_pools(cluster):
        with cluster.open_ioctx(pool) as context:
            for name in rbd.RBD().list(context):
                before = time.thread_time()
                with suppress(rbd.Error):
                    yield f"{pool}/{name}", sizes(context, name)
                time.sleep((time.thread_time() - before) * REST)


def sizes(context: Any, name: str) -> list[int | None]:
    """Return the size of an image, and what it occupies itself according to its map; None without a valid one."""
    found = 0

    def add(_offset: int, length: int, exists: bool) -> None:
        nonlocal found
        found += length if exists else 0

    with read_only_image(rbd, context, name) as image:
        size: int = image.size()
        if not image.features() & rbd.RBD_FEATURE_FAST_DIFF or image.flags() & rbd.RBD_FLAG_FAST_DIFF_INVALID:
            return [size, None]
        image.diff_iterate(0, size, None, add, include_parent=False, whole_object=True)
    return [size, found]
