# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The installation of a server that runs from memory.

Private to the collection.
"""

from __future__ import annotations

import fcntl
import json
import re
from contextlib import suppress
from pathlib import Path

from ...base.resource import Change, Object, Resource, ResourceError
from ...engines.disk import block_device
from ...engines.disk.content import looks_empty
from ...engines.node.system import INSTALLER, ROOT, read_text
from . import layout, write

# What was begun or done since this boot: the hostname and the disks.
PROGRESS = Path("/run/cairn-installation.json")


def _partition_names(kernel: str) -> list[str]:
    events = sorted(Path("/sys/class/block", kernel).glob(f"{kernel}*/uevent"))
    return [
        found[1] if (found := re.search(r"^PARTNAME=(.*)$", read_text(one), re.MULTILINE)) else "" for one in events
    ]


def _system_disk(path: str, claims: dict[str, str], begun: list[str]) -> Object:
    """Describe a disk for the system. `claims` has the variable that gives a disk to Ceph, by the kernel's name."""
    kernel = block_device.kernel_name(path)
    if kernel is None:
        raise ResourceError(f"{path} is not a block device on this node; correct installer_disks.")
    head, names = b"", _partition_names(kernel)
    with suppress(OSError), open(path, "rb") as file:
        head = file.read(layout.MIB)
    return block_device.describe(path) | {
        "whole": block_device.whole(kernel, ""),
        "blank": looks_empty(Path(path)),
        "names": names,
        "ours": layout.is_unfinished(head, names) or (kernel in begun and tuple(names) == layout.PARTITIONS),
        "claimed": claims.get(kernel),
    }


class Installations(Resource):
    """The system on a server's disks. One that runs from them is left alone."""

    plural = "installations"

    def __init__(self, params: Object) -> None:
        """Start without knowing any disk."""
        super().__init__(params)
        self.disks: list[Object] = []
        self.lock = (ROOT / INSTALLER).open("rb") if (ROOT / INSTALLER).exists() else None

    def open(self) -> None:
        """Wait for the module of an interrupted run, which carries on without its controller."""
        if len(self.wanted) > 1:
            raise ResourceError("installations: a server has only one system; list one.")
        if self.lock:
            fcntl.flock(self.lock, fcntl.LOCK_EX)

    def close(self) -> None:
        """Release the lock."""
        if self.lock:
            self.lock.close()

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return where the system runs from and, if from memory, to which disks it has been copied."""
        return {item["name"]: self._state(item) if self.lock else {"runs_from": "disk"} for item in wanted or []}

    def _state(self, item: Object) -> Object:
        progress = json.loads(read_text(PROGRESS) or "{}")
        claims = {
            kernel: variable
            for variable in ("ceph_osd_db_devices", "ceph_osd_devices")
            for kernel in block_device.matching_devices(self.params[variable.removeprefix("ceph_")], variable)
        }
        paths = item["disks"] or []
        self.disks = [_system_disk(path, claims, progress.get("kernels", [])) for path in paths]
        done = progress == self._progress(item, done=True)
        return {"runs_from": "memory", "disks": paths if done else None}

    def _progress(self, item: Object, *, done: bool) -> Object:
        return {"name": item["name"], "kernels": [disk["kernel"] for disk in self.disks], "done": done}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Return the copy to the disks, unless the system runs from a disk or has been copied since this boot."""
        if current is None or current["runs_from"] == "disk" or current["disks"]:
            return []
        if refusals := layout.installation_refusals(wanted["name"], self.disks, self.params["wipe"]):
            raise ResourceError("\n".join(refusals))
        return [Change("disks", None, wanted["disks"], "install")]

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Copy the system."""
        PROGRESS.write_text(json.dumps(self._progress(wanted, done=False)), encoding="utf-8")
        try:
            write.write_system(wanted["name"], self.disks)
        except OSError as error:
            raise ResourceError(f"The system can't be written to {', '.join(wanted['disks'])}: {error}.") from error
        PROGRESS.write_text(json.dumps(self._progress(wanted, done=True)), encoding="utf-8")
