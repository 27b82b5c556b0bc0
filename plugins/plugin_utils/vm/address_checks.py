# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that no VM has an address that something else has or needs. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ..cluster.addresses import cluster_interface, node_addresses, storage_interface
from ..cluster.checks import check_once
from ..cluster.inventory import Inventory, or_none
from ..cluster.networks import VmNetworks, listed
from ..common import ip
from ..common.schema import Problems


def _outside_addresses(inventory: Inventory, used: list[tuple[str, Object]]) -> Iterator[tuple[str, ip.Address]]:
    """The addresses that isolated networks have outside: of VMs, routers and balancers, which may share one."""
    written = [(name, nic["floating"]) for name, nic in used if nic["floating"]]
    for name, options in inventory.routers.items():
        written += [(f"the router {name}", one) for one in listed(options["address"])]
    shared = {options["address"]: f"the balancer {name}" for name, options in reversed(inventory.balancers.items())}
    written += [(name, address) for address, name in shared.items()]
    for owner, text in written:
        found = ip.address(text.partition("/")[0])
        if found is not None:
            yield owner, found


def _server_addresses(inventory: Inventory) -> Iterator[tuple[ip.Address, str]]:
    """All addresses of the nodes and of their BMCs, each with its owner."""
    for node in inventory.nodes.values():
        written = [one for bridge in node.get("network_bridges").values() for one in listed(bridge.get("addresses"))]
        own = [*node_addresses(node), *written, or_none(cluster_interface, node) if node.facts else None]
        bmc = (node.get("ha_bmc") or {}).get("address")
        for text, owner in (*((one, node.name) for one in own), (bmc, f"the BMC of {node.name}")):
            if found := ip.address(str(text).partition("/")[0]):
                yield found, owner


def check_name_servers(
    inventory: Inventory, used: list[tuple[str, Object]], existing: set[str], problems: Problems
) -> None:
    """Check that no VM takes the address of a name server by mistake. One that exists may be that server."""
    written = [one for node in inventory.nodes.values() for one in (node.facts or {}).get("name_servers", [])]
    for node in inventory.nodes.values():
        written += [one for bridge in node.get("network_bridges").values() for one in listed(bridge.get("dns"))]
    servers = {ip.address(one) for one in written} - {None}
    for name, nic in used:
        address = ip.address((nic["address"] or "").partition("/")[0])
        if address not in servers:
            continue
        own = [one for each in inventory.vms[name].get("vm_nics") for one in each.get("dns") or []]
        if address not in map(ip.address, own):
            text = (
                f"{address} is the address of a name server of the nodes; choose another one. If this VM is that "
                "server, list the address in dns of its interface in vm_nics."
            )
            if name in existing or not inventory.answered():
                problems.warn(name, text)
            else:
                problems.add(name, mistake("ansible_host", text))


def _addresses_of_others(inventory: Inventory) -> Iterator[tuple[str, ip.Address]]:
    """Those of the VMs that an excerpt leaves out, if some come from pools: no footprint can tell their conflicts."""
    records = inventory.leases["vms"] if inventory.leases else {}
    for name, vm in inventory.others.items() if records else ():
        if vm.get("vm_state") == "present":
            leased = (ip.address(one) for one in records.get(name, {}).values())
            yield from ((name, one) for one in (vm.address, *leased) if one)


def check_addresses(
    inventory: Inventory, used: list[tuple[str, Object]], networks: VmNetworks, problems: Problems
) -> None:
    """Check that IP and MAC addresses are unique."""
    taken: dict[object, str] = {}
    if floating := ip.address(inventory.cluster("services_address")):
        taken[floating] = "services_address"
    for node in inventory.nodes.values():
        own = or_none(storage_interface, node) if node.facts else None
        taken |= {one: node.name for one in (node.address, own and own.ip) if one is not None}
    outsiders = [manager for name, manager in inventory.managers.items() if name not in inventory.vms]
    taken |= {manager.address: manager.name for manager in outsiders if manager.address}
    gateways = list(dict.fromkeys((gateway, nic["network"]) for _vm, nic in used for gateway in nic["gateways"]))
    # OVN must not answer for the gateway of an uplink, which may be a VM.
    outside = list(_outside_addresses(inventory, used))
    uplinks = {options["uplink"] for options in inventory.routers.values()}
    near = [(gateway, uplink) for uplink in sorted(uplinks) for gateway in networks[uplink].gateways]
    gateways += [
        (gateway, uplink) for gateway, uplink in near if ip.address(gateway) in {one for _name, one in outside}
    ]
    for gateway, network in gateways:
        taken.setdefault(ip.address(gateway), f"the gateway of {network}")
    addresses = [(vm.name, vm.address) for vm in inventory.present() if vm.address]
    addresses += [(name, ip.parse(nic["address"].partition("/")[0], name)) for name, nic in used if nic["address"]]
    addresses += [*outside, *_addresses_of_others(inventory)]
    # An isolated network may have the same range as one of the servers.
    inside = {ip.address(nic["lease"]) for _name, nic in used if nic["lease"]}
    taken = {**{one: owner for one, owner in _server_addresses(inventory) if one not in inside}, **taken}
    check_once(addresses, "address", problems, taken)
    links = [(node, link) for node in inventory.nodes.values() for link in node.interfaces]
    of_nodes = {link["mac"]: node.name for node, link in links if link["kind"] == "ether"}
    check_once(((name, nic["mac"]) for name, nic in used), "MAC address", problems, of_nodes)
