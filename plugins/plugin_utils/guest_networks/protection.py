# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The security groups of VMs on plain bridges, for the nftables rules of the role libvirt. Pure.

All nodes have the same rules, which know the VMs by their MAC addresses. So nothing has to follow a VM that moves, and
no guest, migration or restart of libvirt depends on them. In isolated networks, OVN does this work.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ...module_utils.engines.network.firewall_rules import matches, nft_set
from ...module_utils.engines.ovn.addresses import same_host
from ..cluster.inventory import Inventory, answers, homes
from ..cluster.networks import VmNetworks
from ..cluster.plan_types import GroupsPlan
from ..common import ip
from ..common.schema import some
from ..vm.disks import known_images
from ..vm.nics import vm_nics
from .groups import parse_groups

KEPT = ("vm", "mac", "tap", "network", "groups", "isolated", "floating")


def protected_interfaces(inventory: Inventory, networks: VmNetworks) -> list[Object]:
    """The VMs' interfaces with security groups, always in the same order. `addresses` are those that others see."""
    found = []
    for vm in inventory.present():
        for number, nic in enumerate(vm_nics(vm, networks)):
            if nic["groups"]:
                own = nic["floating"] or nic["address"] or nic["lease"] or (vm.address if number == 0 else None)
                cidrs = networks[nic["network"]].cidrs if nic["isolated"] else []
                same = same_host(str(ip.interface(str(own), vm.name).ip), cidrs) if own else []
                found.append({"vm": vm.name, "addresses": [ip.parse(one, vm.name) for one in same]} | nic)
    by_mac = {nic["mac"]: nic for nic in [*undeclared_interfaces(inventory, networks), *found]}
    return [by_mac[mac] for mac in sorted(by_mac)]


def undeclared_interfaces(inventory: Inventory, networks: VmNetworks) -> Iterator[Object]:
    """What the nodes protect of VMs outside the inventory, such as clones. That lasts until the VM is surely gone."""
    seen = answers(inventory)
    nics = [nic for facts in seen for nic in facts.get("protected") or [] if nic["vm"] not in inventory.vms]
    if not nics:
        return
    taken = {nic["mac"] for vm in inventory.present() for nic in vm_nics(vm, networks)}
    unknown = all(facts.get("images") is None for facts in seen)
    there = {image.partition("/")[2].rpartition(".")[0] for image in known_images(inventory)}
    there.update(homes(inventory))
    for nic in nics:
        if (unknown or nic["vm"] in there) and nic["mac"] not in taken:
            yield nic | {"addresses": [ip.parse(one, nic["vm"]) for one in nic["addresses"]]}


def with_members_outside(groups: dict[str, list[Object]], nics: list[Object]) -> dict[str, list[Object]]:
    """The rules for OVN, which knows the members of a source group only by their addresses in isolated networks."""
    others = [nic for nic in nics if nic["floating"] or not nic["isolated"]]
    return {
        name: [
            rule | {"cidrs": [str(one) for nic in others if rule["group"] in nic["groups"] for one in nic["addresses"]]}
            if rule["group"]
            else rule
            for rule in rules
        ]
        for name, rules in groups.items()
    }


def peers_of(rule: Object, nics: list[Object], field: str) -> list[str]:
    """The nftables matches for the other end of a rule, in `saddr` or `daddr`, of which one must apply."""
    if rule["group"] is None:
        return matches(field, [ip.network(one, "from") for one in rule["cidrs"]]) or [""]
    members = [nic for nic in nics if rule["group"] in nic["groups"]]
    # Those on the same bridge are known even if DHCP gives them their addresses.
    near = [nic["mac"] for nic in members if not nic["isolated"]]
    return [
        *([f"ether {field} {nft_set(near)}"] if near else []),
        *matches(field, {address for nic in members for address in nic["addresses"]}),
    ]


def port_match(rule: Object, field: str = "dport") -> str:
    """The nftables match for the protocol and ports of a rule."""
    if rule["ports"]:
        first, last = rule["ports"]
        return f"{rule['protocol']} {field} {first}" + (f"-{last}" if last > first else "")
    protocols = {None: "", "icmp": "meta l4proto { icmp, ipv6-icmp }"}
    return protocols.get(rule["protocol"], f"meta l4proto {rule['protocol']}")


def accept_rules(group: list[Object], nics: list[Object], field: str = "saddr") -> Iterator[str]:
    """The nftables rules for what can reach the members of a group; with `daddr`, for what they can send."""
    for rule in group:
        for peer in peers_of(rule, nics, field):
            yield " ".join(filter(None, (peer, port_match(rule), "accept")))


def sending_rules(allow: list[Object], send: list[Object], nics: list[Object]) -> list[str]:
    """The nftables rules for what a group lets its members send if they are limited. Answers are known by ports."""
    answers = [(peer, port_match(rule, "sport")) for rule in allow for peer in peers_of(rule, nics, "daddr")]
    peers = dict.fromkeys(peer for rule in (*allow, *send) for peer in peers_of(rule, nics, "daddr"))
    return [
        *accept_rules(send, nics, "daddr"),
        *(" ".join(filter(None, (*match, "jump answers"))) for match in answers),
        *(f"{peer} jump fragments".lstrip() for peer in peers),
    ]


def limits_of(nics: list[Object], groups: dict[str, list[Object]], sends: dict[str, list[Object]]) -> Object | None:
    """The interfaces on bridges that can't send everything, and the rules of all their groups. None without any."""
    limited = [nic for nic in nics if not nic["isolated"] and sends.keys() & nic["groups"]]
    chains = {
        name: {"members": macs, "rules": sending_rules(group, sends.get(name, []), nics)}
        for name, group in groups.items()
        if (macs := [nic["mac"] for nic in limited if name in nic["groups"]])
    }
    return {"members": [nic["mac"] for nic in limited], "groups": chains} if limited else None


def check_undeclared(inventory: Inventory, networks: VmNetworks) -> Iterator[str]:
    """Check that VMs outside the inventory keep their groups. Without them, they would be cut off, or wide open."""
    users: dict[str, set[str]] = {}
    for nic in undeclared_interfaces(inventory, networks):
        for group in set(nic["groups"]) - inventory.security_groups.keys():
            users.setdefault(group, set()).add(nic["vm"])
    for group, vms in sorted(users.items()):
        yield mistake(
            "network_security_groups",
            f"network_security_groups lacks {group}, which protects VMs outside the inventory: {some(sorted(vms))}; "
            "declare it again, or first declare or remove these VMs.",
        )


def plan(inventory: Inventory) -> GroupsPlan:
    """The plan."""
    if not inventory.security_groups:
        return protection_of([], {}, {})
    networks = VmNetworks(inventory)
    groups, sends = parse_groups(inventory, networks), parse_groups(inventory, networks, "send")
    return protection_of(protected_interfaces(inventory, networks), groups, sends)


def protection_of(nics: list[Object], groups: dict[str, list[Object]], sends: dict[str, list[Object]]) -> GroupsPlan:
    """The plan for these interfaces. Those with `tap` can only use their own addresses."""
    members = [nic for nic in nics if not nic["isolated"]]
    return {
        # The nodes keep these, and report them to the next run.
        "interfaces": [
            {key: nic.get(key) for key in KEPT} | {"addresses": list(map(str, nic["addresses"]))} for nic in members
        ],
        "members": [nic["mac"] for nic in members],
        "addresses": matches("daddr", {address for nic in members for address in nic["addresses"]}),
        "groups": {
            name: {"members": macs, "rules": list(accept_rules(group, nics))}
            for name, group in groups.items()
            if (macs := [nic["mac"] for nic in members if name in nic["groups"]])
        },
        "bound": own_addresses([nic for nic in members if nic["tap"]]),
        "limited": limits_of(nics, groups, sends),
    }


def own_addresses(nics: list[Object]) -> Object | None:
    """The elements of nftables sets with all that these interfaces can use. None without any."""
    found: Object = {"names": [], "taps": [], "known": [], "ipv4": [], "ipv6": [], "derived": []}
    for nic in nics:
        mac, octets = nic["mac"], bytes.fromhex(nic["mac"].replace(":", ""))
        # The second half of the IPv6 addresses that a VM derives from its MAC address (RFC 4291, appendix A).
        half = bytes([octets[0] ^ 2, *octets[1:3], 0xFF, 0xFE, *octets[3:]])
        own = {version: [one for one in nic["addresses"] if one.version == version] for version in (4, 6)}
        found["names"].append(f'"{nic["tap"]}"')
        found["taps"].append(f'"{nic["tap"]}" . {mac}')
        found["derived"].append(f"{mac} . 0x{half.hex()}")
        found["known"] += [mac] if own[4] else []
        found["ipv4"] += [f"{mac} . {one}" for one in own[4]]
        found["ipv6"] += [f"{mac} . {int(one):#x}" for one in own[6]]
    return found if nics else None
