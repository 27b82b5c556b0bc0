# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The disks in RBD and in its trash, and the snapshots of VMs, as the metadata of their first disks describe them."""

from __future__ import annotations

import threading
import time
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from ...base.basics import rados, rbd, read_only_image
from ...base.resource import ResourceError
from ...engines.ceph.connection import our_pools
from ...engines.pools.ceph.trash import trash_keys, trash_of
from .ceph import connect
from .watcher import Watcher, pause

# Followed by the snapshot's name.
DESCRIPTION = "cairn.snapshot."
# Says to which cluster a mirrored disk belongs. Only that one can write to it; the others' images have the feature.
MIRROR, NON_PRIMARY = "cairn.mirror", 1 << 10
# Opening an image takes 7 ms of CPU time, and to see whether it has changed 0.3 ms. Wait for so many times as long.
REST = 50


def snapshots(watcher: Watcher, bell: threading.Event) -> None:
    """Report which disks there are, and the snapshots of each whose header has changed."""
    while True:
        if watcher.ceph:
            with suppress(ResourceError, rados.Error, rbd.Error), connect() as cluster:
                Images(watcher, cluster.rados).watch(bell)
        pause(bell, 2 if watcher.ceph else 3600)


class Images:
    """The images of all pools."""

    def __init__(self, watcher: Watcher, cluster: Any) -> None:
        self.watcher, self.cluster = watcher, cluster
        self.names: set[str] | None = None
        self.known: dict[str, tuple[str, int]] = {}  # pool/name -> ID and version of its header
        self.details: dict[str, dict[str, Any]] = {}  # pool/name -> ID, size and parent
        self.trash: dict[str, dict[str, bytes]] | None = None  # Ceph's records, by pool

    def watch(self, bell: threading.Event) -> None:
        """Look as often as somebody watches, but never spend much time with it."""
        while self.watcher.cluster:
            before = time.thread_time()
            there = {pool: rbd.RBD().list(context) for pool, context in self.pools()}
            names = {f"{pool}/{name}" for pool, found in there.items() for name in found}
            if names != self.names:
                self.names = names
                self.known = {name: one for name, one in self.known.items() if name in names}
                self.details = {name: one for name, one in self.details.items() if name in names}
                self.watcher.say(disks=sorted(names))
            told = dict(self.details)
            for pool, context in self.pools():
                for name in there.get(pool, ()):
                    with suppress(rbd.Error):
                        self.look(context, pool, name)
            if fresh := {name: one for name, one in self.details.items() if one != told.get(name)}:
                self.watcher.say(details=fresh)
            # The other news must go on, also for a key that may not read a pool's trash.
            with suppress(rados.Error, rbd.Error):
                self.look_at_trash()
            pause(bell, max((time.thread_time() - before) * REST, self.watcher.every))

    def pools(self) -> Iterator[tuple[str, Any]]:
        """Yield the pools, each with its connection."""
        for pool in our_pools(self.cluster):
            with self.cluster.open_ioctx(pool) as context:
                yield pool, context

    def look(self, context: Any, pool: str, name: str) -> None:
        """Report the snapshots of an image, and whether it is a copy, if its header has changed."""
        full = f"{pool}/{name}"
        if full in self.known:
            identity, version = self.known[full]
            if self.version(context, identity) == version:
                return
        with read_only_image(rbd, context, name) as image:
            identity = image.id()
            version = self.version(context, identity)
            there = {one["name"] for one in image.list_snaps()}
            texts = {key.removeprefix(DESCRIPTION): text for key, text in image.metadata_list()}
            copy = bool(image.features() & NON_PRIMARY)
            self.details[full] = {"id": identity, "size": image.size(), "parent": parent_of(image)}
        # A snapshot that somebody has deleted with rbd has left its description.
        found = {key: text for key, text in texts.items() if key in there}
        if found or copy or full in self.known:
            self.watcher.say(snapshots={full: found}, copies={full: texts.get(MIRROR, "{}") if copy else None})
        self.known[full] = identity, version

    def look_at_trash(self) -> None:
        """Report the trash of all pools, if it has changed."""
        records = {pool: trash_keys(context) for pool, context in self.pools()}
        if records == self.trash:
            return
        found = []
        for pool, context in self.pools():
            for entry in trash_of(context, pool):
                parent = ""
                with suppress(rbd.Error), read_only_image(rbd, context, None, image_id=entry["id"]) as image:
                    parent = parent_of(image)
                found.append({**entry, "parent": parent})
        self.watcher.say(trash=found)
        self.trash = records

    def version(self, context: Any, identity: str) -> int:
        """Return the version of an image's header."""
        context.stat(f"rbd_header.{identity}")
        return int(context.get_last_version())


def parent_of(image: Any) -> str:
    """Return the image of which an open one is a clone, as pool/name; empty if there is none."""
    try:
        spec = image.get_parent_image_spec()
    except rbd.Error:
        return ""
    return f"{spec['pool_name']}/{spec['image_name']}"
