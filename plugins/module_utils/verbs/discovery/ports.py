# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out which network ports of several servers are connected, by Ethernet frames that all of them send at once.

It needs no address, so nobody else in these networks is disturbed.

Private to the collection.
"""

from __future__ import annotations

import fcntl
import json
import select
import signal
import socket
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from ...base.command import output, run, succeeds
from ...base.resource import Object
from ...engines.node.system import INSTALLER, ROOT, read_text

SYS = Path("/sys/class/net")
KINDS = ("ether", "veth", "bond", "bridge", "vlan")
# The options of network_bonds, and their names for ip.
BOND = {"mode": "mode", "lacp_rate": "ad_lacp_rate", "hash_policy": "xmit_hash_policy", "primary": "primary"}
EXPERIMENTAL = 0x88B5  # the EtherType that IEEE 802 keeps for local use
EVERYBODY, ETHERNET_HEADER, JUMBO = b"\xff" * 6, 14, 9000
# Seconds: a link may take 15 to come up, and a switch with spanning tree then forwards nothing for 30 more.
LINK_UP, FORWARDING = 15.0, 50.0
# Seconds between two frames, and for which a server that has heard everything goes on, so that the others have, too.
PAUSE, LINGER = 0.25, 2.0


def describe_port(link: Object) -> Object:
    """One link of `ip -json -details address`."""
    info = link.get("linkinfo", {})
    data = info.get("info_data", {})
    found = [one for one in link.get("addr_info", []) if one.get("scope") == "global" and "local" in one]
    return {
        "name": link["ifname"],
        "kind": info.get("info_kind") or link["link_type"],
        "mac": link.get("address", ""),
        "up": "UP" in link["flags"],
        "mtu": link["mtu"],
        "master": link.get("master"),
        "vlan": {"interface": link["link"], "vlan": data["id"]} if info.get("info_kind") == "vlan" else None,
        "bond": {name: data.get(key) for name, key in BOND.items()} if info.get("info_kind") == "bond" else None,
        "vlan_aware": bool(data.get("vlan_filtering")),
        "addresses": [f"{one['local']}/{one['prefixlen']}" for one in found if not one.get("dynamic")],
        "leases": [f"{one['local']}/{one['prefixlen']}" for one in found if one.get("dynamic")],
    }


def lower_link(link: Object) -> str | None:
    """The link that one of any kind is built on. A veth names its other end in the same way."""
    info = link.get("linkinfo", {})
    return None if info.get("info_kind") == "veth" else link.get("link") or info.get("info_data", {}).get("link")


def speed_of(name: str) -> int:
    """The speed of a link in Mbit/s; 0 if it is unknown."""
    return max(0, int(read_text(SYS / name / "speed") or 0))


def read(own: str) -> list[Object]:
    """Return the links. An `unused` one is a network card without an address, which nothing is built on.

    The installer takes a lease on each port, but only the one with the address `own` stays.
    """
    listed = [one for one in json.loads(output("ip", "-json", "-details", "address")) if "ifname" in one]
    links, below = [describe_port(one) for one in listed], {lower_link(one) for one in listed}
    for link in links:
        leases = [one for one in link["leases"] if one.startswith(f"{own}/") or not (ROOT / INSTALLER).exists()]
        used = link["master"] or link["addresses"] or leases or link["name"] in below
        link["speed"] = speed_of(link["name"])
        link["unused"] = link["kind"] in ("ether", "veth") and not used
    return [link for link in links if link["kind"] in KINDS]


@contextmanager
def switched_on(link: Object) -> Iterator[None]:
    """Bring an unused link up for a while, with jumbo frames if it can, and without an IPv6 address from a router."""
    name = link["name"]
    with ExitStack() as undo:
        if not link["up"]:
            ipv6 = Path("/proc/sys/net/ipv6/conf", name, "disable_ipv6")
            if ipv6.exists():
                undo.callback(ipv6.write_text, read_text(ipv6))
                ipv6.write_text("1", encoding="ascii")
            undo.callback(run, "ip", "link", "set", name, "down")
        if link["mtu"] < JUMBO and succeeds("ip", "link", "set", name, "mtu", str(JUMBO)):
            undo.callback(run, "ip", "link", "set", name, "mtu", str(link["mtu"]))
        succeeds("ip", "link", "set", name, "up")
        yield


class Port:
    """A link that greets the other servers, and notes which of their ports it hears."""

    def __init__(self, link: Object, token: str, own: str, servers: list[str]) -> None:
        """Listen. `token` tells this run's frames from those of others; `own` is this server among `servers`."""
        self.name, self.token, self.others = link["name"], token, set(servers) - {own}
        self.greeting = json.dumps([token, own, self.name]).encode()
        self.header = EVERYBODY + bytes.fromhex(link["mac"].replace(":", "")) + EXPERIMENTAL.to_bytes(2)
        self.heard: dict[str, set[str]] = {}
        self.jumbo: set[str] = set()
        self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_RAW | socket.SOCK_NONBLOCK)
        self.socket.bind((self.name, EXPERIMENTAL))

    def fileno(self) -> int:
        """For select()."""
        return self.socket.fileno()

    def greet(self) -> None:
        """Send a small frame and a jumbo frame. Either fails if the link is down or too narrow."""
        for size in (100, JUMBO):
            with suppress(OSError):
                self.socket.send(self.header + self.greeting.ljust(size))

    def listen(self) -> None:
        """Receive one frame."""
        with suppress(OSError, ValueError, TypeError, RecursionError):
            payload = self.socket.recv(2 * JUMBO)[ETHERNET_HEADER:]
            token, server, port = json.loads(payload)
            if token == self.token and server in self.others:
                self.heard.setdefault(server, set()).add(str(port))
                self.jumbo |= {server} if len(payload) >= JUMBO else set()

    def waits(self, seconds: float) -> bool:
        """Whether more may be heard after so many seconds."""
        carrier = read_text(SYS / self.name / "carrier").strip() == "1"
        return self.heard.keys() != self.others and seconds < (FORWARDING if carrier else LINK_UP)

    def findings(self) -> Object:
        """The ports that were heard by server, whether jumbo frames came from all, and the speed in Mbit/s."""
        return {
            "heard": {server: sorted(ports) for server, ports in self.heard.items()},
            "jumbo": bool(self.heard) and self.jumbo == self.heard.keys(),
            "speed": speed_of(self.name),
        }


def converse(ports: list[Port]) -> None:
    """Send and receive until no port waits for more."""
    start = needed = time.monotonic()
    while (now := time.monotonic()) < needed + LINGER:
        if any(port.waits(now - start) for port in ports):
            needed = now
        for port in ports:
            port.greet()
        while (left := now + PAUSE - time.monotonic()) > 0:
            for port in select.select(ports, [], [], left)[0]:
                port.listen()


def cabling(token: str, own: str, servers: list[str]) -> list[Object]:
    """Return the links, with the findings of those that aren't part of another. All are left as they were."""
    # A run that is interrupted must still switch the ports off, and the next one must not see them before that.
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    with ExitStack() as undo:
        fcntl.flock(undo.enter_context(open("/etc/machine-id", "rb")), fcntl.LOCK_EX)
        links = read(own)
        ports = {}
        for link in links:
            if link["unused"]:
                undo.enter_context(switched_on(link))
            if not link["master"]:
                ports[link["name"]] = Port(link, token, own, servers)
                undo.enter_context(ports[link["name"]].socket)
        converse(list(ports.values()))
        silent: Object = {"heard": {}, "jumbo": False, "speed": 0}
        return [link | (ports[link["name"]].findings() if link["name"] in ports else silent) for link in links]
