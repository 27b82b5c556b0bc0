# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create and grow the mirrored pools of a node. Each is a thin pool, like a local one.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from ansible_collections.cairn.hci.plugins.module_utils.command import CommandFailed
from ansible_collections.cairn.hci.plugins.module_utils.config_file import write_atomically
from ansible_collections.cairn.hci.plugins.module_utils.node.system import read_text
from ansible_collections.cairn.hci.plugins.module_utils.pools.local.setup import LocalPools
from ansible_collections.cairn.hci.plugins.module_utils.pools.lvm import names, node_filter
from ansible_collections.cairn.hci.plugins.module_utils.pools.lvm.group import MAPPER, READ_SECONDS, run
from ansible_collections.cairn.hci.plugins.module_utils.pools.mirrored import drbd
from ansible_collections.cairn.hci.plugins.module_utils.pools.mirrored.pool import KIND
from ansible_collections.cairn.hci.plugins.module_utils.resource import Change, Object, ResourceError


def filtered() -> str | None:
    """Return the text of lvmlocal.conf that hides DRBD's devices; None if it does."""
    local = read_text(Path(node_filter.LOCAL))
    ours = sorted({*node_filter.written(local), node_filter.DRBD})
    wanted = node_filter.hiding(ours, read_text(Path(node_filter.MAIN)), local)
    return None if wanted == local else wanted


def mappings(pool: str) -> list[Path]:
    """Return the active devices of a pool's volume group. They outlast its disk."""
    prefix = names.mapping_of(names.group_of(pool), "")
    return [path for path in MAPPER.glob(f"{prefix}*") if not path.name.startswith(f"{prefix}-")]


def clear_lost(pool: str) -> None:
    """Remove what the kernel still has of a pool whose disk is gone. A VM goes on with the copy on its peer."""
    for path in mappings(pool):
        for holder in Path("/sys/block", path.resolve().name, "holders").glob("drbd*"):
            # DRBD refuses this for the only copy of a running VM.
            drbd.setup("detach", holder.name.removeprefix("drbd"))
    # Each pass frees those below the ones that it removes.
    while left := mappings(pool):
        for path in left:
            with suppress(CommandFailed):
                run("dmsetup", "remove", path.name, seconds=READ_SECONDS)
        if mappings(pool) == left:
            raise ResourceError(f"storage_pools.{pool}: {left[0]} of its lost disk is in use; reboot this node.")


@contextmanager
def without_folder(pool: str) -> Iterator[None]:
    """vgcreate refuses a name that is in /dev, where the links of running VMs are."""
    folder = Path("/dev", names.group_of(pool))
    links = {path: path.readlink() for path in folder.glob("*")}
    for path in links:
        path.unlink()
    with suppress(FileNotFoundError):
        folder.rmdir()
    try:
        yield
    finally:
        for path, target in links.items():
            if str(target).startswith(drbd.DEVICES):
                folder.mkdir(exist_ok=True)
                with suppress(FileExistsError):
                    path.symlink_to(target)


class MirroredPools(LocalPools):
    """The thin pools for a node's copies."""

    tag = names.KIND_TAG + KIND

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Also hide the volumes from the node's LVM."""
        changes = super().plan(current, wanted)
        return changes if filtered() is None else [*changes, Change("filter", None, node_filter.DRBD)]

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Create or grow one pool. It may be created in place of one whose disk has been replaced."""
        if text := filtered():
            write_atomically(node_filter.LOCAL, text.encode(), 0o644)
        if current is not None:
            super().apply(current, wanted, changes)
            return
        clear_lost(wanted["name"])
        with without_folder(wanted["name"]):
            super().apply(current, wanted, changes)
