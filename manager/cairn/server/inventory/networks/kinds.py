"""The kinds of things that networks consist of, and what their options are called. Pure."""

from __future__ import annotations

from dataclasses import dataclass

from cairn.models import NetworkKind


@dataclass(frozen=True)
class Option:
    """An option, in the words of a form."""

    label: str
    help: str = ""
    first: bool = True  # the others are in a fold
    several: bool = False  # it takes one value or a list
    none: bool = False  # an empty list means something else than no value


@dataclass(frozen=True)
class Kind:
    """What one variable of the nodes declares, by name."""

    name: NetworkKind
    variable: str
    title: str
    help: str
    options: dict[str, Option]
    link: bool = False  # it is a network interface of each node
    for_vms: bool = False  # VMs can be connected to it

    @property
    def is_peer(self) -> bool:
        """Whether a rule of a security group can name it."""
        return self.for_vms or self.name == NetworkKind.SECURITY_GROUP


MTU = "In bytes, such as 9000. The switches must support it."
BRIDGE = {
    "ports": Option(
        "Ports",
        "The nodes' interfaces, bonds or VLANs that lead outside, such as eno3. Without one, only VMs on the same node "
        "reach each other.",
    ),
    "cidr": Option("Address range", "Such as 192.0.2.0/24. Empty means the nodes' own network on this bridge."),
    "pool": Option(
        "Address pool",
        "New VMs get a free address from it, such as 192.0.2.100-192.0.2.199. Keep your DHCP server out of it.",
        several=True,
    ),
    "vlan_aware": Option("VMs can use VLANs", "Each network card of a VM can then have a tag."),
    "addresses": Option(
        "Addresses of the nodes",
        "none, dhcp, auto (IPv6) or keep. Empty takes over those of the ports.",
        first=False,
        none=True,
    ),
    "gateway": Option("Gateway", "The default route of the VMs, and of the nodes, too.", first=False, several=True),
    "dns": Option("Name servers", "Empty means those of the nodes.", first=False),
    "mtu": Option("MTU", MTU, first=False),
}
OVERLAY = {
    "vni": Option("VNI", "A number from 1 to 16777215 that no other overlay has."),
    "mtu": Option("MTU", "Empty means 50 bytes less than the storage network.", first=False),
    "evpn": Option("EVPN", "It also reaches the switches and clusters in network_evpn.", first=False),
    "route_target": Option("Route target", "For EVPN, such as 65000:100. Empty means ASN:VNI.", first=False),
}
ISOLATED = {
    "cidr": Option("Address range", "Such as 10.1.0.0/24; add an IPv6 range if you like. VMs use DHCP.", several=True),
    "router": Option("Router", "Without one, the VMs only reach each other."),
    "dns": Option("Name servers", "Empty means those of the router's bridge.", first=False),
    "mtu": Option("MTU", "Empty means as much as fits.", first=False),
}
VLAN = {
    "interface": Option("Interface", "An interface, bond or bridge. For a port of a bridge, name that bridge."),
    "vlan": Option("VLAN tag", "From 1 to 4094."),
}
BOND = {
    "ports": Option("Ports", "The interfaces to join, such as eno1 eno3."),
    "mode": Option("Mode", "active-backup needs nothing from the switches. 802.3ad needs LACP there."),
    "mtu": Option("MTU", MTU, first=False),
    "miimon": Option("Link check", "Milliseconds between two checks.", first=False),
    "lacp_rate": Option("LACP rate", "For 802.3ad.", first=False),
    "hash_policy": Option("Hash policy", "Which headers choose the port.", first=False),
    "primary": Option("Preferred port", "It is used whenever it is up.", first=False),
}
ROUTER = {
    "uplink": Option("Bridge", "Where it leads outside."),
    "address": Option("Address", "A free one on that bridge, such as 192.0.2.50; one of each family.", several=True),
    "gateway": Option(
        "Gateway", "Empty means that of the nodes; none means no way out.", first=False, several=True, none=True
    ),
    "nat": Option("NAT", "Outside, VMs appear with the router's address.", first=False),
}
BALANCER = {
    "address": Option("Address", "A free one on the router's bridge."),
    "port": Option("Port", "Such as tcp/80. The VMs use the same one."),
    "vms": Option("VMs", "Their names. All must be behind the same router."),
}
GROUP = {
    "allow": Option("Incoming", "What can reach the VMs. All else is dropped, except answers."),
    "send": Option("Outgoing", "Remember DNS (UDP 53), time (UDP 123) and updates.", none=True),
    "antispoofing": Option(
        "Only their own addresses",
        "VMs can't send from other MAC and IP addresses. Not for those that share one, as with keepalived.",
        first=False,
    ),
}
KINDS = {
    kind.name: kind
    for kind in (
        Kind(
            NetworkKind.BRIDGE,
            "network_bridges",
            "bridge",
            "Connects VMs with your switches, through a port of each node.",
            BRIDGE,
            link=True,
            for_vms=True,
        ),
        Kind(
            NetworkKind.ISOLATED,
            "network_isolated",
            "isolated network",
            "Only for VMs, across all nodes, with its own DHCP and DNS.",
            ISOLATED,
            for_vms=True,
        ),
        Kind(
            NetworkKind.OVERLAY,
            "network_overlays",
            "overlay",
            "Only for VMs, across all nodes, without DHCP (VXLAN).",
            OVERLAY,
            link=True,
            for_vms=True,
        ),
        Kind(
            NetworkKind.VLAN, "network_vlans", "VLAN", "One tag of an interface, as a bridge's port.", VLAN, link=True
        ),
        Kind(NetworkKind.BOND, "network_bonds", "bond", "Several interfaces as one port.", BOND, link=True),
        Kind(NetworkKind.ROUTER, "network_routers", "router", "Leads out of isolated networks.", ROUTER),
        Kind(NetworkKind.BALANCER, "network_balancers", "balancer", "Shares a port among isolated VMs.", BALANCER),
        Kind(NetworkKind.SECURITY_GROUP, "network_security_groups", "security group", "A firewall for VMs.", GROUP),
    )
}
# The links that the nodes have to remove. They keep one that is only left out.
ABSENT = "network_absent"
VARIABLES = {ABSENT, *(kind.variable for kind in KINDS.values())}
