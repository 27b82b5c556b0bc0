# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What remains of ifupdown's stanzas when networkd takes over their links. Pure: no I/O.

The options that networkd's files replace are listed. ifupdown keeps running all others, from a stanza with the method
`manual`: hooks, and the options of packages such as ethtool and resolvconf.

Private to the collection.
"""

from __future__ import annotations

import re

from ...base.resource import Object
from . import hooks, ifupdown, networkd
from .ifupdown import Line, Stanza
from .state import NodeNetwork, hook_effect, link_addresses

METHODS = frozenset({"static", "dhcp", "manual", "auto"})
REPLACED = re.compile(
    "address|netmask|broadcast|network|gateway|metric|pointopoint|scope|mtu|hwaddress|preferred-lifetime|hostname|vendor"
    "|dad-attempts|dad-interval|ll-attempts|ll-interval|accept-ra|autoconf|privext|dhcp|leasetime|leasehours|address-purge"
    "|vlan-raw-device|vlan-id|slaves"
    "|bridge-(ports|stp|fd|maxwait|waitport|hw|ageing|bridgeprio|hello|maxage|mcsnoop|mcquerier|vlan-aware|vids)"
    "|bond-(slaves|master|mode|miimon|lacp-rate|xmit-hash-policy|primary|primary-reselect|updelay|downdelay|min-links"
    "|ad-select|fail-over-mac|num-grat-arp)"
)
# Options that ifupdown can't apply to a link that networkd configures.
BOUND = re.compile(
    "(bridge|bond|mstpctl|vxlan|vlan|ovs|tunnel|batman|vrrp)-.*|vrf.*|address-virtual.*|client|request-prefix"
)
CLOUD_INIT = "/etc/cloud/cloud.cfg.d/99-cairn-network.cfg"
WAIT = "/lib/systemd/systemd-networkd-wait-online --timeout=30 --interface="


def stays(node: NodeNetwork, line: Line) -> bool:
    """Whether ifupdown has to keep running an option."""
    if line.key in hooks.OPTIONS:
        return bool(hook_effect(node, line.value).other)
    if line.key.startswith("dns-"):
        return node.former.get("resolvconf") is not None
    return not REPLACED.fullmatch(line.key)


def leased_servers(node: NodeNetwork, stanza: Stanza) -> list[str]:
    """The options for the name servers that a DHCP client gave to resolvconf. networkd doesn't tell resolvconf."""
    if stanza.method != "inet dhcp" or any(line.key.startswith("dns-nameserver") for line in stanza.options):
        return []
    text = node.former.get("resolvconf") or ""
    servers = [one for one in re.findall(r"(?m)^nameserver\s+(\S+)", text) if not one.startswith("127.")]
    search = [f"dns-search {one}" for one in re.findall(r"(?m)^search\s+(.+)", text)]
    return [f"dns-nameservers {' '.join(servers)}", *search] if servers else []


def staying(node: NodeNetwork, stanza: Stanza) -> list[str]:
    """The options of a stanza that ifupdown keeps running."""
    if stanza.kept:
        own = [line for line in stanza.options if WAIT not in line.value and line.key not in {"mtu", "address-purge"}]
        return [f"{line.word} {line.value}" for line in own]
    whole = ifupdown.with_inherited(node.ifupdown, stanza)
    return [f"{line.word} {line.value}" for line in whole.options if stays(node, line)] + leased_servers(node, whole)


def remains(node: NodeNetwork, stanza: Stanza) -> bool:
    """Whether a link still needs a stanza: for its options, or for the administrator's scripts in if-up.d."""
    scripts = node.former.get("up_scripts") and link_addresses(node, str(stanza.link))
    return stanza.kept or bool(staying(node, stanza) or scripts)


def options(node: NodeNetwork, stanza: Stanza, items: list[Object]) -> list[str]:
    """The options of the stanza that remains. `items` are the complete options of the links that change."""
    if not remains(node, stanza):
        return []
    link = str(stanza.link)
    # Without an item, the link leaves its bridge or bond, or is removed.
    alone: Object = {
        "name": link,
        "type": "interface",
        "master": None,
        "addresses": [],
        "mtu": node.links.get(link, {}).get("mtu"),
    }
    own = next((item for item in items if link in (item["name"], *item["ports"])), alone)
    above = next((item for item in items if item["name"] == own["master"]), own)
    # Hooks may need the addresses, and those of a bridge, bond or VLAN need their link.
    phase = "pre-up" if link == own["name"] and own["type"] != "interface" else "up"
    wait = [f"{phase} {WAIT}{above['name']}{'' if above['addresses'] else ':off'} || true"]
    # Otherwise, ifupdown2 would remove the addresses and reset the MTU.
    neutral = ["address-purge no", *([f"mtu {own['mtu']}"] if own["mtu"] else [])] if node.ifupdown2 else []
    return [*neutral, *wait, *staying(node, stanza)]


def files(node: NodeNetwork, links: set[str], items: list[Object]) -> dict[str, str]:
    """The new text of the files of ifupdown that configure `links`."""
    mine = [stanza for stanza in ifupdown.all_stanzas(node.ifupdown) if stanza.link in links]
    names = frozenset(stanza.fields[0] for stanza in mine if stanza.kept or options(node, stanza, items))
    texts = {
        path: ifupdown.disable(text, links, lambda stanza: options(node, stanza, items), names)
        for path, text in node.ifupdown.items()
    }
    found = {path: text for path, text in texts.items() if text != node.ifupdown[path]}
    # cloud-init would write its file again at boot.
    if any("cloud-init" in path for path in found):
        found[CLOUD_INIT] = f"{networkd.HEADER}network: {{config: disabled}}\n"
    return found
