# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is decided in OVN and not in the inventory: addresses of VMs, and where the routers run. Pure.

Private to the collection.
"""

from __future__ import annotations

from ...base.resource import Object

# All that is needed to tell where the routers run. These tables don't grow with the number of VMs.
ROUTER_TABLES = {"NB_Global": "", "Logical_Router_Port": "ha_chassis_group status", "HA_Chassis_Group": ""}


def describe_networks(rows: dict[str, Object]) -> Object:
    """The VMs' interfaces and the node of each router, from our rows in the northbound database."""
    interfaces, routers = [], {}
    for name, row in rows.items():
        table, known = name.partition(" ")[0], row.get("external_ids", {})
        if table == "Logical_Switch_Port" and "vm" in known:
            mac, *addresses = row["addresses"][0].split()
            found = {key: known[key] for key in ("vm", "network")} | {"mac": mac, "addresses": addresses}
            interfaces.append(found | {"up": row["up"] == [True]})
        elif table == "Logical_Router_Port" and row["ha_chassis_group"]:
            router = known["cairn"].partition("/")[0].removeprefix("router-")
            routers[router] = row.get("status", {}).get("hosting-chassis")
    return {"interfaces": sorted(interfaces, key=lambda one: (one["vm"], one["network"])), "routers": routers}
