# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The addresses in an isolated network. Pure.

A VM has the same host number in both ranges of a network. The first number is the gateway's. The last one is the source
of a load balancer's checks.

Private to the collection.
"""

from __future__ import annotations

import ipaddress
from typing import TypeAlias

from ...base.resource import Object, ResourceError

Network: TypeAlias = "ipaddress.IPv4Network | ipaddress.IPv6Network"
GATEWAY, CHECKS = 1, -2
PRIVATE = ipaddress.IPv6Network("fc00::/7")


def is_translated(router: Object, address: str) -> bool:
    """Whether a router hides an address or a range behind its own. It never does that with global IPv6 addresses."""
    return bool(router["nat"]) and (":" not in address or ipaddress.ip_interface(address).ip in PRIVATE)


def ranges(network: Object) -> list[Network]:
    """The address ranges of a network."""
    return [ipaddress.ip_network(cidr) for cidr in network["cidrs"]]


def usable_numbers(cidrs: list[Network]) -> range:
    """The host numbers that VMs can have in all ranges of a network."""
    return range(GATEWAY + 1, min(cidr.num_addresses for cidr in cidrs) + CHECKS)


def host_number(address: str | None, cidrs: list[Network]) -> int | None:
    """The host number of an address in one of these ranges; None for another address."""
    found = ipaddress.ip_address(address) if address else None
    return next((int(found) - int(cidr.network_address) for cidr in cidrs if found and found in cidr), None)


def same_host(address: str, cidrs: list[Network]) -> list[str]:
    """The addresses of the VM that has this one: one in each range of its network that is large enough."""
    number = host_number(address, cidrs)
    return [address] if number is None else [str(cidr[number]) for cidr in cidrs if number < cidr.num_addresses]


def assign_addresses(
    networks: dict[str, Object], ports: list[Object], there: dict[str, str], before: dict[str, str]
) -> dict[str, list[str]]:
    """The addresses of each port, by MAC: as declared, or as `there`, or as `before` if free, or the first free ones.

    Raise ResourceError if a VM would lose the address that it has `there` to another one.
    """
    found: dict[str, list[str]] = {}
    declared = {port["mac"]: port["address"] for port in ports}
    for name, network in networks.items():
        cidrs = ranges(network)
        usable = usable_numbers(cidrs)
        owners: dict[int, str] = {}
        vms = {port["mac"]: port["vm"] for port in ports if port["network"] == name}
        for wishes in (declared, there, before):
            for mac in sorted(vms.keys() - owners.values()):
                number = host_number(wishes.get(mac), cidrs)
                if number is None or number not in usable:
                    continue
                if owners.setdefault(number, mac) != mac and wishes is not before:
                    raise ResourceError(
                        f"{vms[owners[number]]} can't have the address {wishes[mac]}, which {vms[mac]} uses; choose "
                        f"another one, or declare one for {vms[mac]}."
                    )
        free = (number for number in usable if number not in owners)
        for mac in [mac for mac in vms if mac not in set(owners.values())]:
            number = next(free, None)
            if number is None:
                raise ResourceError(f"{name} has no free address left for {vms[mac]}; use a larger network.")
            owners[number] = mac
        found |= {mac: [str(cidr[number]) for cidr in cidrs] for number, mac in owners.items()}
    return found
