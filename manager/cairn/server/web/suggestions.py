"""What the form for a new VM suggests."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from ipaddress import IPv4Address, IPv4Network, ip_address, ip_network
from itertools import islice
from typing import Any

from ansible_collections.cairn.hci.plugins.plugin_utils.networks import listed

from cairn.server.inventory import Declared

SAMPLE = 20  # VMs that show what a new one inherits


def next_address(declared: Declared, network: str) -> str:
    """Return the address after the highest one of the network's VMs; empty if they get theirs by DHCP."""
    options = declared.networks.get(network, {})
    if options.get("isolated"):
        return ""
    there = sorted(address for name, address in _addresses(declared) if name == network)
    taken = {address for _other, address in _addresses(declared)} | set(map(ip_address, listed(options.get("gateway"))))
    if not there:
        return ""
    cidr = ip_network(options.get("cidr") or f"{there[-1]}/24", strict=False)
    if not isinstance(cidr, IPv4Network) or there[-1] not in cidr:
        return ""
    first = int(there[-1]) + 1
    free = (IPv4Address(number) for number in [*range(first, int(cidr[-1])), *range(int(cidr[1]), first)])
    return next((str(address) for address in free if address not in taken), "")


def _addresses(declared: Declared) -> Iterator[tuple[str, IPv4Address]]:
    """Yield the addresses of all hosts, with the network of each VM's first interface."""
    for hosts in (declared.nodes, declared.vms):
        for settings in hosts.values():
            try:
                address = ip_address(str(settings.get("ansible_host")))
            except ValueError:
                continue
            nics = settings.get("vm_nics") or [{}]
            if isinstance(address, IPv4Address):
                yield nics[0].get("network", ""), address


def group_of(declared: Declared, hosts: Iterable[str], name: str) -> str:
    """Return the group that sets a variable for the first of these hosts; empty if it is set elsewhere."""
    first = next(iter(hosts), None)
    found = declared.settings(first) if first else []
    return next((each.group for each in found if each.name == name), "")


def inherited(declared: Declared) -> dict[str, Any]:
    """Return the settings that a new VM gets from the inventory's groups."""
    found: dict[str, Any] = {}
    for vm in islice(declared.vms, SAMPLE):
        for setting in declared.settings(vm):
            if setting.group in ("vms", "all") and not setting.default:
                found.setdefault(setting.name, setting.value)
    return found
