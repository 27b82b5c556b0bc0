# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The addresses of the cluster's own machines, which no guest may claim. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ...module_utils.engines.pools.san import iscsi
from ..cluster import addresses
from ..cluster.inventory import Inventory, Machine
from ..cluster.networks import VmNetworks
from ..cluster.plan_types import NodePlan, ReservedPlan
from ..common import ip
from ..common.schema import Problems, nearest
from ..vm import macs
from ..vm.nics import vm_nics

TRUSTED = "network_trusted_vms"
# The host in each notation of mon_host, and in the repository of backups on NFS.
_MONITOR = re.compile(r"(?:\[?v[12]:)?(?:\[([0-9a-fA-F:]+)\]|([\w.-]+))")
_SHARE = re.compile(r"nfs:\[?([^/]+?)\]?:/")


def node_interfaces(node: Machine, plan: NodePlan) -> set[ip.Interface]:
    """What a node has or gets in the cluster's networks. Others, such as that of its containers, are not ours."""
    links = [*plan["interfaces"], *plan["bonds"], *plan["vlans"], *plan["bridges"]]
    written = [plan["storage_address"], *(one for link in links for one in link.get("addresses") or [])]
    bridged = [link for bridge in node.get("network_bridges") for link in addresses.existing_links(node, bridge)]
    written += [one for link in bridged for one in link["addresses"]]
    found = {ip.interface(one, node.name) for one in written if ip.address(one.partition("/")[0])}
    management = ip.parse(plan["address"], node.name)
    networks = {one.network for one in found}
    there = (ip.interface(one, node.name) for one in addresses.node_addresses(node))
    return found | {one for one in there if one.network in networks or management in one.network}


def hosts_of(machine: Machine, inventory: Inventory) -> set[str]:
    """The addresses of a machine other than a node, or else its name."""
    nics = vm_nics(machine, inventory.once(VmNetworks)) if machine.name in inventory.vms else []
    found = {str(ip.interface(nic["address"], machine.name).ip) for nic in nics if nic["address"]}
    return found | {str(machine.address or machine.reached)}


def members(inventory: Inventory, nodes: Mapping[str, NodePlan]) -> set[str]:
    """The addresses of the nodes and their storage VMs, also of those that the inventory leaves out."""
    found = {str(one.ip) for name, plan in nodes.items() for one in node_interfaces(inventory.nodes[name], plan)}
    found.update(plan[key] for plan in nodes.values() for key in ("address", "cluster_ip"))
    found.update(host for vm in inventory.osd_vms() for host in hosts_of(vm, inventory))
    for away in inventory.absent.values():
        found.update([away["storage_ip"], *away["addresses"], *away["settings"]["osds"]])
    return found


def managers(inventory: Inventory) -> set[str]:
    """The addresses or names of the manager."""
    return {host for manager in inventory.managers.values() for host in hosts_of(manager, inventory)}


def monitor_hosts(monitors: Iterable[str]) -> Iterator[str]:
    """The addresses or names in the entries of a mon_host."""
    for one in monitors:
        if ip.address(one):
            yield one
        elif found := _MONITOR.match(one):
            yield found[1] or found[2]


def nfs_servers(inventory: Inventory) -> Iterator[str]:
    """The addresses or names of the servers whose shares the nodes mount."""
    yield from filter(None, (pool.get("server") for node in inventory.nodes.values() for pool in node.pools.values()))
    yield from _SHARE.findall(inventory.cluster("backup_repository") or "")


def storage_servers(inventory: Inventory, external: Object | None) -> Iterator[str]:
    """The addresses or names of the servers that have the disks, or get the backups without TLS or SSH."""
    for pool in (pool for node in inventory.nodes.values() for pool in node.pools.values()):
        yield from (portal.host for portal in iscsi.portals(pool.get("iscsi")))
    yield from monitor_hosts((external or {}).get("monitors", []))
    yield from nfs_servers(inventory)


def plan(inventory: Inventory, nodes: Mapping[str, NodePlan], external: Object | None) -> ReservedPlan:
    """The plan. `external` is the plan of somebody else's Ceph."""
    servers = set(storage_servers(inventory, external))
    bmcs = {(node.get("ha_bmc") or {}).get("address") for node in inventory.nodes.values()}
    others = filter(None, (*bmcs, inventory.cluster("services_address")))
    own = [vm for vm in inventory.present() if _is_own(vm, inventory)]
    interfaces = (one for name, node in nodes.items() for one in node_interfaces(inventory.nodes[name], node))
    return {
        "hosts": sorted({*members(inventory, nodes), *managers(inventory), *servers, *others}),
        "networks": sorted({str(one.network) for one in interfaces}),
        "own_macs": sorted(_macs(own, inventory)),
    }


def _macs(vms: list[Machine], inventory: Inventory) -> set[str]:
    """The MAC addresses that some VMs get, and those that they have: a VM that was renamed or imported keeps them."""
    names = {vm.name for vm in vms}
    held = {mac for mac, holders in macs.holders(inventory).items() if holders <= names}
    return held | {nic["mac"] for vm in vms for nic in vm_nics(vm, inventory.once(VmNetworks))}


def _is_own(vm: Machine, inventory: Inventory) -> bool:
    """Whether a VM may use the reserved addresses. Tenants choose names and addresses, so these prove nothing."""
    return any(vm.name in names for names in (inventory.managers, inventory.storage_vms, inventory.cluster(TRUSTED)))


def check(inventory: Inventory, problems: Problems) -> None:
    """Check that no storage server in a VM loses its network, and that no later VM inherits the trust in a name."""
    there = {vm.name for vm in inventory.present()}
    for name in sorted(set(inventory.cluster(TRUSTED)) - there):
        problems.add(
            "", mistake(TRUSTED, f"{TRUSTED} has {name}, which is not in the group vms; {nearest(name, there)}")
        )
    servers = set(storage_servers(inventory, None))
    for vm in (one for one in inventory.present() if servers and not _is_own(one, inventory)):
        named = {one for one in servers if f"{one}.".startswith(f"{vm.name}.") and not ip.address(one)}
        for server in sorted(named | (servers & hosts_of(vm, inventory))):
            problems.add(
                vm.name,
                f"it has the name or address of the storage server {server}; choose another, or if it is that server, "
                f"list it in {TRUSTED}.",
            )
