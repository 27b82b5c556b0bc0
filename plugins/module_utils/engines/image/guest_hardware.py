# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hardware that a guest of any hypervisor finds changed after its import, and the sentences about it. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

HOUR = 3600
# A smaller offset of the clock is drift, and a larger one is no time zone.
LEAST_OFFSET_SECONDS = HOUR // 2
MOST_OFFSET_SECONDS = 15 * HOUR
# Also in VMware's short IDs, such as winLonghorn64Guest, but not in darwin.
WINDOWS = re.compile(r"windows|(?<![a-z])win(?:\d|xp|net|nt|me|longhorn|vista)", re.IGNORECASE)
# These have no driver for SATA.
OLD_WINDOWS = re.compile(r"(?<![a-z])win(?:dows)?[ _]?(?:server )?(?:xp|net|nt|200[03]|9[58])", re.IGNORECASE)
# These keep UTC in the hardware's clock.
UNIX = re.compile(
    r"linux|bsd|debian|ubuntu|centos|rhel|red ?hat|fedora|suse|sle[sd]|oracle|alma|rocky|photon|coreos|gentoo|alpine"
    r"|solaris|darwin|mac ?os",
    re.IGNORECASE,
)
UNKNOWN_SYSTEM = (
    "Its operating system is not recognised. If it is Windows, it needs vm_clock: localtime, and XP and Server 2003 "
    "need bus=ide."
)
# The graphics cards for which a guest has a driver of its own, which doesn't work with ours.
OTHER_GRAPHICS = re.compile(r"qxl\d?|cirrus|vmware|vmvga|vbox|virtio-gl")


def _seconds(offset: str) -> int:
    return int(offset) if re.fullmatch(r"[-+]?[0-9]{1,19}", offset) else 0


def is_time_zone(offset: str) -> bool:
    """Whether Xen's timeoffset shows that the guest keeps local time in the hardware's clock."""
    return LEAST_OFFSET_SECONDS <= abs(_seconds(offset)) <= MOST_OFFSET_SECONDS


def offset_notes(offset: str) -> Iterator[str]:
    """Name Xen's timeoffset, unless it is only drift."""
    if abs(seconds := _seconds(offset)) >= LEAST_OFFSET_SECONDS:
        yield (
            f"Its clock is {round(seconds / HOUR, 1):+g} h from UTC (timeoffset). Here it starts with UTC, or with "
            "vm_clock: localtime in the time zone of the nodes."
        )


def chipset_note(name: str) -> str:
    """Name a chipset other than Q35."""
    return (
        f"Its chipset {name} becomes Q35, or i440FX with vm_machine: pc. The guest finds its devices in other places, "
        "and Windows may ask to be activated again."
    )


def boot_notes(disks: int, *, is_named: bool) -> Iterator[str]:
    """Say so if the boot disk is a guess."""
    if disks > 1 and not is_named:
        yield "It names no boot disk, so it boots from the first; choose another one with boot_disk."


def socket_notes(sockets: int) -> Iterator[str]:
    """Name a topology with several sockets."""
    if sockets > 1:
        yield (
            f"Its {sockets} sockets are not carried over: its vCPUs become the cores of one, or a socket each while a "
            "node has Debian 12."
        )


def graphics_notes(model: str) -> Iterator[str]:
    """Name a graphics card of QEMU that needs another driver than ours."""
    if OTHER_GRAPHICS.fullmatch(model):
        yield f"Its graphics card {model} becomes virtio, which works as plain VGA until the guest has that driver."
