# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The processes of guests, as the kernel shows them. Nothing here can hang on a pool."""

from __future__ import annotations

import os
import re
from contextlib import suppress
from pathlib import Path

from .ceph_disks import DRIVER

PROC = Path("/proc")
# Where libvirt has the status of each guest, and the definitions of those that belong to this node.
STATUS = Path("/run/libvirt/qemu")
DEFINITIONS = Path("/etc/libvirt/qemu")
# Only a node with pools outside Ceph has this file.
POOLS = Path("/etc/cairn/pools.json")
# How the path of each volume outside Ceph begins; see engines/pools/places.py.
PLACES = ("/dev/cairn-", "/var/lib/cairn/pools/")
# The same for the files that a process has open.
OPEN_PLACES = ("/dev/dm-", "/dev/drbd", PLACES[1])


def content(path: Path) -> bytes:
    """Read a file of the kernel; empty if its process has just ended."""
    try:
        return path.read_bytes()
    except OSError:
        return b""


def is_qemu(pid: int) -> bool:
    """Whether a process is QEMU, and no zombie."""
    return re.match(rb"\d+ \((qemu|kvm).*\) [^Z]", content(PROC / f"{pid}/stat")) is not None


def halted(status: Path, reason: str = "unknown") -> int | None:
    """The process of a guest that QEMU itself has paused, as after an internal error, by libvirt's `status` file."""
    found = re.search(rf"<domstatus state='paused' reason='(?:{reason})' pid='(\d+)'".encode(), content(status))
    return int(found[1]) if found else None


def halted_bound_vms() -> list[str]:
    """The guests defined on this node that an error has paused. The highly available ones are not defined."""
    bound = (one for one in STATUS.glob("*.xml") if (DEFINITIONS / one.name).exists())
    return sorted(one.stem for one in bound if halted(one, "unknown|ioerror"))


def has_volumes(command: bytes) -> bool:
    """Whether the command line of a QEMU has a volume outside Ceph. HOST-vg is the system's volume group."""
    return bool(re.search(f'"filename":"({PLACES[0]}[^/]+(?<!-vg)/|{PLACES[1]})'.encode(), command))


def may_still_write(process: Path) -> bool:
    """Whether a QEMU that is ending has a volume open. One thread can go on waiting for a silent pool."""
    if content(process / "comm").startswith((b"qemu", b"kvm")) and POOLS.exists():
        with suppress(OSError):
            for file in process.glob("task/*/fd/*"):
                with suppress(OSError):
                    if os.readlink(file).startswith(OPEN_PLACES):
                        return True
    return False


def guests() -> list[int]:
    """The processes of guests with disks in a pool. None may write to them once the fence is lifted."""
    found = []
    for process in PROC.glob("[0-9]*"):
        command = content(process / "cmdline")
        if DRIVER in command or has_volumes(command) or (not command and may_still_write(process)):
            found.append(int(process.name))
    return found
