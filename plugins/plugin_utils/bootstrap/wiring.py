# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""From the ports that hear each other to the network variables of each server. Pure.

Private to the collection.
"""

from __future__ import annotations

import hashlib
from dataclasses import dataclass
from ipaddress import IPv4Interface, IPv4Network, ip_interface
from itertools import count

from ...module_utils.base.resource import Object
from ...module_utils.engines.network.checks import MEANT

JUMBO = 9000
# The ports that each server has in one network, by its address.
Segment = dict[str, list[Object]]


@dataclass
class NewServer:
    """A server with the results of node_info (`facts`) and server_info (`found`)."""

    address: str
    name: str
    facts: Object
    found: Object

    @property
    def ports(self) -> dict[str, Object]:
        """The links by name."""
        return {port["name"]: port for port in self.found["ports"]}

    @property
    def uplink(self) -> Object:
        """The link with the server's address."""
        return self.ports[self.found["uplink"]]

    @property
    def own(self) -> IPv4Interface:
        """The server's address with its network."""
        addresses = self.uplink["addresses"] + self.uplink["leases"]
        return IPv4Interface(next(one for one in addresses if one.startswith(f"{self.address}/")))

    @property
    def leased(self) -> bool:
        """Whether the address is from DHCP."""
        return str(self.own) in self.uplink["leases"]

    @property
    def gateway(self) -> str | None:
        """The IPv4 default gateway on the uplink."""
        routes = [one for one in self.facts["routes"] if one["to"] == "default" and "." in (one["via"] or "")]
        return next((one["via"] for one in routes if one["interface"] == self.uplink["name"]), None)


def segments(servers: list[NewServer]) -> list[Segment]:
    """The networks: groups of ports that are connected, because they hear each other."""
    ports = {(server.address, name): port for server in servers for name, port in server.ports.items()}
    groups = {place: {place} for place in ports}
    for (address, name), port in ports.items():
        for other in ((peer, one) for peer, names in port["heard"].items() for one in names):
            if other in ports and name in ports[other]["heard"].get(address, []):
                joined = groups[address, name] | groups[other]
                groups |= dict.fromkeys(joined, joined)
    return [
        {address: [ports[one] for one in group if one[0] == address] for address, _name in group}
        for group in sorted({tuple(sorted(group)) for group in groups.values()})
    ]


def lan_of(servers: list[NewServer]) -> Segment:
    """The network in which most servers have their uplink."""

    def uplinks(segment: Segment) -> int:
        return sum(server.uplink in segment.get(server.address, []) for server in servers)

    return max(segments(servers), key=uplinks)


def team(ports: list[Object], first: Object | None = None) -> list[Object]:
    """The port that a server uses in a network, and equal ones that can stand in for it."""
    best = first or max(ports, key=lambda port: (bool(port["addresses"]), port["speed"]))
    if best["kind"] not in ("ether", "veth"):
        return [best]
    return [best, *(port for port in ports if port is not best and port["unused"] and port["speed"] == best["speed"])]


def slowest(segment: Segment) -> int:
    """The speed of the server with the slowest link to a network."""
    return min(int(team(ports)[0]["speed"]) for ports in segment.values())


def shared_ranges(segment: Segment) -> list[str]:
    """The IPv4 ranges in which all servers have a fixed address in a network."""
    has = [{str(ip_interface(one).network) for one in team(ports)[0]["addresses"]} for ports in segment.values()]
    return sorted(one for one in set.intersection(*has) if "." in one)


def unfit_for_storage(server: NewServer) -> set[str]:
    """The links with a router, the one below a tagged uplink, and VLANs of what goes below the bridge."""
    found = {route["interface"] for route in server.facts["routes"] if route["via"]}
    below = {name: port["vlan"]["interface"] for name, port in server.ports.items() if port["vlan"]}
    found |= {
        name for name, link in below.items() if link == server.uplink["name"] and server.uplink["kind"] != "bridge"
    }
    return found | {below.get(server.uplink["name"], "")}


def further_segments(servers: list[NewServer]) -> list[Segment]:
    """The networks other than the LAN: the widest first, then those with addresses, then the fastest."""
    lan = lan_of(servers)
    found = [segment for segment in segments(servers) if len(segment) > 1 and segment != lan]
    return sorted(
        found, key=lambda segment: (len(segment), bool(shared_ranges(segment)), slowest(segment)), reverse=True
    )


def storage_of(servers: list[NewServer]) -> Segment | None:
    """The best other network that all servers share, unless it is slower than the LAN."""
    unfit = {server.address: unfit_for_storage(server) for server in servers}
    for segment in further_segments(servers):
        fit = all(port["name"] not in unfit[address] for address, ports in segment.items() for port in ports)
        if len(segment) == len(servers) and fit and slowest(segment) >= slowest(lan_of(servers)):
            return segment
    return None


def storage_range(servers: list[NewServer], segment: Segment) -> str:
    """The range that all servers have in this network, or else a private one that none of them uses.

    It depends on the servers, so that two clusters on one switch don't get the same.
    """
    if shared := shared_ranges(segment):
        return shared[0]
    places = [route["to"] for server in servers for route in server.facts["routes"]]
    places += [one for server in servers for one in (*server.facts["name_servers"], *server.found["time_servers"])]
    used = [IPv4Network(one, strict=False) for one in places if one.replace(".", "").replace("/", "").isdigit()]
    seed = "".join(sorted(server.uplink["mac"] for server in servers))
    for attempt in count():
        first, second = hashlib.sha256(f"{seed}{attempt}".encode()).digest()[:2]
        # Some sites have a route to all of 10.0.0.0/8.
        text = f"10.{200 + first % 50}.{second}.0/24" if attempt < 20 else f"172.{18 + first % 14}.{second}.0/24"
        if attempt > 40 or not any(IPv4Network(text).overlaps(other) for other in used):
            break
    return text


def declare(server: NewServer, port: Object, variables: Object) -> None:
    """Add an existing bridge, bond or VLAN and all below it to the variables, by their present names."""
    parts = [one for one in server.ports.values() if one["master"] == port["name"]]
    names = [one["name"] for one in parts]
    if port["kind"] == "vlan":
        variables.setdefault("network_vlans", {})[port["name"]] = port["vlan"]
        parts = [server.ports[name] for name in [port["vlan"]["interface"]] if name in server.ports]
    elif port["kind"] == "bond":
        mode = port["bond"]["mode"]
        options = {name: one for name, one in port["bond"].items() if one and mode in MEANT.get(name, [mode])}
        variables.setdefault("network_bonds", {})[port["name"]] = {"ports": names, **options}
    elif port["kind"] == "bridge":
        variables["network_bridges"][port["name"]] = {
            "ports": names,
            **({"vlan_aware": True} if port["vlan_aware"] else {}),
        }
    for part in parts:
        declare(server, part, variables)


def joined_link(server: NewServer, ports: list[Object], name: str, variables: Object) -> str:
    """Declare a team of ports, several as a bond with this name. Return the link that stands for them."""
    if len(ports) == 1:
        declare(server, ports[0], variables)
        return str(ports[0]["name"])
    variables.setdefault("network_bonds", {})[name] = {"ports": [port["name"] for port in ports]}
    return name


def bridge_name(server: NewServer) -> str:
    """The name of the bridge for VMs. One that is there already keeps its own."""
    return str(server.uplink["name"]) if server.uplink["kind"] == "bridge" else "lan"


def fixed_lease(server: NewServer) -> Object:
    """The options of the bridge that turn a lease into a fixed address: nodes must start without a DHCP server."""
    addresses = [f"{{{{ ansible_host }}}}/{server.own.network.prefixlen}", *server.uplink["addresses"]]
    addresses += ["auto"] * any(":" in one for one in server.uplink["leases"])
    options = {"addresses": addresses, "gateway": server.gateway, "dns": server.facts["name_servers"]}
    return {name: value for name, value in options.items() if value}


def network_variables(server: NewServer, servers: list[NewServer]) -> Object:
    """The network variables of one server."""
    variables: Object = {"network_bridges": {}}
    link = joined_link(server, team(lan_of(servers)[server.address], server.uplink), "uplink", variables)
    bridge = variables["network_bridges"].setdefault(bridge_name(server), {"ports": [link]})
    if server.leased:
        bridge |= fixed_lease(server)
    if storage := storage_of(servers):
        link = joined_link(server, team(storage[server.address]), "storage", variables)
        variables["network_storage"] = {"interface": link, "cidr": storage_range(servers, storage)}
        if all(port["jumbo"] for ports in storage.values() for port in team(ports)):
            variables["network_storage"]["mtu"] = JUMBO
    return variables
