# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give a node the rules, routes and names of the guests' networks, for a task of the manager."""

from __future__ import annotations

from ...base.module import acting
from ...base.resource import Object
from ...engines.network.guest_rules import establish

OPTIONS: Object = {
    # The texts of protection.nft and protection.json. Without them, no VM on a bridge has a security group.
    "rules": {"type": "str"},
    "interfaces": {"type": "str"},
    # The drop-ins for systemd-networkd, by their paths.
    "routes": {"type": "dict", "default": {}},
    # What the module ovn_network has returned. Without it, /etc/hosts stays as it is.
    "addresses": {"type": "dict"},
}
ENTRY = acting(establish, OPTIONS)
