# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Clear away a mirrored pool that has lost a disk, so that it can be made anew while its VMs run on their other copies.

Private to the collection.
"""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from ....base.resource import ResourceError
from ..lvm import group as lvm
from ..lvm import names
from . import drbd, table
from .copy import own_node
from .rules import CHOOSE
from .table import READY, Entry


def lacks_device(group: lvm.Group) -> bool:
    """Whether a volume group exists, but a device of it is missing."""
    rows = group.report("vgs", ("vg_missing_pv_count",), "--select", f"vg_name={group.name}")
    return any(int(row["vg_missing_pv_count"]) for row in rows)


def mappings(pool: str) -> list[str]:
    """Return the logical volumes of a pool that are active. They stay so when their disk is gone."""
    prefix = names.mapping_of(names.group_of(pool), "")
    # A second dash would continue the name of another group.
    return sorted(path.name for path in lvm.MAPPER.glob(f"{prefix}[!-]*"))


def _own(pool: str) -> list[Entry]:
    return [one for one in table.read().entries.values() if one.pool == pool and own_node() in one.made]


def refuse_last_copies(pool: str) -> None:
    """Raise ResourceError if this node has the only current copy of a VM's disk. The missing device may come back."""
    wanted = [one for one in _own(pool) if one.vm and one.stage == READY]
    if last := sorted(one.path for one in wanted if one.record.current == (own_node(),)):
        raise ResourceError(
            f"storage_pools.{pool}: a disk is missing, and this node has the only current copy of {', '.join(last)}; "
            f"put that disk back, keep the older copies with {CHOOSE}, or delete these disks first."
        )


def _deactivate(pool: str) -> None:
    """Remove the mappings. One can only go after those on top of it, and DRBD lets go of its disk with a delay."""
    while active := mappings(pool):
        failure = None
        for name in active:
            try:
                lvm.run("dmsetup", "remove", "--retry", name, seconds=lvm.READ_SECONDS)
            except ResourceError as error:
                failure = error
        if failure and mappings(pool) == active:
            raise ResourceError(f"What is left of the pool {pool} is in use ({failure}); drain and reboot this node.")


@contextmanager
def cleared(pool: str) -> Iterator[None]:
    """Free the name of a pool's volume group for a new one. Call it with the lock of that group."""
    if mappings(pool):
        # A disk that has not been used since it was lost is still attached.
        for entry in (one for one in _own(pool) if drbd.state(one.number).disk != drbd.DISKLESS):
            drbd.setup("detach", entry.number, "--force=yes")
        _deactivate(pool)
    # LVM refuses a group whose folder exists. That also has the links to the devices of the VMs that run here.
    folder = Path(names.device_of(pool, "volume")).parent
    devices = set(map(drbd.device, drbd.states()))
    links = {path: path.readlink() for path in folder.glob("*") if path.is_symlink() and path.readlink() in devices}
    with suppress(FileNotFoundError):
        shutil.rmtree(folder)
    try:
        yield
    finally:
        for path, device in links.items():
            folder.mkdir(exist_ok=True)
            with suppress(FileExistsError):
                path.symlink_to(device)
