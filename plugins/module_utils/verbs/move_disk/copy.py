# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move a disk of a VM that is off to another pool; within Ceph, with its snapshots.

Private to the collection.
"""

from __future__ import annotations

from ...base.resource import ResourceError
from ...cluster.operations.claims import confirm
from ...engines.pools.copying import BUSY_SECONDS, filled, unfinished
from ...engines.pools.names import split
from .definition import DiskMove, decide, keeps_snapshots


class Copy(DiskMove):
    """The move of a disk between pools."""

    def copy(self) -> None:
        """Copy under another name, which the VM can't have, then change the definition."""
        pool, name = split(self.new)
        with self.storage.volume(self.old) as image:
            # A VM that starts meanwhile can't write to the old disk, and waits.
            image.lock()
            if keeps_snapshots(self.storage, self.old, self.new):
                self.storage[pool].clear_unfinished(name, BUSY_SECONDS)
                self.check_room(self.used())
                with unfinished(self.storage[pool], name, image) as new:
                    self.put_marks(new)
                    self.check_still_off()
            else:
                with (
                    image.pool.qemu_image(image.name) as source,
                    filled(self.storage[pool], name, source, self.marks),
                ):
                    self.check_still_off()
            decide(self.finder, self.vm, self.note)

    def check_still_off(self) -> None:
        """Raise ResourceError if the VM was started while its disk was copied."""
        confirm(self.vm.name)
        if self.finder.get(self.vm.name).node is not None:
            raise ResourceError(
                f"{self.vm.name} was started while its disk {self.disk['name']} was copied, so the disk stays where it "
                "was; run this again to move it while the VM runs."
            )
