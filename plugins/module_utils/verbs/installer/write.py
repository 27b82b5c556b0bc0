# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write the system that runs from memory to one disk or a mirror. Each attempt starts from the beginning.

Private to the collection.
"""

from __future__ import annotations

import json
import os
import re
import tempfile
from pathlib import Path

from ...base.command import output, run, succeeds, wait
from ...base.resource import Object
from ...engines.disk import block_device
from . import layout

# The system as it was built, without what has happened in memory; see installer/init.
IMAGE = "/run/cairn-system"
TARGET = Path("/mnt/cairn")
# What the node keeps of its time in memory.
IDENTITY = ("etc/machine-id", "etc/ssh/ssh_host_*", "root/.ssh")
# With the superblock at its end, the firmware can read each half of the EFI partition.
METADATA = {layout.EFI: "1.0", layout.ROOT: "1.2"}
BOOT_ENTRY = "cairn"
SLOW = 3600.0


def _partition(disk: Object, name: str) -> str:
    kernel = disk["kernel"]
    return f"/dev/{kernel}{'p' if kernel[-1].isdigit() else ''}{layout.PARTITIONS.index(name) + 1}"


def _released(disks: list[Object]) -> bool:
    """Unmount the new system and stop its mirrors; return whether the disks are free."""
    if TARGET.is_mount():
        succeeds("umount", "--recursive", str(TARGET))
    for disk in disks:
        for holder in list(Path("/sys/class/block", disk["kernel"]).glob("*/holders/md*")):
            succeeds("mdadm", "--stop", f"/dev/{holder.name}")
    return not TARGET.is_mount() and not any(block_device.is_held(disk["path"]) for disk in disks)


def _release(disks: list[Object]) -> None:
    # A command of an interrupted run may still be at work.
    wait(lambda: _released(disks), 900, "The disks in installer_disks were not released")


def _make_partitions(disks: list[Object]) -> None:
    """Mark all disks as ours, then partition them; sfdisk keeps the mark, unless it wipes the disk itself."""
    for disk in disks:
        with open(disk["path"], "r+b", buffering=0) as file:
            file.write(layout.UNFINISHED.ljust(layout.MIB, b"\0"))
            os.fsync(file.fileno())
    with tempfile.NamedTemporaryFile("w") as table:
        table.write(layout.partition_table([disk["size"] for disk in disks]))
        table.flush()
        for disk in disks:
            run("wipefs", "--all", "--force", f"/dev/{disk['kernel']}")
            command = 'sfdisk --quiet --lock --wipe never --wipe-partitions always "$0" <"$1"'
            run("sh", "-c", command, f"/dev/{disk['kernel']}", table.name)
    run("udevadm", "settle")


def _volume(disks: list[Object], name: str) -> str:
    """Return the device for a file system: a partition, or a new mirror of two."""
    halves = [_partition(disk, name) for disk in disks]
    if len(halves) == 1:
        return halves[0]
    options = ["--run", "--level=1", "--raid-devices=2", f"--metadata={METADATA[name]}", "--homehost=any"]
    options += ["--bitmap=internal" if name == layout.ROOT else "--bitmap=none"]
    options += ["--assume-clean"] if all(disk["blank"] for disk in disks) else []
    run("mdadm", "--create", f"/dev/md/{name}", *options, *halves)
    return f"/dev/md/{name}"


def _make_file_systems(disks: list[Object]) -> dict[str, str]:
    """Create and mount the file systems, and return their devices."""
    volumes = {name: _volume(disks, name) for name in METADATA}
    run("mkfs.vfat", "-F", "32", volumes[layout.EFI])
    run("mkfs.ext4", "-q", "-F", volumes[layout.ROOT], seconds=SLOW)
    # update-grub names the root by its UUID only if udev has a link for that.
    run("udevadm", "trigger", "--settle", *volumes.values())
    run("mount", "--mkdir", volumes[layout.ROOT], str(TARGET))
    run("mount", "--mkdir", volumes[layout.EFI], str(TARGET / "boot/efi"))
    return volumes


def _configure(name: str, volumes: dict[str, str]) -> None:
    """Give the copy its name, file systems, network and keys."""
    uuids = {part: run("blkid", "-p", "-s", "UUID", "-o", "value", path).strip() for part, path in volumes.items()}
    links, routes = (json.loads(run("ip", "-json", "-4", what)) for what in ("address", "route"))
    reached = next(iter(os.environ.get("SSH_CONNECTION", "").split()[2:]), None)
    ports = layout.ports_to_keep(links, routes, reached)
    files = layout.system_files(name, uuids, ports, Path("/proc/cmdline").read_text(encoding="utf-8"))
    if mirrors := [path for path in volumes.values() if path.startswith("/dev/md/")]:
        before = (TARGET / "etc/mdadm/mdadm.conf").read_text(encoding="utf-8")
        files["etc/mdadm/mdadm.conf"] = before + run("mdadm", "--detail", "--brief", *mirrors)
    for path, text in files.items():
        (TARGET / path).parent.mkdir(exist_ok=True)
        (TARGET / path).write_text(text, encoding="utf-8")
    kept = [str(path) for pattern in IDENTITY for path in Path("/").glob(pattern)]
    run("cp", "--archive", "--parents", *kept, str(TARGET))


def _make_bootable() -> None:
    """Install GRUB, when all that it will load is on the disks."""
    for name in ("dev", "proc", "run", "sys"):
        run("mount", "--bind", f"/{name}", str(TARGET / name))
    (TARGET / "boot/grub").mkdir(exist_ok=True)
    run("chroot", str(TARGET), "update-grub", seconds=SLOW)
    os.sync()
    run("chroot", str(TARGET), "install-boot-loader", seconds=SLOW)


def _boot_entries() -> list[str]:
    return re.findall(rf"^Boot([0-9A-F]{{4}})\*? {BOOT_ENTRY}(?:\t|$)", output("efibootmgr"), re.MULTILINE)


def _boot_first(disks: list[Object]) -> None:
    """Put the disks first in the boot order of UEFI. Firmware that refuses this still finds them by itself."""
    for number in _boot_entries():
        succeeds("efibootmgr", "--delete-bootnum", "--bootnum", number)
    entry = ("--part", "2", "--label", BOOT_ENTRY, "--loader", r"\EFI\debian\shimx64.efi")
    for disk in reversed(disks):
        succeeds("efibootmgr", "--create", "--disk", f"/dev/{disk['kernel']}", *entry)
    # Some firmware restores its own order.
    for number in _boot_entries()[-1:]:
        succeeds("efibootmgr", "--bootnext", number)


def write_system(name: str, disks: list[Object]) -> None:
    """Install the system with a hostname on disks, and leave them unmounted."""
    _release(disks)
    _make_partitions(disks)
    volumes = _make_file_systems(disks)
    run("cp", "--archive", f"{IMAGE}/.", str(TARGET), seconds=SLOW)
    _configure(name, volumes)
    _make_bootable()
    _release(disks)
    if Path("/sys/firmware/efi").exists():
        _boot_first(disks)
