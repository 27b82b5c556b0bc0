# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make the copies of a VM's disks usable, all as of the same moment.

Private to the collection.
"""

from __future__ import annotations

import json
import struct
from contextlib import ExitStack
from typing import Any

from ...base.command import wait
from ...base.resource import Object, ResourceError
from ...cluster.operations import identities
from ...cluster.sites.record import NON_PRIMARY, RECORD, Held, put_json, record_text
from ...cluster.vms import registry
from ...engines.ceph.connection import read_omap
from ...engines.pools.ceph.read import Pools, open_image
from ...engines.pools.ceph.trash import move_to_trash
from ...engines.pools.ceph.volume import go_back
from ...engines.pools.names import DEFINITION, ROLLED_BACK
from ...engines.store.ceph import CephStore
from ..snapshot.take import utc_time
from .point import has_demotion, is_given, last_transfer, newest_copy, snapshots, transfers

# The notes of promotions that have begun, by VM.
NOTES = "cairn.promotions"


class Promotion:
    """The disks of one VM. If it is interrupted, the next one goes on: the records are written last."""

    def __init__(self, pools: Pools, settings: Object, disks: list[Held]) -> None:
        """Take the disks as they are here."""
        self.pools = pools
        self.pool = settings["pool"]
        self.site = settings["site"]
        self.disks, self.vm = disks, disks[0].vm
        self.term = max(disk.term for disk in disks)
        self.names = next((list(disk.images) for disk in disks if disk.images), [])
        self.missing = sorted(set(self.names) - {disk.image for disk in disks})

    def open(self, name: str, *, read_only: bool = False) -> Any:
        """Open a disk."""
        return open_image(self.pools, f"{self.pool}/{name}", read_only=read_only)

    def look(self, *, forced: bool = False) -> Object:
        """Return the newest `point` and its `disks`, and whether the copies may be `uneven`: of different age.

        The copies of disks that were added `later` are of no use with that point.
        Once a disk is promoted, Ceph forgets what has arrived. So a promotion notes this before it begins.
        """
        note = read_omap(self.pools[self.pool], NOTES).get(self.vm)
        if note and not all(disk.copy for disk in self.disks):
            return {"uneven": forced, "disks": self.names, "later": [], **json.loads(note)}
        with ExitStack() as stack:
            there = [name for name in self.names if name not in self.missing]
            images = {name: stack.enter_context(self.open(name, read_only=True)) for name in there}
            ended = any(all(map(end, images.values())) for end in (has_demotion, is_given))
            whole = ended and images and not self.missing
            point, disks = newest_copy(self.names, images)
        later = [disk.image for disk in self.disks if disk.copy and disk.image not in disks]
        return {"point": point, "disks": disks, "later": later, "uneven": forced and not whole}

    def has_arrived(self, there: list[Held]) -> bool:
        """Whether the copies have all that the other cluster wrote. Ceph accepts any demotion, also an old one."""
        theirs = max((disk.term for disk in there if disk.site not in {"", self.site}), default=-1)
        if theirs < self.term:
            # It never took the VM.
            return True
        for disk in self.disks:
            if disk.copy and disk.image in self.names:
                with self.open(disk.image, read_only=True) as image:
                    if disk.term < theirs or not has_demotion(image):
                        return False
        return not self.missing

    def run(self, *, forced: bool, seconds: float) -> None:
        """Promote all disks. `forced`: the other cluster is lost, so the disks may be of different age."""
        note = self.look(forced=forced)
        point, uneven = note["point"], note["uneven"]
        if uneven and point is None:
            raise ResourceError(
                f"{self.vm} has no complete copy here{f' ({self.missing[0]} is missing)' if self.missing else ''}; "
                "restore it from a backup."
            )
        put_json(self.pools[self.pool], NOTES, {self.vm: note}, set())
        names = note["disks"] if uneven else self.names
        for disk in self.disks:
            if uneven and disk.image in note["later"]:
                discard_disk(self.pools, self.pool, disk.image)
        for name in names:
            with self.open(name) as image:
                if not image.mirror_image_get_info()["primary"]:
                    self.promote(image, name, forced=forced, seconds=seconds)
                if uneven:
                    remove_newer(image, str(point))
                    go_back(self.pools.rbd, image, str(point))
                # The map of changes is rbd-mirror's work, which a backup from before the VM has left can't rely on.
                image.metadata_set(ROLLED_BACK, utc_time())
        self.register(point, note["disks"][0])
        # A lost cluster may have raised the term without having copied that yet.
        text = record_text(self.vm, self.site, self.term + (2 if forced else 1), names)
        # The first disk last: only then is the VM this cluster's.
        for name in reversed(names):
            with self.open(name) as image:
                image.metadata_set(RECORD, text)
        put_json(self.pools[self.pool], NOTES, {}, {self.vm})

    def register(self, point: str | None, first: str) -> None:
        """Register the VM as the other cluster defined it, with UUID and identity, unless this one knows it."""
        with self.open(first, read_only=True) as image:
            notes, store = dict(image.metadata_list()), CephStore(self.pools[self.pool])
        identities.keep(store, {self.vm: identities.earlier(self.vm, identities.noted(self.vm, notes))})
        if (text := notes.get(f"{DEFINITION}{point}")) and self.vm not in registry.read(store)[0]:
            registry.write_definitions(store, {self.vm: text}, [])

    def promote(self, image: Any, name: str, *, forced: bool, seconds: float) -> None:
        """Promote a disk. Without force, Ceph refuses while it is not demoted, or still being written to."""
        rbd = self.pools.rbd

        def done() -> bool:
            try:
                image.mirror_image_promote(forced)
            except rbd.ImageBusy:
                return False
            return True

        if not wait(done, seconds):
            raise ResourceError(f"{name} has not arrived in full within {seconds:g} s; run this again.")


def discard_disk(pools: Pools, pool: str, name: str) -> None:
    """Move a mirrored disk to the trash, even one whose first copy is incomplete.

    Ceph can neither promote, rename nor remove such a copy while it has the snapshot of that transfer, which it only
    gives up when it is writable. No call of librbd makes it so; this is what a promotion does to the image's header.
    """
    with open_image(pools, f"{pool}/{name}") as image:
        if not last_transfer(image) and transfers(image):
            pools[pool].execute(f"rbd_header.{image.id()}", "rbd", "set_features", struct.pack("<QQ", 0, NON_PRIMARY))
    with open_image(pools, f"{pool}/{name}") as image:
        for entry in [] if last_transfer(image) else transfers(image):
            image.remove_snap_by_id(entry["id"])
        image.mirror_image_disable(True)
    with pools.explained(f"{pool}/{name}"):
        move_to_trash(pools, pool, name)


def remove_newer(image: Any, point: str) -> None:
    """Remove the snapshots after a point: their data has not arrived in full, or not on all disks."""
    there = snapshots(image)
    for name, number in there.items():
        if number > there[point]:
            image.remove_snap(name)
