# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What cairn-lookout reads from Ceph's map of the OSDs (`osd dump`). Pure."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

Map = dict[str, Any]


def endpoint(osd: Map) -> tuple[str, int]:
    """The address at which an OSD listens, or last did; empty if it has never run."""
    host, _colon, port = next((one["addr"] for one in osd["public_addrs"]["addrvec"]), ":0").rpartition(":")
    return host.strip("[]"), int(port)


def at(osdmap: Map, addresses: Collection[str]) -> list[Map]:
    """The OSDs at some addresses, without those that are down and whose data Ceph has given up."""
    return [osd for osd in osdmap["osds"] if endpoint(osd)[0] in addresses and (osd["up"] or osd["in"])]


def needed(osdmap: Map) -> int:
    """The number of nodes with OSDs that all pools need to serve."""
    return max((int(pool["min_size"]) for pool in osdmap["pools"]), default=1)


def can_spare(osdmap: Map, ids: Collection[int], addresses: Collection[str]) -> bool:
    """Whether all data keeps enough copies without some OSDs at these addresses. If in doubt, Ceph decides later.

    No failure domain has two copies of the same data. So it is enough that each pool can lose one, that all OSDs
    elsewhere are up, and that data which is on the move has more than it needs.
    """
    pools = {str(pool["pool"]): pool for pool in osdmap["pools"]}
    elsewhere = [osd for osd in osdmap["osds"] if osd["in"] and endpoint(osd)[0] not in {"", *addresses}]
    up = {osd["osd"] for osd in osdmap["osds"] if osd["up"]} - set(ids)
    return (
        all(pool["size"] > pool["min_size"] for pool in pools.values())
        and all(osd["up"] for osd in elsewhere)
        and all(
            len(up.intersection(group["osds"])) >= pools.get(group["pgid"].partition(".")[0], {}).get("min_size", 0)
            for group in osdmap["pg_temp"]
            if set(ids).intersection(group["osds"])
        )
    )


def markable(osdmap: Map, ids: Collection[int]) -> list[int]:
    """Those of the OSDs that are up, unless the administrator has set nodown, which `osd down` would ignore."""
    if "nodown" in osdmap["flags_set"]:
        return []
    return [osd["osd"] for osd in osdmap["osds"] if osd["osd"] in ids and osd["up"] and "nodown" not in osd["state"]]


def allows_detour(osdmap: Map, nodes: Collection[str]) -> bool:
    """Whether all data has a current copy that can be the primary, whichever two of the nodes (addresses) can't.

    Data on the move ignores the primary affinity. Storage VMs are left out, because a node can't reset their
    connections, which would hang for minutes after the detour.
    """
    return (
        all(pool["size"] >= 3 for pool in osdmap["pools"])
        and all(osd["up"] and endpoint(osd)[0] in nodes for osd in osdmap["osds"] if osd["in"])
        and not osdmap["pg_temp"]
    )
