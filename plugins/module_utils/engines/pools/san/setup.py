# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create and grow the volume groups of SAN pools. Nothing here removes a pool, or a LUN from one.

Private to the collection.
"""

from __future__ import annotations

from contextlib import nullcontext

from ....base.resource import Change, Object, Resource, ResourceError
from ...disk import block_device
from ..lvm import members
from ..lvm.names import CLUSTER_TAG
from . import luns, multipath
from .pool import SanPool

OPTIONS: Object = {
    "name": {"type": "str", "required": True},
    "wwids": {"type": "list", "elements": "str", "required": True},
}
COMMON: Object = {"cluster": {"type": "str", "required": True}, "create": {"type": "bool", "default": True}}


def check_whole(name: str, kept: list[luns.Lun]) -> None:
    """Raise ResourceError unless these LUNs are exactly one group. Pure."""
    found = [lun.member for lun in kept if lun.member]
    if len({member.group_id for member in found}) > 1 or any(member.devices != len(found) for member in found):
        raise ResourceError(
            f"storage_pools.{name}.wwids has {len(found)} of the pool's {found[0].devices} LUNs, or a copy of one; "
            "list all its LUNs, and no copy."
        )


class SanPools(Resource):
    """The volume groups on the LUNs that this node is connected to."""

    plural = "pools"

    def __init__(self, params: Object) -> None:
        """Keep the parameters."""
        super().__init__(params)
        self.new: dict[str, list[luns.Lun]] = {}

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the pools whose groups exist, with their `wwids`."""
        found = {}
        for item in wanted or []:
            name, pool = item["name"], SanPool(item["name"], item)
            if not self.check_mode:  # Otherwise, the node may not be connected yet.
                pool.check_paths()
            reached = filter(multipath.works, item["wwids"])
            seen = [luns.inspect(pool.group, wwid, multipath.device_of(wwid)) for wwid in reached]
            kept = [lun for lun in seen if luns.belongs(lun, name, pool.group.name, self.params["cluster"])]
            check_whole(name, kept)
            self.new[name] = [lun for lun in seen if lun not in kept]
            sector = block_device.sector_size(multipath.device_of(kept[0].wwid)) if kept else 0
            members.check_sectors([lun.device for lun in self.new[name]], sector, f"storage_pools.{name}.wwids")
            if kept:
                found[name] = {"name": name, "wwids": [lun.wwid for lun in kept]}
        return found

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Add the new LUNs. Without `create`, only check that the node sees what another one has made."""
        before = current["wwids"] if current else None
        if before == wanted["wwids"] or (self.check_mode and not self.params["create"]):
            return []
        if not self.params["create"]:
            raise ResourceError(
                f"This node does not see the pool {wanted['name']} on all its LUNs, although another one has created "
                "it; check that the SAN gives all nodes the same LUNs."
            )
        return [Change("wwids", before, wanted["wwids"], "grow" if current else "create")]

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Create or grow one group. No node uses a new one yet, so that needs no lock."""
        pool, tags = SanPool(wanted["name"], wanted), [luns.TAG, CLUSTER_TAG + self.params["cluster"]]
        devices = [lun.device for lun in self.new[pool.name]]
        with pool.changing() if current else nullcontext(pool.group) as group:
            members.add(group, devices, current is not None, tags, "--setautoactivation", "n")
