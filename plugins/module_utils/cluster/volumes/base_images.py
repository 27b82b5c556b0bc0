# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The images of a cluster without Ceph, as a resource: qcow2 files on the nodes that need them.

One node imports an image. The others copy it from a node that has it, through libvirt, which they already trust. So the
source is needed only once, as with Ceph.

Private to the collection.
"""

from __future__ import annotations

import fcntl
import os
import shutil
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from typing import Any, BinaryIO

from ...base.resource import Change, Object, Resource, ResourceError
from ...base.units import MIB, human
from ...engines.image.source import Source, check_source, qemu_img
from ...engines.libvirt.connection import binding, connect_to, explained
from ...engines.pools.copying import convert, measure
from ...engines.pools.names import IMAGE_FILES, UNFINISHED, check_name
from ...engines.pools.pool import QemuImage

# libvirt only sends the files of a folder that it knows as a storage pool. This one lasts until the node reboots.
POOL = "cairn-images"
# What an image leaves free. etcd is on the same file system, and stops when that is full.
SPARE_BYTES = 512 * MIB


def names_here() -> list[str]:
    """Return the images that this node has."""
    return sorted(path.name for path in Path(IMAGE_FILES).glob("*") if not path.name.endswith(UNFINISHED))


def sizes_here() -> dict[str, int]:
    """Return the bytes that each takes."""
    found = {}
    for name in names_here():
        with suppress(FileNotFoundError):
            found[name] = Path(IMAGE_FILES, name).stat().st_size
    return found


def refuse_overfill(name: str, need: int) -> None:
    """Raise ResourceError if an image doesn't fit."""
    if need > (free := shutil.disk_usage(IMAGE_FILES).free) - SPARE_BYTES:
        raise ResourceError(
            f"The image {name} takes {human(need)}, but {IMAGE_FILES} has only {human(free)} free, of which "
            f"{human(SPARE_BYTES)} must stay; delete images that trash.yml lists."
        )


@contextmanager
def new_file(name: str) -> Iterator[Path | None]:
    """Yield where to write an image, which gets its name at the end; None if another process has made it meanwhile."""
    path, unfinished = Path(IMAGE_FILES, name), Path(IMAGE_FILES, name + UNFINISHED)
    path.parent.mkdir(parents=True, exist_ok=True)
    path.parent.chmod(0o711)  # libvirt gives QEMU the files that are in drives.
    folder = os.open(path.parent, os.O_RDONLY)
    try:
        fcntl.flock(folder, fcntl.LOCK_EX)
        if path.exists():
            yield None
            return
        for left in path.parent.glob(f"*{UNFINISHED}"):
            left.unlink()
        unfinished.touch(0o600)
        yield unfinished
        with unfinished.open("rb") as file:
            os.fsync(file.fileno())
        unfinished.replace(path)
    except OSError as error:
        raise ResourceError(f"{path}: {error.strerror}.") from error
    finally:
        unfinished.unlink(missing_ok=True)
        os.close(folder)


def add(name: str, source: QemuImage, check: Callable[[], None] = lambda: None) -> None:
    """Give this node an image that QEMU can read, unless it has one of this name. `check` comes before it gets that."""
    with new_file(name) as path:
        if path:
            size, data = measure(source)
            refuse_overfill(name, data)
            qemu_img("create", "-q", "-f", "qcow2", str(path), str(size))
            convert(source, QemuImage(str(path), "qcow2"), f"Importing {name}")
            check()


def offered(connection: Any, name: str) -> Any:
    """Return an image of a node as a volume of its libvirt. Raise libvirt's error if the node lacks it."""
    xml = f"<pool type='dir'><name>{POOL}</name><target><path>{IMAGE_FILES}</path></target></pool>"
    # It may exist. Any other failure shows in the next line.
    with suppress(binding().libvirtError):
        connection.storagePoolCreateXML(xml)
    pool = connection.storagePoolLookupByName(POOL)
    pool.refresh()
    return pool.storageVolLookupByName(name)


def find(connection: Any, name: str) -> Any:
    """Return the same; None if the node lacks it."""
    libvirt = binding()
    try:
        return offered(connection, name)
    except libvirt.libvirtError as error:
        if error.get_error_code() not in (libvirt.VIR_ERR_NO_STORAGE_POOL, libvirt.VIR_ERR_NO_STORAGE_VOL):
            raise
    return None


def download(node: str, name: str, file: BinaryIO) -> None:
    """Copy an image from another node."""
    with closing(connect_to(node)) as connection, explained(node):
        volume, stream = offered(connection, name), connection.newStream()
        length = volume.infoFlags(binding().VIR_STORAGE_VOL_GET_PHYSICAL)[2]
        refuse_overfill(name, length)
        volume.download(stream, 0, 0)
        stream.recvAll(lambda _stream, data, _opaque: file.write(data), None)
        stream.finish()
    if file.tell() != length:
        raise ResourceError(f"{node} has sent only {human(file.tell())} of {human(length)}.")


class NodeImages(Resource):
    """The images of this node. The name of each tells its content, so none ever changes."""

    plural = "images"

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the images that exist."""
        return {name: {"name": name} for name in names_here()}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Get an image that is missing."""
        check_name(IMAGE_FILES, wanted["name"])
        if wanted["source"]:
            check_source(f"Image {wanted['name']}", wanted["source"], wanted["checksum"])
        return [] if current else [Change("name", None, wanted["name"], "create")]

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Import one image, or copy it."""
        if wanted["source"]:
            with closing(Source(wanted, self.params["tmp_dir"], self.params["import_timeout"])) as source:
                add(wanted["name"], QemuImage(source.path, source.format))
            return
        with new_file(wanted["name"]) as path:
            if path:
                self.copy(wanted, path)

    def copy(self, wanted: Object, path: Path) -> None:
        """Write an image from the first node that can send it."""
        reasons = []
        for node in (node for node in wanted["nodes"] if node != os.uname().nodename):
            try:
                with path.open("wb") as file:
                    download(node, wanted["name"], file)
                return
            except ResourceError as error:
                reasons.append(str(error))
        why = "".join(f" {reason}" for reason in dict.fromkeys(reasons))
        raise ResourceError(f"This node can't get the image {wanted['name']} from another one; run site.yml.{why}")
