# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create, start and stop OSDs, on logical volumes or directly on a device.

Private to the collection.
"""

from __future__ import annotations

import contextlib
import shutil
from dataclasses import dataclass
from pathlib import Path

from ...base import command
from ...base.config_file import write_file
from ...base.resource import Object, ResourceError
from ..disk import block_device, bluestore
from ..disk import lvm as disk_lvm

OSDS = Path("/var/lib/ceph/osd")
# Where ceph-volume enables the units that start OSDs on LVM at boot.
WANTED = Path("/etc/systemd/system/multi-user.target.wants")
# After a reboot raw devices belong to root; for devices with LVM, Ceph's udev rules change the owner.
DROP_IN = Path("/etc/systemd/system/ceph-osd@.service.d/cairn-raw.conf")
DROP_IN_TEXT = """\
# Written by cairn.hci: without LVM, nothing else gives the device to Ceph at boot.
[Service]
ExecStartPre=+/usr/bin/chown ceph:ceph /var/lib/ceph/osd/ceph-%i/block
"""


# ceph-volume passes keys to ceph-authtool and lvchange as arguments, which any user can read, and logs those that lvs
# prints. This wrapper writes keyrings itself, passes tags to LVM on standard input, and keeps lvs out of the log.
CEPH_VOLUME = """\
import os
from ceph_volume import main, process
from ceph_volume.util import encryption, prepare, system
def write_keyring(osd_id, secret, keyring_name='keyring', name=None):
    path = f'/var/lib/ceph/osd/ceph-{osd_id}/{keyring_name}'
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), 'w') as file:
        file.write(f"[{name or f'osd.{osd_id}'}]\\n\\tkey = {secret}\\n")
    system.chown(path)
def call(command, *args, **options):
    if command[0] == 'lvchange':
        command, options['stdin'] = ['lvm'], ' '.join(command) + '\\n'
    if command[0] == 'lvs':
        options['logfile_verbose'] = False
    return plain_call(command, *args, **options)
plain_call, process.call = process.call, call
prepare.write_keyring = encryption.write_keyring = write_keyring
main.Volume()
"""


@dataclass(frozen=True)
class Slot:
    """The volumes of a new OSD, as group/name, and its uuid, which is part of their names."""

    uuid: str
    data: str
    db: str | None = None
    ident: int | None = None


def ceph_volume(*arguments: str, seconds: float) -> None:
    """Run ceph-volume. Raise ResourceError with the end of its output if it fails."""
    try:
        command.run("/usr/bin/python3", "-c", CEPH_VOLUME, *arguments, seconds=seconds)
    except ResourceError as error:
        raise ResourceError(str(error).replace(f"/usr/bin/python3 -c {CEPH_VOLUME}", "ceph-volume")) from error


def ceph_volume_options(wanted: Object, ident: int | None) -> list[str]:
    """Return the options that all new OSDs have in common; `ident` is the ID of a destroyed OSD to reuse."""
    found = ["--bluestore"]
    found += ["--crush-device-class", wanted["class"]] if wanted["class"] else []
    return found + (["--osd-id", str(ident)] if ident is not None else [])


def make_on_volumes(slot: Slot, wanted: Object, seconds: float) -> None:
    """Create an OSD on existing volumes, and start it."""
    arguments = ["lvm", "create", *ceph_volume_options(wanted, slot.ident), "--data", slot.data]
    arguments += ["--osd-fsid", slot.uuid, *(["--block.db", slot.db] if slot.db else [])]
    arguments += ["--dmcrypt"] if wanted.get("encrypted") else []
    ceph_volume(*arguments, seconds=seconds)


def make_raw(device: Object, wanted: Object, ident: int | None, seconds: float) -> None:
    """Create an OSD directly on a device, and start it."""
    path = device["path"]
    ceph_volume("raw", "prepare", "--no-tmpfs", *ceph_volume_options(wanted, ident), "--data", path, seconds=seconds)
    label = bluestore.read(path)
    if label is None:
        raise ResourceError(
            f"{path}: 'ceph-volume raw prepare' did not create an OSD; see /var/log/ceph/ceph-volume.log."
        )
    start_raw(device, label["id"])


def volume_unit(ident: int, uuid: str) -> str:
    """Return the unit that ceph-volume enables for an OSD on LVM."""
    return f"ceph-volume@lvm-{ident}-{uuid}"


def enabled(ident: int, uuid: str, lvm: bool) -> bool:
    """Whether an OSD starts at boot."""
    return bool(command.unit_state(volume_unit(ident, uuid) if lvm else f"ceph-osd@{ident}")["enabled"])


def all_run(osds: list[Object]) -> bool:
    """Whether all OSDs on a node's disks run now and start at boot."""
    units = [(f"ceph-osd@{osd['id']}", volume_unit(osd["id"], osd["osd_uuid"])) for osd in osds]
    try:
        # A node whose systemd hangs must still report everything else within a minute.
        states = command.unit_states(*(name for pair in units for name in pair), seconds=10) if units else {}
    except ResourceError:
        return False
    return all(
        states[daemon]["running"] and (states[daemon]["enabled"] or states[volume]["enabled"])
        for daemon, volume in units
    )


def start_volume(ident: int, uuid: str) -> None:
    """Start an OSD on LVM, now and at boot. Its ceph-osd unit must stay disabled, or it would start too early."""
    # After too many failures, systemd starts it only after a reset, which fails for a unit that is not loaded.
    with contextlib.suppress(ResourceError):
        command.run("systemctl", "reset-failed", f"ceph-osd@{ident}")
    ceph_volume("lvm", "activate", str(ident), uuid, seconds=300)


def start_raw(device: Object, ident: int) -> None:
    """Start an OSD without LVM, now and at boot."""
    link = OSDS / f"ceph-{ident}" / "block"
    link.unlink(missing_ok=True)
    # A name that stays the same when other disks are added or removed.
    link.symlink_to(device["path"] if "/disk/by-" in device["path"] else device["aliases"][0])
    if not DROP_IN.exists():
        write_file({"path": str(DROP_IN), "mode": "0644", "owner": "root", "group": "root"}, DROP_IN_TEXT)
        command.run("systemctl", "daemon-reload")
    command.start_unit(f"ceph-osd@{ident}")


def prime(path: str, ident: int) -> None:
    """Recreate the directory of an OSD from its label, as `ceph-volume raw activate` does."""
    directory = OSDS / f"ceph-{ident}"
    if command.unit_state(f"ceph-osd@{ident}")["running"]:
        return
    directory.mkdir(mode=0o755, exist_ok=True)
    (directory / "block").unlink(missing_ok=True)
    arguments = ["ceph-bluestore-tool", "prime-osd-dir", "--path", str(directory), "--no-mon-config", "--dev", path]
    command.run(*arguments)
    for entry in (directory, *directory.iterdir()):
        shutil.chown(entry, "ceph", "ceph")


def is_mounted(directory: Path) -> bool:
    """Whether something is mounted on a directory; os.path.ismount() is wrong on an overlay."""
    text = Path("/proc/self/mounts").read_text(encoding="utf-8")
    return any(line.split()[1] == str(directory) for line in text.splitlines())


def osd_units(ident: int) -> list[str]:
    """Return the units that start an OSD at boot; an ID that was used before may have several."""
    found = [path.name for path in WANTED.glob(f"ceph-volume@lvm-{ident}-*.service")]
    return [
        *sorted(found),
        *([f"ceph-osd@{ident}.service"] if command.unit_state(f"ceph-osd@{ident}")["enabled"] else []),
    ]


def stop_osd(ident: int) -> None:
    """Stop and disable an OSD, and remove its directory."""
    command.stop_unit(f"ceph-osd@{ident}")
    for unit in osd_units(ident):
        command.run("systemctl", "disable", unit)
    clear(ident)


def clear(ident: int) -> None:
    """Remove the directory of a stopped OSD."""
    directory = OSDS / f"ceph-{ident}"
    while is_mounted(directory):
        command.run("umount", str(directory))
    if directory.exists():
        shutil.rmtree(directory)


def empty(device: Object) -> None:
    """Erase a device and all volumes on it."""
    lvm = device["lvm"]
    if lvm:
        for volume in lvm["volumes"]:
            disk_lvm.remove_volume(volume)
        if lvm["group"]:
            disk_lvm.remove_group(lvm["group"], f"/dev/{device['kernel']}")
    block_device.erase(device)
