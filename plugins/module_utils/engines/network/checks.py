# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find errors in the options of bridges, bonds and links before anything changes. Pure: no I/O.

Private to the collection.
"""

from __future__ import annotations

import ipaddress

from ...base.resource import Object, ResourceError
from . import ifupdown, kernel, networkd
from .bridge import is_a, live_vlan, networks, vlans_on
from .networkd import WORDS
from .state import NodeNetwork, Task, enslaved, is_foreign, link_addresses, link_kind, static_routes

MAX_NAME = 15  # IFNAMSIZ without its final zero
MAX_VNI = 2**24 - 1
MAX_VLAN = 4094
# What can be an uplink; None is hardware.
UPLINK_KINDS = frozenset({None, "bond", "team", "vlan", "veth"})
MODES = ("active-backup", "802.3ad", "balance-xor", "balance-rr", "balance-tlb", "balance-alb", "broadcast")
HASH_POLICIES = ("layer2", "layer3+4", "layer2+3", "encap2+3", "encap3+4", "vlan+srcmac")
LACP_RATES = ("slow", "fast")
# The modes in which a bond's option has an effect (networking/bonding.rst of the kernel).
MEANT = {
    "lacp_rate": ("802.3ad",),
    "hash_policy": ("802.3ad", "balance-xor", "balance-tlb"),
    "primary": ("active-backup", "balance-tlb", "balance-alb"),
}
MIIMON = (10, 10000)  # milliseconds; with 0, a dead link would never be detected
VXLAN_PORT = 4789  # IANA's number; the kernel's own default, 8472, is from before the RFC


def valid_ip(text: str) -> bool:
    """Whether `text` is an IP address."""
    try:
        ipaddress.ip_address(text)
    except ValueError:
        return False
    return True


def valid_interface(text: str) -> bool:
    """Whether `text` is an address with its prefix length."""
    try:
        ipaddress.ip_interface(text)
    except ValueError:
        return False
    return "/" in text


def option_errors(where: str, wanted: Object) -> list[str]:
    """Errors in the options themselves."""
    name = wanted["name"]
    errors = []
    if not 0 < len(name) <= MAX_NAME or "/" in name or any(c.isspace() for c in name):
        errors.append(f"{where}: a link's name must have 1 to {MAX_NAME} characters, without slashes or spaces")
    if wanted["type"] in ("interface", "vlan") and (wanted["ports"] or wanted["vlan_aware"] or wanted["vxlan"]):
        errors.append(f"{where}: ports, vlan_aware and vxlan are only for bridges; remove them or set type: bridge")
    if wanted["type"] == "bond" and (wanted["vlan_aware"] or wanted["vxlan"]):
        errors.append(f"{where}: vlan_aware and vxlan are only for bridges; set them on the bridge that uses the bond")
    if wanted["type"] != "bond" and wanted["bond"]:
        errors.append(f"{where}: the option bond is only for bonds; remove it or set type: bond")
    if wanted["type"] != "vlan" and wanted["vlan"]:
        errors.append(f"{where}: the option vlan is only for VLANs; remove it or set type: vlan")
    errors += (
        [f"{where}: {entry}" for entry in bond_errors(wanted["bond"], wanted["ports"])]
        if wanted["type"] == "bond"
        else []
    )
    wrong = [e for e in wanted["addresses"] or [] if e not in {*WORDS, "keep"} and not valid_interface(e)]
    errors += [
        f"{where}: address {entry!r} is invalid; use dhcp, auto, keep or an address such as 192.0.2.11/24"
        for entry in wrong
    ]
    for key in ("gateway", "dns"):
        bad = [entry for entry in wanted[key] or [] if not valid_ip(entry)]
        errors += [f"{where}: {key} {entry!r} is not an IP address" for entry in bad]
    for route in wanted["routes"] or []:
        if not valid_interface(route["to"]) or (route["via"] and not valid_ip(route["via"])):
            errors.append(f"{where}: route {route} needs a network in `to` (10.0.0.0/8) and an IP address in `via`")
    return errors + vxlan(where, wanted["vxlan"])


def bond_errors(given: Object | None, ports: list[str] | None) -> list[str]:
    """Errors in the options of a bond and in its list of ports."""
    if ports is not None and not ports:
        return ["a bond needs at least one port; add it to ports"]
    errors = [f"port {port} is listed twice; list it once" for port in ports or [] if (ports or []).count(port) > 1][:1]
    options, mode = given or {}, (given or {}).get("mode") or MODES[0]
    for key, modes in MEANT.items():
        if options.get(key) and mode not in modes:
            errors.append(f"{key} has no effect in mode {mode}; remove it, or use mode {' or '.join(modes)}")
    if options.get("primary") and ports is not None and options["primary"] not in ports:
        errors.append(f"primary {options['primary']} is not one of its ports; choose from {', '.join(ports)}")
    if options.get("miimon") is not None and not MIIMON[0] <= options["miimon"] <= MIIMON[1]:
        errors.append(f"miimon is {options['miimon']}; it must be between {MIIMON[0]} and {MIIMON[1]} milliseconds")
    return errors


def vxlan(where: str, wanted: Object | None) -> list[str]:
    """Errors in the overlay."""
    if not wanted:
        return []
    fits = 0 < wanted["id"] <= MAX_VNI
    errors = [] if fits else [f"{where}: VXLAN ID {wanted['id']} is out of range; use 1 to {MAX_VNI}"]
    bad = [entry for entry in [wanted["local"], *wanted["remotes"]] if not valid_ip(entry)]
    return errors + [f"{where}: vxlan: {entry!r} is not an IP address" for entry in bad]


def master_of(node: NodeNetwork, name: str, task: Task, leaving: set[tuple[str, str]]) -> str | None:
    """The bridge or bond that a link belongs to, or will belong to after the task."""
    planned = {port: bond for bond, ports in task.bonds.items() for port in ports} | task.masters
    now = node.links.get(name, {}).get("master")
    return planned.get(name) or (None if (now, name) in leaving else now)


def below_vlan(node: NodeNetwork, name: str, task: Task, leaving: set[tuple[str, str]]) -> list[str]:
    """Errors with the link below a VLAN."""
    link, item = node.links.get(name), task.items.get(name)
    if link is None and item is None:
        names = ", ".join(sorted(name for name in node.links if name != "lo"))
        return [f"there is no interface {name}; the node has {names}"]
    if link_kind(link) == "vlan" or (item or {}).get("type") == "vlan":
        return [f"{name} is a VLAN, too; use the link below it"]
    if master := master_of(node, name, task, leaving):
        return [f"{name} is a port of {master}; use {master} instead"]
    if item is None and networkd.path(name, "network") not in node.files:
        return [f"{name} is not configured by this module yet; add it to the task"]
    return []


def vlan_errors(node: NodeNetwork, wanted: Object, task: Task, leaving: set[tuple[str, str]]) -> list[str]:
    """Errors with a VLAN."""
    name, saved = wanted["name"], networkd.options_in_files(node.files, wanted["name"]) or {}
    own = wanted["vlan"] or saved.get("vlan")
    if not own:
        return ["set its ID and the link below it, such as vlan: {id: 20, interface: eno1}"]
    number, below = own["id"], own["interface"]
    errors = below_vlan(node, below, task, leaving)
    if not 0 < number <= MAX_VLAN:
        errors.append(f"ID {number} is out of range; use 1 to {MAX_VLAN}")
    there = {entry: live_vlan(node, entry) for entry in vlans_on(node, below) if entry not in task.leaving}
    there |= {entry: item["vlan"] for entry, item in task.items.items()}
    if other := next((entry for entry, one in there.items() if one == own and entry != name), None):
        errors.append(f"VLAN {number} of {below} is there already, as {other}; use that name")
    room = task.items.get(below, {}).get("mtu") or node.links.get(below, {}).get("mtu")
    if room and (wanted["mtu"] or 0) > room:
        errors.append(f"its MTU of {wanted['mtu']} is larger than that of {below}, {room}; raise that one, too")
    return errors


def is_used(node: NodeNetwork, gateway: str, wanted: Object) -> bool:
    """Whether the node uses a gateway from one of the wanted addresses, or did so when they were saved."""
    saved = networkd.options_in_files(node.files, wanted["name"]) or {"gateway": []}
    links = [route["dev"] for route in node.routes if route.get("gateway") == gateway]
    there = [one for link in links for one in link_addresses(node, link)]
    there += saved["addresses"] if gateway in saved["gateway"] else []
    return any(one in wanted["addresses"] and (":" in one) == (":" in gateway) for one in there)


def gateways(node: NodeNetwork, where: str, wanted: Object) -> list[str]:
    """A gateway outside the link's networks is a typo, unless the link has a /32, or the node uses it already."""
    nets = networks(wanted["addresses"])
    errors = []
    for entry in wanted["gateway"]:
        ip = ipaddress.ip_address(entry)
        mine = [net for net in nets if net.version == ip.version and not is_used(node, entry, wanted)]
        if mine and not ip.is_link_local and all(ip not in net and net.num_addresses > 1 for net in mine):
            reach = ", ".join(str(net) for net in mine)
            errors.append(f"{where}: gateway {entry} is outside the link's own networks ({reach})")
    return errors


def released(node: NodeNetwork, items: list[Object]) -> set[tuple[str, str]]:
    """The (bridge, port) pairs that a task separates."""
    return {
        (item["name"], port)
        for item in items
        if item["state"] == "absent" or item["ports"] is not None
        for port in enslaved(node, item["name"])
        if item["state"] == "absent" or port not in item["ports"]
    }


def ports(node: NodeNetwork, where: str, wanted: Object, task: Task, leaving: set[tuple[str, str]]) -> list[str]:
    """Errors with the ports of a bridge or bond. `leaving` are the pairs that the same task separates."""
    usable = [name for name, link in node.links.items() if link_kind(link) in UPLINK_KINDS and name != "lo"]
    hardware = ", ".join(sorted(usable))
    errors = []
    for port in wanted["ports"] or []:
        link = node.links.get(port)
        if wanted["type"] == "bond" and (task.makes(port) or link_kind(link) in {"bond", "vlan", "bridge"}):
            errors.append(f"{where}: port {port} is not a physical interface; a bond accepts only those")
            continue
        if link is None and task.makes(port):
            continue
        if link is None:
            errors.append(f"{where}: port {port} does not exist; the node has {hardware or 'no interface'}")
            continue
        errors += [] if task.makes(port) else made_by_ifupdown(node, where, port)
        master = link.get("master")
        if master not in {None, wanted["name"]} and (master, port) not in leaving:
            cure = f"to take {master} over, use that name" if is_foreign(node, master) else "remove it there first"
            errors.append(f"{where}: port {port} already belongs to {master}; {cure}")
        if link_kind(link) == "bridge":
            errors.append(f"{where}: port {port} is itself a bridge; list its ports instead")
    owner = node.links.get(networkd.vxlan_name(wanted["vxlan"]), {}).get("master") if wanted["vxlan"] else None
    if owner not in {None, wanted["name"], *task.leaving}:
        errors.append(
            f"{where}: VNI {wanted['vxlan']['id']} already belongs to {owner}; keep that name, or remove it first"
        )
    return errors


def made_by_ifupdown(node: NodeNetwork, where: str, name: str) -> list[str]:
    """A VLAN or bond that only ifupdown creates would be missing after a reboot, because its stanza gets disabled."""
    what = link_kind(node.links[name])
    if what not in {"bond", "team", "vlan"} or not ifupdown.stanza_options(node.ifupdown, name):
        return []
    own = {"bond": "declare it in network_bonds", "vlan": "declare it in network_vlans"}
    cure = own.get(what, "create it with a .netdev file of systemd-networkd")
    return [f"{where}: {name} is a {what} created by /etc/network/interfaces; {cure}, and remove its stanza there"]


def mtu(node: NodeNetwork, where: str, wanted: Object) -> list[str]:
    """Errors with the MTU, which must be within the kernel's limits for the link and its ports."""
    names = [wanted["name"], *(wanted["ports"] or [])] if wanted["mtu"] else []
    errors = []
    for name in names:
        most, least = node.links.get(name, {}).get("max_mtu") or 65535, node.links.get(name, {}).get("min_mtu") or 68
        if not least <= wanted["mtu"] <= most:
            errors.append(f"{where}: MTU {wanted['mtu']} is out of range for {name} ({least} to {most} bytes)")
    return errors


def link_errors(node: NodeNetwork, where: str, wanted: Object) -> list[str]:
    """Conflicts with the existing link of that name."""
    name, found = wanted["name"], node.links.get(wanted["name"])
    if wanted["type"] != "interface":
        wrong = found is not None and link_kind(found) != wanted["type"]
        what = {"interface": "an interface"}.get(is_a(node, name), f"a {is_a(node, name)}")
        return [f"{where}: {name} is already {what}; give the {wanted['type']} another name"] if wrong else []
    if found is None:
        names = ", ".join(sorted(name for name in node.links if name != "lo"))
        return [f"{where}: there is no interface {wanted['name']}; the node has {names}"]
    if found.get("master"):
        return [f"{where}: it is a port of {found['master']}; set the addresses there"]
    # Otherwise, the file that creates it would be removed.
    if kind := networkd.netdev_kind(node.files, name):
        return [f"{where}: it is a {kind}; declare it in network_{kind}s, or set type: {kind}"]
    return made_by_ifupdown(node, where, name)


def removal(node: NodeNetwork, where: str, name: str, leaving: set[tuple[str, str]]) -> list[str]:
    """A bridge with guests can't be removed, nor can a bond or VLAN that is a port of a bridge."""
    master = node.links.get(name, {}).get("master")
    if is_a(node, name) in ("bond", "vlan") and master and (master, name) not in leaving:
        return [f"{where}: can't be removed, because it is a port of {master}; give {master} other ports first"]
    own = set(networkd.ports_in_files(node.files, name))
    guests = [port for port in enslaved(node, name) if port not in own]
    if not guests:
        return []
    return [f"{where}: can't be removed, because it is used by {', '.join(guests)}; stop or move their guests first"]


def carried(node: NodeNetwork, where: str, name: str, task: Task) -> list[str]:
    """A link with VLANs can't be removed."""
    above = sorted({*vlans_on(node, name)} - task.leaving)
    return [f"{where}: can't be removed, because it carries {', '.join(above)}; remove that first"] if above else []


def in_use(node: NodeNetwork, where: str, name: str) -> list[str]:
    """A link through which the node itself is reached, or reaches others, isn't unused."""
    saved = networkd.options_in_files(node.files, name) or {}
    if own := list(dict.fromkeys([*link_addresses(node, name), *saved.get("addresses", [])])):
        return [
            f"{where}: can't be removed, because the node has the address {', '.join(own)} on it; declare it with "
            "addresses: [] first"
        ]
    routed = static_routes(node, name) or saved.get("routes")
    return [f"{where}: can't be removed, because the node has routes through it; remove those first"] if routed else []


def node_wide(node: NodeNetwork, where: str, wanted: Object) -> list[str]:
    """Reasons why this node can't have the link at all."""
    errors = []
    if wanted["vlan_aware"] and not node.vlan_filtering:
        errors.append(
            f"{where}: vlan_aware needs CONFIG_BRIDGE_VLAN_FILTERING, which this node's kernel does not support; "
            "use Debian's kernel or set vlan_aware: false"
        )
    if wanted["type"] == "vlan" and not node.vlans:
        errors.append(f"{where}: this node's kernel does not support VLANs (CONFIG_VLAN_8021Q); use Debian's kernel")
    if node.network_manager:
        errors.append(
            f"{where}: NetworkManager is running and would undo the change; move its connections to ifupdown or "
            "systemd-networkd, and its scripts in /etc/NetworkManager/dispatcher.d to post-up lines or "
            "networkd-dispatcher, then run 'systemctl disable --now NetworkManager'"
        )
    return errors


def addressed(node: NodeNetwork, where: str, wanted: Object, task: Task) -> list[str]:
    """A bond or VLAN that is a port can't have addresses."""
    bridge = task.bridge_of(node, wanted["name"]) if wanted["type"] in ("bond", "vlan") else None
    given = [key for key in ("addresses", "gateway", "dns", "routes") if wanted[key]]
    return [f"{where}: it is a port of {bridge}; set its {' and '.join(given)} there"] if bridge and given else []


def check(node: NodeNetwork, wanted: Object, task: Task, leaving: set[tuple[str, str]]) -> None:
    """Raise ResourceError with everything that is wrong with the options of one object."""
    where = f"{node.host}: {wanted['type']} {wanted['name']}"
    if wanted["state"] == "absent":
        errors = removal(node, where, wanted["name"], leaving) + carried(node, where, wanted["name"], task)
        errors += in_use(node, where, wanted["name"]) if wanted.get("only_unused") else []
    else:
        errors = option_errors(where, wanted) + node_wide(node, where, wanted) + link_errors(node, where, wanted)
        errors += ports(node, where, wanted, task, leaving) + mtu(node, where, wanted)
        errors += addressed(node, where, wanted, task)
        if wanted["type"] == "vlan":
            errors += [f"{where}: {entry}" for entry in vlan_errors(node, wanted, task, leaving)]
    if errors:
        raise ResourceError("\n".join(f"{entry}." for entry in errors))


def policy(node: NodeNetwork, wanted: Object) -> None:
    """Raise ResourceError if a change would lose routes that were added to other tables after the takeover."""
    for name in (wanted["name"], *(wanted["ports"] or [])):
        added = [one for one in kernel.static_routes(node.routes, name) if one.get("protocol", "boot") == "boot"]
        tables = sorted({one["table"] for one in added if "table" in one})
        if tables and not is_foreign(node, name):
            raise ResourceError(
                f"{node.host}: {wanted['type']} {wanted['name']}: {name} has routes in table {', '.join(tables)}, "
                "which the change would lose; remove them and their rules, and add them to "
                f"{networkd.path(wanted['name'], 'network')}.d/policy.conf afterwards (systemd.network(5))."
            )


def check_complete(node: NodeNetwork, wanted: Object) -> None:
    """Raise ResourceError for errors that only the complete options reveal."""
    errors = gateways(node, f"{node.host}: {wanted['type']} {wanted['name']}", wanted)
    if errors:
        raise ResourceError("\n".join(f"{entry}." for entry in errors))


def check_ports(items: list[Object]) -> None:
    """Raise ResourceError when two objects of one task claim one port."""
    taken: dict[str, str] = {}
    for item in items:
        names = [item["name"]] if item["type"] == "interface" else item["ports"] or []
        for port in names if item["state"] == "present" else []:
            other = taken.setdefault(port, item["name"])
            if other != item["name"]:
                raise ResourceError(
                    f"{item['name']}: port {port} also belongs to {other}; a port can have only one bridge or bond."
                )
