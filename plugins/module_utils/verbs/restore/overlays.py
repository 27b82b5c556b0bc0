# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The disks for the test of a backup in a cluster without a pool that restores instantly: files on this node.

Each is an overlay on the disk in the backup, so the test reads only what the guest does, and takes no room in a pool.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import os
import shutil
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from pathlib import Path
from xml.etree import ElementTree as ET

from ...base.command import output
from ...cluster.volumes.base_images import SPARE_BYTES
from ...engines.image.source import qemu_img
from ...engines.libvirt.elements import child, drop_children
from .copied import ServedDisk
from .disk_file import mounted
from .isolated import Copy

FOLDER = Path("/var/lib/cairn/proof")
# Debian's QEMU runs in it. Nobody else may read the disks.
GROUP = "libvirt-qemu"


def tidy() -> None:
    """Remove the files of a test, also of one that was killed."""
    for name in os.listdir(FOLDER) if FOLDER.exists() else ():
        output("umount", "--lazy", str(FOLDER / name))
    shutil.rmtree(FOLDER, ignore_errors=True)


def has_room() -> bool:
    """Whether the guest of a test may go on writing to its overlays."""
    with suppress(FileNotFoundError):
        return shutil.disk_usage(FOLDER).free > 2 * SPARE_BYTES
    return True


def put_file(element: ET.Element, file: Path, backing: Path | None = None) -> None:
    """Let a disk or the variables of a domain use a file: a raw one, or an overlay."""
    drop_children(element, "source", "backingStore")
    element.set("type", "file")
    child(element, "source", file=str(file))
    if backing:
        child(element, "driver", type="qcow2", cache="unsafe").attrib.pop("io", None)
        below = child(element, "backingStore", type="file")
        child(below, "format", type="raw")
        child(child(below, "source", file=str(backing)), "seclabel", model="dac", relabel="no")
        child(below, "backingStore")


class Overlays:
    """The files of one test."""

    def __init__(self, stack: ExitStack) -> None:
        """The backup stays mounted until `stack` closes."""
        self.stack = stack

    def copy(self, name: str, data: bytes) -> Copy:
        """Make a file with a small volume."""
        (FOLDER / name).write_bytes(data)
        return partial(put_file, file=FOLDER / name)

    def overlay(self, name: str, disk: ServedDisk) -> Copy:
        """Make a file that reads like a disk of a backup, and takes what is written."""
        file, backing = FOLDER / f"{name}.qcow2", self.stack.enter_context(mounted(disk, FOLDER))
        qemu_img("create", "-q", "-f", "qcow2", "-F", "raw", "-u", "-b", str(backing), str(file), str(disk.size))
        return partial(put_file, file=file, backing=backing)


@contextmanager
def overlays() -> Iterator[Overlays]:
    """Yield the files of a test; nothing remains of them."""
    with ExitStack() as stack:
        stack.callback(tidy)
        FOLDER.mkdir(mode=0o710, parents=True)
        shutil.chown(FOLDER, group=GROUP)
        yield Overlays(stack)
