# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the unit of ovn-controller has set up in this node's Open vSwitch.

Private to the collection.
"""

from __future__ import annotations

import json
from pathlib import Path

from ...base.command import output
from ...base.resource import Object

# The role ovn writes it. Without it, Open vSwitch is somebody else's.
UNIT = Path("/etc/systemd/system/ovn-controller.service.d/cairn-ovn.conf")
QUESTION = "--columns=external_ids list Open_vSwitch -- --columns=name list Port"


def report() -> Object | None:
    """The southbound databases that the node follows, and the bridges that are linked to OVN; None without answer."""
    lines = output("ovs-vsctl", "--timeout=5", "--format=json", *QUESTION.split()).splitlines() if UNIT.exists() else []
    if not lines:
        return None
    switches, ports = (json.loads(line)["data"] for line in lines)
    settings = {key: value for ((_map, pairs),) in switches for key, value in pairs}
    mapped = [one.partition(":")[0] for one in settings.get("ovn-bridge-mappings", "").split(",")]
    return {
        "southbound": settings.get("ovn-remote", ""),
        "uplinks": sorted(name for name in mapped if [f"ovn-{name}"] in ports),
    }
