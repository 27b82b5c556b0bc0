# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A qcow2 file as a volume, with its snapshots inside. While a VM has it, only that VM's QEMU may change it.

Private to the collection.
"""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any

from ....base.basics import libvirt
from ....base.resource import Object, ResourceError, import_library
from ..pool import UNREACHABLE
from ..qemu import QemuVolume
from . import files

if TYPE_CHECKING:
    from .pool import DirectoryPool

# To change the tables of a large image, or to delete it.
WORK_SECONDS = 3600
SECTOR = 512


class DirectoryVolume(QemuVolume):
    """An open volume."""

    pool: DirectoryPool

    def __init__(self, pool: DirectoryPool, name: str, *, snapshot: str | None, read_only: bool, domain: Any) -> None:
        """`domain` runs the VM whose disk it is."""
        super().__init__(pool, name, snapshot=snapshot, read_only=read_only)
        self.file, self.domain = pool.place(name), domain

    def _info(self) -> Object:
        return dict(json.loads(self.pool.run("qemu-img", "info", "-U", "--output=json", "-f", "qcow2", self.file)))

    def _change(self, verb: str, *arguments: str) -> None:
        """Change the file with qemu-img, which refuses if anybody else has it."""
        self.close()
        image = "driver=qcow2,l2-cache-size=1G,file.filename=" + self.file.replace(",", ",,")
        words = (image, *arguments) if verb == "resize" else (*arguments, image)
        self.pool.run("qemu-img", verb, "--image-opts", *words, seconds=WORK_SECONDS)

    def _monitor(self, command: str, **arguments: str) -> Any:
        """Send a command to the VM's QEMU, and return its answer."""
        if self.domain is UNREACHABLE:
            raise ResourceError(f"Image {self.path}: the libvirt of the node where its VM runs does not answer.")
        binding = import_library("libvirt_qemu", "python3-libvirt")
        try:
            text = binding.qemuMonitorCommand(self.domain, json.dumps({"execute": command, "arguments": arguments}), 0)
        except libvirt.libvirtError as error:
            raise ResourceError(f"Image {self.path}: {error}") from error
        if "error" in (answer := json.loads(text)):
            raise ResourceError(f"Image {self.path}: {answer['error']['desc']}")
        return answer["return"]

    def _node(self) -> str | None:
        """Return what the VM's QEMU calls the file; None if no VM runs, or it doesn't have this disk."""
        drives = [] if self.domain is None else [one.get("inserted", {}) for one in self._monitor("query-block")]
        return next((str(one["node-name"]) for one in drives if one.get("file") == self.file), None)

    def size(self) -> int:
        """Return its virtual size, which is also that of its snapshots."""
        return int(self._info()["virtual-size"])

    def grow(self, size: int) -> None:
        """Resize it. Without the domain of a VM that has it, raise VolumeBusy."""
        size = -(-size // SECTOR) * SECTOR
        if size <= self.size():
            return
        if self._node() is None:
            self._change("resize", str(size))
            return
        try:
            self.domain.blockResize(self.file, size, libvirt.VIR_DOMAIN_BLOCK_RESIZE_BYTES)
        except libvirt.libvirtError as error:
            raise ResourceError(f"Image {self.path}: {error}") from error

    def users(self) -> list[str]:
        """QEMU's lock doesn't say whose it is."""
        return ["a VM or a tool of QEMU"] if self.pool.call(files.is_written, self.name) else []

    def lock(self) -> None:
        """QEMU lets no writer in while qemu-nbd has the file."""
        self.read_only = True
        self.export()

    def notes(self) -> dict[str, str]:
        """Return all notes."""
        return self.pool.notes(self.name, "", "")

    def set_note(self, key: str, text: str) -> None:
        """Write a note."""
        self.pool.call(files.set_note, self.name, key, text)

    def remove_note(self, key: str) -> None:
        """Remove a note."""
        self.pool.call(files.set_note, self.name, key, None)

    def snapshots(self) -> dict[str, int]:
        """QEMU gives a new snapshot the number after the highest."""
        return {one["name"]: int(one["id"]) for one in self._info().get("snapshots", [])}

    def take_snapshot(self, name: str) -> None:
        """Take a snapshot. qemu-img would take a second one of the same name."""
        if name in self.snapshots():
            raise ResourceError(f"Image {self.path} already has a snapshot {name}.")
        if node := self._node():
            self._monitor("blockdev-snapshot-internal-sync", device=node, name=name)
        else:
            self._change("snapshot", "-c", name)

    def remove_snapshot(self, name: str) -> None:
        """Remove a snapshot."""
        if node := self._node():
            self._monitor("blockdev-snapshot-delete-internal-sync", device=node, name=name)
        else:
            self._change("snapshot", "-d", name)

    def roll_back(self, name: str) -> None:
        """Go back by the ID, because qemu-img takes a name such as "2" for one."""
        if (identity := self.snapshots().get(name)) is None:
            raise ResourceError(f"Image {self.path} has no snapshot {name}.")
        self._change("snapshot", "-a", str(identity))
