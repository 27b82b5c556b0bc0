# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The errors in isolated networks, their routers, security groups and balancers. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import combinations

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ...module_utils.engines.ovn.addresses import host_number, is_translated, same_host, usable_numbers
from ..cluster.addresses import node_addresses
from ..cluster.checks import check_once
from ..cluster.inventory import Inventory, Machine, attempt
from ..cluster.networks import VmNetworks, listed
from ..common import ip
from ..common.schema import Problems, nearest, some
from ..vm.nics import vm_nics
from .groups import ENDS, parse_groups
from .plan import plan_balancer, plan_ports, router_addresses, router_gateways, undeclared
from .protection import check_undeclared, protected_interfaces

VARIABLES = ("network_isolated", "network_routers", "network_security_groups", "network_balancers")
_NAME = re.compile(r"[a-z][a-z0-9_-]*", re.IGNORECASE)
# The role ovn adds -ovn to the name of the bridge, for an interface of its own.
LONGEST_UPLINK = 11
SMALLEST = 8  # addresses
# The role ovn writes it before it installs OVN, which servers may have for other purposes.
OVN_UNIT = "/etc/systemd/system/ovn-controller.service.d/cairn-ovn.conf"


def check(inventory: Inventory, problems: Problems) -> None:
    """Check everything, except VMs that have problems."""
    networks, bad = VmNetworks(inventory), problems.hosts()
    problems.extend("", (*_check_names(inventory), *_check_release(inventory), *_check_users(inventory)))
    for option in ENDS:
        attempt(problems, "", parse_groups, inventory, networks, option)
    outside = {name: _check_router(name, inventory, networks, problems) for name in inventory.routers}
    ranges = {name: _check_network(name, inventory, networks, problems) for name in inventory.isolated}
    problems.extend("", _check_overlaps(inventory, ranges, outside))
    problems.extend("", _check_own_networks(inventory, ranges, outside))
    vms = [vm for vm in inventory.present() if vm.name not in bad]
    for vm in vms:
        problems.extend(vm.name, _check_vm(vm, inventory, ranges, outside))
    if problems:
        return
    ports = plan_ports(inventory, networks)
    for name in inventory.isolated:
        leases = [(port["vm"], port["address"]) for port in ports if port["network"] == name and port["address"]]
        _check_leases(leases, ranges[name], problems)
    balanced = {name for one in inventory.balancers.values() for name in one["vms"]}
    for vm in vms:
        problems.extend(vm.name, _check_way(vm, networks, outside, balanced))
    problems.extend("", (*_check_sources(inventory, networks), *check_undeclared(inventory, networks)))
    _check_balancers(inventory, ports, ranges, outside, problems)


def _check_balancers(
    inventory: Inventory,
    ports: list[Object],
    ranges: dict[str, list[ip.Network]],
    outside: dict[str, list[ip.Network]],
    problems: Problems,
) -> None:
    """Check the balancers' addresses, of which each port can belong to one only."""
    used = []
    for name in inventory.balancers:
        if found := attempt(problems, "", plan_balancer, name, inventory, ports):
            inside = [ranges[port["network"]] for port in ports if port["mac"] in found["macs"]]
            where = f"network_balancers.{name}.address"
            problems.extend("", _check_place(where, found["address"], found["router"], inside, outside))
            used.append((f"the balancer {name}", f"{found['protocol']}/{found['port']} of {found['address']}"))
    check_once(used, "port", problems)


def _check_leases(leases: list[tuple[str, str]], cidrs: list[ip.Network], problems: Problems) -> None:
    """Check the declared addresses in an isolated network, where a VM has the same host number in both ranges."""
    usable, fitting = usable_numbers(cidrs), []
    for vm, address in leases:
        number = host_number(address, cidrs) or 0
        if number in usable:
            fitting.append((vm, same_host(address, cidrs)[0]))
        else:
            (cidr,) = (one for one in cidrs if ip.address(address) in one)
            problems.add(
                vm,
                mistake(
                    "vm_nics",
                    f"vm_nics: {address} is reserved or too high for the network; choose one from {cidr[usable.start]} "
                    f"to {cidr[usable.stop - 1]}.",
                ),
            )
    check_once(fitting, "address", problems)


def _check_way(
    vm: Machine, networks: VmNetworks, outside: dict[str, list[ip.Network]], balanced: set[str]
) -> Iterator[str]:
    """Check that a VM in an isolated network has the address with which Ansible reaches it, where that is certain.

    The site may translate addresses, and a DHCP server may assign them.
    """
    nics, isolated = vm_nics(vm, networks), networks.inventory.isolated
    bridged = [nic for nic in vm.get("vm_nics") if nic["network"] not in isolated]
    if vm.address is None or len(bridged) == len(nics):
        return
    first = vm.get("vm_nics")[0]
    if any(nic.get("vlan") or (nic.get("address") or (nic is not first and "dhcp")) == "dhcp" for nic in bridged):
        return
    own, near = [one for nic in nics for one in (nic["floating"], nic["address"]) if one], []
    reached = bool(own or bridged or vm.name in balanced)
    for nic in nics:
        near += networks[nic["network"]].cidrs
        if nic["isolated"]:
            near += outside.get(isolated[nic["network"]]["router"], [])
            own += same_host(nic["lease"], networks[nic["network"]].cidrs) if nic["lease"] else []
    if vm.address in [ip.interface(one, vm.name).ip for one in own]:
        return
    if any(vm.address in cidr for cidr in near) or not reached:
        yield mistake(
            "ansible_host",
            f"ansible_host: the VM has no address {vm.address}; remove it, or set it as `address` or `floating` in "
            "vm_nics.",
        )


def _check_sources(inventory: Inventory, networks: VmNetworks) -> Iterator[str]:
    """Check that security groups on bridges can recognize the VMs behind routers from which they accept packets."""
    nics = protected_interfaces(inventory, networks)
    for name, group in inventory.security_groups.items():
        places = {nic["isolated"] for nic in nics if name in nic["groups"]}
        for number, rule in enumerate(group["allow"] if False in places else []):
            source = rule.get("from") if isinstance(rule, dict) else None
            where = f"network_security_groups.{name}.allow[{number}].from"
            senders = [nic for nic in nics if source in nic["groups"]]
            for nic in senders:
                if not nic["addresses"] and _router_of(nic["network"], networks, hides=False):
                    yield mistake(
                        where, f"{where}: the address of {nic['vm']} is unknown; set `address` in its vm_nics."
                    )
            hidden = [
                None if floating else _router_of(network, networks, hides=True)
                for network, floating in [(nic["network"], nic["floating"]) for nic in senders] or [(str(source), None)]
            ]
            if places == {False} and all(hidden):
                yield mistake(
                    where,
                    f"{where}: VMs on bridges see {source} with the address of its router; write {hidden[0]} instead.",
                )


def _router_of(network: str, networks: VmNetworks, *, hides: bool) -> str | None:
    """The address of an isolated network's router, if it hides the VMs' own addresses, or if it doesn't."""
    inventory = networks.inventory
    router = inventory.routers.get(str(inventory.isolated.get(network, {}).get("router")))
    if router is None:
        return None
    translated = all(is_translated(router, str(one)) for one in networks[network].cidrs)
    return listed(router["address"])[0].partition("/")[0] if translated == hides else None


def _check_names(inventory: Inventory) -> Iterator[str]:
    """Check that names are valid, and that a source of security rules can't mean two things."""
    owners = dict.fromkeys(inventory.bridges(), "a bridge or overlay")
    for variable in VARIABLES:
        for name in inventory.cluster(variable) or {}:
            if not _NAME.fullmatch(name):
                yield mistake(
                    variable,
                    f"{variable}: {name!r} is not a valid name; begin with a letter, and use only letters, digits, '-' "
                    "and '_'.",
                )
            if (
                variable in ("network_isolated", "network_security_groups")
                and owners.setdefault(name, variable) != variable
            ):
                yield mistake(variable, f"{variable}.{name}: {owners[name]} has the same name; rename one of them.")


def _check_release(inventory: Inventory) -> Iterator[str]:
    """Refuse Debian 12, whose OVN has the bug CVE-2025-0650."""
    old = [node.name for node in inventory.nodes.values() if (node.facts or {}).get("version") == "12"]
    if inventory.isolated and old:
        yield mistake(
            "network_isolated",
            f"network_isolated needs Debian 13, but {some(old)} has Debian 12, where any UDP packet from port 53 gets "
            "past OVN's security groups; upgrade it, or use network_overlays.",
        )


def _check_users(inventory: Inventory) -> Iterator[str]:
    """Refuse to remove OVN from under VMs that aren't in the inventory. The others move to bridges first."""
    answers = [node.facts for node in inventory.nodes.values() if node.facts]
    users = undeclared(inventory, [facts for facts in answers if OVN_UNIT in (facts.get("files") or {})])
    if users and not inventory.isolated:
        yield mistake(
            "network_isolated",
            f"network_isolated can't be removed, because it is used by {some(users)}; declare it again, or "
            "remove what isn't in the inventory first.",
        )


def _check_router(name: str, inventory: Inventory, networks: VmNetworks, problems: Problems) -> list[ip.Network]:
    """Check a router; return its networks outside, as far as the nodes' answers tell."""
    if not inventory.answered():
        return []
    where, uplink = f"network_routers.{name}.uplink", inventory.routers[name]["uplink"]
    bridges = {bridge for node in inventory.nodes.values() for bridge in node.get("network_bridges")}
    if uplink not in bridges:
        problems.add("", mistake(where, f"{where}: {uplink} is not in network_bridges; {nearest(uplink, bridges)}"))
        return []
    if len(uplink) > LONGEST_UPLINK:
        problems.add(
            "",
            mistake(
                where, f"{where}: {uplink} is too long; use a bridge whose name has at most {LONGEST_UPLINK} letters."
            ),
        )
    found = attempt(problems, "", lambda: list(router_addresses(name, inventory, networks)))
    if found and inventory.isolated:
        attempt(problems, "", router_gateways, name, inventory, found)
    return [one.network for one in found or []]


def _check_network(name: str, inventory: Inventory, networks: VmNetworks, problems: Problems) -> list[ip.Network]:
    """Check an isolated network; return its ranges."""
    where, options = f"network_isolated.{name}", inventory.isolated[name]
    seen = attempt(problems, "", networks.__getitem__, name)
    if seen is None:
        return []
    for one in seen.cidrs:
        if not (ip.is_host(one[0]) and ip.is_host(one[-1])) or one.is_link_local:
            problems.add(
                "",
                mistake(
                    where, f"{where}.cidr: {one} has no addresses for hosts; use a private range such as 10.1.0.0/24."
                ),
            )
        if one.num_addresses < SMALLEST:
            problems.add(
                "", mistake(where, f"{where}.cidr: {one} is too small; use one with at least {SMALLEST} addresses.")
            )
    if seen.mtu and seen.most and seen.mtu > seen.most:
        problems.add(
            "",
            mistake(
                where,
                f"{where}.mtu {seen.mtu} is too large: the storage network has room for {seen.most} bytes; lower it, "
                "or raise network_storage.mtu.",
            ),
        )
    for server in options.get("dns") or []:
        attempt(problems, "", ip.parse, server, f"{where}.dns")
    if options["router"] and options["router"] not in inventory.routers:
        remedy = nearest(options["router"], inventory.routers, "add it.")
        problems.add("", mistake(where, f"{where}.router: {options['router']} is not in network_routers; {remedy}"))
    return seen.cidrs


def _check_overlaps(
    inventory: Inventory, ranges: dict[str, list[ip.Network]], outside: dict[str, list[ip.Network]]
) -> Iterator[str]:
    """Check that a router can tell its networks apart, and that the site can, where it routes to them."""
    places = [(f"the uplink of {router}", router, one) for router, found in outside.items() for one in found]
    places += [(name, inventory.isolated[name]["router"], one) for name, found in ranges.items() for one in found]
    routed = {name for name, options in inventory.routers.items() if not options["nat"]}
    for (one, router, first), (other, second_router, second) in combinations(places, 2):
        together = router and (router == second_router or {router, second_router} <= routed)
        if together and other in ranges and first.version == second.version and first.overlaps(second):
            yield mistake(
                "network_isolated",
                f"network_isolated.{other}.cidr: {second} overlaps {first} of {one}; change one of them.",
            )


def _check_own_networks(
    inventory: Inventory, ranges: dict[str, list[ip.Network]], outside: dict[str, list[ip.Network]]
) -> Iterator[str]:
    """Check that the nodes' routes to isolated networks don't lead away from their own networks, or future ones."""
    own: dict[ip.Network, str] = {}
    for node in inventory.nodes.values():
        declared = [one for bridge in node.get("network_bridges").values() for one in bridge.get("addresses") or []]
        declared += [(node.get(name) or {}).get("cidr") or "" for name in ("network_storage", "network_cluster")]
        for text in (*node_addresses(node), *(one for one in declared if "/" in one)):
            own.setdefault(ip.interface(text, node.name).network, node.name)
    known = {one for networks in outside.values() for one in networks}
    for name, found in ranges.items():
        for one, host in own.items():
            same = [cidr for cidr in found if cidr.version == one.version and cidr.overlaps(one)]
            if same and one not in known and inventory.isolated[name]["router"]:
                yield mistake(
                    "network_isolated",
                    f"network_isolated.{name}.cidr: {same[0]} overlaps {one}, where {host} has an address; change it.",
                )


def _check_vm(
    vm: Machine, inventory: Inventory, ranges: dict[str, list[ip.Network]], outside: dict[str, list[ip.Network]]
) -> Iterator[str]:
    """Check the security groups and floating addresses of a VM."""
    groups = inventory.security_groups
    for number, nic in enumerate(vm.get("vm_nics")):
        where, floating = f"vm_nics[{number}]", nic.get("floating")
        for group in nic.get("groups") or []:
            if group not in groups:
                remedy = nearest(group, groups, "add it.")
                yield mistake(where, f"{where}.groups: {group} is not in network_security_groups; {remedy}")
        if not floating:
            continue
        router = inventory.isolated.get(nic["network"], {}).get("router")
        uplink = inventory.routers.get(str(router), {}).get("uplink")
        if any(one["network"] == uplink and not one.get("vlan") for one in vm.get("vm_nics")):
            yield mistake(
                where,
                f"{where}.floating: answers would leave by the interface on {uplink}; remove it, and use the address "
                "there.",
            )
        elif router is None:
            yield mistake(
                where, f"{where}.floating: {nic['network']} is not an isolated network with a router; remove it."
            )
        else:
            yield from _check_place(f"{where}.floating", floating, router, [ranges[nic["network"]]], outside)


def _check_place(
    where: str, text: str, router: str, inside: list[list[ip.Network]], outside: dict[str, list[ip.Network]]
) -> Iterator[str]:
    """Check that an address is in a network of its router outside, and that the VMs have one of the same family."""
    address, networks = ip.address(text), outside.get(router)
    if not networks:
        return
    if not (address and any(ip.usable(one, address) for one in networks)):
        yield mistake(
            where, f"{where}: {text} is not in the network of the router {router} ({some(map(str, networks))})."
        )
    elif not all(any(one.version == address.version for one in found) for found in inside if found):
        yield mistake(
            where, f"{where}: {text} needs an IPv{address.version} range in the VMs' network; add one to its cidr."
        )
