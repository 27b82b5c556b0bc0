# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the PCI device at an address is still the one that was reserved for guests, and has nothing mounted.

driverctl takes whatever has the address, and a new card or firmware can renumber the buses. So a copy of this file
runs before it at each boot, with the address and the device's identity. That is why it imports nothing of ours.

Private to the collection.
"""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

ROOT = Path("/")
BLOCK = "sys/class/block"
DEVICES = "sys/bus/pci/devices"
# With NVMe's own multipathing, a controller only has a hidden path to each disk.
NVME_PATH = re.compile(r"nvme\d+c\d+n\d+")
# The files with the serial numbers of a controller. They only exist while the kernel's own driver has it.
SERIAL_FILES = {"nvme": "nvme/nvme*/serial", "sas": "host*/scsi_host/host*/host_sas_address"}
# Where the extended capabilities of PCI Express begin, and the one with the Device Serial Number.
EXTENDED_CAPABILITIES = 0x100
SERIAL_NUMBER = 0x0003


def read_text(path: Path) -> str:
    """The text of a file; empty if it can't be read."""
    with suppress(OSError):
        return path.read_text(encoding="utf-8", errors="replace")
    return ""


def namespaces(entry: Path, root: Path) -> set[str]:
    """The disks of an NVMe controller that the kernel lists under their subsystem, as they may have several paths."""
    controllers = [one.name for one in entry.glob("nvme/nvme*")]
    found = set()
    for subsystem in root.glob("sys/class/nvme-subsystem/*"):
        if any((subsystem / controller).exists() for controller in controllers):
            found |= {one.name for one in subsystem.glob("nvme*n*") if (one / "size").exists()}
    return found


def disks_behind(entry: Path, root: Path) -> list[str]:
    """The kernel names of the disks behind a device."""
    below = {path.name for path in entry.rglob("block/*") if path.parent.name == "block"}
    below |= {path.name for path in entry.glob("nvme/nvme*/nvme*n*") if (path / "size").exists()}
    return sorted(name for name in below | namespaces(entry, root) if not NVME_PATH.fullmatch(name))


def stacked(kernel: str, root: Path = ROOT) -> set[str]:
    """The names of a disk, its partitions and everything on top of them (RAID, device-mapper)."""
    entry = root / BLOCK / kernel
    children = {one.name for one in entry.glob(f"{kernel}*") if (one / "partition").exists()}
    children |= {one.name for one in entry.glob("holders/*")}
    return {kernel}.union(*(stacked(child, root) for child in children))


def mount_points(root: Path = ROOT) -> dict[str, list[str]]:
    """Where each block device is mounted, by kernel name; found by path, because btrfs shows another device number."""
    found: dict[str, list[str]] = {}
    for fields in map(str.split, read_text(root / "proc/self/mountinfo").splitlines()):
        source = fields[fields.index("-") + 2] if "-" in fields else ""
        if source.startswith("/dev/"):
            found.setdefault(os.path.basename(os.path.realpath(source)), []).append(fields[4])
    return found


def swaps(root: Path = ROOT) -> set[str]:
    """The kernel names of the block devices used as swap."""
    lines = read_text(root / "proc/swaps").splitlines()[1:]
    return {os.path.basename(os.path.realpath(line.split()[0])) for line in lines if line.startswith("/dev/")}


def serial_number(entry: Path) -> str:
    """The serial number in a device's configuration space, which most network cards have; otherwise empty."""
    with suppress(OSError), (entry / "config").open("rb", buffering=0) as config:
        offset, seen = EXTENDED_CAPABILITIES, set()
        while offset >= EXTENDED_CAPABILITIES and offset not in seen:
            seen.add(offset)
            header = int.from_bytes(os.pread(config.fileno(), 4, offset), "little")
            if header & 0xFFFF == SERIAL_NUMBER:
                return os.pread(config.fileno(), 8, offset + 4).hex()
            offset = header >> 20 & 0xFFC
    return ""


def identity(entry: Path) -> dict[str, str]:
    """What tells a device from others, as far as it can be read now. The values have only letters and digits."""
    found = {name: read_text(entry / name) for name in ("vendor", "device")} | {"pcie": serial_number(entry)}
    found |= {kind: "".join(map(read_text, sorted(entry.glob(files)))) for kind, files in SERIAL_FILES.items()}
    return {kind: plain for kind, text in found.items() if (plain := re.sub("[^0-9A-Za-z]", "", text))}


def is_same(entry: Path, noted: Mapping[str, str]) -> bool:
    """Whether nothing that can be read of a device now contradicts its `noted` identity."""
    return all(noted.get(kind, value) == value for kind, value in identity(entry).items())


def refusal(words: list[str], root: Path = ROOT) -> str | None:
    """Why a device stays with the node. `words` are its address, and its identity as KIND=VALUE."""
    entry = root / DEVICES / words[0]
    if not is_same(entry, dict(word.split("=") for word in words[1:])):
        return f"{words[0]} is not the device that was reserved for guests; run site.yml."
    # Not whether a disk is held: LVM activates the volumes of a storage VM's OSDs, too.
    used = {name for disk in disks_behind(entry, root) for name in stacked(disk, root)}
    if used := used & {*mount_points(root), *swaps(root)}:
        return f"{words[0]} is not given to guests, because this node uses {', '.join(sorted(used))}."
    return None


if __name__ == "__main__":
    raise SystemExit(refusal(sys.argv[1:]))
