# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The memory of a guest in a file of its node, on its way to a pool or back. libvirt only saves to files.

Everything goes through libvirt, so any node can do this for any other. Callers turn libvirt's errors into sentences.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from typing import Any
from xml.etree import ElementTree as ET

from ...base.resource import ResourceError
from ...base.units import MIB, human
from .connection import binding

# A file there is called VM.BYTES, so that all know how large it may get.
FOLDER, POOL = "/var/lib/cairn/memory", "cairn-memory"
# What the files leave free. A monitor or etcd on the same file system stops when that is full.
SPARE_BYTES = 1024 * MIB
# An older libvirt takes no more in one message.
PIECE = MIB // 4 - 1024


@dataclass(frozen=True)
class SavedMemory:
    """One file, as a volume of libvirt."""

    connection: Any
    file: Any

    def save(self, domain: Any) -> None:
        """Write the memory and the devices of a paused guest. Until it is resumed, QEMU must not write to its disks."""
        root = ET.Element("domainsnapshot")
        ET.SubElement(root, "memory", snapshot="external", file=self.file.path())
        disks = ET.SubElement(root, "disks")
        for target in ET.fromstring(domain.XMLDesc()).iterfind("devices/disk/target"):
            ET.SubElement(disks, "disk", name=target.attrib["dev"], snapshot="no")
        domain.snapshotCreateXML(ET.tostring(root, "unicode"), binding().VIR_DOMAIN_SNAPSHOT_CREATE_NO_METADATA)

    def restore(self) -> None:
        """Start the guest where it was."""
        self.connection.restoreFlags(self.file.path(), None, binding().VIR_DOMAIN_SAVE_RUNNING)

    def size(self) -> int:
        """Return its length."""
        return int(self.file.infoFlags(binding().VIR_STORAGE_VOL_GET_PHYSICAL)[2])

    @contextmanager
    def _stream(self) -> Iterator[Any]:
        stream = self.connection.newStream()
        try:
            yield stream
            stream.finish()
        except BaseException:
            with suppress(binding().libvirtError):
                stream.abort()
            raise

    def read(self, block: int) -> Iterator[bytes]:
        """Yield its content in blocks of this size, and then the rest."""
        with self._stream() as stream:
            self.file.download(stream, 0, 0)
            data = bytearray()
            while piece := stream.recv(min(PIECE, block - len(data))):
                data += piece
                if len(data) == block:
                    yield bytes(data)
                    data.clear()
            if data:
                yield bytes(data)

    def write(self, blocks: Iterable[bytes]) -> None:
        """Fill it."""
        with self._stream() as stream:
            self.file.upload(stream, 0, 0)
            for block in blocks:
                at = 0
                while at < len(block):
                    at += stream.send(block[at : at + PIECE])


def _pool(connection: Any) -> Any:
    """Return the folder as a storage pool, which lasts until the node reboots."""
    target = f"<target><path>{FOLDER}</path><permissions><mode>0711</mode></permissions></target>"
    # It may exist. Any other failure shows in the next line.
    with suppress(binding().libvirtError):
        flags = binding().VIR_STORAGE_POOL_CREATE_WITH_BUILD
        connection.storagePoolCreateXML(f"<pool type='dir'><name>{POOL}</name>{target}</pool>", flags)
    return connection.storagePoolLookupByName(POOL)


def discard(connection: Any, vm: str) -> None:
    """Delete the file of a VM, if the node has one."""
    for file in _pool(connection).listAllVolumes():
        if file.name().rpartition(".")[0] == vm:
            file.delete()


def _refuse_overfill(pool: Any, vm: str) -> None:
    """Raise ResourceError unless all files have room to be completed."""
    # It is refused while another file is being created, which then is followed by this, too.
    with suppress(binding().libvirtError):
        pool.refresh()
    need = 0
    for file in pool.listAllVolumes():
        with suppress(binding().libvirtError, ValueError):
            need += max(int(file.name().rpartition(".")[2]) - file.info()[2], 0)
    if need > (free := pool.info()[3]) - SPARE_BYTES:
        raise ResourceError(
            f"The memory of {vm} passes through {FOLDER} on its node, which needs {human(need + SPARE_BYTES)} there "
            f"and has {human(free)} free; make room, or take one VM at a time."
        )


@contextmanager
def saved_memory(connection: Any, vm: str, size: int) -> Iterator[SavedMemory]:
    """Yield an empty file with room for `size` bytes, and delete it afterwards."""
    discard(connection, vm)
    pool, root = _pool(connection), ET.fromstring("<volume><name/><capacity>0</capacity><target/></volume>")
    root[0].text = f"{vm}.{size}"
    ET.SubElement(ET.SubElement(root[2], "permissions"), "mode").text = "0600"
    file = pool.createXML(ET.tostring(root, "unicode"))
    try:
        _refuse_overfill(pool, vm)
        yield SavedMemory(connection, file)
    finally:
        with suppress(binding().libvirtError):
            discard(connection, vm)
