# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory and the variables with which ceph-ansible installs what our plan has. Pure.

Private to the collection.
"""

from __future__ import annotations

from ...module_utils.base.resource import Object
from ...module_utils.base.units import parse_size
from ..cluster.inventory import Machine

# These differ by node. Only as extra variables do they outrank all that the checkout has in group_vars and host_vars.
OF_NODES = ("devices", "dedicated_devices", "block_db_size", "dmcrypt", "osds_per_device", "crush_device_class")
FIXED: Object = {
    "yes_i_know": True,
    "cluster": "ceph",
    "cephx": True,
    "containerized_deployment": False,
    "generate_fsid": False,
    **{f"{kind}_group_name": f"{kind}s" for kind in ("mon", "mgr", "osd")},
    # No disk but those of the plan.
    "osd_auto_discovery": False,
    "lvm_volumes": [],
    "bluestore_wal_devices": [],
    # The role base has installed the packages, and keeps the time.
    "ceph_origin": "distro",
    "ntp_service_enabled": False,
    "dashboard_enabled": False,
    # It would add ceph-mgr-diskprediction-local, which Debian doesn't have.
    "ceph_mgr_packages": ["ceph-mgr"],
    # It would give the OSDs most of the memory.
    "ceph_config_osd_memory_target": False,
}


def _disks(node: Machine, disks: Object) -> Object:
    """The values of OF_NODES."""
    size = node.get("ceph_osd_db_size")
    return {
        "devices": disks["data"],
        "dedicated_devices": disks["db"],
        "block_db_size": parse_size(size) if size else -1,
        "dmcrypt": bool(node.get("ceph_osd_encrypted")),
        "osds_per_device": node.get("ceph_osds_per_device"),
        "crush_device_class": node.get("ceph_osd_class") or "",
    }


def inventory_for(plan: Object, nodes: dict[str, Machine], logins: dict[str, Object]) -> Object:
    """Its inventory."""
    disks = plan["adoption"]["disks"]
    monitors = [one["name"] for one in plan["monitors"]]
    # Without the group mgrs, each monitor gets a manager, in the same play.
    groups = {"mons": monitors, "osds": [name for name in nodes if disks[name]["data"]]}
    hosts = {
        # Its plays use sudo, which a stock Debian doesn't have.
        name: {"ansible_become": logins[name].get("ansible_user") != "root"}
        | logins[name]
        | {"cairn": _disks(node, disks[name])}
        for name, node in nodes.items()
        if any(name in members for members in groups.values())
    }
    return {"all": {"hosts": hosts, "children": {name: {"hosts": dict.fromkeys(one)} for name, one in groups.items()}}}


def variables_for(plan: Object) -> Object:
    """Its extra variables."""
    return FIXED | {
        "fsid": plan["fsid"],
        "ip_version": "ipv6" if ":" in plan["storage_cidr"] else "ipv4",
        "public_network": plan["storage_cidr"],
        "cluster_network": plan["cluster_cidr"] or plan["storage_cidr"],
        **{name: "{{ cairn." + name + " }}" for name in OF_NODES},
    }
