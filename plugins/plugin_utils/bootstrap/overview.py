# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What people read before they say yes: the servers side by side, how they differ, and what will happen. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from pathlib import PurePath

from ...module_utils.base.resource import Object
from ...module_utils.base.units import aligned, human
from ..common.schema import POOLS, Problems, some
from . import proposal, wiring
from .wiring import NewServer

# With more servers, each gets a row instead of a column.
MOST_COLUMNS = 4
# Firmware keeps different amounts of memory for itself.
ABOUT_EQUAL = 0.9
BMC_USER = "cairn-fence"


def link_words(ports: list[Object]) -> str:
    """A team of ports, as in `eno1+eno3 10 Gb/s`."""
    speed = f" {ports[0]['speed'] / 1000:g} Gb/s" if ports[0]["speed"] else ""
    return "+".join(port["name"] for port in ports) + speed


def cells(server: NewServer, servers: list[NewServer], named: list[str], *, bmc: bool) -> dict[str, str]:
    """What the table says about a server."""
    storage, facts, found = wiring.storage_of(servers), server.facts, server.found
    disks = Counter(f"{human(one['size'])} {one['type']}" for one in proposal.osd_disks(server, servers, named))
    fence = f"watchdog {found['watchdogs'][0]['identity']}" if found["watchdogs"] else "storage only"
    return {
        "": server.name,
        "address": server.address + " (DHCP)" * server.leased,
        "system": "none yet" if facts["in_memory"] else f"Debian {facts['version']}",
        "CPUs": str(facts["cpus"]),
        "memory": human(facts["memory"]),
        "LAN": link_words(wiring.team(wiring.lan_of(servers)[server.address], server.uplink)),
        "storage": link_words(wiring.team(storage[server.address])) if storage else "in the LAN",
        "disks": ", ".join(f"{number} x {kind}" for kind, number in disks.items()) or "none",
        "fenced by": f"BMC {found['bmc']['address']}" if bmc and proposal.usable_bmc(server) else fence,
    }


def comparison(servers: list[NewServer], named: list[str], *, bmc: bool) -> list[str]:
    """The servers as a table."""
    described = [cells(server, servers, named, bmc=bmc) for server in servers]
    rows = [list(described[0]), *(list(one.values()) for one in described)]
    if len(servers) <= MOST_COLUMNS:
        rows = [list(row) for row in zip(*rows, strict=True)]
    return aligned(rows)


def inequalities(server: NewServer, servers: list[NewServer]) -> Iterator[str]:
    """How a server differs from most others."""
    memory = proposal.usual(one.facts["memory"] >> 30 for one in servers) << 30
    if server.facts["memory"] < ABOUT_EQUAL * memory:
        yield f"less memory than the others ({human(server.facts['memory'])}), so fewer VMs fit on it."
    if server.found["processor"]["generation"] != proposal.usual(
        one.found["processor"]["generation"] for one in servers
    ):
        yield f"a processor of another generation ({server.found['processor']['name']}); VMs get what all have."
    if server.facts["domain_type"] != "kvm":
        yield "no hardware virtualization, so VMs are very slow; enable that in the firmware."
    for segment in (wiring.lan_of(servers), *wiring.further_segments(servers)):
        if 2 * len(segment) <= len(servers):
            continue
        model = proposal.usual(link_words(wiring.team(ports)) for ports in segment.values())
        shapes = {address: (len(ports), wiring.team(ports)[0]["speed"]) for address, ports in segment.items()}
        if server.address not in segment:
            yield f"no port in the network where {len(segment)} others have {model}; check its cables."
        elif shapes[server.address] < proposal.usual(shapes.values()):
            own = link_words(wiring.team(segment[server.address]))
            yield f"{own} where others have {model}; check its cables."


def remarks(servers: list[NewServer], named: list[str], *, bmc: bool, witness: NewServer | None = None) -> list[str]:
    """What people should know about their servers. A `witness` may be as small as it likes."""
    found = Problems()
    for server in servers:
        for sentence in () if server is witness else inequalities(server, servers):
            found.add(server.name, sentence)
        for disk in proposal.left_alone(server, servers, named):
            found.add(server.name, f"the disk {disk}, and is left alone.")
        if bmc and server.found["bmc"] and server.found["bmc"]["problem"]:
            found.add(server.name, f"its BMC {server.found['bmc']['problem']}, so it is not used.")
    if not wiring.storage_of(servers):
        found.add("", "Storage and VMs share the LAN: no other network that is as fast connects all servers.")
    kinds = {disk["type"] == "hdd" for server in servers for disk in proposal.osd_disks(server, servers, named)}
    if len(kinds) > 1:
        found.add("", "Hard disks and SSDs in one pool are as slow as hard disks; remove either, or see ceph_pools.")
    if leased := [server.address for server in servers if server.leased]:
        found.add("", f"From DHCP, and fixed from now on: {some(leased)}. Reserve that in your DHCP server.")
    return found.sentences()


def taken_disks(nodes: dict[str, Object]) -> dict[str, Object]:
    """The disks that Ceph and each pool take of each node. People may have edited the variables."""
    found: dict[str, Object] = {}
    for name, variables in nodes.items():
        pools = variables.get(POOLS)
        for pool, settings in pools.items() if isinstance(pools, dict) else ():
            if isinstance(settings, dict) and settings.get("devices"):
                found.setdefault(f"The pool {pool}", {})[name] = settings["devices"]
    ceph = {name: variables.get("ceph_osd_devices") or [] for name, variables in nodes.items()}
    return ({"Ceph": ceph} if any(ceph.values()) or not found else {}) | found


def consequences(nodes: dict[str, Object], servers: list[NewServer], fenced: list[NewServer]) -> Iterator[str]:
    """What a yes does. `nodes` are the variables from the inventory; the BMCs of `fenced` get a user."""
    yield "- Your SSH key (a new one, if you have none) and a recovery key may log in as root."
    yield "- Debian's packages for the cluster are installed."
    yield "- The network changes as the inventory says. A server that can't be reached afterwards undoes that."
    for server in servers:
        if server.facts["in_memory"] and (disks := nodes[server.name].get("installer_disks")):
            yield f"- {server.name} gets Debian on {' and '.join(PurePath(disk).name for disk in disks)}, and reboots."
    for taker, by_node in taken_disks(nodes).items():
        yield f"- {taker} takes these disks, and ERASES those that it doesn't have yet:"
        for name, given in by_node.items():
            disks = [
                str(one).removeprefix("/dev/disk/by-id/") for one in (given if isinstance(given, list) else [given])
            ]
            yield f"    {name}: {', '.join(disks) or 'none'}"
    if away := [name for name, variables in nodes.items() if variables.get("ceph_osd_placement") == "vm"]:
        yield f"- On {some(away)}, a storage VM gets the controllers of these disks, and the node no longer sees them."
    if fenced:
        yield f"- The BMC of {some(one.name for one in fenced)} gets a user {BMC_USER}, which may switch the power."
    if off := [server.name for server in fenced if not server.found["bmc"]["lan"]]:
        yield f"- IPMI over LAN is switched on in the BMC of {some(off)}. Keep strangers out of that network."
    if fenced and any(server.found["watchdogs"] for server in fenced):
        yield "- If a BMC doesn't work, the server's watchdog is used instead."
    if watched := [name for name, variables in nodes.items() if str(variables.get("ha_watchdog")).startswith("/")]:
        yield f"- A watchdog resets {some(watched)} when cut off from the others, also while a switch restarts."
