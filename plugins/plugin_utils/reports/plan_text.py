# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Formats the plan for the administrator. Pure.

Private to the collection.
"""

from __future__ import annotations

from ...module_utils.base.units import human
from ..cluster.plan_types import AdoptionPlan, HaPlan, NodePlan, Plan, VmSummary
from ..common.schema import some
from .status import table

# If there are more VMs, only those that change are shown.
MANY = 30
VENDORS = {"AuthenticAMD": "AMD", "GenuineIntel": "Intel"}


def osd_column(node: NodePlan) -> str:
    """The OSD disks of a node, and what happens to them."""
    words = {"keep": "", "enrol": " new", "erase": " ERASED", "finish": " to finish"}
    shown = [
        f"{osd['path'].rpartition('/')[2]} {human(osd['size'])}{'' if osd['osds'] == 1 else ' x' + str(osd['osds'])}"
        f"{words[osd['plan']]}"
        for osd in node["osds"]
    ]
    where = f" in {node['storage_vm']}" if node["storage_vm"] and shown else ""
    return f"{', '.join(shown) or '-'}{where}"


def voter_column(name: str, plan: Plan) -> str:
    """What happens to the monitor of a node, or to its member of etcd."""
    ceph, etcd = plan["ceph"], plan["etcd"]
    new, old = (ceph["new_monitors"], ceph["old_monitors"]) if ceph else ([], [])
    new, old = (etcd["new_members"], etcd["old_members"]) if etcd else (new, old)
    if all(name != one["name"] for one in plan["monitors"]) or "external" in (ceph or {}):
        return "removed" if name in old else "-"
    return "new" if name in new else "exists"


def store_lines(plan: Plan) -> list[str]:
    """Which cluster it is."""
    ceph, exists = plan["ceph"], any(store["exists"] for store in (plan["ceph"], plan["etcd"]) if store)
    state = "external" if "external" in (ceph or {}) else "exists" if exists else "new"
    name = f"Ceph cluster {plan['fsid']}" if ceph else f"Cluster {plan['fsid']} without Ceph"
    # Later, the storage network can't change.
    return [f"{name} ({state}), storage network {plan['storage_cidr']}", *([] if exists else single_link(plan["ha"]))]


def pool_column(node: NodePlan) -> str:
    """The pools of a node."""
    return ", ".join(f"{name} ({one['kind']})" for name, one in node["pools"].items() if "elsewhere" not in one) or "-"


def fate(vm: VmSummary) -> str:
    """What happens to a VM, as far as the facts tell."""
    there = vm["defined_on"]
    if vm["state"] == "absent":
        return "removed" if vm["exists"] else "absent"
    if not vm["exists"]:
        return "new"
    if there and vm["node"] not in there and not vm["ha"]:
        return f"moves from {', '.join(there)}"
    changes = [f"changes {', '.join(vm['changes'])}"] if vm["changes"] else []
    stops = ["shuts down"] if vm["runs"] and vm["power"] == "stopped" else []
    starts = ["starts"] if not vm["runs"] and vm["power"] != "stopped" and not vm["away"] else []
    return ", ".join([*changes, *starts, *stops]) or "unchanged"


def node_column(vm: VmSummary) -> str:
    """The node of a VM; if the cluster chooses it, the one where the VM runs now."""
    return vm["node"] or (", ".join(vm["defined_on"]) if vm["ha"] else "") or "-"


def vendor_line(plan: Plan) -> list[str]:
    """A line if the processors are of different vendors, because running VMs can't move between those."""
    vendors: dict[str, list[str]] = {}
    for name, node in plan["nodes"].items():
        if node["domain_type"] == "kvm" and not node["witness"]:
            vendors.setdefault(VENDORS.get(node["vendor"], node["vendor"]), []).append(name)
    if plan["ha"] is None or len(vendors) < 2:
        return []
    groups = " and ".join(f"{vendor} ({some(names)})" for vendor, names in vendors.items())
    return [f"Running VMs can't move between the processors of {groups}; after a failure, they start on any node."]


def single_link(ha: HaPlan | None) -> list[str]:
    """A warning if the members of the cluster see each other through one network only."""
    if not ha or all(len(member["addresses"]) > 1 for member in ha["members"]):
        return []
    return [
        "Storage and management share one network, and the cluster waits while that is down; network_storage adds a "
        "second one, preferably on another network card."
    ]


def adoption_line(adoption: AdoptionPlan) -> list[str]:
    """A line if Ceph comes from ceph-ansible."""
    if adoption["checkout"]:
        return [f"ceph-ansible ({adoption['checkout']}) installs Ceph; then cairn.hci adopts it."]
    return [f"The Ceph of {some(adoption['nodes'])} is adopted, one node at a time."] if adoption["nodes"] else []


def plan_lines(plan: Plan) -> list[str]:
    """A table of the nodes, and one of the VMs."""
    ceph, found = plan["ceph"], store_lines(plan)
    if plan["unused_groups"]:
        found.append(f"network_security_groups: no VM has {some(plan['unused_groups'])}.")
    found += [*adoption_line(plan["adoption"]), *(ceph.get("notes", []) if ceph else ())]
    found += [*plan["disk_notes"], *plan["domain_notes"], ""]
    columns = {"OSDS": osd_column} if ceph else {}
    columns |= {"POOLS": pool_column} if any(node["pools"] for node in plan["nodes"].values()) else {}
    found += table(
        ("NODE", "ADDRESS", "STORAGE", "MONITOR" if ceph else "ETCD", "GUESTS", *columns),
        [
            (
                name,
                node["address"],
                node["storage_ip"],
                voter_column(name, plan),
                "witness" if node["witness"] else node["domain_type"],
                *(column(node) for column in columns.values()),
            )
            for name, node in plan["nodes"].items()
        ],
    )
    found += [
        f"{name} is down and not in the inventory; it stays a member, with its VMs, until playbooks/remove_node.yml "
        "removes it."
        for name in plan["absent"]
    ]
    found += vendor_line(plan)
    pairs = {name: (", ".join(plan["pairs"].get(name, "-")),) if plan["pairs"] else () for name in plan["vms"]}
    rows = [
        (name, node_column(vm), fate(vm), vm["vcpus"], vm["memory"], vm["address"] or "-", *pairs[name])
        for name, vm in plan["vms"].items()
        if len(plan["vms"]) <= MANY or fate(vm) not in ("unchanged", "absent")
    ]
    if rows:
        titles = ("VM", "NODE", "STATE", "VCPUS", "MEMORY", "ADDRESS", *(["PAIR"] if plan["pairs"] else []))
        found += table(titles, rows)
    hidden = len(plan["vms"]) - len(rows)
    return [*found, f"{hidden} more VMs are unchanged."] if hidden else found[:-1]
