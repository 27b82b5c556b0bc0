# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A pool on LUNs that all nodes share: thick LVM, whose volumes are active only on the node that has them.

Private to the collection.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from pathlib import Path

from ....base.command import wait
from ....base.resource import Object
from ...disk.lsblk import sysfs_attribute
from ..capabilities import CAPABILITIES
from ..lvm import group as lvm
from ..lvm import names
from ..lvm.pool import EXTENT, LvmPool, LvmVolume, new_identity, whole_extents
from ..pool import PoolSilent, Status, VolumeBusy
from . import multipath
from .owners import METADATA, Owners

KIND = "san"
# New extents have the data of removed volumes. They are zeroed in a logical volume with this before its name.
BLANK = names.OWN + "new."
ZEROING_STEP = 1 << 30
# After a power cut, a VM may start before cairn-san.timer has logged in here, or cleared the records of its last node.
BOOT_SECONDS = 60.0


def group_on(pool: str, wwids: list[str]) -> lvm.Group:
    """Return the group of a pool. The node's filter hides its LUNs, and its commands share no lock with others."""
    name, everything = names.group_of(pool), '["a|.*|"]'
    devices = f"devices{{global_filter={everything} filter={everything} issue_discards=0}}"
    config = f'{devices} global{{locking_dir="/run/lock/lvm-{name}"}}'
    return lvm.Group(name, tuple(map(multipath.device_of, wwids)), config)


class SanPool(LvmPool):
    """A shared volume group."""

    def __init__(self, name: str, settings: Object) -> None:
        """Take the `wwids` of its LUNs, and `iscsi`."""
        self.wwids: list[str] = list(settings["wwids"])
        self.portals = len((settings.get("iscsi") or {}).get("portals", []))
        super().__init__(name, CAPABILITIES[KIND], group_on(name, self.wwids))
        self.owners = Owners(name, self.group)

    def check_paths(self) -> None:
        """Raise PoolSilent if a LUN has no path, instead of starting one more command that can't be killed."""
        for wwid in self.wwids:
            if not multipath.works(wwid):
                raise PoolSilent(f"The pool {self.name} has no path to its LUN {wwid}; see 'multipath -ll'.")

    def logicals(self) -> dict[str, lvm.Logical]:
        """Return all logical volumes. Reading takes no lock, so it can meet another node's write; then repeat it."""
        self.check_paths()
        try:
            return super().logicals()
        except PoolSilent as error:
            if isinstance(error.__cause__, PoolSilent):
                raise
            return super().logicals()

    def metadata_lock(self) -> AbstractContextManager[int]:
        """Keep all other nodes and processes out."""
        self.check_paths()
        return self.owners.held(METADATA, alone=True, seconds=lvm.CHANGE_SECONDS)

    def volume(self, name: str, snapshot: str | None, read_only: bool) -> SanVolume:
        """Return a thick volume."""
        if snapshot is not None:
            raise self.unsupported(f"have the snapshot {snapshot} of {name}")
        return SanVolume(self, name, None, read_only)

    def status(self) -> Status:
        """Return its room, and the LUNs that lack a path. One whose login has failed is unknown to multipath."""
        self.check_paths()
        (row,) = self.group.report("vgs", ("vg_size", "vg_free"), self.group.name)
        lacks = []
        for wwid in self.wwids:
            working, known = multipath.paths(wwid)
            if working < (wanted := max(known, self.portals)):
                lacks.append(f"only {working} of {wanted} paths to the LUN {wwid} work")
        return Status(int(row["vg_size"]), int(row["vg_free"]), "; ".join(lacks))

    def users(self, name: str) -> list[str]:
        """Describe the processes of this node that write to a volume, and the other nodes that have it."""
        return [*super().users(name), *(f"the node {node}" for node in self.owners.others(names.logical_name(name)))]

    def discard(self, blank: str) -> None:
        """Remove a blank that this process holds, if it exists."""
        if blank in self.logicals():
            with self.changing() as group:
                group.run("lvremove", group.path(blank))

    def tidy(self) -> None:
        """Remove the blanks of interrupted runs."""
        for blank in (name for name in self.logicals() if name.startswith(BLANK)):
            with suppress(VolumeBusy), self.owners.held(blank, alone=True):
                self.discard(blank)

    @contextmanager
    def zeroed(self, name: str, size: int, what: str) -> Iterator[str]:
        """Yield an inactive logical volume of zeros for the volume `name`. Meanwhile, others can change the group."""
        blank = BLANK + names.logical_name(name)
        self.tidy()
        with self.owners.held(blank, alone=True) as lock:
            with self.changing() as group:
                self.refuse_overfill(size, what)
                options = ("--activate", "n", "--zero", "n", "--wipesignatures", "n", "--addtag", new_identity())
                group.run("lvcreate", "--name", blank, "--size", f"{size}b", *options, group.name)
            device = str(self.group.under(lock).activate(blank))
            for at in range(0, size, ZEROING_STEP):
                part = ("--offset", str(at), "--length", str(min(ZEROING_STEP, size - at)))
                lvm.run("blkdiscard", "--force", "--zeroout", *part, device, lock=lock)
            lvm.run("sync", device, lock=lock)
            if not self.group.deactivate(blank):
                raise self.in_use(name)
            yield blank

    def create(self, name: str, size: int) -> None:
        """Create a volume. It gets its name when it is all zeros."""
        self.check_free(name)
        with self.zeroed(name, whole_extents(size), f"{self.name}/{name}") as blank, self.changing() as group:
            self.check_free(name)
            group.run("lvrename", group.path(blank), names.logical_name(name))

    @contextmanager
    def unused(self, name: str) -> Iterator[str]:
        """Yield the logical volume of a volume that is active on no node, and stays so."""
        logical = self.find(name).name
        with self.owners.held(logical, alone=True):
            if not self.group.deactivate(logical):
                raise self.in_use(name)
            self.owners.drop(logical)
            yield logical

    def rename(self, name: str, to: str) -> None:
        """Rename a volume that nobody uses."""
        with self.unused(name) as logical, self.changing() as group:
            self.check_free(to)
            group.run("lvrename", group.path(logical), names.logical_name(to))

    def remove(self, name: str) -> None:
        """Delete a volume."""
        with self.unused(name) as logical, self.changing() as group:
            group.run("lvremove", group.path(logical))

    def refresh(self, name: str, lock: int) -> Path:
        """Activate a volume that this node holds, with the size that another node may have given it."""
        one, group = self.find(name), self.group.under(lock)
        device = group.activate(one.name)
        number = device.stat().st_rdev
        sectors = sysfs_attribute(Path(f"/sys/dev/block/{os.major(number)}:{os.minor(number)}"), "size")
        if sectors != str(one.size // 512):
            group.run("lvchange", "--refresh", group.path(one.name))
        return device

    @contextmanager
    def attached(self, name: str, snapshot: str | None) -> Iterator[Path]:
        """Yield the device of a volume that no other node has."""
        self.volume(name, snapshot, True)
        self.check_paths()
        with self.owners.held(names.logical_name(name)) as lock:
            yield self.refresh(name, lock)

    def acquire(self, name: str, *, incoming: bool = False) -> None:
        """Activate a volume for its VM. Unless that is `incoming`, refuse while an unfenced node has it."""
        wait(lambda: all(map(multipath.works, self.wwids)), BOOT_SECONDS, pause=1)
        self.check_paths()
        with self.owners.held(names.logical_name(name), beside=incoming, seconds=BOOT_SECONDS) as lock:
            self.refresh(name, lock)
            self.owners.keep(names.logical_name(name))

    def is_acquired(self, name: str) -> bool:
        """Whether a volume is open here, or kept for a VM. One that is only active is about to be given up."""
        logical = names.logical_name(name)
        return self.owners.is_awaited(logical) or self.group.is_open(logical)

    def release(self, name: str) -> None:
        """Give a volume up, unless it is open. That fails neither without the LUNs nor without the store."""
        self.owners.drop(names.logical_name(name))
        self.owners.give_up(names.logical_name(name))


class SanVolume(LvmVolume):
    """A thick volume."""

    pool: SanPool

    def grow(self, size: int) -> None:
        """Add extents that were zeroed before. A VM on another node sees them after :meth:`SanPool.acquire` there."""
        self.check_writable()
        before = self.logical()
        if (more := whole_extents(size) - before.size) <= 0:
            return
        with self.pool.zeroed(self.name, more, f"Growing {self.path}") as blank, self.pool.changing() as group:
            now = self.logical()
            places = [row["seg_pe_ranges"] for row in group.report("lvs", ["seg_pe_ranges"], group.path(blank))]
            group.run("lvremove", group.path(blank))
            if (missing := min(more, whole_extents(size) - now.size)) > 0:
                group.run("lvextend", "--extents", f"+{missing // EXTENT}", group.path(now.name), *places)
