# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Convert a link's options to files of systemd-networkd, and back. Pure: no I/O.

Formats: systemd.network(5), systemd.netdev(5). Our files are `05-cairn-*`: networkd takes the first file that matches a
link, so they win over netplan's (`10-netplan-*`) and over systemd's own (`80-*`).

Private to the collection.
"""

from __future__ import annotations

import ipaddress

from ...base.resource import Object
from . import dhcp as network_dhcp

DIRECTORY = "/etc/systemd/network"
PREFIX = f"{DIRECTORY}/05-cairn-"
HEADER = "# Written by cairn.hci (module bridge). The next run undoes other changes.\n"
DETAILS = "# Kept from the configuration that cairn.hci took over.\n"
FLOOD = "00:00:00:00:00:00"
# Marks a VXLAN device whose flood list also has entries from FRR.
EVPN = "overlay with EVPN"
WORDS = ("dhcp", "auto")
# Links that are made of others, their ports.
JOINING = ("bridge", "bond")
# The options of a bond and their names in [Bond] of systemd.netdev(5); the primary is set in that port's file.
BOND = {
    "mode": "Mode",
    "miimon": "MIIMonitorSec",
    "lacp_rate": "LACPTransmitRate",
    "hash_policy": "TransmitHashPolicy",
}

Section = tuple[str, list[tuple[str, str]]]

# Guests' taps belong to libvirt: an administrator's catch-all file must not make networkd configure them.
GUESTS = f"{DIRECTORY}/05-cairn.guests.network"
# A bridge has the MAC of its port, so a .link file that names the port by MACAddress= also matches the bridge, and the
# first of them at boot gets the name. This file lets bridges and bonds keep theirs; the rest is as in 99-default.link.
NAMES = f"{DIRECTORY}/05-cairn.names.link"
# The same for VLANs, which have the MAC of the link below.
VLAN_NAMES = f"{DIRECTORY}/05-cairn.vlans.link"
# networkd comes with a wait-online service, whose default of 120 s delays booting while a cable is unplugged.
# This file comes after netplan's 10-netplan.conf, which waits for an address on a link that may be a port by now.
WAIT_ONLINE = "/etc/systemd/system/systemd-networkd-wait-online.service.d/11-cairn.conf"
# The names of network cards. udev applies only the first .link file that matches: the administrator's own and the one
# for USB come before ours, 99-default.link after.
CARDS = f"{DIRECTORY}/95-cairn-"
COMMON = {
    GUESTS: HEADER + "[Match]\nName=vnet* macvtap*\n\n[Link]\nUnmanaged=yes\n",
    NAMES: HEADER + "[Match]\nKind=bridge bond\n\n[Link]\nNamePolicy=keep\nMACAddressPolicy=persistent\n",
    WAIT_ONLINE: HEADER
    + "[Service]\nExecStart=\nExecStart=/lib/systemd/systemd-networkd-wait-online --timeout=30\nTimeoutStartSec=45\n",
}
# Where all our files are.
PATTERNS = (
    f"{DIRECTORY}/05-cairn*",
    f"{PREFIX}*.network.d/05-cairn-*.conf",
    f"{PREFIX}*.d/50-kept.conf",
    f"{CARDS}*.link",
    WAIT_ONLINE,
)


def path(name: str, kind: str) -> str:
    """The file of a link; `kind` is `network` or `netdev`."""
    return f"{PREFIX}{name}.{kind}"


def vlan_path(below: str, name: str) -> str:
    """The drop-in for the file of the link `below`, with which that link creates the VLAN `name`."""
    return f"{path(below, 'network')}.d/05-cairn-{name}.conf"


def kept_path(name: str, kind: str) -> str:
    """The drop-in with the settings that a link itself had before its takeover. It is written once."""
    return f"{path(name, kind)}.d/50-kept.conf"


def card_path(name: str) -> str:
    """The file that keeps the name of a network card."""
    return f"{CARDS}{name}.link"


def waits(file: str) -> bool:
    """Whether a file has no effect before the next boot, when udev names the links and units wait for them."""
    return file.endswith(".link") or file == WAIT_ONLINE


def render(sections: list[Section]) -> str:
    """The text of a file; empty sections are left out."""
    parts = [
        "".join([f"[{title}]\n", *(f"{key}={value}\n" for key, value in lines)]) for title, lines in sections if lines
    ]
    return HEADER + "\n".join(parts)


def parse(text: str) -> list[Section]:
    """The sections of a file, in order; sections and keys may repeat."""
    sections: list[Section] = []
    for line in text.replace("\\\n", " ").splitlines():
        stripped = line.strip()
        if stripped.startswith("[") and stripped.endswith("]"):
            sections.append((stripped[1:-1], []))
        elif sections and "=" in stripped and stripped[0] not in "#;":
            key, _sign, value = stripped.partition("=")
            sections[-1][1].append((key.strip(), value.strip()))
    return sections


def section_values(text: str | None, title: str, key: str) -> list[str]:
    """All values of a key in all sections of that title."""
    return [value for name, lines in parse(text or "") if name == title for k, value in lines if k == key]


def first(text: str | None, title: str, key: str) -> str | None:
    """The first value of a key, None without one."""
    return next(iter(section_values(text, title, key)), None)


def decimal(text: str | None) -> int | None:
    """A decimal number; None for anything else, which a hand-edited file may contain."""
    return int(text) if text and text.isdecimal() else None


def on_link(gateway: str, addresses: list[str]) -> bool:
    """Whether a gateway is outside the link's networks, but still directly reachable (as with a /32 address)."""
    ip = ipaddress.ip_address(gateway)
    static = [ipaddress.ip_interface(entry) for entry in addresses if entry not in WORDS]
    return bool(static) and not ip.is_link_local and not any(ip in entry.network for entry in static)


def vxlan_name(vxlan: Object) -> str:
    """The name of an overlay's device."""
    return f"vxlan{vxlan['id']}"


def mtu_lines(wanted: Object) -> list[tuple[str, str]]:
    """The line that sets the MTU, if one is wanted."""
    return [("MTUBytes", str(wanted["mtu"]))] if wanted["mtu"] else []


def wishes(wanted: Object) -> list[tuple[str | None, str | None]]:
    """Destination and gateway of the default gateways, which have no destination, and then of the other routes."""
    return [(None, via) for via in wanted["gateway"]] + [(route["to"], route["via"]) for route in wanted["routes"]]


def wish(section: Section) -> tuple[str | None, str | None] | None:
    """Destination and gateway of a route; None for other sections, and for routes that the options can't describe."""
    title, values = section[0], dict(section[1])
    to, via = values.get("Destination"), values.get("Gateway")
    if title != "Route" or {"Table", "Type", "MultiPathRoute", "Source"} & values.keys() or not (to or via):
        return None
    return None if to and via and (":" in to) != (":" in via) else (to, via)


def with_on_link(section: Section, addresses: list[str]) -> Section:
    """A section with the line that networkd needs for a gateway outside the link's networks."""
    title, lines = section
    via = dict(lines).get("Gateway")
    needed = title == "Route" and via and "GatewayOnLink" not in dict(lines) and on_link(via, addresses)
    return (title, [*lines, ("GatewayOnLink", "yes")]) if needed else section


def route_section(to: str | None, via: str | None, addresses: list[str]) -> Section:
    """The section of a route without details."""
    lines = [*([("Destination", to)] if to else []), ("Gateway", via) if via else ("Scope", "link")]
    return with_on_link(("Route", lines), addresses)


def routes_in_file(wanted: Object) -> list[Section]:
    """Default gateways, then the other routes, except those that are among the details."""
    detailed = {wish(section) for section in wanted.get("details", [])}
    return [route_section(*one, wanted["addresses"]) for one in wishes(wanted) if one not in detailed]


def details_in_file(wanted: Object) -> str:
    """The end of a file with details. If an address has any, all addresses are here, so they keep their order."""
    details: list[Section] = wanted.get("details", [])
    own = {dict(lines)["Address"]: lines for title, lines in details if title == "Address"}
    static = [entry for entry in wanted["addresses"] if entry not in WORDS and own]
    sections = [("Address", own.get(entry, [("Address", entry)])) for entry in static]
    sections += [section for section in details if section[0] != "Address"]
    return f"\n{DETAILS}{render(sections).removeprefix(HEADER)}" if sections else ""


def layer3(wanted: Object) -> str:
    """The .network file of the link that carries the addresses."""
    addresses = wanted["addresses"]
    online = bool(addresses) and (wanted["type"] not in JOINING or bool(wanted["ports"]))
    # Keep the addresses while the cable is unplugged: the cluster's daemons listen on them.
    network = [
        ("ConfigureWithoutCarrier", "yes"),
        ("LinkLocalAddressing", "ipv6" if addresses else "no"),
        ("IPv6AcceptRA", "yes" if "auto" in addresses else "no"),
    ]
    if "dhcp" in addresses:
        network += [("DHCP", "ipv4"), ("KeepConfiguration", "dhcp-on-stop")]
    if "Address" not in dict(wanted.get("details", [])):
        network += [("Address", entry) for entry in addresses if entry not in WORDS]
    network += [("DNS", entry) for entry in wanted["dns"]]
    # The port's lease remains valid, because MAC and identifier stay the same.
    dhcp = [*network_dhcp.client_id_lines(wanted["client_id"]), ("SendRelease", "no")] if "dhcp" in addresses else []
    sections = [
        ("Match", [("Name", wanted["name"])]),
        ("Link", [*mtu_lines(wanted), ("RequiredForOnline", "yes" if online else "no")]),
        ("Network", network),
        ("DHCPv4", dhcp),
        *routes_in_file(wanted),
    ]
    return render(sections) + details_in_file(wanted)


def port(wanted: Object, name: str, further: list[Section] | None = None) -> str:
    """The .network file of a link that is a port of the bridge or bond."""
    master = [("Bond" if wanted["type"] == "bond" else "Bridge", wanted["name"])]
    master += [("PrimarySlave", "yes")] if name == (wanted["bond"] or {}).get("primary") else []
    trunk = [("VLAN", "1-4094"), ("PVID", "1"), ("EgressUntagged", "1")] if wanted["vlan_aware"] else []
    sections: list[Section] = [
        ("Match", [("Name", name)]),
        ("Link", [*mtu_lines(wanted), ("RequiredForOnline", "no")]),
        ("Network", [*master, ("LinkLocalAddressing", "no"), ("IPv6AcceptRA", "no")]),
        ("BridgeVLAN", trunk),
    ]
    return render(sections + (further or []))


def netdev_options(wanted: Object) -> Section:
    """The section [NetDev] of a bridge or bond."""
    mac = [("MACAddress", wanted["mac"])] if wanted["mac"] else []
    return "NetDev", [("Name", wanted["name"]), ("Kind", wanted["type"]), *mac]


def bond_netdev(wanted: Object) -> str:
    """The .netdev file of a bond."""
    given = {key: value for key, value in wanted["bond"].items() if key in BOND and value is not None}
    lines = [(BOND[key], f"{value}ms" if key == "miimon" else str(value)) for key, value in given.items()]
    return render([netdev_options(wanted), ("Bond", lines)])


def bridge_netdev(wanted: Object) -> str:
    """The .netdev file of a bridge."""
    bridge = [("STP", "no"), ("ForwardDelaySec", "0")]
    # Left out if false: a kernel without VLAN filtering rejects the attribute.
    bridge += [("VLANFiltering", "yes")] if wanted["vlan_aware"] else []
    return render([netdev_options(wanted), ("Bridge", bridge)])


def vlan_files(wanted: Object) -> dict[str, str]:
    """The files that create a VLAN."""
    name, vlan = wanted["name"], wanted["vlan"]
    # A VLAN-aware bridge hands the node only packets of the VLANs that the bridge itself is a member of.
    member = [("VLAN", str(vlan["id"])), ("PVID", "1"), ("EgressUntagged", "1")] if wanted["filtered"] else []
    return {
        path(name, "netdev"): render([netdev_options(wanted), ("VLAN", [("Id", str(vlan["id"]))])]),
        vlan_path(vlan["interface"], name): render([("Network", [("VLAN", name)]), ("BridgeVLAN", member)]),
        VLAN_NAMES: COMMON[NAMES].replace("bridge bond", "vlan"),
    }


def vxlan_files(wanted: Object) -> dict[str, str]:
    """The files of an overlay's VXLAN device, with the other nodes as its flood list."""
    vxlan = wanted["vxlan"]
    name = vxlan_name(vxlan)
    itself = [("Name", name), ("Kind", "vxlan")]
    tunnel = [
        ("VNI", str(vxlan["id"])),
        ("Local", vxlan["local"]),
        ("DestinationPort", str(vxlan["port"])),
        ("MacLearning", "yes"),
        ("Independent", "yes"),
    ]
    flood: list[Section] = [("BridgeFDB", [("MACAddress", FLOOD), ("Destination", ip)]) for ip in vxlan["remotes"]]
    flood += [("Network", [("Description", EVPN)])] if vxlan.get("evpn") else []
    return {
        path(name, "netdev"): render([("NetDev", itself), ("VXLAN", tunnel)]),
        path(name, "network"): port(wanted, name, flood),
    }


def card_files(macs: dict[str, str]) -> dict[str, str]:
    """The files that keep the names of network cards, given their permanent MAC addresses.

    Unlike 99-default.link, they set no alternative names. When PCI addresses change, that of one card could be the name
    of the next one, which udev couldn't assign then.
    """
    return {
        card_path(name): render([("Match", [("PermanentMACAddress", mac)]), ("Link", [("Name", name)])])
        for name, mac in macs.items()
    }


def network_files(wanted: Object) -> dict[str, str]:
    """All files that `wanted` (complete options) needs, path -> text."""
    name = wanted["name"]
    # If a bond or VLAN is a port, its .network file belongs to the bridge.
    found = {} if wanted["master"] else {path(name, "network"): layer3(wanted)}
    if wanted["type"] in JOINING:
        found[path(name, "netdev")] = bond_netdev(wanted) if wanted["type"] == "bond" else bridge_netdev(wanted)
        found |= {path(entry, "network"): port(wanted, entry) for entry in wanted["ports"]}
    if wanted["type"] == "vlan":
        found |= vlan_files(wanted)
    if wanted["vxlan"]:
        found |= vxlan_files(wanted)
    return found | COMMON


def ports_in_files(found: dict[str, str], name: str) -> list[str]:
    """The ports of the bridge or bond `name` in our files, including its VXLAN device."""
    names = [first(text, "Match", "Name") for text in found.values() if port_of(text) == name]
    return sorted(entry for entry in names if entry)


def port_of(text: str | None) -> str | None:
    """The bridge or bond whose port a .network file configures."""
    return first(text, "Network", "Bridge") or first(text, "Network", "Bond")


def netdev_kind(found: dict[str, str], name: str) -> str | None:
    """The kind of link that its .netdev file creates."""
    return first(found.get(path(name, "netdev")), "NetDev", "Kind")


def owned(found: dict[str, str], name: str) -> list[str]:
    """The paths in `found` that belong to `name`: without those of its bridge, and without the .netdev of its bonds."""
    parts = [path(name, "netdev"), *([] if port_of(found.get(path(name, "network"))) else [path(name, "network")])]
    parts += [vlan_path(below, name) for below in links_below(found, name)]
    for entry in ports_in_files(found, name):
        parts += [path(entry, "network"), *([path(entry, "netdev")] if netdev_kind(found, entry) == "vxlan" else [])]
    return [entry for entry in parts if entry in found]


def links_below(found: dict[str, str], name: str) -> list[str]:
    """The links that create the VLAN `name`. There is only one, unless somebody edited the files."""
    end = vlan_path("", name).removeprefix(PREFIX)
    return [entry.removeprefix(PREFIX).removesuffix(end) for entry in found if entry.endswith(end)]


def read_vlan(found: dict[str, str], name: str) -> Object:
    """The ID of a VLAN and the link below it, from their files."""
    number = decimal(first(found.get(path(name, "netdev")), "VLAN", "Id"))
    return {"id": number, "interface": next(iter(links_below(found, name)), None)}


def read_bond(found: dict[str, str], name: str) -> Object:
    """The options of a bond, from its file and those of its ports."""
    netdev = found.get(path(name, "netdev"))
    given: Object = {key: first(netdev, "Bond", word) for key, word in BOND.items()}
    primaries = [
        entry
        for entry in ports_in_files(found, name)
        if first(found.get(path(entry, "network")), "Network", "PrimarySlave")
    ]
    miimon = decimal((given["miimon"] or "").removesuffix("ms"))
    return given | {"miimon": miimon, "primary": next(iter(primaries), None)}


def read_vxlan(found: dict[str, str], names: list[str]) -> Object | None:
    """The overlay's options from the files of a bridge's ports."""
    for name in names:
        netdev = found.get(path(name, "netdev"))
        if netdev_kind(found, name) == "vxlan":
            return {
                "id": decimal(first(netdev, "VXLAN", "VNI")),
                "local": first(netdev, "VXLAN", "Local"),
                "remotes": section_values(found.get(path(name, "network")), "BridgeFDB", "Destination"),
                "port": decimal(first(netdev, "VXLAN", "DestinationPort")),
                **({"evpn": True} if first(found.get(path(name, "network")), "Network", "Description") == EVPN else {}),
            }
    return None


def read_routes(text: str) -> tuple[list[str], list[Object]]:
    """Default gateways and other routes of a file."""
    found = [one for one in dict.fromkeys(map(wish, parse(text))) if one]
    return [via for to, via in found if via and not to], [{"to": to, "via": via} for to, via in found if to]


def read_details(text: str) -> Object:
    """The option `details` of a file, if it has any."""
    sections = [one for one in parse(text.partition(DETAILS)[2]) if one[0] != "Address" or len(one[1]) > 1]
    return {"details": sections} if sections else {}


def options_in_files(found: dict[str, str], name: str) -> Object | None:
    """The complete options of `name` in our files; None if there are none, or if it is just a port."""
    text = found.get(path(name, "network"))
    netdev, is_a, master = found.get(path(name, "netdev")), netdev_kind(found, name), port_of(text)
    if is_a not in ("bond", "vlan") and (text is None or master):
        return None
    text = text or ""
    ports = ports_in_files(found, name)
    vxlan = read_vxlan(found, ports)
    gateways, others = read_routes(text)
    words = ["dhcp"] if first(text, "Network", "DHCP") else []
    words += ["auto"] if first(text, "Network", "IPv6AcceptRA") == "yes" else []
    vlan = read_vlan(found, name) if is_a == "vlan" else None
    return {
        "name": name,
        "type": is_a or "interface",
        "ports": [entry for entry in ports if vxlan is None or entry != vxlan_name(vxlan)],
        "vlan_aware": first(netdev, "Bridge", "VLANFiltering") == "yes",
        "mtu": decimal(first(text, "Link", "MTUBytes")),
        "mac": first(netdev, "NetDev", "MACAddress"),
        "bond": read_bond(found, name) if is_a == "bond" else None,
        "master": master,
        "addresses": words + section_values(text, "Network", "Address") + section_values(text, "Address", "Address"),
        "gateway": gateways,
        "dns": section_values(text, "Network", "DNS"),
        "routes": others,
        "vxlan": vxlan,
        "vlan": vlan,
        "filtered": bool(vlan and first(found.get(vlan_path(str(vlan["interface"]), name)), "BridgeVLAN", "VLAN")),
        "client_id": network_dhcp.from_lines(
            dict(next((lines for title, lines in parse(text) if title == "DHCPv4"), []))
        ),
        **read_details(text),
    }
