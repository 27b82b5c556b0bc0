# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The DNS zone with the names of all VMs and nodes. Pure.

Private to the collection.
"""

from __future__ import annotations

import re

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import ResourceError
from ...module_utils.engines.ovn.addresses import same_host
from ...module_utils.engines.ovn.names import label
from ..cluster.checks import check_once
from ..cluster.inventory import Inventory, Machine, attempt
from ..cluster.networks import VmNetworks
from ..cluster.plan_types import DnsPlan, NodePlan
from ..common import ip
from ..common.schema import Problems
from ..vm.nics import vm_nics

DOMAIN = "internal"  # reserved for private use by ICANN
_ZONE = re.compile(r"([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)+[a-z][a-z0-9-]*[a-z0-9]", re.IGNORECASE)


def dns_domain(inventory: Inventory) -> str:
    """The domain of the VMs: the zone, or one that only they know."""
    return str((inventory.cluster("network_dns") or {}).get("zone") or DOMAIN).lower()


def zone_name(inventory: Inventory) -> str:
    """The zone. Raise ResourceError for an invalid one."""
    zone = str(inventory.cluster("network_dns")["zone"])
    if not _ZONE.fullmatch(zone):
        raise ResourceError(
            mistake("network_dns", f"network_dns.zone: {zone!r} is not a domain; write one such as vms.example.com.")
        )
    return zone.lower()


def outside_addresses(vm: Machine, networks: VmNetworks) -> list[str]:
    """The addresses at which others reach a VM; none if the inventory does not have them."""
    nics = vm_nics(vm, networks)
    floating = next((nic["floating"] for nic in nics if nic["floating"]), None)
    known = (nic["address"] or nic["lease"] for nic in nics)
    found = floating or vm.address or next(filter(None, known), None)
    if not found:
        return []
    address = ip.interface(str(found), vm.name).ip
    home = next((nic["network"] for nic in nics if nic["isolated"] and networks[nic["network"]].has(address)), None)
    if home is None:
        return [str(address)]
    # Otherwise, the address may lead to another VM.
    return same_host(str(address), networks[home].cidrs) if networks.is_reached(home) else []


def plan(inventory: Inventory, nodes: dict[str, NodePlan]) -> DnsPlan | None:
    """The zone, its servers, its secondary servers, and the addresses of each name; None without network_dns.

    `leased` has the names of VMs whose address only OVN or DHCP knows.
    """
    options = inventory.cluster("network_dns")
    if not options:
        return None
    zone, networks = zone_name(inventory), VmNetworks(inventory)
    servers = {label(name, zone): [node["address"]] for name, node in nodes.items()}
    vms = {vm.name: outside_addresses(vm, networks) for vm in inventory.present()}
    return {
        "zone": zone,
        "servers": list(servers),
        "secondaries": options["secondaries"],
        "records": servers | {label(name, zone): found for name, found in sorted(vms.items()) if found},
        "leased": {name: label(name, zone) for name, found in vms.items() if not found},
    }


def check_unique_names(inventory: Inventory, problems: Problems) -> None:
    """Check that no VM takes the name of another machine, which the nodes and the VMs would then find there."""
    zone, options = dns_domain(inventory), inventory.cluster("network_dns")
    isolated = [
        vm for vm in inventory.present() if any(nic["network"] in inventory.isolated for nic in vm.get("vm_nics"))
    ]
    for vm in isolated:
        if "." in label(vm.name, zone):
            problems.add(
                vm.name,
                f"in an isolated network, this name could hide another machine's; use one without dots, or in {zone}.",
            )
    named = [*inventory.nodes, *(vm.name for vm in (inventory.present() if options else isolated))]
    check_once(((name, label(name, zone)) for name in named), "name", problems)


def check(inventory: Inventory, problems: Problems) -> None:
    """Check the names of all machines, the zone's name, and the addresses of its secondary servers."""
    check_unique_names(inventory, problems)
    if options := inventory.cluster("network_dns"):
        attempt(problems, "", zone_name, inventory)
        for one in options["secondaries"]:
            if ip.address(one) is None:
                problems.add("", mistake("network_dns", f"network_dns.secondaries: {one!r} is not an IP address."))
