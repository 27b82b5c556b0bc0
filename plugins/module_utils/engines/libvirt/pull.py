# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""libvirt's pull backup: QEMU serves the disks of a running domain by NBD, as they were at one moment.

Before the guest overwrites a block, QEMU copies it to a scratch file. libvirt's checkpoints refuse raw disks, so the
changes are recorded in bitmaps of our own. These are in QEMU's memory: a restart, migration or move of a disk ends
them, and so nothing can change a disk behind the back of a bitmap that exists.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import fcntl
import importlib
import json
import os
import uuid
from collections.abc import Collection, Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from typing import Any
from xml.etree import ElementTree as ET

from ...base.command import wait
from ...base.resource import Object, ResourceError
from ..pools.capabilities import DIRECT
from .connection import binding, connect, explained

# Each running domain has a folder there, which goes when it stops. AppArmor lets QEMU create a socket only in that.
DOMAINS = Path("/var/lib/libvirt/qemu")
# Begins the names of our files, bitmaps and exports.
OURS = "cairn-backup"
SOCKET = f"{OURS}.socket"
END_SECONDS = 30


def ask_qemu(domain: Any, command: str, arguments: Object | None = None) -> Any:
    """Run a command of QEMU's monitor, for what libvirt can't do."""
    text = json.dumps({"execute": command, "arguments": arguments or {}})
    answer = json.loads(importlib.import_module("libvirt_qemu").qemuMonitorCommand(domain, text, 0))
    if "error" in answer:
        raise ResourceError(f"domain {domain.name()}: {answer['error']['desc']}")
    return answer["return"]


def is_backed_up(domain: Any) -> bool:
    """Whether one of our backups is reading a running domain."""
    libvirt = binding()
    if domain.jobInfo()[0] == libvirt.VIR_DOMAIN_JOB_NONE:
        return False
    try:
        return f"/{SOCKET}" in domain.backupGetXMLDesc()
    except libvirt.libvirtError as error:
        if error.get_error_code() == libvirt.VIR_ERR_NO_DOMAIN_BACKUP:
            return False
        raise


def end_backup(domain: Any) -> None:
    """End our backup of a running domain, if there is one. libvirt neither migrates it nor resizes a disk meanwhile."""
    if is_backed_up(domain):
        # The backup itself may have been first.
        with suppress(binding().libvirtError):
            domain.abortJob()
        wait(lambda: not is_backed_up(domain), END_SECONDS, f"The backup of {domain.name()} does not end")


@contextmanager
def locked(folder: Path) -> Iterator[None]:
    """Show that a process looks after the backup of a domain. Raise BlockingIOError if another one does."""
    handle = os.open(folder, os.O_RDONLY)
    try:
        fcntl.flock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
        yield
    finally:
        os.close(handle)


def folder_of(domain: Any) -> Path:
    """Return the folder of a running domain."""
    for folder in DOMAINS.glob(f"domain-{domain.ID()}-*"):
        return folder
    raise ResourceError(f"{domain.name()} does not run on this node any more.")


def end_forgotten() -> list[str]:
    """End the backups whose process was killed, and return their domains. Their scratch files would grow for ever."""
    found = []
    for socket in DOMAINS.glob(f"domain-*/{SOCKET}"):
        with (
            suppress(BlockingIOError, FileNotFoundError),
            locked(socket.parent),
            explained(socket.parent.name),
            closing(connect("qemu:///system")) as connection,
        ):
            domain = connection.lookupByID(int(socket.parent.name.split("-")[1]))
            end_backup(domain)
            found.append(domain.name())
    return found


class PullBackup:
    """One backup of disks of a domain on this node. They are named by their targets, such as vda."""

    def __init__(self, domain: Any, targets: Collection[str], granularity: int) -> None:
        """End an interrupted backup. Changes are recorded in pieces of `granularity` bytes."""
        self.domain, self.granularity = domain, granularity
        end_backup(domain)
        self.socket = str(folder_of(domain) / SOCKET)
        disks = ET.fromstring(domain.XMLDesc()).iterfind("devices/disk")
        self.disks = {target.get("dev", ""): disk for disk in disks for target in disk.iterfind("target")}
        devices = [one for one in ask_qemu(domain, "query-block") if "inserted" in one]
        self.nodes = {target: self.node_of(target, devices) for target in targets}
        self.bitmaps = {target: f"{OURS}-{uuid.uuid4().hex}" for target in targets}

    def node_of(self, target: str, devices: list[Object]) -> str:
        """Return the node of QEMU's block layer through which all writes to a disk go."""
        aliases = {alias.get("name") for alias in self.disks[target].iterfind("alias")}
        for device in devices:
            if aliases & set(device.get("qdev", "").split("/")):
                return str(device["inserted"]["node-name"])
        raise ResourceError(f"{self.domain.name()}: QEMU has no disk {target}.")

    def change_bitmap(self, verb: str, target: str, name: str, **more: object) -> None:
        """Add or remove a bitmap of a disk."""
        ask_qemu(self.domain, f"block-dirty-bitmap-{verb}", {"node": self.nodes[target], "name": name, **more})

    def our_bitmaps(self, target: str) -> dict[str, Object]:
        """Return those that a disk has, by name."""
        nodes = ask_qemu(self.domain, "query-named-block-nodes", {"flat": True})
        found = (
            one for node in nodes if node["node-name"] == self.nodes[target] for one in node.get("dirty-bitmaps", ())
        )
        return {one["name"]: one for one in found if one.get("name", "").startswith(OURS)}

    def record(self) -> None:
        """Add the new bitmaps. They begin before the backup, so that the next one misses no write."""
        for target, name in self.bitmaps.items():
            self.change_bitmap("add", target, name, granularity=self.granularity)

    def is_direct(self, target: str) -> bool:
        """Whether what is written to a disk goes past the node's cache."""
        return any(driver.get("cache") in DIRECT for driver in self.disks[target].iterfind("driver"))

    def begin(self) -> None:
        """This is the moment of the backup, the same for all disks."""
        root = ET.Element("domainbackup", mode="pull")
        ET.SubElement(root, "server", transport="unix", socket=self.socket)
        disks = ET.SubElement(root, "disks")
        for target in self.disks:
            if target in self.nodes:
                scratch = Path(self.socket).with_name(f"{OURS}.{target}")
                scratch.unlink(missing_ok=True)
                disk = ET.SubElement(disks, "disk", name=target, backup="yes", type="file")
                ET.SubElement(disk, "scratch", file=str(scratch))
            else:
                ET.SubElement(disks, "disk", name=target, backup="no")
        self.domain.backupBegin(ET.tostring(root, "unicode"), None, 0)

    def serve_changes(self, target: str, since: str) -> str | None:
        """Serve a bitmap of what has changed on a disk since another one began; return its name, also the export's.

        Return None if the disk doesn't have the bitmap `since`, or if others write to it.
        """
        old = self.our_bitmaps(target).get(since)
        if not (old and old["recording"]) or self.disks[target].find("shareable") is not None:
            return None
        # Only a stopped bitmap can be served. The old one goes on, because this backup may fail.
        name, node = f"{OURS}-{uuid.uuid4().hex}", self.nodes[target]
        self.change_bitmap("add", target, name, granularity=self.granularity, disabled=True)
        ask_qemu(self.domain, "block-dirty-bitmap-merge", {"node": node, "target": name, "bitmaps": [since]})
        # libvirt's own export is named after the target, and has no room for a bitmap.
        scratch = ET.fromstring(self.domain.backupGetXMLDesc()).iterfind(f"disks/disk[@name='{target}']")
        view = f"libvirt-{next(scratch).get('index')}-format"
        export = {"type": "nbd", "id": name, "name": name, "node-name": view, "bitmaps": [{"node": node, "name": name}]}
        ask_qemu(self.domain, "block-export-add", export)
        return name

    def end(self, keep: Collection[str]) -> None:
        """End the backup, and remove all of our bitmaps except some."""
        end_backup(self.domain)
        for target in self.nodes:
            for name in self.our_bitmaps(target).keys() - set(keep):
                self.change_bitmap("remove", target, name)
