# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The script that rolls a network change back: files, links, addresses, routes and rules. Pure: no I/O.

It runs as a systemd unit, so it finishes whatever happens to the SSH session.

Private to the collection.
"""

from __future__ import annotations

from dataclasses import dataclass

from . import details, ifupdown, kernel
from . import networkd as network_networkd
from .bridge import BOND, is_a, live_bond, live_vlan
from .change import NetworkChange, quote, settled, vlan_words
from .state import NodeNetwork, info, link_kind, own_addresses


def bond_words(node: NodeNetwork, name: str) -> str:
    """The options of a bond as arguments of `ip link`, except the primary, which must be a port first."""
    words = {"lacp_rate": "lacp_rate", "hash_policy": "xmit_hash_policy", "mode": "mode", "miimon": "miimon"}
    live = live_bond(node, name) or {}
    # The kernel rejects an LACP rate in other modes.
    given = {key: live.get(key) for key in BOND if key in words and (key != "lacp_rate" or live["mode"] == "802.3ad")}
    return " ".join(f"{words[key]} {value}" for key, value in given.items() if value is not None)


def made_lines(node: NodeNetwork, change: NetworkChange, name: str) -> list[str]:
    """The lines that recreate a bridge, bond or VLAN as it was."""
    link, lines = node.links[name], []
    if name in change.rebuilt:
        lines.append(f"link delete dev {name}")
    if name in change.deleted and link_kind(link) == "bridge":
        lines.append(f"link add name {name} address {link['address']} type bridge forward_delay 0")
    if name in change.deleted | change.rebuilt and link_kind(link) == "bond":
        lines.append(f"link add name {name} address {link['address']} type bond {bond_words(node, name)}")
    if name in change.deleted | change.rebuilt and (vlan := live_vlan(node, name)):
        lines.append(quote(*vlan_words(name, vlan)))
    if info(link).get("vlan_filtering"):
        lines.append(f"link set dev {name} type bridge vlan_filtering {info(link)['vlan_filtering']}")
    return lines


def live_batch(node: NodeNetwork, change: NetworkChange) -> list[str]:
    """The lines of `ip -batch` that restore the links of a change."""
    known = sorted(name for name in change.links if name in node.links)
    # A VLAN comes after the link below.
    known.sort(key=lambda name: live_vlan(node, name) is not None)
    lines = [line for name in known for line in made_lines(node, change, name)]
    for name in known:
        link = node.links[name]
        master = f"master {link['master']}" if "master" in link else "nomaster"
        # A link must be down to join a bond.
        lines += [f"link set dev {name} down"] if is_a(node, link.get("master", "")) == "bond" else []
        lines.append(f"link set dev {name} {master}")
        lines.append(f"link set dev {name} mtu {link['mtu']}")
        lines.append(f"link set dev {name} {'up' if 'UP' in link['flags'] else 'down'}")
        lines.append(f"address flush dev {name} scope global")
    primaries = [
        (name, (live_bond(node, name) or {}).get("primary")) for name in sorted(change.rebuilt | change.deleted)
    ]
    lines += [f"link set dev {name} type bond primary {primary}" for name, primary in primaries if primary]
    rejecting = [route for route in kernel.static_routes(node.routes, None) if route.get("protocol") != "static"]
    lines += [kernel.route_line("delete", route | {"protocol": "static"}) for route in rejecting]
    # With the addresses, the kernel removes the routes of IPv4, but not those of IPv6.
    lines += [f"route flush table all dev {name} proto static" for name in known]
    return lines + layer3_batch(node, change)


def layer3_batch(node: NodeNetwork, change: NetworkChange) -> list[str]:
    """The lines of `ip -batch` that restore the addresses and routes of a change. They can be repeated."""
    known = [node.links[name] for name in sorted(change.links) if name in node.links]
    entries = [(link, entry) for link in known for entry in own_addresses(node, link["ifname"])]
    lines = [kernel.address_line(link["ifname"], entry) for link, entry in entries if not entry.get("temporary")]
    lines += kernel.route_lines(node.routes, change.links)
    gone = [(link, entry) for link, entry in entries if kernel.lacks_prefix_route(node.routes, link, entry)]
    return lines + [f"route delete {kernel.prefix(entry)} dev {link['ifname']} proto kernel" for link, entry in gone]


def restore_rules(node: NodeNetwork, change: NetworkChange) -> list[str]:
    """The commands that remove the rules in the new files, and restore the former ones."""
    sections = [one for text in change.files.values() for one in network_networkd.parse(text or "")]
    added = [dict(lines) for title, lines in sections if title == "RoutingPolicyRule"]
    known = [one for one in added if {"Family", "Priority"} <= one.keys()]
    ours = [{"family": one["Family"][-1], "priority": one["Priority"], "protocol": "static"} for one in known]
    return [quote(*kernel.rule_command("delete", rule)) for rule in ours] + [
        quote(*kernel.rule_command("add", rule)) for rule in node.rules if not details.unknown_in_rule(rule)
    ]


@dataclass(frozen=True)
class Saved:
    """What a rollback needs in addition to the links.

    `sysctls` maps each path to its value; `networkd` is whether it was running.
    """

    directory: str
    sysctls: dict[str, str]
    networkd: bool


def restore_live(node: NodeNetwork, change: NetworkChange, saved: Saved) -> list[str]:
    """The commands that restore the running network."""
    dhcp = [name for name in sorted(change.links) if ifupdown.uses_dhcp(node.ifupdown, name)]
    stop = [
        "systemctl stop systemd-networkd.socket systemd-networkd.service",
        "systemctl --quiet disable systemd-networkd.service",
    ]
    known = sorted(change.links - change.created)
    again = [f"networkctl reconfigure {quote(name)}" for name in known]
    return [
        "systemctl stop cairn-network-apply.service",
        "systemctl daemon-reload",
        *(["networkctl reload"] if saved.networkd else stop),
        *(quote("ip", "link", "delete", name) for name in sorted(change.created)),
        *(f"echo {quote(value)} >{quote(path)}" for path, value in saved.sysctls.items()),
        f"ip -force -batch {saved.directory}/pending/live",
        # networkd removes what isn't in its files, such as routes that were added by hand.
        *([*again, settled(known), f"ip -force -batch {saved.directory}/pending/layer3"] if saved.networkd else []),
        *restore_rules(node, change),
        # In its own scope and without the lock, because the client must outlive this unit.
        *(f"systemd-run --quiet --scope ifup --force {quote(name)} 9>&-" for name in dhcp),
    ]


def restore_script(directory: str, copies: dict[str, str | None], live: list[str]) -> str:
    """The script that rolls a change back. `copies` has the copy of each file; None if the file didn't exist.

    With the argument `boot`, it only restores the files, before the network comes up. Otherwise, it also runs `live`.
    """
    pending = f"{directory}/pending"
    files = [
        quote("cp", "-a", copy, path) if copy else quote("rm", "-f", path) for path, copy in sorted(copies.items())
    ]
    return "\n".join(
        [
            "#!/bin/sh",
            "# Rolls back an unconfirmed change of this node's network. Written by cairn.hci.",
            "exec 2>&1 9>/run/cairn-network.lock",
            "flock 9",
            f"test -d {pending} || exit 0",
            *files,
            'if [ "${1:-}" != boot ]; then',
            *(f"  {line}" for line in live),
            "fi",
            f"rm -rf {directory}/rolled-back",
            f"mv {pending} {directory}/rolled-back",
            "rm -f /etc/systemd/system/sysinit.target.wants/cairn-network-rollback-boot.service",
            "sync",
            'if [ "${1:-}" != boot ]; then systemctl stop --no-block cairn-network-rollback.timer; fi',
            "exit 0",
            "",
        ]
    )
