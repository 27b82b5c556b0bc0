# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans what playbooks/replace_disk.yml does with each OSD of a disk, also after an interrupted run."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from ...module_utils.base.resource import Object


@dataclass(frozen=True)
class Host:
    """A host that runs OSDs: a node, or the storage VM that has the disks of its `node`."""

    name: str
    node: str
    daemons: list[Object]
    # The patterns of the inventory that a new disk may match.
    declared: list[str]
    # The requested device without symbolic links.
    device: str = ""


@dataclass(frozen=True)
class Request:
    """The options of the playbook."""

    ids: list[int]
    device: str = ""
    wipe: bool = False
    later: bool = False


def names(ids: Iterable[int]) -> str:
    """OSDs as people write them, such as osd.3."""
    return ", ".join(f"osd.{ident}" for ident in ids)


def misplaced(request: Request, osds: list[Object], hosts: list[Host]) -> str | None:
    """Why the requested OSDs are not on one disk that can be reached."""
    missing = [ident for ident in request.ids if ident not in {osd["id"] for osd in osds}]
    if missing:
        ids = ",".join(map(str, missing))
        return f"Not in the cluster any more: {names(missing)}. Remove what is left with remove_osd.yml -e osd={ids}."
    homeless = [osd["id"] for osd in osds if not osd["host"]]
    if homeless:
        return f"No node has {names(homeless)}; see 'ceph osd tree'."
    nodes = sorted({osd["host"] for osd in osds})
    if len(nodes) > 1:
        return f"{names(request.ids)} are on different nodes ({', '.join(nodes)}); replace one disk at a time."
    if nodes[0] not in {host.node for host in hosts}:
        return f"{names(request.ids)} can't be reached on {nodes[0]}; see playbooks/status.yml."
    return None


class Replacement:
    """The OSDs of one disk, sorted by what happens to them."""

    def __init__(self, request: Request, osds: list[Object], host: Host) -> None:
        """`osds` are the requested ones, as ceph_osd_map_info returns them."""
        self.request, self.osds, self.host = request, osds, host
        self.disks = {disk for one in host.daemons if one["id"] in request.ids for disk in one["data"]}
        other_disk = bool(request.device) and host.device not in self.disks
        self.same_disk = request.wipe and not other_disk
        # An interrupted run has recreated these. If another disk is requested now, or none yet, they are old again.
        self.recreated = [
            osd for osd in osds if osd["replacing"] and not osd["destroyed"] and not request.later and not other_disk
        ]
        self.done = [osd["id"] for osd in self.recreated if osd["up"]]
        self.old = [osd for osd in osds if not (osd["destroyed"] or osd["new"] or osd["id"] in self.done)]
        self.running = [osd["id"] for osd in self.old if osd["up"]]
        # Ceph judges all requested OSDs together.
        self.obstacle, self.stoppable = osds[0]["obstacle"], osds[0]["stoppable"]

    def problems(self) -> Iterator[str]:
        """Why nothing may be changed."""
        ids = self.request.ids
        beside = [
            one["id"]
            for one in self.host.daemons
            if one["id"] not in ids and one["data"] and self.disks.issuperset(one["data"])
        ]
        if beside:
            every = ",".join(map(str, sorted([*ids, *beside])))
            yield f"The disk also has {names(beside)}; replace all of its OSDs with -e osd={every}."
        fallen = [osd["id"] for osd in self.recreated if not (osd["new"] or osd["up"])]
        if fallen:
            units = " ".join(f"ceph-osd@{ident}" for ident in fallen)
            yield (
                f"Recreated by an earlier run, but down: {names(fallen)}. Run 'systemctl start {units}' on "
                f"{self.host.name}, then run this again; or take the new disk out of use with -e later=true."
            )
        if self.obstacle and self.running and not self.stoppable:
            yield (
                f"The data of {names(self.running)} can't be moved, and some of it would not be writable without the "
                f"disk. {self.obstacle}"
            )

    def to_dict(self) -> Object:
        """The steps of the playbook, each with its OSDs."""
        later, ids = self.request.later, self.request.ids
        return {
            "host": self.host.name,
            "problems": list(self.problems()),
            "devices": [self.request.device] if self.request.device else self.host.declared,
            "needs_empty_disk": not (later or self.same_disk or self.done),
            "drain": [] if self.obstacle else self.running,
            "destroy": [osd["id"] for osd in self.old],
            "old_uuids": [osd["uuid"] for osd in self.old],
            "clean": [osd["id"] for osd in self.osds if not osd["new"] and osd["id"] not in self.done],
            # Consent for a new disk is not consent for the old one beside it.
            "wipe": "all" if self.same_disk else "db",
            "create": [ident for ident in ids if ident not in self.done],
            "done": self.done,
        }


def plan(request: Request, osds: list[Object], hosts: list[Host]) -> Object:
    """What to do with each OSD, or the problems that forbid it."""
    problem = misplaced(request, osds, hosts)
    if problem:
        return {"host": None, "problems": [problem]}
    host = next(host for host in hosts if host.node == osds[0]["host"])
    return Replacement(request, osds, host).to_dict()
