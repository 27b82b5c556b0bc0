# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node's FRR: the state of its EVPN sessions, and what it needs to notice that a guest leaves.

Private to the collection.
"""

from __future__ import annotations

import json
from pathlib import Path

from ...base.basics import answer

# The role network writes it on nodes that speak EVPN.
MARK = Path("/etc/needrestart/conf.d/cairn-evpn.conf")


def down_in(summary: str) -> list[str] | None:
    """The other ends of the sessions that are down: nodes by name, others by address. None if that is no summary."""
    try:
        peers = json.loads(summary)["peers"]
    except (ValueError, KeyError):  # A bgpd without its configuration answers {}.
        return None
    return sorted(one.get("desc") or address for address, one in peers.items() if one["state"] != "Established")


def sessions_down() -> list[str] | None:
    """The same for this node; None if its FRR should answer, but doesn't."""
    return down_in(answer("vtysh", "--command", "show bgp l2vpn evpn summary wide json")) if MARK.exists() else []


def outdated(table: str) -> list[tuple[str, str]]:
    """The MAC addresses that a tunnel still takes for remote, though its bridge has them here; each with the tunnel."""
    entries = json.loads(table or "[]")
    tunnels = {one["ifname"] for one in entries if "dst" in one}
    bridges = {one["ifname"]: one["master"] for one in entries if "master" in one}
    here = {(one["master"], one["mac"]) for one in entries if "master" in one and one["ifname"] not in tunnels}
    remote = {(one["mac"], one["ifname"]) for one in entries if "dst" in one}
    return sorted((mac, tunnel) for mac, tunnel in remote if (bridges.get(tunnel), mac) in here)


def prepare_departure() -> None:
    """Have the tunnels forget where this node's guests were before.

    FRR withdraws a guest's route when a tunnel learns something new about it (netlink_macfdb_change in its
    zebra/rt_netlink.c). If a guest went back to where it came from, two nodes would announce it.
    """
    for mac, tunnel in outdated(answer("bridge", "-json", "fdb", "show")) if MARK.exists() else ():
        answer("bridge", "fdb", "delete", mac, "dev", tunnel, "self")
