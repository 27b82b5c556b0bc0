# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rows of OVN's northbound database that make up the isolated networks. Pure.

Columns that are not mentioned are left alone, such as the options of a VM's port, which live migration sets.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import ipaddress
from typing import Any

from ...base.resource import Object
from ...base.units import in_brackets
from .addresses import CHECKS, GATEWAY, Network, is_translated, ranges
from .database import GLOBAL, MARK
from .names import vm_names
from .port import port_name

# Another node takes over the routers of a dead one after 0.6 s.
HEARTBEAT = {"bfd-min-rx": "200", "bfd-min-tx": "100", "bfd-mult": "3"}
# Priorities. A group that limits what a VM sends overrules its other groups.
DROP, ALLOW, DROP_SENT, ALLOW_SENT = 1000, 1002, 1004, 1006
DHCP6 = "ip6.dst == ff02::1:2 && udp.src == 546 && udp.dst == 547"
# Only the first packet to a balancer reaches the rules with the balancer's address; the others have that of its VM.
BALANCED = "ct.est && ct.dnat"
LEASE = "3600"
# A VM that misses two checks in a row, one every two seconds, gets no more connections.
CHECK = {"interval": "2", "timeout": "1", "failure_count": "2", "success_count": "1"}
ANYWHERE = {4: "0.0.0.0/0", 6: "::/0"}


def router_mac(name: str) -> str:
    """The MAC address of a router's port, derived from something that is unique where others see it."""
    digest = hashlib.sha256(name.encode()).hexdigest()
    return ":".join(["0a", *(digest[place : place + 2] for place in range(0, 10, 2))])


def group_name(group: str) -> str:
    """A security group's name in OVN, where a hyphen is a minus."""
    return group.replace("-", ".")


def one_of(values: list[str]) -> str:
    """A set in OVN's syntax."""
    return f"{{{', '.join(values)}}}"


def version_of(address: str) -> int:
    """4 or 6, for an address or a range."""
    return 6 if ":" in address else 4


def lease_options(cidr: Network, network: Object, mac: str, domain: str) -> dict[str, str]:
    """What DHCP tells VMs besides their addresses; `mac` is that of the router."""
    gateway, quoted = str(cidr[GATEWAY]), f'"{domain}"'
    # Somebody has to take the questions; OVN answers those about VMs on their way.
    servers = one_of([one for one in network["dns"] if version_of(one) == cidr.version] or [gateway])
    if cidr.version == 6:
        return {"server_id": mac, "dns_server": servers, "domain_search": quoted}
    found = {"server_id": gateway, "server_mac": mac, "lease_time": LEASE, "mtu": str(network["mtu"])}
    found |= {"dns_server": servers, "domain_name": quoted}
    return found | ({"router": gateway} if network["router"] else {})


def match_rule(rule: Object, end: str = "src") -> str:
    """A rule of a security group in OVN's syntax. Its other `end` is `src` or `dst`."""
    protocol, ports = rule["protocol"], rule["ports"]
    found = ["icmp" if protocol == "icmp" else protocol or "ip"]
    if ports:
        found.append(
            f"{ports[0]} <= {protocol}.dst <= {ports[1]}" if ports[0] < ports[1] else f"{protocol}.dst == {ports[0]}"
        )
    peers = [f"ip{version}.{end} == ${group_name(rule['group'])}_ip{version}" for version in (4, 6) if rule["group"]]
    for version in (4, 6):
        cidrs = [cidr for cidr in rule["cidrs"] if version_of(cidr) == version]
        peers += [f"ip{version}.{end} == {one_of(cidrs)}"] if cidrs else []
    return " && ".join([*found, *([f"({' || '.join(peers)})"] if peers else [])])


class Rows:
    """The rows of a plan. `addresses` are those of the VMs' ports, by MAC."""

    def __init__(self, plan: Object, addresses: dict[str, list[str]], settings: dict[str, str]) -> None:
        """`settings` are the present options of the global row, most of which belong to OVN."""
        self.plan, self.addresses = plan, addresses
        self.found: dict[str, Object] = {GLOBAL: {"options": settings | HEARTBEAT}}
        for name in plan["routers"]:
            self.add_router(name)
        for name in plan["networks"]:
            self.add_network(name)
        for port in plan["ports"]:
            self.add_port(port)
        for name, rules in plan["groups"].items():
            self.add_group(name, rules)
        for name in plan["balancers"]:
            self.add_balancer(name)

    def add(self, table: str, mark: str, **columns: Any) -> None:
        """Add a row."""
        self.found[f"{table} {mark}"] = {"external_ids": {MARK: mark}} | columns

    def add_named(self, table: str, name: str, **columns: Any) -> None:
        """Add a row that is also known by its name."""
        self.add(table, name, name=name, **columns)

    def add_router(self, name: str) -> None:
        """A router with its uplink, from the node with the highest priority to all others that can take over."""
        router, mark = self.plan["routers"][name], f"router-{name}"
        nodes = dict(zip(router["nodes"], range(len(router["nodes"]), 0, -1), strict=True))
        for node, priority in nodes.items():
            self.add("HA_Chassis", f"{mark}/{node}", chassis_name=node, priority=priority)
        self.add_named("HA_Chassis_Group", mark, ha_chassis=[f"{mark}/{node}" for node in nodes])
        self.add_hub(mark)
        uplink = router["uplink"]
        if f"Logical_Switch {uplink}" not in self.found:
            self.add_switch(uplink)
            options = {"network_name": uplink}
            self.add_port_to(uplink, f"{uplink}/bridge", type="localnet", addresses=["unknown"], options=options)
        self.connect(
            mark,
            uplink,
            {"nat-addresses": "router"},
            mac=router_mac(router["addresses"][0]),
            networks=router["addresses"],
            ha_chassis_group=[mark],
            options={"gateway_mtu": str(router["mtu"])},
        )
        for gateway in router["gateways"]:
            prefix = ANYWHERE[version_of(gateway)]
            where = f"{mark}/{prefix}"
            self.add(
                "Logical_Router_Static_Route",
                where,
                ip_prefix=prefix,
                nexthop=gateway,
                output_port=[f"{mark}/{uplink}"],
            )
            self.found[f"Logical_Router {mark}"]["static_routes"].append(where)

    def add_hub(self, name: str) -> None:
        """A router without ports, and the names of the VMs behind it."""
        self.add_named("Logical_Router", name, ports=[], static_routes=[], nat=[], load_balancer=[])
        self.add("DNS", name, records={}, options={"ovn-owned": "true"})

    def add_switch(self, name: str, **columns: Any) -> None:
        """A switch without ports."""
        nothing: Object = {"ports": [], "dns_records": [], "load_balancer": [], "acls": []}
        self.add_named("Logical_Switch", name, **nothing | columns)

    def add_port_to(self, switch: str, name: str, **columns: Any) -> None:
        """A port of a switch."""
        self.add_named("Logical_Switch_Port", name, **columns)
        self.found[f"Logical_Switch {switch}"]["ports"].append(name)

    def connect(self, router: str, switch: str, port_options: dict[str, str], **columns: Any) -> None:
        """Connect a router with a switch. `port_options` are those of the switch's port, `columns` the router's."""
        port = f"{router}/{switch}"
        self.add_named("Logical_Router_Port", port, **columns)
        self.found[f"Logical_Router {router}"]["ports"].append(port)
        port_options = port_options | {"router-port": port}
        self.add_port_to(switch, f"{switch}/{router}", type="router", addresses=["router"], options=port_options)

    def add_network(self, name: str) -> None:
        """A switch with DHCP and DNS. Without a declared router, it gets one that leads nowhere."""
        network = self.plan["networks"][name]
        router = f"router-{network['router']}" if network["router"] else f"alone-{name}"
        if not network["router"]:
            self.add_hub(router)
        self.add_switch(name, dns_records=[router])
        mac, cidrs = router_mac(name), ranges(network)
        advertise = {"address_mode": "dhcpv6_stateful", "send_periodic": "true", "mtu": str(network["mtu"])}
        self.connect(
            router,
            name,
            {},
            mac=mac,
            networks=[f"{cidr[GATEWAY]}/{cidr.prefixlen}" for cidr in cidrs],
            # The router refuses larger packets, so that their senders know.
            options={"gateway_mtu": str(network["mtu"])},
            ipv6_ra_configs=advertise if any(cidr.version == 6 for cidr in cidrs) else {},
        )
        for cidr in cidrs:
            options = lease_options(cidr, network, mac, self.plan["domain"])
            self.add("DHCP_Options", f"{name}/{cidr.version}", cidr=str(cidr), options=options)
            if network["router"]:
                self.translate(network["router"], cidr)

    def translate(self, name: str, cidr: Network) -> None:
        """Let VMs of an address range use the router's address outside."""
        router = self.plan["routers"][name]
        own = [one.partition("/")[0] for one in router["addresses"] if version_of(one) == cidr.version]
        if own and is_translated(router, str(cidr)):
            self.add_nat(name, "snat", own[0], str(cidr))
            self.hide(router["uplink"], cidr)

    def hide(self, uplink: str, cidr: Network) -> None:
        """Let only the nodes reach a translated range from outside. Others could have a route to it."""
        ip = f"ip{cidr.version}"
        hosts = [one for one in self.plan["hosts"] if version_of(one) == cidr.version]
        match = f'inport == "{uplink}/bridge" && {ip}.dst == {cidr}'
        match += f" && {ip}.src != {one_of(hosts)}" if hosts else ""
        if f"ACL {match}" in self.found:  # Another router has the same range.
            return
        self.add("ACL", match, direction="from-lport", priority=DROP, match=match, action="drop")
        self.found[f"Logical_Switch {uplink}"]["acls"].append(match)

    def add_nat(self, router: str, kind: str, outside: str, inside: str) -> None:
        """Translate addresses."""
        mark = f"{router}/{inside}" if kind == "snat" else outside
        self.add("NAT", mark, type=kind, external_ip=outside, logical_ip=inside)
        self.found[f"Logical_Router router-{router}"]["nat"].append(mark)

    def add_port(self, port: Object) -> None:
        """A VM's interface, which can only use its own addresses."""
        name, network = port_name(port["mac"]), port["network"]
        own = self.addresses[port["mac"]]
        allowed = [" ".join([port["mac"], *own])]
        served: dict[str, list[str]] = {f"dhcpv{version}_options": [] for version in (4, 6)}
        served |= {f"dhcpv{version_of(one)}_options": [f"{network}/{version_of(one)}"] for one in own}
        self.add_port_to(network, name, addresses=allowed, port_security=allowed, **served)
        self.found[f"Logical_Switch_Port {name}"]["external_ids"] |= {"vm": port["vm"], "network": network}
        router = self.plan["networks"][network]["router"]
        if port["floating"]:
            inside = next(one for one in own if version_of(one) == version_of(port["floating"]))
            self.add_nat(router, "dnat_and_snat", port["floating"], inside)
        records = self.found[f"DNS router-{router}" if router else f"DNS alone-{network}"]["records"]
        names = vm_names(port["vm"], self.plan["domain"])
        records |= {name: " ".join(filter(None, (records.get(name), *own))) for name in names}
        records |= {ipaddress.ip_address(one).reverse_pointer: names[-1] for one in own}

    def add_group(self, name: str, rules: list[Object]) -> None:
        """A security group. What its VMs send is allowed by name, so that the answers are, too."""
        group = group_name(name)
        ports = [port_name(port["mac"]) for port in self.plan["ports"] if name in port["groups"]]
        to, sent = f"outport == @{group}", f"inport == @{group} && ip"
        rows = [("to-lport", DROP, f"{to} && ip", "drop"), ("from-lport", ALLOW, sent, "allow-related")]
        rows += [("to-lport", ALLOW, f"{to} && {match_rule(rule)}", "allow-related") for rule in rules]
        if (sends := self.plan.get("sends", {}).get(name)) is not None:
            rows.append(("from-lport", DROP_SENT, sent, "drop"))
            allowed = [*self.always_sent(), *(match_rule(rule, "dst") for rule in sends)]
            rows += [("from-lport", ALLOW_SENT, f"{sent} && {match}", "allow-related") for match in allowed]
        marks = []
        for direction, priority, match, action in rows:
            marks.append(f"{action} {match}")
            self.add("ACL", marks[-1], direction=direction, priority=priority, match=match, action=action)
        self.add_named("Port_Group", group, ports=ports, acls=list(dict.fromkeys(marks)))

    def always_sent(self) -> list[str]:
        """What a VM can send whatever its groups say: DHCP to OVN, and the rest of a connection to a balancer."""
        cidrs = (cidr for network in self.plan["networks"].values() for cidr in ranges(network))
        servers = sorted({"255.255.255.255", *(str(cidr[GATEWAY]) for cidr in cidrs if cidr.version == 4)})
        dhcp = f"ip4.dst == {one_of(servers)} && udp.src == 68 && udp.dst == 67"
        return [dhcp, DHCP6, *([BALANCED] if self.plan["balancers"] else [])]

    def add_balancer(self, name: str) -> None:
        """A load balancer on its router, and on the router's switches for the VMs there."""
        balancer = self.plan["balancers"][name]
        version, outside = version_of(balancer["address"]), f"{in_brackets(balancer['address'])}:{balancer['port']}"
        members, checks = [], {}
        for port in self.plan["ports"]:
            if port["mac"] in balancer["macs"]:
                cidr = next(one for one in ranges(self.plan["networks"][port["network"]]) if one.version == version)
                own = next(one for one in self.addresses[port["mac"]] if version_of(one) == version)
                members.append(f"{in_brackets(own)}:{balancer['port']}")
                checks[in_brackets(own)] = f"{port_name(port['mac'])}:{in_brackets(cidr[CHECKS])}"
        self.add("Load_Balancer_Health_Check", name, vip=outside, options=CHECK)
        self.add_named(
            "Load_Balancer",
            name,
            vips={outside: ",".join(members)},
            protocol=[balancer["protocol"]],
            ip_port_mappings=checks,
            health_check=[name],
        )
        self.found[f"Logical_Router router-{balancer['router']}"]["load_balancer"].append(name)
        for switch, network in self.plan["networks"].items():
            if network["router"] == balancer["router"]:
                self.found[f"Logical_Switch {switch}"]["load_balancer"].append(name)


def make_rows(plan: Object, addresses: dict[str, list[str]], settings: dict[str, str]) -> dict[str, Object]:
    """The rows by table and mark, each with its columns; sets are sorted, as the database returns them."""
    rows = Rows(plan, addresses, settings).found
    return {
        row: {name: sorted(value) if isinstance(value, list) else value for name, value in columns.items()}
        for row, columns in rows.items()
    }
