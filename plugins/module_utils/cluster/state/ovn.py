# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of OVN.

Private to the collection.
"""

from __future__ import annotations

from ...base.command import wait
from ...base.resource import Object
from ...engines.ovn.database import Northbound
from ...engines.ovn.report import describe_networks


def query_ovn(params: Object) -> Object:
    """Return the networks, and with `wait` the members of the database that are lost."""
    northbound, seconds, ignored = Northbound(), params["wait"], params["ignore"]
    found = describe_networks(northbound.read())
    if seconds is not None:
        there = wait(lambda: not northbound.lost_members(ignored), seconds)
        found["lost"] = [] if there else northbound.lost_members(ignored)
    return found
