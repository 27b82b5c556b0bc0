# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""From what gets through between nodes, or between their guests, to the link that is at fault. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from itertools import groupby
from typing import NamedTuple

from ...base.resource import Object
from ...base.units import natural
from .results import failed, held, skipped

Path = tuple[str, str]
LIBVIRT_PORT = 16514


class Break(NamedTuple):
    """The likeliest place of a fault: in words, its nodes, and the paths that it explains."""

    where: str
    nodes: list[str]
    paths: list[Path]


def breaks(tried: Collection[Path], bad: Collection[Path]) -> Iterator[Break]:
    """Yield as few places as explain the bad paths."""
    nodes, left = sorted({node for path in tried for node in path}, key=natural), set(bad)
    if left and left == set(tried):
        yield Break(f"between {' and '.join(nodes) if len(nodes) == 2 else 'any of the nodes'}", nodes, sorted(left))
        return
    for node in nodes:
        sides = {word: {path for path in tried if path[end] == node} for word, end in (("to", 1), ("from", 0))}
        broken = {word: own for word, own in sides.items() if len(own) > 1 and own <= set(bad)}
        if explained := left & set().union(*broken.values()):
            left -= explained
            yield Break(f"{' or '.join(broken)} {node}", [node], sorted(explained))
    for sender, receiver in sorted(left):
        yield Break(f"from {sender} to {receiver}", [sender, receiver], [(sender, receiver)])


def named_links(links: Mapping[str, list[Object]], nodes: Iterable[str]) -> list[tuple[str, Object]]:
    """Return the links of these nodes, each with a name such as `eno2 of node2`."""
    return [(f"{link['name']} of {node}", link) for node in nodes for link in links.get(node, [])]


def too_small(check: str, network: Object, place: Break, fact: str) -> Object:
    """Return the failure for large packets that are lost: an interface is too narrow, or else a switch."""
    size, links = network["size"], named_links(network["links"], place.nodes)
    if narrow := [f"{name} has an MTU of {link['mtu']}" for name, link in links if link["mtu"] < size]:
        cause = f"{fact}: {', '.join(narrow)}."
        remedy = f"Give all nodes the same mtu for this network in the inventory, such as {size}, and run site.yml."
        return failed(check, network["name"], "mtu_small", cause, remedy, paths=place.paths)
    cause = f"{fact}: the nodes' interfaces are large enough, so a switch has a smaller MTU."
    remedy = f"Raise the MTU of the switch port behind {outermost(links)} to {size}, or lower this network's mtu."
    return failed(check, network["name"], "mtu_switch", cause, remedy, paths=place.paths)


def outermost(links: list[tuple[str, Object]]) -> str:
    """Name the links that have a cable, or else all."""
    return ", ".join([name for name, link in links if link["kind"] == "ether"] or [name for name, _link in links])


def packet_results(network: Object, largest: Mapping[Path, int]) -> list[Object]:
    """Judge the storage network by the largest ping that was answered on each path; 0 if none was."""
    size = network["size"]
    tried = {path: most for path, most in largest.items() if most}
    found = [
        skipped("packets", network["name"], "no_ping", f"No ping gets {place.where}; allow ICMP to test that path.")
        for place in breaks(largest, largest.keys() - tried.keys())
    ]
    small = [path for path, most in tried.items() if most < size]
    for place in breaks(tried, small):
        most = min(tried[path] for path in place.paths)
        fact = f"Packets of {size} bytes don't get {place.where} in the storage network, only those of up to {most}"
        found.append(too_small("packets", network, place, fact))
    if tried and not small:
        found.append(held("packets", network["name"], f"{size} bytes on {len(tried)} paths"))
    return found


def port_ranges(ports: Iterable[int]) -> str:
    """Return ports as text, such as `16514, 49152 to 49167`."""
    runs = [[port for _at, port in run] for _key, run in groupby(enumerate(sorted(ports)), lambda one: one[1] - one[0])]
    return ", ".join(f"{run[0]} to {run[-1]}" if len(run) > 1 else str(run[0]) for run in runs)


def port_results(closed: Mapping[Path, list[int]], addresses: Mapping[str, str]) -> list[Object]:
    """Judge the ports that could not be reached on each path. `addresses` are those for migration."""
    found = []
    for place in breaks(closed, [path for path, ports in closed.items() if ports]):
        ports = {port for path in place.paths for port in closed[path]}
        receivers = sorted({receiver for _sender, receiver in place.paths}, key=natural)
        cause = f"TCP port {port_ranges(ports)} is blocked {place.where}, so VMs can't migrate that way."
        steps = []
        if ports - {LIBVIRT_PORT}:
            steps.append(f"TCP 49152 to 49215 from all nodes to {', '.join(addresses[name] for name in receivers)}")
        if LIBVIRT_PORT in ports:
            steps.append(f"TCP {LIBVIRT_PORT} to {', '.join(receivers)}, where libvirtd must run")
        remedy = f"Allow {' and '.join(steps)}; see 'nft list ruleset' on the nodes, and firewalls between them."
        found.append(failed("ports", ", ".join(place.nodes), "port_blocked", cause, remedy, paths=place.paths))
    return found or [held("ports", "", f"{len(closed)} paths")]


def network_results(network: Object, small: Mapping[Path, bool], large: Mapping[Path, bool]) -> list[Object]:
    """Judge a network of VMs by the small and the full-size pings between the guests of its nodes."""
    name, size, found = network["name"], network["size"], []
    for place in breaks(small, [path for path, answered in small.items() if not answered]):
        cause, remedy = why_cut_off(network, place)
        text = f"No packet of a guest gets {place.where} in {name}{cause}."
        found.append(failed("networks", name, "network_cut", text, remedy, paths=place.paths))
    tried = [path for path, answered in small.items() if answered]
    for place in breaks(tried, [path for path in tried if not large[path]]):
        fact = f"Guests' packets of {size} bytes don't get {place.where} in {name}"
        found.append(too_small("networks", network, place, fact))
    return found or [held("networks", name, f"{size} bytes on {len(small)} paths")]


def dark_links(links: list[Object]) -> list[str]:
    """Name the links of one node that have no carrier, except for spare ports: a bond works with one."""
    has_cable = any(link["kind"] == "ether" and link["carrier"] for link in links)
    harmless = ("bridge", "ether") if has_cable else ("bridge",)
    return [link["name"] for link in links if link["kind"] not in harmless and not link["carrier"]]


def why_cut_off(network: Object, place: Break) -> tuple[str, str]:
    """Return what the nodes know about a network that carries nothing, and the remedy."""
    links = named_links(network["links"], place.nodes)
    if network["tunnel"]:
        return "", f"Allow UDP {network['tunnel']} in the storage network, and run playbooks/verify.yml."
    if lone := [node for node in place.nodes if len(network["links"][node]) < 2]:
        return f": its bridge on {', '.join(lone)} has no port", "Run site.yml, which connects it."
    if dark := [f"{name} of {node}" for node in place.nodes for name in dark_links(network["links"][node])]:
        return f": {', '.join(dark)} has no link", "Check the cable and the switch port, and run site.yml."
    carries = f"carries VLAN {network['vlan']}" if network["vlan"] else "is in the same VLAN as the others"
    return "", f"Check that the switch port behind {outermost(links)} {carries}, and allows several MAC addresses."
