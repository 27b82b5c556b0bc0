# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move a disk of a VM that is off to another pool; within Ceph, with its snapshots.

Private to the collection.
"""

from __future__ import annotations

import re

from ansible_collections.cairn.hci.plugins.module_utils.operations.claims import confirm
from ansible_collections.cairn.hci.plugins.module_utils.pools.copying import filled
from ansible_collections.cairn.hci.plugins.module_utils.pools.names import DEFINITION, RECORD, UNFINISHED, split
from ansible_collections.cairn.hci.plugins.module_utils.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.transfer.definition import (
    DiskMove,
    discard_image,
    keeps_snapshots,
)


class Copy(DiskMove):
    """The move of a disk between pools."""

    def run(self) -> None:
        """Copy under another name, which the VM can't have, then change the definition."""
        pool, name = split(self.new)
        with self.storage.volume(self.old) as image:
            # A VM that starts meanwhile can't write to the old disk, and waits.
            image.lock()
            # The VM may have run since an earlier attempt.
            for left in (name + UNFINISHED, *([name] if self.begun() else [])):
                discard_image(self.storage, f"{pool}/{left}")
            if keeps_snapshots(self.storage, self.old, self.new):
                self.check_room()
                self.storage[pool].copy_from(image, name + UNFINISHED)
                self.put_marks(name + UNFINISHED)
                self.check_still_off()
                self.storage[pool].rename(name + UNFINISHED, name)
            else:
                with (
                    image.pool.qemu_image(image.name) as source,
                    filled(self.storage[pool], name, source, self.marks()),
                ):
                    self.check_still_off()
            self.define()
        self.correct_records()
        self.finish()

    def check_still_off(self) -> None:
        """Raise ResourceError if the VM was started while its disk was copied."""
        confirm(self.vm.name)
        if self.finder.get(self.vm.name).node is not None:
            raise ResourceError(
                f"{self.vm.name} was started while its disk {self.disk['name']} was copied, so the disk stays where it "
                "was; run this again to move it while the VM runs."
            )

    def correct_records(self) -> None:
        """Write the disk's new place into the records of the VM's snapshots, which the image of its first disk has."""
        first = self.new if self.vm.images[0] == self.old else self.vm.images[0]
        with self.storage.volume(first) as image:
            for key, value in image.notes().items():
                if key.startswith((RECORD, DEFINITION)) and self.old in value:
                    image.set_note(key, re.sub(f"(?<=['\"]){re.escape(self.old)}(?=['\"])", self.new, value))
