# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What XAPI doesn't tell: which controller has which disk, and which addresses answer. Read by SSH, changing nothing.

Private to the collection.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import PurePosixPath

from ...module_utils.base.command import excerpt
from ...module_utils.base.resource import ResourceError
from ..bootstrap import laptop
from ..bootstrap.login import Denied, Login

# The lsblk of XCP-ng 8.3 is too old for JSON.
SURVEY = """PATH=$PATH:/usr/sbin:/sbin
lsblk --pairs --bytes --output KNAME,PKNAME,TYPE,SIZE,FSTYPE,MOUNTPOINT || exit
find /sys/block /dev/disk /sys/devices/virtual/nvme-subsystem -maxdepth 2 -type l -printf '%p %l\\n' 2>/dev/null
true"""
# A machine that drops pings still answers ARP.
PROBE = """PATH=$PATH:/usr/sbin:/sbin
for address in {}; do ping -c 1 -W 2 $address >/dev/null 2>&1 & done; wait
ip -4 neighbour show"""
PCI_ADDRESS = re.compile(r"[0-9a-f]{4}:[0-9a-f]{2}:[0-9a-f]{2}\.[0-7]")
BY_ID = "/dev/disk/by-id/"
# These names come from the hardware alone, so Debian gives the disk the same.
STEADY_NAMES = (f"{BY_ID}wwn-", f"{BY_ID}nvme-eui.")
PLAIN_NAME = re.compile(r"[\w/.:+=@#-]+", re.ASCII)
SYSTEM_MOUNTS = {"/", "/boot", "/boot/efi", "/var/log", "[SWAP]"}


@dataclass(frozen=True)
class Disk:
    """A disk of a host. `paths` lead to it or to a part of it. `content` is empty if it has nothing.

    `behind` has the PCI devices on the way to it, and `name` is its path below /dev/disk/by-id, if it has one.
    """

    kernel: str
    name: str
    size: int
    behind: frozenset[str]
    paths: frozenset[str] = frozenset()
    content: str = ""
    system: bool = False


def _way(kernel: str, links: dict[str, str]) -> frozenset[str]:
    """The PCI devices on the way to a disk. With the kernel's multipath, an NVMe disk is below its subsystem."""
    parts = list(PurePosixPath(links.get(f"/sys/block/{kernel}", "")).parts)
    if "nvme-subsystem" in parts:
        subsystem = f"/sys/devices/virtual/nvme-subsystem/{parts[parts.index('nvme-subsystem') + 1]}/"
        parts = [part for path, to in links.items() if path.startswith(subsystem) for part in to.split("/")]
    return frozenset(filter(PCI_ADDRESS.fullmatch, parts))


def _family(row: dict[str, str], rows: list[dict[str, str]]) -> list[dict[str, str]]:
    """A device, its partitions, and all that is built on them."""
    return [row, *(one for child in rows if child["PKNAME"] == row["KNAME"] for one in _family(child, rows))]


def parse(text: str) -> list[Disk]:
    """The disks in the output of SURVEY. Pure."""
    lines = text.splitlines()
    rows = [dict(word.split("=", 1) for word in shlex.split(line)) for line in lines if line.startswith("KNAME=")]
    links = dict(line.split(" ", 1) for line in lines if line.startswith("/") and " " in line)
    aliases = {path: PurePosixPath(to).name for path, to in links.items() if path.startswith("/dev/disk/")}
    disks = []
    for row in (row for row in rows if row["TYPE"] == "disk" and int(row["SIZE"] or 0)):
        family = _family(row, rows)
        kernels = {one["KNAME"] for one in family}
        names = [path for path, to in aliases.items() if to == row["KNAME"] and path.startswith(BY_ID)]
        names = sorted(filter(PLAIN_NAME.fullmatch, names), key=lambda one: (not one.startswith(STEADY_NAMES), one))
        paths = {f"/dev/{one}" for one in kernels} | {path for path, to in aliases.items() if to in kernels}
        content = row["FSTYPE"] or ("partitions or volumes" if len(family) > 1 else "")
        system = any(one["MOUNTPOINT"] in SYSTEM_MOUNTS for one in family)
        way, name = _way(row["KNAME"], links), next(iter(names), "")
        disks.append(Disk(row["KNAME"], name, int(row["SIZE"]), way, frozenset(paths), content, system))
    return disks


def _ask(address: str, password: str, command: str) -> str:
    """Return the output of a command on a host. Root logs in with the password, or else with a key."""
    try:
        try:
            done = Login(address, password=password).shell(command)
        except Denied:
            done = Login(address).shell(command)
    except Denied:
        raise ResourceError(f"{address}: root can't log in by SSH; allow that, or give root your key.") from None
    except ResourceError as error:
        raise ResourceError(f"{address}: {error}") from None
    if done.returncode:
        said = excerpt(done.stderr.decode(errors="replace"))
        raise ResourceError(f"{address}: a command has failed there ({said}); check that it is a host of XCP-ng.")
    return done.stdout.decode(errors="replace")


def survey(addresses: Iterable[str], password: str) -> dict[str, list[Disk]]:
    """The disks of hosts, by address."""
    laptop.allow_passwords()
    return laptop.at_once(lambda address: parse(_ask(address, password, SURVEY)), addresses)


def answering(address: str, password: str, candidates: Iterable[str]) -> set[str]:
    """The addresses that answer a host."""
    laptop.allow_passwords()
    lines = _ask(address, password, PROBE.format(shlex.join(candidates))).splitlines()
    return {words[0] for words in map(str.split, lines) if "lladdr" in words}
