# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy the disks in an XVA into new volumes, from a file or from a pool.

An XVA can only be read from its beginning, so the images can't be used before they are complete. In return, it needs
no room on the node.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterator, Mapping
from contextlib import ExitStack, closing
from functools import partial

from ...base.resource import Object, ResourceError
from ...engines.image.format import in_sectors
from ...engines.image.xapi_vm import PoolVm
from ...engines.image.xva import open_xva
from ...engines.pools.copying import unfinished
from ...engines.pools.pool import Volume
from ...engines.pools.storage import Storage
from ...engines.pools.writes import write_all

Block = tuple[str, int, bytes]
# A pool doesn't say exactly how much data a disk has, so the room here is checked again after this many bytes.
STRETCH = 1024**3


def read_blocks(disks: list[Object], xapi: Object | None) -> Generator[Block, None, None]:
    """Yield UUID, offset and bytes of the data in disks that come from one file, or from the VM `xapi`."""
    sizes, paths = {disk["export"]: disk["length"] for disk in disks}, {disk.get("path") for disk in disks}
    if xapi:
        yield from PoolVm(xapi).blocks(sizes)
        return
    if len(paths) > 1 or not (path := paths.pop()):
        raise ResourceError("disks: those in the format xva need the same path, or the option xapi.")
    try:
        with open_xva(path) as archive:
            yield from archive.disks(sizes)
    except ResourceError as error:
        raise ResourceError(f"{path} {error}.") from error
    except OSError as error:
        raise ResourceError(f"{path} can't be read: {error.strerror}.") from error


class XvaCopy:
    """The images of one machine. Each has a temporary name until all are complete."""

    def __init__(self, storage: Storage, machine: str, disks: list[Object]) -> None:
        """`disks` have the options of the module rbd_import, and the `metadata` for their images."""
        self.storage, self.machine = storage, machine
        self.disks = {disk["export"]: disk for disk in disks}

    def run(self, xapi: Object | None) -> None:
        """Create the images. If that fails, nothing is left of those that aren't complete."""
        with ExitStack() as opened, ExitStack() as naming:
            try:
                images = {uuid: self.begin(disk, naming, opened) for uuid, disk in self.disks.items()}
                with closing(self.blocks(xapi)) as blocks:
                    write_all(self.writes(blocks, images))
                for image in images.values():
                    image.flush()
            except BaseException:
                opened.close()  # No open image can be removed.
                raise
            # While they are open, no other run takes them for leftovers. A block device is only renamed when closed.
            if any(image.pool.can.disk_type == "block" for image in images.values()):
                opened.close()

    def blocks(self, xapi: Object | None) -> Generator[Block, None, None]:
        """Yield the data of all disks."""
        return read_blocks(list(self.disks.values()), xapi)

    def begin(self, disk: Object, naming: ExitStack, opened: ExitStack) -> Volume:
        """Return a new, open image, in place of what an interrupted run has left."""
        pool = self.storage[disk["pool"]]
        new = naming.enter_context(unfinished(pool, disk["name"], in_sectors(disk["length"])))
        image = opened.enter_context(pool.open(new))
        image.set_notes(disk["metadata"])
        return image

    def writes(self, blocks: Iterator[Block], images: Mapping[str, Volume]) -> Iterator[Callable[[], None]]:
        """Yield each write. Raise ResourceError before a pool gets too full."""
        written = 0
        for uuid, offset, data in blocks:
            if (written := written + len(data)) > STRETCH:
                disk, written = self.disks[uuid], 0
                need = min(STRETCH, disk["length"] - offset)
                self.storage[disk["pool"]].refuse_overfill(need, f"The next part of importing {self.machine}")
            yield partial(images[uuid].write, offset, data)
