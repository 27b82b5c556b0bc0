# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts a guest on each node, and lets them ping each other in each network by their link-local IPv6 addresses.

Private to the collection.
"""

from __future__ import annotations

import ipaddress
import time
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from ...base.command import wait
from ...base.resource import Object, ResourceError
from ...verbs.benchmark.network import node_pairs
from .agent import Agent
from .disks import node_guest
from .guests import NICS, Guests, Place, mac_of
from .paths import network_results
from .results import Fault, from_error, held, skipped

# A bridge with spanning tree forwards nothing for 30 s.
PATIENCE = 45
# The headers of IPv6 and ICMP, and a packet that fits everywhere.
HEADERS, SMALL = 48, 64
PING = """
try() {
    nic=$(grep -l "$2" /sys/class/net/*/address | cut -d / -f 5)
    ip link set "$nic" mtu "$3" && ping6 -q -c 1 -W 3 -I "$nic" -s "$4" "$5" > /dev/null 2>&1 && echo "$1"
}
"""


class Ping(NamedTuple):
    """A ping from the guest of one node to that of another."""

    network: str
    sender: str
    receiver: str
    size: int


def link_local(mac: str) -> str:
    """Return the address that Linux derives from a MAC address (RFC 4291, appendix A). Pure."""
    octets = bytes.fromhex(mac.replace(":", ""))
    half = bytes([octets[0] ^ 2, *octets[1:3], 0xFF, 0xFE, *octets[3:]])
    return str(ipaddress.IPv6Address(b"\xfe\x80" + bytes(6) + half))


def answered(agents: Mapping[str, Agent], networks: Mapping[str, Object], pings: Sequence[Ping]) -> set[Ping]:
    """Send pings from all guests at once, and return those that were answered."""

    def send(node: str) -> list[str]:
        lines = []
        for number, ping in enumerate(pings):
            if ping.sender == node:
                network = networks[ping.network]
                own, other = (mac_of(agents[name].name, network) for name in (node, ping.receiver))
                lines.append(f"try {number} {own} {network['size']} {ping.size - HEADERS} {link_local(other)} &")
        return agents[node].shell("\n".join([PING, *lines, "wait"])).split() if lines else []

    with ThreadPoolExecutor() as threads:
        return {pings[int(number)] for numbers in threads.map(send, agents) for number in numbers}


def ping_networks(agents: Mapping[str, Agent], networks: Sequence[Object]) -> Iterator[Object]:
    """Yield the results of networks. Pings that get no answer are repeated for a while."""
    paths = {one["name"]: node_pairs(agents.keys() & one["nodes"]) for one in networks}
    by_name = {one["name"]: one for one in networks}
    left = {
        Ping(name, *path, size) for name in paths for path in paths[name] for size in (SMALL, by_name[name]["size"])
    }

    def all_answered() -> bool:
        left.difference_update(answered(agents, by_name, sorted(left)))
        return not left

    wait(all_answered, PATIENCE, pause=1)
    for name, own in paths.items():
        small, large = (
            {path: Ping(name, *path, size) not in left for path in own} for size in (SMALL, by_name[name]["size"])
        )
        if own:
            yield from network_results(by_name[name], small, large)
        else:
            yield skipped("networks", name, "one_guest", "Guests run on fewer than two of its nodes.")


def start_guests(guests: Guests, places: Sequence[Place]) -> tuple[dict[str, Agent], list[Object]]:
    """Start guests; return the agents of those that run on their nodes, and the result of each node."""
    agents, results, refusal = {}, [], ""
    guests.prepare(places)
    begin = time.monotonic()
    try:
        guests.start(places)
    except ResourceError as error:
        refusal = str(error)
    found = guests.finder.find(place.name for place in places)
    for place in places:
        try:
            if place.name not in found or found[place.name].node != place.node:
                why = next((line for line in refusal.splitlines() if place.name in line), refusal)
                cause = f"No guest starts on {place.node}: {why or 'Pacemaker has chosen another node'}"
                raise Fault("guest_refused", cause, f"See 'journalctl -u libvirtd -u pacemaker' on {place.node}.")
            agent = Agent(found[place.name]).wait()
            agent.records()
            agents[place.node] = agent
            results.append(held("guests", place.node, f"writes to its disk after {time.monotonic() - begin:.0f} s"))
        except ResourceError as error:
            results.append(from_error("guests", place.node, error))
    return agents, results


def check_networks(guests: Guests, _earlier: Sequence[Object]) -> Iterator[Object]:
    """Yield the results of the nodes and of the networks. Many networks take several rounds of guests."""
    plan, networks = guests.plan, guests.plan["networks"]
    for first in range(0, max(len(networks), 1), NICS):
        some = networks[first : first + NICS]
        places = [
            Place(node_guest(plan, node, first), node, [one for one in some if node in one["nodes"]])
            for node in plan["nodes"]
        ]
        agents, results = start_guests(guests, places)
        yield from (one for one in results if not first or one["subject"] not in agents)
        # Later checks do without the other nodes.
        plan["nodes"] = list(agents)
        if not agents:
            return
        yield from ping_networks(agents, some)
        guests.remove(place.name for place in places)
