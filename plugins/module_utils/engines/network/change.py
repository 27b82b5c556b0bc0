# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A network change as files, and a shell script that applies it. Pure: no I/O.

The script runs as a systemd unit, so it finishes whatever happens to the SSH session.

Private to the collection.
"""

from __future__ import annotations

import shlex
from dataclasses import dataclass, field

from ...base.resource import Object
from . import carry, handover, kernel, takeover
from . import networkd as network_networkd
from .bridge import (
    expected_files,
    harmless,
    is_a,
    live_bond,
    live_vlan,
    live_vxlan,
    satisfied,
    stale_files,
    to_dict,
    touched,
    vlans_on,
)
from .state import NodeNetwork, Task, enslaved, info, link_kind

# Without it, networkd removes the rules, and the routes without a link, that others have added.
FOREIGN = "/etc/systemd/networkd.conf.d/05-cairn-{}.conf"


@dataclass
class NetworkChange:
    """What a change does: the files to write (None: to remove), the links it affects, the commands of `apply`.

    `expected` is what the node has, and must still have after a takeover.
    """

    files: dict[str, str | None] = field(default_factory=dict)
    links: set[str] = field(default_factory=set)
    created: set[str] = field(default_factory=set)
    reconfigured: set[str] = field(default_factory=set)
    dropped: set[str] = field(default_factory=set)
    deleted: set[str] = field(default_factory=set)
    rebuilt: set[str] = field(default_factory=set)
    before: list[str] = field(default_factory=list)
    after: list[str] = field(default_factory=list)
    expected: list[str] = field(default_factory=list)

    def forget(self, paths: list[str]) -> None:
        """Remove files, except those that another object of the same change writes."""
        for path in paths:
            self.files.setdefault(path, None)


def quote(*words: object) -> str:
    """Quote the words of a shell command."""
    return shlex.join(str(word) for word in words)


def handed_back(node: NodeNetwork, name: str, task: Task) -> dict[str, str]:
    """The file that returns the addresses of a removed bridge or bond to its first port, where they came from."""
    options = network_networkd.options_in_files(node.files, name) or to_dict(node, name)
    if not options or not options["ports"] or not options["addresses"]:
        return {}
    port = options["ports"][0]
    if port in task.leaving and is_a(node, port) == "bond":
        port = next(iter((to_dict(node, port) or {"ports": []})["ports"]), port)
    if port not in node.links or port in task.leaving:
        return {}
    plain = {"name": port, "type": "interface", "ports": [], "vlan_aware": False, "mac": None, "vxlan": None}
    plain |= {"bond": None, "master": None, "vlan": None, "filtered": False}
    return network_networkd.network_files(options | plain)


def removed(node: NodeNetwork, change: NetworkChange, name: str, task: Task) -> None:
    """Add the removal of one object."""
    saved = network_networkd.options_in_files(node.files, name)
    made = is_a(node, name) != "interface"
    ports = sorted({*enslaved(node, name), *network_networkd.ports_in_files(node.files, name)}) if made or saved else []
    change.forget(network_networkd.owned(node.files, name))
    if made:
        change.files |= handed_back(node, name, task)
        change.deleted |= {port for port in ports if link_kind(node.links.get(port)) == "vxlan"}
        change.deleted.add(name)
        kept = [network_networkd.kept_path(name, kind) for kind in ("netdev", "network")]
        change.forget([path for path in kept if path in node.files])
    change.links |= {name, *ports, *network_networkd.links_below(node.files, name)}


def rebuilt_vxlan(node: NodeNetwork, change: NetworkChange, wanted: Object) -> None:
    """Add the changes of an existing overlay that networkd doesn't make: a new ID or address, a shorter flood list."""
    have, want = live_vxlan(node, wanted["name"]), wanted["vxlan"]
    if not have:
        return
    device = network_networkd.vxlan_name(have)
    if want is None or any(have[key] != want[key] for key in ("id", "local", "port")):
        change.deleted.add(device)
        return
    there = {str(one["dst"]) for one in node.flood if one.get("ifname") == device and one.get("dst")}
    if want.get("evpn"):  # The other entries are FRR's.
        there &= set((network_networkd.read_vxlan(node.files, [device]) or have)["remotes"])
    for remote in sorted(there - set(want["remotes"])):
        change.after.append(
            quote("bridge", "fdb", "delete", network_networkd.FLOOD, "dev", device, "dst", remote, "self")
        )


def rebuilt_bond(node: NodeNetwork, change: NetworkChange, wanted: Object) -> None:
    """Recreate a bond with other options: the kernel can't change its mode or LACP rate while it has ports.

    Its VLANs vanish with it, and networkd recreates them, too.
    """
    live = {"bond": live_bond(node, wanted["name"])}
    if live["bond"] is None or satisfied("bond", live, wanted):
        return
    gone = {wanted["name"], *vlans_on(node, wanted["name"])}
    change.rebuilt |= gone
    change.links |= gone
    change.before.append(quote("ip", "link", "delete", "dev", wanted["name"]))
    change.reconfigured |= {wanted["name"], *wanted["ports"]}


def rebuilt_vlan(node: NodeNetwork, change: NetworkChange, wanted: Object) -> None:
    """Recreate a VLAN with another ID or link. networkd would use the old ones, which it has read already."""
    name, have, want = wanted["name"], live_vlan(node, wanted["name"]), wanted["vlan"]
    if not have or not want:
        return
    if have != want:
        change.rebuilt.add(name)
        change.links |= {have["interface"]} & node.links.keys()
        change.before += [quote("ip", "link", "delete", "dev", name), quote("ip", *vlan_words(name, want))]
    # The kernel refuses a larger MTU than that of the link below, which networkd may set later.
    elif (wanted["mtu"] or 0) > node.links[want["interface"]]["mtu"]:
        change.before.append(quote("ip", "link", "set", "dev", want["interface"], "mtu", wanted["mtu"]))


def vlan_words(name: str, options: Object) -> tuple[object, ...]:
    """The arguments of `ip` that create a VLAN."""
    return ("link", "add", "link", options["interface"], "name", name, "type", "vlan", "id", options["id"])


def present(node: NodeNetwork, change: NetworkChange, wanted: Object) -> None:
    """Add the creation or change of one object."""
    name = wanted["name"]
    expected = expected_files(wanted)
    dropped = sorted(set(network_networkd.ports_in_files(node.files, name)) - {*wanted["ports"]} - overlay(wanted))
    change.forget(stale_files(node, wanted))
    change.files |= {path: text for path, text in expected.items() if node.files.get(path) != text}
    if harmless(node, wanted):
        return
    change.links |= {*touched(wanted), *dropped, *overlay(wanted)}
    if all(node.files.get(path) == text for path, text in expected.items() if not network_networkd.waits(path)):
        # networkd's reload skips links whose files haven't changed. A missing VLAN is created by the link below.
        change.reconfigured |= {name, *wanted["ports"], *overlay(wanted)}
        change.reconfigured |= set() if name in node.links else {*touched(wanted)}
    change.links |= overlay(live) if (live := to_dict(node, name)) else set()
    rebuilt_vxlan(node, change, wanted)
    rebuilt_bond(node, change, wanted)
    rebuilt_vlan(node, change, wanted)
    link = node.links.get(name)
    if link is not None and bool(info(link).get("vlan_filtering")) != wanted["vlan_aware"]:
        value = int(wanted["vlan_aware"])
        change.before.append(quote("ip", "link", "set", "dev", name, "type", "bridge", "vlan_filtering", value))
    change.dropped |= {port for port in dropped if port in node.links}
    taken = [port for port in wanted["ports"] if node.links.get(port, {"master": name}).get("master") != name]
    change.before += [quote("ip", "address", "flush", "dev", port, "scope", "global") for port in taken]


def overlay(wanted: Object) -> set[str]:
    """The VXLAN device of an overlay."""
    return {network_networkd.vxlan_name(wanted["vxlan"])} if wanted["vxlan"] else set()


def make_change(node: NodeNetwork, items: list[Object], task: Task) -> NetworkChange:
    """Combine the changes of a task's objects (complete options) into one."""
    change = NetworkChange()
    for wanted in sorted(items, key=lambda item: item["state"] == "present"):
        if wanted["state"] == "absent":
            removed(node, change, wanted["name"], task)
        else:
            present(node, change, wanted)
    change.created = {name for name in change.links if name not in node.links}
    # A port that moves to another bridge has a file.
    loose = sorted(port for port in change.dropped if not change.files.get(network_networkd.path(port, "network")))
    change.after += [quote("ip", "link", "set", "dev", port, "nomaster") for port in loose]
    staying = [item for item in items if item["state"] == "present"]
    change.files |= handover.files(node, change.links, staying)
    taken_over(node, change, staying)
    change.expected = takeover.expected(node, items, task, change.links)
    return change


def taken_over(node: NodeNetwork, change: NetworkChange, items: list[Object]) -> None:
    """Add what only the takeover of links needs."""
    links = [name for wanted in items for name in takeover.taken(node, wanted)]
    for name in links:
        change.files |= carry.link_files(node, name)
        # networkd would leave the former routes in place, in front of its own.
        own = [route for route in carry.routes(node, name) if route.get("protocol") != "static"]
        change.before[:0] = [f"ip {quote(*kernel.route_line('delete', route).split())}" for route in own]
        rules = [rule for rule in carry.rules(node, name) if rule.get("protocol") != "static"]
        change.before += [quote(*kernel.rule_command("delete", rule)) for rule in rules]
    # The kernel can't change the peer or the flags of an address.
    detailed = [item["name"] for item in items if item["name"] in links and "Address" in dict(item["details"])]
    change.before += [quote("ip", "address", "flush", "dev", name, "scope", "global") for name in detailed]
    if links:
        protect_others(node, change, links)


def protect_others(node: NodeNetwork, change: NetworkChange, links: list[str]) -> None:
    """Keep the rules, and the routes without a link, that don't go with `links`."""

    def others(entries: list[Object]) -> list[Object]:
        loose = [one for one in entries if one.get("protocol") != "static"]
        return [
            one
            for one in loose
            if not kernel.is_static(one) or not any(carry.goes_with(node, name, one) for name in links)
        ]

    rules, routes = others(node.rules), others([route for route in node.routes if not kernel.devices(route)])
    for name, key, found in (("rules", "RoutingPolicyRules", rules), ("routes", "Routes", routes)):
        if found:
            change.files[FOREIGN.format(name)] = network_networkd.render([("Network", [(f"ManageForeign{key}", "no")])])
    # A running networkd doesn't read that before its next start.
    again = [quote(*kernel.rule_command("add", rule)) for rule in rules]
    again += [f"ip {quote(*kernel.route_line('add', route).split())}" for route in routes]
    change.after += [settled(links), *again] if again else []


def settled(links: list[str]) -> str:
    """The command that waits until networkd has configured some links."""
    return quote(
        "/lib/systemd/systemd-networkd-wait-online", "--timeout=5", *(f"--interface={name}:off" for name in links)
    )


def apply_script(change: NetworkChange, clients: list[int], module: int) -> str:
    """The script that applies the change, once the process `module` has returned its result.

    `clients` are ifupdown's DHCP clients on the links. They are killed, because dhcpcd would remove the address and
    rewrite resolv.conf if it ended normally.
    """
    lines = [f"for i in $(seq 100); do kill -0 {module} || break; sleep 0.05; done", "sleep 0.2"]
    lines += [f"kill -KILL {pid}" for pid in clients]
    lines += change.before
    known = change.links - change.created
    again = [f"  networkctl reconfigure {quote(name)}" for name in sorted(change.reconfigured & known - change.rebuilt)]
    lines += [
        *(["systemctl daemon-reload"] if any(path.startswith("/etc/systemd/system/") for path in change.files) else []),
        "systemctl --quiet is-enabled systemd-networkd.service || systemctl --quiet enable systemd-networkd.service",
        "if systemctl --quiet is-active systemd-networkd.service; then",
        "  networkctl reload",
        *again,
        "else",
        "  systemctl start systemd-networkd.service",
        "fi",
        # Only after the reload: before, networkd would recreate them.
        *(quote("ip", "link", "delete", name) for name in sorted(change.deleted) if name in known),
        *change.after,
        *(["networkctl reload"] if change.deleted else []),
    ]
    return "\n".join(["#!/bin/sh", "exec 2>&1", *lines, ""])
