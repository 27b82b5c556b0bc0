# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A mirrored pool instead of Ceph for new servers: when it suits them, what it needs, and their variables. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator

from ...module_utils.base.resource import Object
from ...module_utils.base.units import human
from ..common.schema import Problems, some
from . import proposal
from .wiring import NewServer

CEPH, MIRRORED = "ceph", "mirrored"
PAGE = "docs/handbook/setup/mirrored.md"
PRICES = "Each VM has two copies on a fixed pair of servers and no snapshots, and the copying is not encrypted"


def witness(servers: list[NewServer], named: list[str]) -> NewServer | None:
    """The one of three servers that only votes, because it has no disk for VMs. One that has a used disk is not."""
    without = [server for server in servers if not proposal.osd_disks(server, servers, named)]
    if len(servers) != proposal.REPLICAS or len(without) != 1:
        return None
    system = proposal.system_disks(without[0], servers)
    others = (one for one in without[0].found["disks"] if one["use"] != proposal.SYSTEM_DISK and one not in system)
    return None if any(one["size"] >= proposal.SMALLEST_OSD for one in others) else without[0]


def reason(servers: list[NewServer], named: list[str]) -> str:
    """Why a mirrored pool suits these servers better than Ceph; empty if it doesn't."""
    if small := witness(servers, named):
        return f"{small.name} has no disk for VMs, so it becomes a witness, and two servers are too few for Ceph"
    disks = [disk for server in servers for disk in proposal.osd_disks(server, servers, named)]
    if disks and all(disk.get("raid") for disk in disks):
        return "all disks are volumes of RAID controllers, and Ceph would keep three copies on top of theirs"
    return ""


def obstacles(server: NewServer, servers: list[NewServer], named: list[str], *, bmc: bool) -> Iterator[str]:
    """What keeps a server from its part in a mirrored pool."""
    if server is witness(servers, named):
        return
    if not proposal.osd_disks(server, servers, named):
        reasons = proposal.why_no_disk(server, servers, named)
        yield f"no empty disk is left for the pool ({reasons}); add one, or have one erased with -e disks=NAME."
    if server.facts["version"] == "12":
        yield "a mirrored pool needs Debian 13; install that, or pass -e storage=ceph."
    if not (server.found["watchdogs"] or (bmc and proposal.usable_bmc(server))):
        yield "without Ceph, a lost server must be switched off; give it a BMC or a watchdog, or pass -e storage=ceph."
    if server.facts["memory"] < (needed := proposal.RESERVED + 2 * proposal.MANAGER):
        yield f"it has {human(server.facts['memory'])} of memory; it needs {human(needed)}."


def check(servers: list[NewServer], named: list[str], problems: Problems, *, bmc: bool) -> None:
    """Check that the servers can have a mirrored pool."""
    for server in servers:
        problems.extend(server.name, obstacles(server, servers, named, bmc=bmc))


def node_variables(server: NewServer, servers: list[NewServer], named: list[str], *, bmc: bool) -> Object:
    """All variables of one server. The pool takes the disks that Ceph would."""
    found = proposal.node_variables(server, servers, named, bmc=bmc)
    first = {"ansible_host": found["ansible_host"]}
    if server is witness(servers, named):
        first["ha_witness"] = True
    else:
        first["storage_pools"] = {MIRRORED: {"kind": MIRRORED, "devices": found["ceph_osd_devices"]}}
    return first | {name: value for name, value in found.items() if not name.startswith("ceph_")}


def lines(servers: list[NewServer], named: list[str], *, chosen: bool) -> list[str]:
    """What people read about a mirrored pool, if it is `chosen` or would suit."""
    why = reason(servers, named)
    if chosen:
        because = f", because {why}" if why else ""
        return [f"The VMs' disks are in a mirrored pool, and there is no Ceph{because}.", f"{PRICES} ({PAGE})."]
    names = some(server.name for server in servers)
    return [f"A mirrored pool may suit {names} better than Ceph, because {why} ({PAGE})."] if why else []
