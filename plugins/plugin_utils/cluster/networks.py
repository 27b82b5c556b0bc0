# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Networks: the bridges, bonds and overlays of the nodes, and what VMs need to know about them. Pure.

Private to the collection.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Iterator
from dataclasses import dataclass, field

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object, ResourceError, given
from ...module_utils.base.units import natural
from ...module_utils.engines.network import bridge
from ...module_utils.engines.network import checks as network_checks
from ..common import ip
from ..common.schema import Problems, some
from .addresses import bonds, ceph_addresses, ceph_networks, existing_links, links_of, storage_interface, vlans
from .checks import check_once
from .inventory import Inventory, Machine, attempt
from .plan_types import NetworkPlan

LONGEST_NAME = 15  # Linux's limit for the name of a link (IFNAMSIZ)
# Bytes of each packet that tunnels between the nodes need over IPv4. Over IPv6, it is 20 more.
OVERHEAD = 50  # VXLAN (RFC 7348)
ISOLATED_OVERHEAD = 58  # Geneve with OVN's option (RFC 8926)
DEFAULT_MTU = 1500
# The options of a bridge that don't concern its node.
FOR_VMS = ("cidr", "pool")
WORDS = {"keep", "dhcp", "auto"}
# What the variables with names of links declare.
KINDS = {"network_bridges": "bridge", "network_overlays": "bridge", "network_bonds": "bond", "network_vlans": "VLAN"}


@dataclass
class VmNetwork:
    """A network as VMs see it. `mtu` is the configured MTU, `most` the largest possible one, limited by `narrow`.

    An isolated network can have a second range, `other`, for the other family.
    """

    cidr: ip.Network | None = None
    other: ip.Network | None = None
    gateways: list[str] = field(default_factory=list)
    dns: list[str] = field(default_factory=list)
    mtu: int | None = None
    most: int | None = None
    narrow: str = ""

    @property
    def cidrs(self) -> list[ip.Network]:
        """The known ranges."""
        return [one for one in (self.cidr, self.other) if one]

    def has(self, address: ip.Address) -> bool:
        """Whether an address belongs to the network."""
        return any(address in one for one in self.cidrs)


class VmNetworks:
    """What VMs see of each network, cached."""

    def __init__(self, inventory: Inventory) -> None:
        """Start with an empty cache."""
        self.inventory = inventory
        self._found: dict[str, VmNetwork] = {}

    def __getitem__(self, name: str) -> VmNetwork:
        """Look up a network."""
        if name not in self._found:
            self._found[name] = seen_by_vms(self.inventory, name)
        return self._found[name]

    def is_reached(self, name: str) -> bool:
        """Whether the addresses of an isolated network lead there: it has a router, and is the first with its range."""
        routed = [one for one, options in self.inventory.isolated.items() if options.get("router")]
        return name in routed and not any(
            one.version == other.version and one.overlaps(other)
            for before in routed[: routed.index(name)]
            for one in self[name].cidrs
            for other in self[before].cidrs
        )


def listed(value: object) -> list[str]:
    """The value as a list of texts; a single one may be written without brackets."""
    return [str(one) for one in (value if isinstance(value, list) else [value]) if one is not None]


def room_in_tunnel(node: Machine, overhead: int) -> int:
    """The bytes of a packet that fit into a tunnel over the storage network."""
    below = node.get("network_storage") or {}
    return (below.get("mtu") or DEFAULT_MTU) - overhead - (20 if ":" in str(below.get("cidr")) else 0)


def overlay_mtu(node: Machine, overlay: Object) -> int:
    """The MTU in bytes of an overlay: by default the storage network's, less VXLAN's overhead."""
    return overlay.get("mtu") or room_in_tunnel(node, OVERHEAD)


def mtu_of(node: Machine, link: str) -> int | None:
    """The configured MTU in bytes of a link: its own, or that of a link it is joined with.

    An interface or bond without one is large enough for its VLANs. The MTU of a bridge also applies to its VMs, so it
    has to be set.
    """
    bridges, joined = node.get("network_bridges"), bonds(node)
    above = [options for options in bridges.values() if link in (options.get("ports") or [])]
    below = [joined[port] for port in (bridges.get(link) or {}).get("ports") or [] if port in joined]
    own = [bridges.get(link) or joined.get(link) or {}]
    used = [one for one in ceph_networks(node).values() if one.get("interface") == link]
    found = next((one["mtu"] for one in (*own, *above, *below, *used) if one.get("mtu")), None)
    if found or link in bridges or link in vlans(node):
        return found
    return max((mtu_of(node, name) or 0 for name in vlans_of(node, link)), default=0) or None


def vlans_of(node: Machine, link: str) -> list[str]:
    """The VLAN interfaces on a link."""
    return [name for name, options in vlans(node).items() if options["interface"] == link]


def narrowest(inventory: Inventory, name: str) -> tuple[int | None, str]:
    """The largest MTU in bytes that a network supports on all nodes, and the link that limits it."""
    found = []
    for node in inventory.having(name):
        overlay = (node.get("network_overlays") or {}).get(name)
        if overlay is not None:
            found.append((overlay_mtu(node, overlay), node.name))
        elif mtu := mtu_of(node, name):
            found.append((mtu, f"{name} of {node.name}"))
        else:
            found += [(link["mtu"], f"{link['name']} of {node.name}") for link in existing_links(node, name)]
    return min(found, key=lambda one: one[0], default=(None, ""))


def seen_by_vms(inventory: Inventory, name: str) -> VmNetwork:
    """What VMs need to know about a network, from the first node that knows."""
    if name in inventory.isolated:
        return isolated_network(inventory, name)
    found = VmNetwork()
    most, narrow = narrowest(inventory, name)
    for node in inventory.having(name):
        bridge = node.get("network_bridges").get(name)
        overlay = (node.get("network_overlays") or {}).get(name)
        if overlay is not None:
            return VmNetwork(mtu=overlay_mtu(node, overlay), most=most, narrow=narrow)
        found = _on_bridge(node, name, bridge or {})
        if found.cidr is not None:
            break
    found.most, found.narrow = most, narrow
    return found


def isolated_network(inventory: Inventory, name: str) -> VmNetwork:
    """What VMs need to know about an isolated network; DHCP tells them the rest."""
    options, where = inventory.isolated[name], f"network_isolated.{name}.cidr"
    ranges = [ip.network(str(one), where) for one in listed(options["cidr"])]
    if sorted(one.version for one in ranges) not in ([4], [6], [4, 6]):
        raise ResourceError(
            mistake(where, f"{where}: write one address range, or a list with an IPv4 and an IPv6 range.")
        )
    most = min(room_in_tunnel(node, ISOLATED_OVERHEAD) for node in inventory.nodes.values())
    # Larger packets would be lost on their way out.
    router = inventory.routers.get(str(options.get("router"))) or {}
    outside = (narrowest(inventory, router["uplink"])[0] or DEFAULT_MTU) if router else most
    found = VmNetwork(ranges[0], mtu=options.get("mtu") or min(most, outside), most=most, narrow="the storage network")
    found.other = next(iter(ranges[1:]), None)
    return found


def _on_bridge(node: Machine, name: str, bridge: Object) -> VmNetwork:
    """A bridge as declared, completed with the node's facts."""
    facts, links = node.facts or {}, links_of(node, name)
    cidr = ip.network(bridge["cidr"], f"network_bridges.{name}.cidr") if bridge.get("cidr") else None
    written = [one for one in bridge.get("addresses") or [] if "/" in one]
    there = [one for link in existing_links(node, name) for one in link["addresses"]]
    if cidr is None and bridge.get("addresses") != []:
        nets = [ipaddress.ip_interface(one).network for one in written or there]
        for_ceph = [str(one.get("cidr")) for one in ceph_networks(node).values()]
        cidr = next((net for net in nets if str(net) not in for_ceph), None)
    gateways = listed(bridge.get("gateway")) or [
        route["via"]
        for route in facts.get("routes", [])
        if route["to"] == "default" and route["interface"] in links and route["via"]
    ]
    gateways = [one for one in gateways if cidr is not None and ipaddress.ip_address(one) in cidr]
    dns = list(bridge.get("dns") or facts.get("name_servers", []))
    return VmNetwork(cidr, gateways=gateways[:1], dns=dns, mtu=mtu_of(node, name))


def plan(inventory: Inventory) -> dict[str, NetworkPlan]:
    """The network of each node, as lists of options of the module bridge."""
    peers = {name: str(storage_interface(node).ip) for name, node in inventory.nodes.items()}
    peers |= {name: one["storage_ip"] for name, one in inventory.absent.items()}
    return {name: _plan_node(node, peers) for name, node in inventory.nodes.items()}


def former_storage_links(node: Machine, address: str) -> list[str]:
    """The cards that have the storage address; the one that is no longer meant for it gives it up."""
    joints = (*node.get("network_bridges").values(), *bonds(node).values())
    joined = {port for options in joints for port in options.get("ports") or []}
    return [
        link["name"]
        for link in node.interfaces
        if address in link["addresses"] and link["kind"] in {"ether", "veth"} and link["name"] not in joined
    ]


def _plan_node(node: Machine, peers: dict[str, str]) -> NetworkPlan:
    """The links of one node by type, as options of the module bridge; `peers` are the addresses of all nodes."""
    network, own = node.get("network_storage") or {}, storage_interface(node)
    bridges = []
    for name, options in node.get("network_bridges").items():
        item = given(name=name, **{key: value for key, value in options.items() if key not in FOR_VMS})
        item |= {"ports": item.get("ports", []), "vlan_aware": item.get("vlan_aware", False)}
        if "gateway" in item:
            item["gateway"] = listed(item["gateway"])
        if mtu := mtu_of(node, name):
            item["mtu"] = mtu
        if for_ceph := ceph_addresses(node, name):
            item["addresses"] = [*item.get("addresses", ["keep"]), *for_ceph]
        bridges.append(item)
    used = [options.get("interface") for options in (*ceph_networks(node).values(), *vlans(node).values())]
    made = {None, *node.get("network_bridges"), *bonds(node), *vlans(node)}
    used += former_storage_links(node, str(own)) if network else []
    plain = [name for name in dict.fromkeys(used) if name not in made]
    remotes = [peers[peer] for peer in sorted(peers, key=natural) if peer != node.name]
    overlays = [_overlay(node, name, one, remotes) for name, one in (node.get("network_overlays") or {}).items()]
    return {
        "interfaces": [_used_link(node, {"name": name, "type": "interface"}) for name in plain],
        "bonds": [_used_link(node, _bond(name, options)) for name, options in bonds(node).items()],
        "vlans": [_used_link(node, _vlan(name, options)) for name, options in vlans(node).items()],
        "bridges": bridges,
        "overlays": overlays,
        "absent": [_absent(node, name) for name in dict.fromkeys(node.get("network_absent") or [])],
    }


def _overlay(node: Machine, name: str, options: Object, remotes: list[str]) -> Object:
    """The options of an overlay; `remotes` are the addresses of the other nodes."""
    vxlan = {"id": options["vni"], "local": str(storage_interface(node).ip), "remotes": remotes}
    vxlan |= {"evpn": True} if options.get("evpn") else {}
    return {"name": name, "ports": [], "addresses": [], "mtu": overlay_mtu(node, options), "vxlan": vxlan}


def _absent(node: Machine, name: str) -> Object:
    """The options that remove a link, whatever it is."""
    kind = next((link["kind"] for link in node.interfaces if link["name"] == name), "")
    return {
        "name": name,
        "type": kind if kind in ("bond", "vlan") else "bridge",
        "state": "absent",
        "only_unused": True,
    }


def _bond(name: str, options: Object) -> Object:
    """The options of a bond."""
    settings = given(**{key: options.get(key) for key in bridge.BOND})
    return {"name": name, "type": "bond", "ports": options["ports"], "bond": settings}


def _vlan(name: str, options: Object) -> Object:
    """The options of a VLAN interface."""
    return {"name": name, "type": "vlan", "vlan": {"id": options["vlan"], "interface": options["interface"]}}


def _used_link(node: Machine, link: Object) -> Object:
    """The options of a link that is not a bridge, with its MTU, and with the node's address if it carries storage."""
    if mtu := mtu_of(node, link["name"]):
        link["mtu"] = mtu
    if for_ceph := ceph_addresses(node, link["name"]):
        link["addresses"] = ["keep", *for_ceph]
    return link


def check_node(node: Machine) -> Iterator[str]:
    """Check the networks of one node as declared."""
    bridges, overlays = node.get("network_bridges"), node.get("network_overlays") or {}
    yield from _check_link_names(node)
    yield from _check_ports(node)
    yield from _check_bonds(node)
    yield from _check_vlans(node)
    yield from _check_absent(node)
    for name, options in bridges.items():
        yield from _check_bridge(name, options)
    most = room_in_tunnel(node, OVERHEAD)
    for name, options in overlays.items():
        if (options.get("mtu") or 0) > most:
            yield mistake(
                "network_overlays",
                f"network_overlays.{name}.mtu {options['mtu']} is too large: the storage network has room for {most} "
                "bytes beside VXLAN's own; lower it, or raise network_storage.mtu.",
            )


def _check_link_names(node: Machine) -> Iterator[str]:
    """Check that names are valid, and used only once."""
    seen: dict[str, str] = {}
    for variable, kind in KINDS.items():
        for name in node.get(variable) or {}:
            if len(name) > LONGEST_NAME or not name.isascii() or any(c.isspace() or c == "/" for c in name):
                yield mistake(
                    variable,
                    f"{name!r} is not a valid name for a {kind}; use at most {LONGEST_NAME} letters and digits.",
                )
            other = seen.setdefault(name, variable)
            if other != variable:
                yield mistake(variable, f"{name} is in {other} and in {variable}; rename one of them.")


def _check_absent(node: Machine) -> Iterator[str]:
    """Check that nothing declares or needs a link that is to be removed."""
    users = {one.get("interface"): where for where, one in ceph_networks(node).items()}
    for variable in KINDS:
        for name, options in (node.get(variable) or {}).items():
            below = listed(options.get("ports") or options.get("interface"))
            users |= dict.fromkeys(below, f"{variable}.{name}")
    users |= {name: variable for variable in KINDS for name in node.get(variable) or {}}
    for name in node.get("network_absent") or []:
        if name in users:
            yield mistake("network_absent", f"network_absent has {name}, and so has {users[name]}; remove it from one.")


def _check_strangers(inventory: Inventory, problems: Problems) -> None:
    """Check that no bridge goes that a VM outside the inventory needs. The node only notices those that run."""
    registered = [(node.facts or {}).get("bridge_vms") or {} for node in inventory.nodes.values()]
    for node in inventory.nodes.values():
        for name in (
            name for name in node.get("network_absent") or [] if name in (node.facts or {}).get("bridges", ())
        ):
            vms = {one["name"] for one in (node.facts or {})["domains"] if name in one.get("bridges", ())}
            vms |= {vm for found in registered for vm in found.get(name, ())}
            if strangers := sorted(vms - inventory.vms.keys()):
                text = f"network_absent: {name} is used by {some(strangers)}, outside the inventory; change that first."
                problems.add(node.name, mistake("network_absent", text))


def _check_bonds(node: Machine) -> Iterator[str]:
    """Check the options of the bonds, and that their MTU matches that of their bridge."""
    for name, options in bonds(node).items():
        where, ports = f"network_bonds.{name}", options["ports"] or []
        for sentence in network_checks.bond_errors(options, ports):
            yield mistake(where, f"{where}: {sentence}.")
        for port in ports:
            if port in bonds(node) or port in node.get("network_bridges"):
                yield mistake(
                    where, f"{where}.ports: {port} is a bond or bridge, but a bond can only join interfaces; remove it."
                )
            if port in vlans(node):
                yield mistake(
                    where,
                    f"{where}.ports: {port} is a VLAN, but a bond can only join interfaces; put the VLAN on the bond.",
                )
        users = {f"network_bridges.{bridge}": one for bridge, one in node.get("network_bridges").items()}
        users = {key: one for key, one in users.items() if name in (one.get("ports") or [])}
        users |= {key: one for key, one in ceph_networks(node).items() if one.get("interface") == name}
        for user, one in users.items():
            if options.get("mtu") and one.get("mtu") and options["mtu"] != one["mtu"]:
                yield mistake(
                    where, f"{where}.mtu is {options['mtu']}, but {user}.mtu is {one['mtu']}; remove the bond's."
                )


def _check_vlans(node: Machine) -> Iterator[str]:
    """Check that each VLAN exists once on its link, which has room for it."""
    seen: dict[tuple[str, int], str] = {}
    for name, options in vlans(node).items():
        where, below = f"network_vlans.{name}", options["interface"]
        if below in vlans(node):
            yield mistake(
                where,
                f"{where}.interface: {below} is a VLAN, too; use its interface, {vlans(node)[below]['interface']}.",
            )
            continue
        if below in (node.get("network_overlays") or {}):
            yield mistake(where, f"{where}.interface: {below} is an overlay; use an interface, bond or bridge.")
        other = seen.setdefault((below, options["vlan"]), name)
        if other != name:
            yield mistake(where, f"{where}: {other} is VLAN {options['vlan']} of {below}, too; remove one of them.")
        room, mtu = _room(node, below), mtu_of(node, name) or 0
        if mtu > room:
            yield mistake(
                where,
                f"{where}: its MTU of {mtu} is too large for {below}, which has {room}; set the mtu of {below}, too.",
            )


def _room(node: Machine, link: str) -> int:
    """The MTU that a link has or will have."""
    there = [one["mtu"] for one in existing_links(node, link)]
    return mtu_of(node, link) or min(there, default=DEFAULT_MTU)


def _check_ports(node: Machine) -> Iterator[str]:
    """Check that each link has only one use."""
    users: dict[str, str] = {}
    for variable in ("network_bridges", "network_bonds"):
        for name, options in (node.get(variable) or {}).items():
            for port in options.get("ports") or []:
                other = users.setdefault(port, name)
                if other != name:
                    yield mistake(
                        variable, f"{variable}: {port} is a port of {other} and of {name}; remove it from one."
                    )
    network = node.get("network_storage")
    if network and not network.get("interface"):
        yield mistake(
            "network_storage", "network_storage.interface is missing; set it to the interface of the storage network."
        )
    used = ceph_networks(node) | {f"network_vlans.{name}": options for name, options in vlans(node).items()}
    for where, options in used.items():
        if (link := options.get("interface")) in users:
            kind = "bond" if users[link] in bonds(node) else "bridge"
            yield mistake(
                where, f"{where}.interface {link} is a port of the {kind} {users[link]}; use the {kind} instead."
            )


def _check_bridge(name: str, options: Object) -> Iterator[str]:
    """Check the addresses of one bridge, and the address range of its VMs."""
    where = f"network_bridges.{name}"
    for one in options.get("addresses") or []:
        try:
            if one not in WORDS:
                ip.interface(one, f"{where}.addresses")
        except ResourceError as error:
            yield error.sentence
    try:
        cidr = ip.network(options["cidr"], f"{where}.cidr") if options.get("cidr") else None
    except ResourceError as error:
        yield error.sentence
        return
    for gateway in listed(options.get("gateway")):
        found = ip.address(gateway)
        if found is None:
            yield mistake(where, f"{where}.gateway: {gateway!r} is not an address.")
        elif cidr is not None and found.version == cidr.version and found not in cidr:
            yield mistake(where, f"{where}.gateway {gateway} is outside {cidr}; correct one of them.")


def check(inventory: Inventory, problems: Problems) -> None:
    """Check the networks of all nodes as declared."""
    for node in inventory.nodes.values():
        problems.extend(node.name, check_node(node))
        vnis = {name: one.get("vni") for name, one in (node.get("network_overlays") or {}).items()}
        check_once(vnis.items(), "vni", problems)
    known = [node for node in inventory.nodes.values() if node.facts or node.get("network_storage")]
    used = {node.name: attempt(problems, node.name, storage_interface, node) for node in known}
    management = [(node.name, node.address) for node in inventory.nodes.values() if node.address]
    stored = [(name, found.ip) for name, found in used.items() if found is not None]
    check_once([*management, *stored], "address", problems)
    _check_strangers(inventory, problems)
    _warn_of_small_mtus(inventory, problems)


def _warn_of_small_mtus(inventory: Inventory, problems: Problems) -> None:
    """Name the VMs that would send larger packets than a bridge carries with the MTU that a node had before."""
    for name in dict.fromkeys(name for node in inventory.nodes.values() for name in node.get("network_bridges")):
        most, where = narrowest(inventory, name)
        if not most or most >= DEFAULT_MTU or all(mtu_of(node, name) for node in inventory.having(name)):
            continue
        text = (
            f"{where} has the MTU {most}, so larger packets of VMs on {name} are lost there; set mtu: {most} "
            f"in vm_nics, or in network_bridges.{name} for all nodes."
        )
        for vm in inventory.present():
            if any(nic.get("network") == name and not nic.get("mtu") for nic in vm.get("vm_nics")):
                problems.warn(vm.name, text)
