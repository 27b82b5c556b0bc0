# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interfaces of a VM: their names, MAC addresses and IP addresses. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.engines.libvirt.options import derive_mac, own_tap
from ..cluster.inventory import Inventory, Machine
from ..cluster.networks import VmNetwork, VmNetworks
from ..common import ip
from ..common.notations import mac_address
from . import copies, macs, trunks


def nic_names(nics: Iterable[Object]) -> list[str]:
    """The names of a VM's interfaces: as set, or else their networks', with a number if that is taken."""
    found: list[str] = []
    for nic in nics:
        name = nic.get("name") or nic["network"].replace(".", "-")
        if name in found:
            name = next(f"{name}-{count}" for count in range(2, len(found) + 3) if f"{name}-{count}" not in found)
        found.append(name)
    return found


def is_bound(nic: Object, inventory: Inventory) -> bool:
    """Whether a security group keeps a VM from using other addresses on an interface."""
    groups = (inventory.security_groups.get(name, {}) for name in nic.get("groups") or [])
    # With another MAC address, it would escape the rules for what it sends.
    return any(group.get("antispoofing") or group.get("send") is not None for group in groups)


def vm_nics(vm: Machine, networks: VmNetworks) -> list[Object]:
    """The interfaces of a VM with names, MAC and IP addresses. Raise ResourceError for an invalid one.

    In an isolated network, `lease` is the address that DHCP has to assign; None leaves the choice to OVN.
    """
    if vm.nics is None:
        vm.nics = _nics(vm, networks)
    return vm.nics


def _nics(vm: Machine, networks: VmNetworks) -> list[Object]:
    """Work out the interfaces of a VM."""
    found: list[Object] = []
    names = nic_names(vm.get("vm_nics"))
    unplugged = copies.starts_unplugged(vm, networks.inventory)
    for number, nic in enumerate(vm.get("vm_nics")):
        seen = _seen_by(nic, networks)
        unknown = seen.cidr is None and not nic.get("vlan") and not networks.inventory.answered()
        _check_mtu(nic, seen, f"vm_nics[{number}]")
        isolated = nic["network"] in networks.inventory.isolated
        # In an isolated network, Ansible may reach it by another address.
        own = number == 0 and vm.address and (not isolated or seen.has(vm.address))
        wanted = nic.get("address") or (str(vm.address) if own else "dhcp")
        address = _address(wanted, seen, f"vm_nics[{number}]", nic["network"], unknown=unknown)
        lease, address = (address, None) if isolated else (None, address)
        usual = seen.gateways if address and not any(one["gateways"] for one in found) else []
        given = nic.get("mac") or _spare_macs(networks.inventory).get((vm.name, names[number]))
        mac = mac_address(given) if given else derive_mac(vm.name, names[number])
        found.append(
            {
                "name": names[number],
                **{key: nic.get(key) for key in ("network", "vlan", "queues", "model", "floating")},
                "link": False if nic.get("link") is None and unplugged else nic.get("link"),
                "vlans": trunks.tagged(nic, f"vm_nics[{number}]"),
                "groups": nic.get("groups") or [],
                "mac": mac,
                # Firewall rules know a protected interface by its address, so it must have that one.
                "mac_given": bool(given or nic.get("groups")),
                "tap": own_tap(mac) if not isolated and is_bound(nic, networks.inventory) else None,
                "mtu": nic.get("mtu") or seen.mtu,
                "address": str(address) if address else None,
                "gateways": [nic["gateway"]] if nic.get("gateway") else usual,
                "dns": nic.get("dns") or seen.dns,
                "isolated": isolated,
                "lease": str(lease.ip) if lease else None,
            }
        )
    return found


def _seen_by(nic: Object, networks: VmNetworks) -> VmNetwork:
    """What is known of the network of an interface. The addresses of a bridge are not those of its VLANs."""
    seen = networks[nic["network"]]
    return VmNetwork(mtu=seen.mtu, most=seen.most, narrow=seen.narrow) if nic.get("vlan") else seen


def _spare_macs(inventory: Inventory) -> dict[tuple[str, str], str]:
    """The MAC addresses of the interfaces whose derived one is taken. Cached."""
    if inventory.spare_macs is None:
        written = {vm.name: [nic for nic in vm.get("vm_nics") if nic.get("network")] for vm in inventory.present()}
        named = ((vm, *one) for vm, nics in written.items() for one in zip(nic_names(nics), nics, strict=True))
        derived = [(vm, name) for vm, name, nic in named if not nic.get("mac")]
        inventory.spare_macs = macs.spare_macs(derived, macs.holders(inventory))
    return inventory.spare_macs


def _check_mtu(nic: Object, seen: VmNetwork, where: str) -> None:
    """Raise ResourceError if an interface can't have its MTU."""
    if nic.get("mtu") and seen.most and nic["mtu"] > seen.most:
        raise ResourceError(
            mistake(
                where,
                f"{where}.mtu {nic['mtu']} is too large: {nic['network']} supports at most {seen.most} "
                f"({seen.narrow}); lower it, or raise the mtu of the network.",
            )
        )


def _address(text: str, seen: VmNetwork, where: str, network: str, *, unknown: bool) -> ip.Interface | None:
    """The address of an interface; None for DHCP. If the range is `unknown`, as no node was asked, any will do."""
    if text == "dhcp":
        return None
    if unknown:
        return ip.interface(text, f"{where}.address")
    if seen.cidr is not None:
        # An address in the second range stands for the same number in the first one.
        second = seen.other is not None and seen.other.version == ip.interface(text, f"{where}.address").version
        return ip.place_in(seen.other if second and seen.other else seen.cidr, text, f"{where}.address")
    if "/" not in text:
        raise ResourceError(
            mistake(
                where,
                f"{where}.address: the address range of {network} is unknown, so {text} needs a prefix; write "
                f"{text}/24 or another, or set network_bridges.{network}.cidr.",
            )
        )
    return ip.interface(text, f"{where}.address")
