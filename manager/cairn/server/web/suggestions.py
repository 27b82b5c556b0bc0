"""What the form for a new VM suggests."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from ipaddress import IPv4Address, IPv4Network, ip_address, ip_network
from pathlib import PurePosixPath
from typing import Any

from ansible_collections.cairn.hci.plugins.plugin_utils import ip
from ansible_collections.cairn.hci.plugins.plugin_utils.networks import listed

from cairn.server.inventory import Declared

DISK_FILES = (".img", ".qcow2", ".raw", ".vdi", ".vhd", ".vhdx", ".vmdk")


def next_address(declared: Declared, network: str) -> str:
    """Return the address after the highest one of the network's VMs; empty if they get theirs by DHCP."""
    options = declared.networks.get(network, {})
    if options.get("isolated"):
        return ""
    there = sorted(address for name, address in _addresses(declared) if name == network)
    written = [*listed(options.get("gateway")), *_others(declared)]
    taken = {address for _other, address in _addresses(declared)} | {
        ip.address(one.partition("/")[0]) for one in written
    }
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


def _others(declared: Declared) -> Iterator[str]:
    """Yield the addresses that aren't the ansible_host of a node or VM."""
    for vm in declared.vms.values():
        yield from (nic.get(key) or "" for nic in vm.get("vm_nics") or [] for key in ("address", "floating"))
    for node in declared.nodes.values():
        yield from (str(one) for one in (node.get("services_address"), (node.get("ha_bmc") or {}).get("address")))
    for manager in declared.groups.get("manager", []):
        yield from (str(declared.layout.values(place).get("ansible_host")) for place in declared.layout.own(manager))


def kinds_of(declared: Declared, images: Mapping[str, Any]) -> tuple[list[str], list[str]]:
    """Return the images for disks, and those for CD drives. One whose file doesn't say which it is may be both."""
    inserted = {name for vm in declared.vms.values() for name in vm.get("vm_cdroms") or []}
    disks, cds = [], []
    for name, image in images.items():
        ending = PurePosixPath(str(image.get("path") or image.get("url") or "").partition("?")[0]).suffix.lower()
        is_cd = ending == ".iso" or name in inserted
        is_disk = ending in DISK_FILES or image.get("format") not in (None, "raw")
        disks += [] if is_cd else [name]
        cds += [name] if is_cd or not is_disk else []
    return disks, cds


def group_of(declared: Declared, hosts: Iterable[str], name: str) -> str:
    """Return the group that sets a variable for the first of these hosts; empty if it is set elsewhere."""
    first = next(iter(hosts), None)
    found = declared.settings(first) if first else []
    return next((each.group for each in found if each.name == name), "")
