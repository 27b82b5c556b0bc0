# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Close the cluster's ports to others, and keep guests from claiming its addresses.

The machine rolls a change back unless the action firewall confirms it; that sets `phase` and `token`.

A port admits its `sources`; those that are `declared` come from its `key` in network_firewall. `guests` have the
service, too. With `routed`, it accepts all that arrives on the link of its address. With `tunnel`, packets must arrive
on the link that leads to their sender. `reserved` is what no guest may claim.
"""

from __future__ import annotations

from ...base.module import acting
from ...engines.network.firewall import OPTIONS, converge

ENTRY = acting(converge, OPTIONS)
