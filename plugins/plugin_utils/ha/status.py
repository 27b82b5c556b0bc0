# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Problems of the Pacemaker cluster that keeps VMs running. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.cib import resource_id
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object
from ansible_collections.cairn.hci.plugins.module_utils.services.cib import SERVICE
from ansible_collections.cairn.hci.plugins.plugin_utils.ha.plan import bmc_id

CLEAN = "see 'crm_mon -1'; 'crm_resource --cleanup' clears it"


def ha_problems(ha: Object, found: Object, vms: Mapping[str, Object]) -> Iterator[str]:
    """A sentence for each problem: `ha` is the plan of high availability, `found` the result of the module ha_info."""
    if not found["quorum"]:
        yield "Pacemaker has no quorum; see 'corosync-quorumtool'."
    yield from maintenance_problems(found)
    yield from node_problems(ha, found["nodes"])
    yield from fence_problems(ha, found["resources"])
    # Nodes that are down and left out of the inventory may have lost their BMCs, too.
    down = {name for name, node in found["nodes"].items() if not node["online"] and not node["unclean"]}
    excused = set(map(bmc_id, down - {member["name"] for member in ha["members"]}))
    for name, failure in sorted(found["failures"].items()):
        if name not in excused and fails(found["resources"].get(name)):
            yield f"{name} failed: {failure}; {CLEAN}."
    yield from found.get("stuck", ())
    yield from resource_problems(found["resources"], vms)
    for lock in found["stale_locks"]:
        yield (
            f"The disk {lock['image']} is locked by {lock['owner']}, where {lock['vm']} does not run; restart "
            f"{lock['vm']}."
        )


def fails(resource: Object | None) -> bool:
    """Whether a resource is not as it should be. Past failures of a resource that works again don't count."""
    if resource is None:
        return False
    wanted = resource.get("target_role", "Started")
    return bool(resource["role"] != wanted or resource.get("blocked") or resource.get("failed"))


def maintenance_problems(found: Object) -> Iterator[str]:
    """Maintenance modes. Somebody may rely on them, so no run ends them."""
    text = "{} is in maintenance mode, so its VMs aren't restarted; to end that, run 'crm_attribute {} -D' on a node."
    if found.get("maintenance"):
        yield text.format("Pacemaker", "-n maintenance-mode")
        return
    for name, node in found["nodes"].items():
        if node.get("maintenance"):
            yield text.format(name, f"-N {name} -n maintenance")


def node_problems(ha: Object, nodes: Mapping[str, Object]) -> Iterator[str]:
    """Nodes that are lost or not in the cluster."""
    for member in ha["members"]:
        state = nodes.get(member["name"], {})
        if state.get("unclean"):
            pages = "'crm_mon -1' and docs/handbook/setup/fencing.md"
            yield f"{member['name']} is lost and could not be fenced; see {pages}."
        elif not state.get("online"):
            yield f"{member['name']} is not in the cluster; see 'systemctl status pacemaker' on it."


def fence_problems(ha: Object, resources: Mapping[str, Object]) -> Iterator[str]:
    """Fence devices that don't work. Pacemaker itself implements the watchdog's, so it is not a running resource."""
    for device in ha["devices"]:
        if device["agent"] != "fence_watchdog" and resources.get(device["id"], {}).get("role") != "Started":
            yield f"The fence device {device['id']} does not work; see 'crm_mon -1'."


def gateway_problems(gateways: list[str], resources: Mapping[str, Object]) -> Iterator[str]:
    """The gateways for S3 and NFS that don't run."""
    for kind in gateways:
        if resources.get(f"{SERVICE}{kind}", {}).get("role") != "Started":
            yield f"The gateway for {kind.upper()} does not run; see 'crm_mon -1', or run site.yml if it is new."


def resource_problems(resources: Mapping[str, Object], vms: Mapping[str, Object]) -> Iterator[str]:
    """VMs that Pacemaker does not run as planned."""
    for name, vm in sorted(vms.items()):
        if not vm["ha"] or vm["state"] == "absent":
            continue
        now = resources.get(resource_id(name))
        if now is None:
            yield f"Pacemaker has no resource for {name}; run site.yml."
        elif vm["power"] != "stopped" and now["role"] != "Started":
            yield f"{name} is {now['role']} in Pacemaker, but should be Started."
        elif outside := sorted(set(now["nodes"]) - set(vm["nodes"])):
            yield f"{name} is on {', '.join(outside)}, where it may not run."
