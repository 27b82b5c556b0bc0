# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follow a packet to a VM: its way, and what would stop it. Pure.

Private to the collection.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any

from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.engines.ovn.addresses import is_translated, same_host
from ...module_utils.engines.ovn.port import port_name
from ...module_utils.engines.ovn.rows import router_mac, version_of
from ..cluster.inventory import Inventory
from ..cluster.networks import VmNetworks
from ..common import ip
from ..common.schema import nearest, some
from ..reports.guest_networks import rule_text
from ..vm.nics import vm_nics
from .groups import parse_groups, parse_port
from .plan import plan

OUTSIDE = "the outside network"


@dataclass(frozen=True)
class End:
    """Where a packet comes from or goes to: an interface of a VM, or a machine that isn't in the cluster."""

    name: str
    address: str
    network: str | None = None
    vlan: int | None = None
    router: str | None = None
    isolated: bool = False
    floating: str | None = None
    balanced: str | None = None  # the address of the balancer that leads to it
    mac: str = ""
    groups: list[str] = field(default_factory=list)


@dataclass(frozen=True)
class Way:
    """The networks and routers on the way, the address that the packet is sent to, and the one that it comes from.

    `hidden`: that is a router's, and the sender can't be told from other VMs behind it.
    """

    hops: list[str]
    to: str
    sender: str
    hidden: bool = False


class Stopped(Exception):
    """Why a packet does not arrive, and the remedy."""


class Trace:
    """Packets between the machines of an inventory."""

    def __init__(self, inventory: Inventory, leases: dict[str, list[str]]) -> None:
        """`leases` are the addresses in isolated networks, by MAC address."""
        self.inventory, self.leases = inventory, leases
        self.networks = VmNetworks(inventory)

    @cached_property
    def plan(self) -> Object:
        """The isolated networks. A mistake there stops only packets that need them."""
        return dict(plan(self.inventory) or {"balancers": {}})

    def ends(self, name: str) -> list[End]:
        """The interfaces of a VM; an IP address may also be that of another machine."""
        if name in self.inventory.vms:
            if own := list(self.interfaces(name)):
                return own
            raise ResourceError(f"{name} has no network interface; add one to its vm_nics.")
        if ip.address(name) is None:
            raise ResourceError(f"{name} is not in the group vms; {nearest(name, self.inventory.vms)}")
        known = (end for vm in self.inventory.present() for end in self.interfaces(vm.name))
        return [next((end for end in known if name in (end.address, end.floating)), End(name, name))]

    def interfaces(self, name: str) -> Iterator[End]:
        """The interfaces of a VM, once for each family of addresses."""
        vm = self.inventory.vms[name]
        for number, nic in enumerate(vm_nics(vm, self.networks)):
            known = [*self.leases.get(nic["mac"], []), nic["address"], nic["lease"], None if number else vm.address]
            address = next((str(one).partition("/")[0] for one in known if one), "an unknown address")
            router = self.inventory.isolated[nic["network"]].get("router") if nic["isolated"] else None
            same = {key: nic[key] for key in ("network", "vlan", "isolated", "mac", "groups")}
            cidrs = self.networks[nic["network"]].cidrs if nic["isolated"] else []
            for own in same_host(address, cidrs) if ip.address(address) else [address]:
                floating = nic["floating"] if version_of(nic["floating"] or "") == version_of(own) else None
                yield End(name, own, router=router, floating=floating, **same)

    def balanced(self, address: str, wanted: Object) -> tuple[str, list[End]]:
        """The balancer of an address, and the interfaces among which it shares a port; none if there is no balancer."""
        declared = self.inventory.balancers
        there = {name: self.plan["balancers"][name] for name, one in declared.items() if one["address"] == address}
        for name, one in there.items():
            if (one["protocol"], [one["port"]] * 2) == (wanted["protocol"], wanted["ports"]):
                members = (end for vm in self.inventory.present() for end in self.interfaces(vm.name))
                alike = (end for end in members if version_of(end.address) == version_of(address))
                return name, [replace(end, balanced=address) for end in alike if end.mac in one["macs"]]
        if there:
            ports = some(f"{one['protocol']}/{one['port']}" for one in there.values())
            raise Stopped(f"{address} is the address of a balancer ({some(there)}), which only takes {ports}.")
        return "", []

    def way(self, source: End, target: End) -> Way:
        """The way between two interfaces."""
        to = target.balanced or target.address
        if version_of(source.address) != version_of(to):
            raise Stopped(f"{source.name} has no IPv{version_of(to)} address that the inventory knows.")
        if source.network and (source.network, source.vlan) == (target.network, target.vlan):
            return Way([str(source.network)], to, source.address)
        if source.router and source.router == target.router:
            return Way([str(source.network), f"router {source.router}", str(target.network)], to, source.address)
        leave, sender, hidden = self.leave(source)
        enter, to = self.enter(target, sender)
        # A router's uplink is a bridge that may have VMs of its own.
        middle = [] if leave and enter and leave[-1] == enter[0] else [OUTSIDE]
        return Way([*leave, *middle, *enter[not middle :]], to, sender, hidden)

    def leave(self, end: End) -> tuple[list[str], str, bool]:
        """The way out of the cluster, the sender's address there, and whether that is a router's."""
        if not end.isolated:
            return [end.network] if end.network else [], end.address, False
        if end.router is None:
            raise Stopped(f"{end.network} has no router, so {end.name} only reaches VMs in {end.network}.")
        options = self.plan["routers"][end.router]
        own = next((one for one in options["addresses"] if version_of(one) == version_of(end.address)), None)
        if own is None:
            raise Stopped(f"The router {end.router} has no IPv{version_of(end.address)} address. Give it one.")
        own, hidden = own.partition("/")[0], is_translated(options, end.address) and not end.floating
        sender = own if hidden else end.floating or end.address
        return [str(end.network), f"router {end.router}", options["uplink"]], sender, hidden

    def enter(self, end: End, sender: str) -> tuple[list[str], str]:
        """The way into the cluster, and the address that leads there. Nodes need no floating address."""
        if not end.isolated:
            return [end.network] if end.network else [], end.address
        if end.router is None:
            raise Stopped(f"{end.network} has no router, so only VMs in {end.network} reach {end.name}.")
        options, outside = self.plan["routers"][end.router], end.balanced or end.floating
        reached = self.plan["networks"][end.network]["reached"]
        if is_translated(options, end.address) and not outside and not (reached and sender in self.plan["hosts"]):
            raise Stopped(
                f"{end.name} has no floating address, so only {'nodes and ' if reached else ''}VMs behind the router "
                f"{end.router} reach it. Set `floating` in its vm_nics."
            )
        return [options["uplink"], f"router {end.router}", str(end.network)], outside or end.address

    def check_sent(self, source: End, target: End, way: Way, wanted: Object) -> None:
        """Raise Stopped if the sender's security groups don't let the packet out."""
        sends, to = parse_groups(self.inventory, self.networks, "send"), ip.address(way.to)
        limiting = [name for name in source.groups if name in sends]
        for rule in (rule for name in limiting for rule in sends[name] if covers(rule, wanted)):
            if rule["group"]:
                if rule["group"] in target.groups and not target.balanced:
                    return
            elif not rule["cidrs"] or any(to in ipaddress.ip_network(one) for one in rule["cidrs"] if to):
                return
        if limiting:
            raise Stopped(
                f"The security groups of {source.name} ({some(limiting)}) don't let it send that to {way.to}. Add a "
                f"rule to network_security_groups.{limiting[0]}.send."
            )

    def allowed(self, source: End, target: End, way: Way, wanted: Object) -> str:
        """Why the target's security groups let the packet through. Raise Stopped if they don't."""
        if not target.groups:
            return f"{target.name} has no security group, so everything reaches it."
        declared, rules = self.inventory.security_groups, parse_groups(self.inventory, self.networks)
        for name in target.groups:
            for written, rule in zip(declared[name]["allow"], rules[name], strict=True):
                if covers(rule, wanted) and self.matches_source(rule, source, way):
                    return f"The security group {name} allows {rule_text(written)}."
        who = f"{way.sender}, the address of its router" if way.hidden else source.name
        raise Stopped(
            f"The security groups of {target.name} ({some(target.groups)}) don't allow it from {who}. Add a rule to "
            f"network_security_groups.{target.groups[0]}.allow."
        )

    @staticmethod
    def matches_source(rule: Object, source: End, way: Way) -> bool:
        """Whether a rule applies to the sender."""
        if rule["group"]:
            return rule["group"] in source.groups and not way.hidden
        sender = ip.address(way.sender)
        return not rule["cidrs"] or any(sender in ipaddress.ip_network(one) for one in rule["cidrs"] if sender)

    def flow(self, source: End, target: End, way: Way, wanted: Object) -> list[Any] | None:
        """The arguments for ovn-trace, and the ports at which the packet may arrive; None if OVN has no part in it."""
        if not source.isolated and not target.isolated:
            return None
        inner = source if source.isolated else target
        router = self.plan["routers"].get(inner.router) or {"uplink": ""}
        uplink = router["uplink"]
        if source.isolated:
            near = source.network == target.network and not target.balanced
            where, port, mac = source.network, port_name(source.mac), source.mac
            to = target.mac if near else router_mac(str(source.network))
        else:
            where, port, mac = uplink, f"{uplink}/bridge", "0a:00:00:00:00:01"
            to = router_mac(router["addresses"][0])
        sender = source.address if source.isolated else way.sender
        version = version_of(way.to)
        protocol = {"icmp": f"icmp{version}", None: f"ip{version}"}.get(wanted["protocol"], wanted["protocol"])
        fields: list[str] = [
            f'inport == "{port}"',
            f"eth.src == {mac}",
            f"eth.dst == {to}",
            "ip.ttl == 64",
            str(protocol),
        ]
        fields += [f"ip{version}.src == {sender}", f"ip{version}.dst == {way.to}"]
        fields += [f"{protocol}.dst == {wanted['ports'][0]}"] if wanted["ports"] else []
        return [str(where), " && ".join(fields), [port_name(target.mac) if target.isolated else f"{uplink}/bridge"]]


def covers(rule: Object, wanted: Object) -> bool:
    """Whether a rule is about a protocol and port."""
    if rule["protocol"] is None or rule["protocol"] != wanted["protocol"]:
        return rule["protocol"] is None
    return not rule["ports"] or bool(wanted["ports"] and rule["ports"][0] <= wanted["ports"][0] <= rule["ports"][1])


def nearness(pair: tuple[End, End]) -> tuple[bool, int, int]:
    """The order in which ways between the interfaces of two VMs are tried."""
    source, target = pair
    far = 0 if source.network == target.network else 1 if source.router and source.router == target.router else 2
    return version_of(source.address) != version_of(target.address), far, version_of(target.address)


def follow(trace: Trace, names: tuple[str, str], port: str) -> Object:
    """Follow a packet. Return whether it arrives, its way and the reason in words, and the question for ovn-trace."""
    text = f"tcp/{port}" if port.isdigit() else port
    wanted = parse_port(text, "port")
    if wanted["protocol"] in ("tcp", "udp", "sctp") and not wanted["ports"]:
        raise ResourceError(f"port: {port} is not a single port; write one such as 5432, udp/53 or icmp.")
    sources = trace.ends(names[0])
    try:
        balancer, members = trace.balanced(names[1], wanted)
    except Stopped as stopped:
        return {"arrives": False, "lines": [f"{text} does NOT arrive. {stopped}"], "flow": None}
    if not balancer:
        return follow_nearest(trace, sources, trace.ends(names[1]), wanted, text)
    found = [follow_nearest(trace, sources, [member], wanted, text) for member in members]
    worst = min(found, key=lambda one: bool(one["arrives"]))
    shared = (
        f"The balancer {balancer} passes it to {'any of ' if members[1:] else ''}{some(one.name for one in members)}."
    )
    # OVN chooses one of them, so its answer says nothing if they differ.
    if worst["flow"] and all(one["arrives"] == worst["arrives"] for one in found):
        worst["flow"][2] = [port_name(one.mac) for one in members]
    else:
        worst["flow"] = None
    return worst | {"lines": [*worst["lines"][:-1], shared, worst["lines"][-1]], "balancer": balancer}


def follow_nearest(trace: Trace, sources: list[End], targets: list[End], wanted: Object, text: str) -> Object:
    """Follow a packet on the first way on which it arrives, or else on the shortest one."""
    found: list[Object] = []
    for source, target in sorted(((one, other) for one in sources for other in targets), key=nearness):
        lines, flow = [], None
        try:
            way = trace.way(source, target)
            hops = [f"{source.name} ({source.address})", *way.hops, f"{target.name} ({way.to})"]
            lines.append(" -> ".join(hops))
            flow = trace.flow(source, target, way, wanted)
            trace.check_sent(source, target, way, wanted)
            lines.append(f"{text} arrives. {trace.allowed(source, target, way, wanted)}")
            return {"arrives": True, "lines": lines, "flow": flow}
        except Stopped as stopped:
            found.append({"arrives": False, "lines": [*lines, f"{text} does NOT arrive. {stopped}"], "flow": flow})
    return found[0]
