# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create and grow the mirrored pools of a node. Each is a thin pool, like a local one.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from ....base.config_file import write_atomically
from ....base.resource import Change, Object
from ...disk import attachment
from ...node.system import read_text
from ..local.setup import LocalPools
from ..lvm import names, node_filter
from ..lvm.group import Group
from ..lvm.names import KIND_TAG
from . import remains
from .pool import KIND


def filtered() -> str | None:
    """Return the text of lvmlocal.conf that hides DRBD's devices; None if it does."""
    local = read_text(Path(node_filter.LOCAL))
    ours = sorted({*node_filter.written(local), node_filter.DRBD})
    wanted = node_filter.hiding(ours, read_text(Path(node_filter.MAIN)), local)
    return None if wanted == local else wanted


class MirroredPools(LocalPools):
    """The thin pools for a node's copies."""

    tag = KIND_TAG + KIND

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """A pool that has lost a disk and got a new one counts as gone: each volume is spread over all disks."""
        found = super().read(wanted)
        for item in (item for item in wanted or () if self.surveys[item["name"]].new):
            name, own = item["name"], self.surveys[item["name"]]
            # With its only disk, the group is gone, too.
            if remains.lacks_device(Group(names.group_of(name))) if name in found else remains.mappings(name):
                remains.refuse_last_copies(name)
                others = attachment.candidates(list(own.kept), f"storage_pools.{name}.devices")
                # They are erased together, after their volumes have been deactivated.
                own.new += [one | {"lvm": one["lvm"] | {"devices": 1, "volumes": []}} for one in others]
                own.kept, own.sector = {}, 0
                found.pop(name, None)
        return found

    @contextmanager
    def changing(self, current: Object | None, wanted: Object) -> Iterator[Group]:
        """Before a pool is made, clear away what an earlier one has left."""
        with super().changing(current, wanted) as group, ExitStack() as stack:
            if not current:
                stack.enter_context(remains.cleared(wanted["name"]))
            yield group

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Also hide the volumes from the node's LVM."""
        changes = super().plan(current, wanted)
        return changes if filtered() is None else [*changes, Change("filter", None, node_filter.DRBD)]

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Create or grow one pool."""
        if text := filtered():
            write_atomically(node_filter.LOCAL, text.encode(), 0o644)
        super().apply(current, wanted, changes)
