# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of a node's EVPN sessions, as FRR has it.

Private to the collection.
"""

from __future__ import annotations

import json
from pathlib import Path

from ansible_collections.cairn.hci.plugins.module_utils.basics import answer

# The role network writes it on nodes that speak EVPN.
MARK = Path("/etc/needrestart/conf.d/cairn-evpn.conf")


def down_in(summary: str) -> list[str] | None:
    """The other ends of the sessions that are down: nodes by name, others by address. None if that is no summary."""
    try:
        peers = json.loads(summary).get("peers", {})
    except ValueError:
        return None
    return sorted(one.get("desc") or address for address, one in peers.items() if one["state"] != "Established")


def sessions_down() -> list[str] | None:
    """The same for this node; None if its FRR should answer, but doesn't."""
    return down_in(answer("vtysh", "--command", "show bgp l2vpn evpn summary wide json")) if MARK.exists() else []
