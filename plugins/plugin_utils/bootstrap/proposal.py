# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What speaks against a cluster on new servers, and the inventory that suits them. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from ipaddress import IPv4Address
from pathlib import PurePath
from typing import Any

from ...module_utils.base.resource import Object
from ...module_utils.base.units import human
from ...module_utils.engines.disk.eligibility import same_disk, shared
from ...module_utils.verbs.discovery.neighbors import searched
from ..cluster import nodes
from ..cluster.inventory import Machine
from ..common import ip
from ..common.schema import Problems, some
from . import wiring
from .wiring import NewServer

GIB = 1 << 30
SMALLEST_OSD, SMALLEST_SYSTEM = 100 * 10**9, 16 * 10**9
REPLICAS = 3
SYSTEM_DISK = "is the system disk"
# Memory for a node itself and for the manager, and what an OSD takes by default and at least.
RESERVED, MANAGER, OSD_USUAL, OSD_LEAST = 2 * GIB, 2 * GIB, 4 * GIB, GIB
PLAIN = re.compile(r"[\w/:][\w ./:@+=,#%\\-]*", re.ASCII)


def usual(values: Iterable[Any]) -> Any:
    """The most frequent value; of equally frequent ones, the first."""
    listed = list(values)
    return max(listed, key=listed.count)


def is_named(disk: Object, named: list[str]) -> bool:
    """Whether people have named a disk. The kernel's names don't count, because each server has the same."""
    return any(one in named or PurePath(one).name in named for one in disk["aliases"] if "/by-id/" in one)


def objection(disk: Object, server: NewServer, servers: list[NewServer], smallest: int = SMALLEST_OSD) -> str | None:
    """Why a disk is left alone, unless people name it."""
    for other in servers:
        same = same_disk if other is server else shared
        if any(one is not disk and same(disk, one) for one in other.found["disks"]):
            return disk["use"] or ("has a second path" if other is server else f"is also attached to {other.name}")
    return disk["use"] or disk["doubt"] or (f"has only {human(disk['size'])}" if disk["size"] < smallest else None)


def system_disks(server: NewServer, servers: list[NewServer]) -> list[Object]:
    """Where a server that runs from memory gets Debian: its smallest disk, or two equal ones if it can spare them."""
    free = [disk for disk in server.found["disks"] if not objection(disk, server, servers, SMALLEST_SYSTEM)]
    if not server.facts["in_memory"] or not free:
        return []
    smallest = [disk for disk in free if disk["size"] == min(one["size"] for one in free)]
    smallest.sort(key=lambda disk: disk["name"])  # The kernel's order may change with each boot.
    return smallest[: 2 if len(smallest) < len(free) or len(free) > REPLICAS else 1]


def osd_disks(server: NewServer, servers: list[NewServer], named: list[str]) -> list[Object]:
    """The disks for Ceph: the empty ones, and those without a signature that people have named."""
    return [
        disk
        for disk in server.found["disks"]
        if not objection(disk, server, servers) or (is_named(disk, named) and not disk["use"])
        if disk not in system_disks(server, servers)
    ]


def left_alone(server: NewServer, servers: list[NewServer], named: list[str]) -> list[str]:
    """The disks of a server that are not used, each with the reason."""
    used = osd_disks(server, servers, named) + system_disks(server, servers)
    return [
        f"{PurePath(disk['name']).name} {objection(disk, server, servers)}"
        for disk in server.found["disks"]
        if disk not in used and disk["use"] != SYSTEM_DISK
    ]


def why_no_disk(server: NewServer, servers: list[NewServer], named: list[str]) -> str:
    """Why a server has no disk to offer."""
    return "; ".join(left_alone(server, servers, named)) or "it has only the system disk"


def usable_bmc(server: NewServer) -> bool:
    """Whether a server can reach its BMC, and that has an address."""
    return bool(server.found["bmc"] and not server.found["bmc"]["problem"])


def node_variables(server: NewServer, servers: list[NewServer], named: list[str], *, bmc: bool) -> Object:
    """All variables of one server."""
    disks = osd_disks(server, servers, named)
    found = {"ansible_host": server.address, "ceph_osd_devices": [disk["name"] for disk in disks]}
    share = (server.facts["memory"] - RESERVED) // 2 // max(1, len(disks))
    watchdogs = [] if bmc and usable_bmc(server) else server.found["watchdogs"]
    further = {
        "installer_disks": [disk["name"] for disk in system_disks(server, servers)],
        "ceph_osd_memory": share < OSD_USUAL and f"{max(share, OSD_LEAST) // GIB}GiB",
        "ha_watchdog": watchdogs and watchdogs[0]["path"],
        "base_ntp_servers": list(dict.fromkeys(name for one in servers for name in one.found["time_servers"])),
    }
    return found | wiring.network_variables(server, servers) | {name: one for name, one in further.items() if one}


def taken(servers: list[NewServer]) -> set[IPv4Address]:
    """The addresses that are known to be in use. If all answer, a router does so for them, and that says nothing."""
    answered = {one for server in servers for one in server.found["neighbors"]}
    known = set() if len(answered) >= searched(servers[0].own).num_addresses - 2 else answered
    for server in servers:
        known |= {server.address, server.gateway, (server.found["bmc"] or {}).get("address")}
        known |= set(server.facts["name_servers"])
    return {found for one in known if isinstance(found := ip.address(one), IPv4Address)}


def free_addresses(servers: list[NewServer]) -> list[IPv4Address]:
    """Addresses for VMs, the best first: just below the servers, or far from them if they are in a DHCP range."""
    used, around = taken(servers), searched(servers[0].own)
    # Routers and switches like to be at the ends.
    free = [one for one in around.hosts() if one not in used]
    free = [one for one in free if around[0] + 10 <= one <= around[-1] - 10] or free
    if leases := [int(server.own.ip) for server in servers if server.leased]:
        free.sort(key=lambda one: min(abs(int(one) - lease) for lease in leases), reverse=True)
    else:
        lowest = min(server.own.ip for server in servers)
        free.sort(key=lambda one: (one > lowest, abs(int(one) - int(lowest))))
    return free


def free_address(servers: list[NewServer]) -> str | None:
    """An address for the manager."""
    return next(map(str, free_addresses(servers)), None)


def address_problem(
    text: str, servers: list[NewServer], vm: str = "the manager", others: Iterable[str] = ()
) -> str | None:
    """Why a VM can't have an address. `others` are those of other VMs."""
    address, network = ip.address(text), servers[0].own.network
    if address is None or not ip.usable(network, address):
        return f"{text} is not an address in the servers' network, {network}; choose one for {vm} that is."
    used = address in taken(servers) or text in others
    return f"{text} is in use; choose another address for {vm}." if used else None


def _texts(value: Any) -> Iterator[str]:
    """All strings in lists and dictionaries."""
    if isinstance(value, str):
        yield value
    elif isinstance(value, list | dict):
        for item in value if isinstance(value, list) else value.items():
            yield from _texts(item if isinstance(value, list) else list(item))


def check_words(server: NewServer, problems: Problems) -> None:
    """Check all that a server reports and that ends up in files. Ansible would run a template there on this machine."""
    found, facts = server.found, server.facts
    written = [
        [{key: value for key, value in port.items() if key != "heard"} for port in found["ports"]],
        [disk["name"] for disk in found["disks"] if not disk["use"]],
        [(found["bmc"] or {}).get("address"), [one["path"] for one in found["watchdogs"]], found["time_servers"]],
        [facts["routes"], facts["name_servers"], facts["ssh"]["host_keys"]],
    ]
    if odd := [text for text in _texts(written) if text and not PLAIN.fullmatch(text)]:
        problems.add(server.address, f"it reports {odd[0]!r}, which is not a plain name; write the inventory yourself.")


def check_server(server: NewServer) -> Iterator[str]:
    """Check what concerns one server alone."""
    yield from nodes.check_system(Machine(server.name, {}, server.address, None, None, None), server.facts)
    if server.found["uplink"] is not None:
        return
    own = f"{server.address}/"
    has = (link for link in server.facts["interfaces"] for one in link["addresses"] if one.startswith(own))
    if link := next(has, None):
        yield (
            f"its address is on {link['name']} ({link['kind']}), which can't get a bridge for VMs; move the address to "
            "a network card, bond, bridge or VLAN, or write the inventory yourself."
        )
    else:
        yield f"it doesn't have the address {server.address} itself; name it by the one that it has."


def check_lan(servers: list[NewServer], problems: Problems) -> None:
    """Check that the servers' addresses are in one network, in which VMs can move between them."""
    lan = wiring.lan_of(servers)
    inside = [server for server in servers if server.uplink in lan.get(server.address, [])]
    for server in servers:
        if server not in inside:
            problems.add(
                server.name,
                f"its port {server.uplink['name']} shares no network with {some(one.name for one in inside)}; connect "
                "the servers to one switch or VLAN, where VMs can move between them.",
            )
        elif server.own.network != inside[0].own.network:
            problems.add(
                server.name, f"{server.own} is not in {inside[0].own.network} like {inside[0].name}; correct it."
            )
    if len({wiring.bridge_name(server) for server in servers}) > 1:
        problems.add("", "Only some servers have a bridge, or their names differ; make them alike, or remove them.")


def lacks_system_disk(server: NewServer, servers: list[NewServer]) -> bool:
    """Whether a server needs Debian, and has no disk for it."""
    return bool(server.facts["in_memory"]) and not system_disks(server, servers)


def check_disks(servers: list[NewServer], named: list[str], problems: Problems) -> None:
    """Check the disks that people have named, and that each server has one for Debian."""
    for name in named:
        matches = [disk for server in servers for disk in server.found["disks"] if is_named(disk, [name])]
        if len(matches) != 1:
            problems.add("", f"disks: {len(matches)} disks are called {name}; use a name from /dev/disk/by-id.")
        elif matches[0]["use"]:
            problems.add("", f"disks: {name} {matches[0]['use']}; if nobody needs that, erase it with wipefs --all.")
    for server in (server for server in servers if lacks_system_disk(server, servers)):
        reasons = why_no_disk(server, servers, named)
        problems.add(server.name, f"no empty disk is left for Debian ({reasons}); add one, or erase one.")


def check_room_for_ceph(servers: list[NewServer], named: list[str], problems: Problems) -> None:
    """Check that there are disks for three copies of all data, and memory to run them."""
    without = [server for server in servers if not osd_disks(server, servers, named)]
    for server in servers:
        if server in without and len(servers) - len(without) < REPLICAS and not lacks_system_disk(server, servers):
            reasons = why_no_disk(server, servers, named)
            problems.add(
                server.name,
                f"no empty disk is left for Ceph ({reasons}); add one, or have one erased with -e disks=NAME.",
            )
        needed = RESERVED + MANAGER + OSD_LEAST * (1 + len(osd_disks(server, servers, named)))
        if server.facts["memory"] < needed:
            problems.add(server.name, f"it has {human(server.facts['memory'])} of memory; it needs {human(needed)}.")


def check_alike(servers: list[NewServer], problems: Problems) -> None:
    """Check that the servers have one release of Debian, and about the same time."""
    if len(releases := Counter(server.facts["distribution_name"] for server in servers)) > 1:
        problems.add("", f"The servers run {' and '.join(releases)}; install the same release on all.")
    clocks = sorted((server.facts["clock_offset"] or 0, server.name) for server in servers)
    if (apart := clocks[-1][0] - clocks[0][0]) > nodes.CLOCKS:
        problems.add("", f"The clocks of {clocks[0][1]} and {clocks[-1][1]} are {apart:.0f} s apart; set them.")


def check(
    servers: list[NewServer],
    named: list[str],
    problems: Problems,
    check_storage: Callable[[list[NewServer], list[str], Problems], None] = check_room_for_ceph,
) -> None:
    """Run all checks."""
    for server in servers:
        problems.extend(server.name, check_server(server))
    if all(server.found["uplink"] for server in servers):
        check_lan(servers, problems)
    check_disks(servers, named, problems)
    check_storage(servers, named, problems)
    check_alike(servers, problems)
