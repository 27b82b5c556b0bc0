# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bridges, bonds and plain links of a node: current state, wanted state and plan. Pure: no I/O.

Private to the collection.
"""

from __future__ import annotations

import ipaddress

from ...base.resource import Change, Object, remove
from . import carry, details, networkd
from . import ifupdown as network_ifupdown
from .networkd import WORDS
from .state import (
    GUEST_KINDS,
    NodeNetwork,
    Task,
    as_options,
    enslaved,
    former_sections,
    info,
    is_foreign,
    link_addresses,
    link_kind,
    static_routes,
)

FIELDS = ("type", "ports", "bond", "vlan_aware", "mtu", "addresses", "gateway", "dns", "routes", "vxlan", "vlan")
BOND = ("mode", "miimon", "lacp_rate", "hash_policy", "primary")
USUAL_MTU = 1500


def live_vxlan(node: NodeNetwork, name: str) -> Object | None:
    """The running overlay of a bridge."""
    for entry in enslaved(node, name):
        if link_kind(node.links[entry]) == "vxlan":
            data = info(node.links[entry])
            remotes = [str(item["dst"]) for item in node.flood if item.get("ifname") == entry and item.get("dst")]
            found = {"id": data.get("id"), "local": data.get("local"), "remotes": remotes, "port": data.get("port")}
            saved = networkd.read_vxlan(node.files, [entry]) or {}
            if saved.get("evpn"):
                # The other entries are FRR's.
                found |= {"remotes": [one for one in remotes if one in saved["remotes"]], "evpn": True}
            return found
    return None


def live_bond(node: NodeNetwork, name: str) -> Object | None:
    """The options of a running bond."""
    if link_kind(node.links.get(name)) != "bond":
        return None
    data = info(node.links[name])
    names = {"lacp_rate": "ad_lacp_rate", "hash_policy": "xmit_hash_policy"}
    return {key: data.get(names.get(key, key)) for key in BOND}


def live_vlan(node: NodeNetwork, name: str) -> Object | None:
    """The ID of a running VLAN, and the link below it."""
    link = node.links.get(name, {})
    return {"id": info(link).get("id"), "interface": link.get("link")} if link_kind(link) == "vlan" else None


def vlans_on(node: NodeNetwork, name: str) -> list[str]:
    """The VLANs of a link."""
    return [entry for entry in node.links if (live_vlan(node, entry) or {}).get("interface") == name]


def is_a(node: NodeNetwork, name: str) -> str:
    """The type of a link, as the module calls it; from its file if the link doesn't exist.

    A VLAN that others made is an interface like any other.
    """
    saved = networkd.netdev_kind(node.files, name)
    found = link_kind(node.links[name]) if name in node.links else saved
    return found if found in ({"bridge", "bond", "vlan"} if saved == "vlan" else {"bridge", "bond"}) else "interface"


def is_our_own(node: NodeNetwork, name: str) -> bool:
    """Whether our files create a link, and nothing shows that it was taken over from others."""
    disabled = [network_ifupdown.MARK.strip(), "iface", name]
    was_there = any(line.split()[:3] == disabled for text in node.ifupdown.values() for line in text.splitlines())
    has_kept = any(networkd.kept_path(name, kind) in node.files for kind in ("netdev", "network"))
    return networkd.netdev_kind(node.files, name) in ("bridge", "bond", "vlan") and not was_there and not has_kept


def dns(node: NodeNetwork, name: str) -> list[str]:
    """Name servers that files set for a link."""
    lines = [line for title, lines in former_sections(node, name) if title == "Network" for line in lines]
    written = [word for key, value in lines if key == "DNS" for word in value.split()] or node.dns.get(name, [])
    return list(dict.fromkeys([*written, *network_ifupdown.resolvconf_servers(node.ifupdown, name)]))


def to_dict(node: NodeNetwork, name: str) -> Object | None:
    """The current state of a bridge, bond or plain link; None if neither the link nor a file of ours exists."""
    link, saved = node.links.get(name), networkd.options_in_files(node.files, name)
    if link is None and saved is None:
        return None
    uplinks = set(saved["ports"]) if saved else set()
    ports = enslaved(node, name)
    others = [port for port in ports if port not in uplinks and link_kind(node.links[port]) != "vxlan"]
    guests = [port for port in others if link_kind(node.links[port]) in GUEST_KINDS and is_a(node, name) == "bridge"]
    gateways, further = as_options(static_routes(node, name))
    found = {
        "name": name,
        "type": is_a(node, name),
        "ports": [port for port in ports if port not in guests and link_kind(node.links[port]) != "vxlan"],
        "guests": guests,
        "bond": live_bond(node, name),
        "vlan_aware": bool(info(link).get("vlan_filtering")),
        "mtu": (link or {}).get("mtu"),
        "mac": (link or {}).get("address"),
        "addresses": link_addresses(node, name),
        "gateway": gateways,
        "dns": saved["dns"] if saved else dns(node, name),
        "routes": further,
        "vxlan": live_vxlan(node, name),
        "vlan": live_vlan(node, name),
        "persisted": saved is not None,
    }
    return found | ({"unconfirmed": True} if node.pending else {})


def managed_links(node: NodeNetwork) -> list[str]:
    """All bridges and bonds, and the plain links that this collection configures."""
    files = [path.removeprefix(networkd.PREFIX).removesuffix(".network") for path in node.files]
    own = {name for name in files if networkd.options_in_files(node.files, name)}
    return sorted(own | {name for name, link in node.links.items() if link_kind(link) in {"bridge", "bond"}})


def read(node: NodeNetwork, names: list[str] | None) -> dict[str, Object]:
    """The existing links among `names` (None: all managed ones), by name."""
    found = {name: to_dict(node, name) for name in (managed_links(node) if names is None else names)}
    return {name: entry for name, entry in found.items() if entry is not None}


def networks(entries: list[str]) -> list[ipaddress.IPv4Network | ipaddress.IPv6Network]:
    """The networks of the static addresses."""
    return [ipaddress.ip_interface(entry).network for entry in entries if entry not in WORDS]


def inside(ip: str | None, nets: list[ipaddress.IPv4Network | ipaddress.IPv6Network]) -> bool:
    """Whether an address lies in one of the networks."""
    return ip is not None and any(ipaddress.ip_address(ip) in net for net in nets)


def uplinks(node: NodeNetwork, name: str) -> list[str]:
    """The ports of a bridge or bond that others made, without guests."""
    listed = network_ifupdown.words_of(node.ifupdown, name, "bridge-ports")
    return [
        port
        for port in enslaved(node, name)
        if link_kind(node.links[port]) not in GUEST_KINDS
        or port in listed
        or {"Bridge", "Bond"} & {key for _title, lines in former_sections(node, port) for key, _value in lines}
    ]


def running(node: NodeNetwork, wanted: Object, task: Task) -> Object:
    """The options that a link without our files has now, or gets from its ports."""
    name = wanted["name"]
    below = [node.links[port] for port in task.below(wanted["ports"] or []) if port in node.links]
    link = node.links.get(name) or max(below, key=lambda one: (bool(one.get("addr_info")), one["mtu"]), default={})
    # Without an MTU of its own, a VLAN gets that of the link below.
    usual = None if link_kind(link) == "vlan" else USUAL_MTU
    bond = live_bond(node, name)
    return {
        "mtu": None if link.get("mtu") == usual else link.get("mtu"),
        "ports": uplinks(node, name) if is_foreign(node, name) else None,
        "vlan_aware": info(node.links.get(name)).get("vlan_filtering"),
        "bond": bond and bond | ({} if bond["mode"] == "802.3ad" else {"lacp_rate": None}),
    }


def inherited(node: NodeNetwork, wanted: Object, task: Task) -> Object:
    """The values of options that aren't set: those of the link, and of ports that are about to join it.

    If the task removes a port's old bridge, the values of that bridge are taken over, too.
    """
    name = wanted["name"]
    saved = networkd.options_in_files(node.files, name)
    sources = [] if saved else [name]
    # If the bridge doesn't exist yet (after an interrupted run, for example), its ports still have the addresses.
    masters = {port: node.links.get(port, {}).get("master") for port in task.below(wanted["ports"] or [])}
    for port, master in masters.items():
        sources += [port, *([master] if master in task.leaving else [])] if master != name else []
    parts: list[Object] = [{"details": []} | saved] if saved else []
    parts.append(carry.layer3(node, list(dict.fromkeys(sources)), name, task))
    parts[-1]["dns"] = [server for source in sources for server in dns(node, source)]
    result: Object = {"gateway": [], "routes": [], "addresses": [], "dns": [], "details": []}
    for part in parts:
        for key, found in result.items():
            found += [entry for number, entry in enumerate(part[key]) if entry not in found + part[key][:number]]
    result["gateway"] = one_per_family(result["gateway"])
    own = saved or running(node, wanted, task)
    single = {key: own.get(key) for key in ("mtu", "mac", "vxlan", "vlan", "ports", "vlan_aware", "bond")}
    ids = (
        [saved["client_id"]]
        if saved and "dhcp" in saved["addresses"]
        else [node.client_ids.get(entry) for entry in sources]
    )
    return result | single | {"saved": saved is not None, "client_id": next((entry for entry in ids if entry), None)}


def one_per_family(gateways: list[str]) -> list[str]:
    """The first gateway of each family."""
    found: dict[int, str] = {}
    for entry in gateways:
        found.setdefault(ipaddress.ip_address(entry).version, entry)
    return list(found.values())


def merged(given: list[str] | None, kept: list[str]) -> list[str]:
    """The wanted addresses. `keep` stands for the current ones outside their networks; None keeps all."""
    if given is None:
        return kept
    own = [entry if entry in WORDS else str(ipaddress.ip_interface(entry)) for entry in given if entry != "keep"]
    nets = networks(own)
    outside = [entry for entry in kept if entry in WORDS or not inside(entry.partition("/")[0], nets)]
    unique = list(dict.fromkeys([*(outside if "keep" in given else []), *own]))
    return [word for word in WORDS if word in unique] + [entry for entry in unique if entry not in WORDS]


def donor(node: NodeNetwork, wanted: Object, task: Task) -> Object:
    """The link whose MAC a new bridge or bond gets: the first port with an address, or else the first port."""
    ports = [node.links[port] for port in task.below(wanted["ports"] or []) if port in node.links]
    return node.links.get(wanted["name"]) or next((one for one in ports if one.get("addr_info")), (ports or [{}])[0])


def bond(wanted: Object, kept: Object) -> Object | None:
    """All options of a bond; the default mode needs no support from the switch."""
    if wanted["type"] != "bond":
        return None
    given = wanted["bond"] or kept["bond"] or {}
    return dict.fromkeys(BOND) | {"mode": "active-backup", "miimon": 100} | given


def vlan(node: NodeNetwork, wanted: Object, kept: Object, task: Task) -> Object:
    """The options of a VLAN, and whether the bridge below it is or will be VLAN-aware."""
    if wanted["type"] != "vlan":
        return {"vlan": None, "filtered": False}
    found = wanted["vlan"] or kept["vlan"]
    below = task.items.get(found["interface"], {}).get("vlan_aware")
    now = info(node.links.get(found["interface"])).get("vlan_filtering")
    return {"vlan": found, "filtered": bool(now if below is None else below)}


def cards(node: NodeNetwork, names: list[str]) -> dict[str, str]:
    """The permanent MAC addresses of those links that are network cards. If cards share one, it identifies none.

    Names such as eth0 are the kernel's own. At boot, another card may have one, and udev would give up on both.
    """
    macs = list(node.cards.values())
    ours = [name for name in names if name in node.cards and not name.startswith("eth")]
    return {name: node.cards[name] for name in ours if macs.count(node.cards[name]) == 1}


def complete_addresses(wanted: Object, given: list[str] | None, kept: Object, elsewhere: set[str]) -> Object:
    """The addresses, gateways, name servers and routes of a link, without those that move `elsewhere`.

    An address with the default route stays: the other link would not get the route.
    """
    moved = {one for one in elsewhere if not any(inside(ip, networks([one])) for ip in kept["gateway"])}
    entries = merged(given, [one for one in kept["addresses"] if one not in moved])
    keeps = given is None or "keep" in given or (bool(entries) and set(kept["addresses"]) <= set(entries))

    def reached(via: str | None) -> bool:
        return inside(via, networks(entries)) or (keeps and not inside(via, networks(sorted(moved))))

    present = {
        "gateway": [entry for entry in kept["gateway"] if reached(entry)],
        "dns": kept["dns"],
        "routes": [entry for entry in kept["routes"] if reached(entry["via"])],
    }
    chosen = {key: value if wanted[key] is None else wanted[key] for key, value in present.items()}
    chosen["addresses"] = entries
    return chosen | {"details": details.still_valid(kept["details"], chosen, reached)}


def as_saved(vxlan: Object) -> Object:
    """An overlay's options as they are read back, with `evpn` only if it is true."""
    return {key: value for key, value in vxlan.items() if key != "evpn" or value}


def complete(node: NodeNetwork, wanted: Object, task: Task) -> Object:
    """Complete the options: those that aren't set get the node's current values (see `inherited`)."""
    name, joins = wanted["name"], wanted["type"] in networkd.JOINING
    master = task.bridge_of(node, name) if wanted["type"] in ("bond", "vlan") else None
    # A port has no addresses; its bridge has them.
    given = [] if master else wanted["addresses"]
    kept = inherited(node, wanted, task)
    layer3 = complete_addresses(wanted, given, kept, task.elsewhere(name))
    ports = sorted(wanted["ports"] if wanted["ports"] is not None else kept["ports"] or []) if joins else []
    mac = kept["mac"] if kept["saved"] else donor(node, wanted, task).get("address")
    return {
        "name": name,
        "type": wanted["type"],
        "ports": ports,
        "bond": bond(wanted, kept),
        "master": master,
        "vlan_aware": bool(kept["vlan_aware"] if wanted["vlan_aware"] is None else wanted["vlan_aware"]) and joins,
        "mtu": wanted["mtu"] or kept["mtu"],
        "mac": mac if joins else None,
        **layer3,
        "vxlan": as_saved(wanted["vxlan"]) if wanted["vxlan"] else kept["vxlan"],
        **vlan(node, wanted, kept, task),
        "cards": cards(node, [name, *ports]),
        "client_id": kept["client_id"] if "dhcp" in layer3["addresses"] else None,
        "given": [key for key in ("gateway", "routes", "mtu") if wanted[key] is not None],
        "state": wanted["state"],
    }


def unordered(vxlan: Object) -> Object:
    """An overlay's options, without the order of its flood list."""
    return vxlan | {"remotes": set(vxlan["remotes"])}


def satisfied(key: str, live: Object, wanted: Object) -> bool:
    """Whether the running state of a field is as wanted; what others added (a VIP, a tap) doesn't matter."""
    want, have = wanted[key], live[key]
    if key in {"mtu", "vlan"}:
        return want is None or want == have
    if key == "bond":
        return want is None or (have is not None and all(want[k] in (None, have[k]) for k in want))
    if key == "vxlan":
        return want is None or (have is not None and unordered(have) == unordered(want))
    if key in {"gateway", "routes"}:
        # Which of several default routes counts as the gateway depends on their metrics.
        defaults = [{"to": "::/0" if ":" in via else "0.0.0.0/0", "via": via} for via in live["gateway"]]
        further = [route["via"] for route in live["routes"] if route["to"].endswith("/0")]
        return all(entry in [*have, *defaults, *further] for entry in want)
    if key in {"ports", "addresses"}:
        return all(entry in have or entry == "auto" for entry in want)
    return key == "dns" or bool(want == have)


def expected_files(wanted: Object) -> dict[str, str]:
    """All files that `wanted` (complete options) needs, path -> text, with those for the names of its network cards."""
    return networkd.network_files(wanted) | networkd.card_files(wanted["cards"])


def stale_files(node: NodeNetwork, wanted: Object) -> list[str]:
    """The paths of files that `wanted` no longer needs, with those for former names of its network cards.

    udev would assign a former name at the next boot, and the card would have no configuration. If a second card has the
    same MAC address by now, it could get the name.
    """
    macs, expected = wanted["cards"].values(), expected_files(wanted)
    named = [path for path, text in node.files.items() if networkd.first(text, "Match", "PermanentMACAddress") in macs]
    named += [path for path in map(networkd.card_path, (wanted["name"], *wanted["ports"])) if path in node.files]
    return [
        path for path in (*networkd.owned(node.files, wanted["name"]), *dict.fromkeys(named)) if path not in expected
    ]


def unsaved(node: NodeNetwork, wanted: Object) -> list[str]:
    """The paths of files that must be written or removed for `wanted`."""
    changed = [path for path, text in expected_files(wanted).items() if node.files.get(path) != text]
    return changed + stale_files(node, wanted)


def differs(key: str, saved: Object, wanted: Object) -> bool:
    """Whether the files have another value. Routes with details are at their end, so the order doesn't count."""
    if key in {"gateway", "routes"}:
        return any(one not in saved[key] or one not in wanted[key] for one in (*saved[key], *wanted[key]))
    return bool(saved[key] != wanted[key])


def plan(node: NodeNetwork, current: Object | None, wanted: Object) -> list[Change]:
    """The changes that lead from `current` to `wanted` (complete options)."""
    name = wanted["name"]
    saved = networkd.options_in_files(node.files, name)
    if wanted["state"] == "absent":
        gone = current is None or (wanted["type"] == "interface" and saved is None)
        return [] if gone else remove()
    if current is None:
        return [Change(key, None, wanted[key], "create") for key in FIELDS if wanted[key] not in (None, [], False)]
    changes = []
    for key in FIELDS:
        if not satisfied(key, current, wanted):
            changes.append(Change(key, current[key], wanted[key]))
        elif saved is not None and differs(key, saved, wanted):
            changes.append(Change(key, saved[key], wanted[key]))
    if not changes and (saved is None or unsaved(node, wanted)):
        changes.append(Change("persisted", False, True))
    if not changes and node.pending:
        changes.append(Change("unconfirmed", True, False))
    return changes


def harmless(node: NodeNetwork, wanted: Object) -> bool:
    """Whether a link is as wanted and confirmed, and only lacks files that have no effect before the next boot."""
    live = to_dict(node, wanted["name"]) if wanted["state"] == "present" and not node.pending else None
    right = live is not None and all(satisfied(key, live, wanted) for key in FIELDS)
    return right and all(map(networkd.waits, unsaved(node, wanted)))


def carries(node: NodeNetwork, name: str) -> bool:
    """Whether a link has an address, ports or a bridge, and so may carry traffic."""
    link = node.links.get(name, {})
    return bool(enslaved(node, name) or link.get("master") or link_addresses(node, name))


def touched(wanted: Object) -> list[str]:
    """A link, its ports, and the one below a VLAN."""
    return [wanted["name"], *(wanted["ports"] or []), *([wanted["vlan"]["interface"]] if wanted["vlan"] else [])]


def interrupts(node: NodeNetwork, wanted: Object, changes: list[Change]) -> bool:
    """Whether changes may interrupt the node or its guests; other remotes of an overlay don't."""
    if harmless(node, wanted):
        return False
    overlay = live_vxlan(node, wanted["name"])
    if overlay and [change.field for change in changes] == ["vxlan"]:
        return any(overlay[key] != wanted["vxlan"][key] for key in ("id", "local", "port"))
    return any(carries(node, name) for name in touched(wanted))
