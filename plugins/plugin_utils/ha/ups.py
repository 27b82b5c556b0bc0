# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The UPSs of the nodes, and the NUT servers that know their state. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ..cluster.inventory import Inventory, Machine
from ..common import ip
from ..common.schema import Problems, nearest

_NAME = re.compile(r"[a-z0-9][a-z0-9._-]*", re.IGNORECASE)
# The node with the UPS may be off before the others, so the UPS waits before it cuts its output.
DELAYS: Object = {driver: {"offdelay": 120, "ondelay": 180} for driver in ("usbhid-ups", "snmp-ups")}


def plan(node: Machine) -> list[Object] | None:
    """The UPSs of a node; None if the inventory doesn't mention any. The node runs the drivers of its `own` ones.

    The plan is shown, so it has neither their passwords nor their drivers' options, such as an SNMP community.
    """
    wanted = node.get("ha_ups")
    return None if wanted is None else [_entry(node, ups) for ups in wanted]


def _entry(node: Machine, ups: Object) -> Object:
    """One UPS with all defaults."""
    own = ups["server"] in (None, node.name)
    # The network may fail together with the mains.
    server = "localhost" if own else ups["server"]
    host = f"[{server}]" if ":" in server and ip.address(server) else server
    return {
        "name": ups["name"],
        "own": own,
        "address": f"{ups['name']}@{host}",
        "user": ups["user"],
        "driver": ups["driver"],
        "port": ups["port"],
        "delays": DELAYS.get(ups["driver"], {}),
    }


def check(inventory: Inventory, problems: Problems) -> None:
    """Check that each UPS has a server that knows it."""
    having = [node for node in inventory.nodes.values() if node.get("ha_ups")]
    if having and not inventory.cluster("ha_enabled"):
        problems.add(
            "",
            mistake("ha_ups", "ha_ups needs ha_enabled: true; without it, configure NUT yourself, and remove ha_ups."),
        )
        return
    for node in having:
        for number, ups in enumerate(node.get("ha_ups")):
            for text in _check_one(inventory, node, ups):
                problems.add(node.name, mistake("ha_ups", f"ha_ups[{number}].{text}"))
        addresses = [ups["address"] for ups in plan(node) or []]
        if len(set(addresses)) < len(addresses):
            problems.add(node.name, mistake("ha_ups", "ha_ups has two UPSs with the same name; set name."))


def _check_one(inventory: Inventory, node: Machine, ups: Object) -> Iterator[str]:
    """What is wrong with one UPS."""
    name, server = ups["name"], ups["server"] or node.name
    if not _NAME.fullmatch(name):
        yield f"name: {name!r} is invalid; use only letters, digits, dots, hyphens and underscores."
    elif server in inventory.nodes:
        theirs = plan(inventory.nodes[server]) or []
        if not any(one["own"] and one["name"] == name for one in theirs):
            yield f"server: {server} has no UPS {name} itself; add it to ha_ups of {server}, too."
    elif server not in inventory.absent and not (ups["user"] and ups["password"]):
        yield (
            f"server: {server} is not in the group nodes; {nearest(server, inventory.nodes)} For another host, set "
            "user and password."
        )
