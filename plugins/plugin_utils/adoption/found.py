# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Somebody else's Ceph as the servers have described it, and what speaks against adopting it. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.engines.ceph.health import HARMLESS
from ..common.schema import Problems, some

# Ceph's release in each of Debian's.
RELEASES = {"12": "16", "13": "18"}
# What the role ceph cures before it restarts anything.
CURED = frozenset({"AUTH_INSECURE_GLOBAL_ID_RECLAIM_ALLOWED", "MGR_MODULE_DEPENDENCY", "MGR_MODULE_ERROR"})
TAKEN = ("client.fence", "client.cairn-mirror", "client.cairn-nfs", "client.cairn-s3")


@dataclass
class Server:
    """A server with the name that it has as a node, and the results of node_info and ceph_adoption_info."""

    name: str
    facts: Object
    survey: Object

    def parts(self, fsid: str, kind: str) -> dict[str, list[Object]]:
        """The devices that have this kind of part of the cluster's OSDs."""
        found = {
            path: [part for part in parts if (part["fsid"], part["type"]) == (fsid, kind)]
            for path, parts in self.survey["disks"].items()
        }
        return {path: parts for path, parts in found.items() if parts}

    def osds(self, cluster: Object) -> list[Object]:
        """The OSDs of the cluster that are on its disks."""
        ids = {part["id"] for parts in self.parts(cluster["fsid"], "block").values() for part in parts}
        return [osd for osd in cluster["osds"] if osd["id"] in ids]

    def addresses(self, cluster: Object, kind: str) -> set[str]:
        """The `address` or `cluster_address` that its daemons have."""
        monitor = cluster["monitors"].get(self.facts["ceph"]["mon_store"], {})
        return {daemon.get(kind) for daemon in (monitor, *self.osds(cluster))} - {None, ""}


def cluster_of(servers: list[Server]) -> Object:
    """What the monitors have answered. Raise ResourceError if there is no answer, or if there are several clusters."""
    answers = {one.survey["cluster"]["fsid"]: one.survey["cluster"] for one in servers if one.survey["cluster"]}
    if len(answers) > 1:
        raise ResourceError(f"The servers have several Ceph clusters ({some(answers)}); adopt one at a time.")
    if not answers:
        errors = [f" {one.name}: {one.survey['error']}" for one in servers if one.facts["ceph"]["mon_store"]]
        raise ResourceError(f"No running Ceph was found on {some(one.name for one in servers)}.{''.join(errors[:1])}")
    return next(iter(answers.values()))


def check_tools(servers: list[Server], problems: Problems) -> None:
    """Check that the daemons are those of the packages."""
    for server in servers:
        if tool := server.facts["ceph"]["other_tool"]:
            problems.add(
                server.name,
                f"it has a Ceph with {tool['name']} ({tool['path']}), which cairn.hci can't run; use other servers as "
                "nodes, where ceph_external can keep the VMs in that cluster.",
            )


def _server_problems(server: Server, cluster: Object) -> Iterator[str]:
    """What speaks against one server."""
    debian, monitor = server.facts["version"], server.facts["ceph"]["mon_store"]
    versions = {*cluster["versions"], server.survey["package"]} - {""}
    if other := sorted(one for one in versions if one.partition(".")[0] != RELEASES.get(debian)):
        yield f"Ceph {some(other)} is not the release of Debian {debian}, {RELEASES.get(debian)}; no other is adopted."
    if monitor not in (None, server.name):
        yield f"its monitor is called {monitor}; a node must have the name of its monitor."
    for osd in server.osds(cluster):
        if osd["bucket"] != server.name:
            yield (
                f"osd.{osd['id']} is in the CRUSH bucket {osd['bucket']}, but a node's OSDs must be in a host of its "
                "name; use device classes instead of separate hosts, or 'ceph osd crush rename-bucket'."
            )
        if osd["store"] != "bluestore":
            yield f"osd.{osd['id']} uses {osd['store']}; recreate it with BlueStore."
    for kind in ("address", "cluster_address"):
        if len(found := server.addresses(cluster, kind)) > 1:
            yield f"its daemons listen at {some(sorted(found))}, but a node has one address in each network."
    if any(
        str(value).strip('"') == "none"
        for name, value in server.survey["conf"].get("global", {}).items()
        if name.startswith("auth_")
    ):
        yield "its ceph.conf turns cephx off; turn it on first, because fencing relies on keys."


def _cluster_problems(servers: list[Server], cluster: Object) -> Iterator[str]:
    """What speaks against the cluster as a whole."""
    here = {osd["id"] for server in servers for osd in server.osds(cluster)}
    stores = {server.facts["ceph"]["mon_store"] for server in servers}
    outside = [f"mon.{name}" for name in cluster["monitors"] if name not in stores]
    if outside := outside + [f"osd.{osd['id']}" for osd in cluster["osds"] if osd["id"] not in here]:
        yield f"{some(outside)}: not found on {some(one.name for one in servers)}; their servers must be nodes."
    for name, monitor in cluster["monitors"].items():
        if not any(one.endswith(":3300") for one in monitor["endpoints"]):
            yield f"The monitor {name} doesn't listen on port 3300; run 'ceph mon enable-msgr2', or move it there."


def check_cluster(servers: list[Server], cluster: Object, problems: Problems) -> None:
    """Check all that no inventory can change."""
    for server in servers:
        problems.extend(server.name, _server_problems(server, cluster))
    problems.extend("", _cluster_problems(servers, cluster))


def check_start(cluster: Object, problems: Problems) -> None:
    """Check what only counts before the first change."""
    for name, check in cluster["checks"].items():
        if name not in HARMLESS | CURED and not check.get("muted"):
            problems.add(
                "", f"Ceph reports {name} ({check['summary']['message']}); fix that, or 'ceph health mute' it."
            )
    for name in (name for name, pool in cluster["pools"].items() if pool["size"] <= pool["min_size"]):
        problems.add("", f"The pool {name} would block its clients while a node restarts; raise its size.")
    if not problems and (needed := cluster["needed_hosts"]):
        problems.add("", f"Some data can't be written while {some(needed)} restarts; see 'ceph osd ok-to-stop'.")
    for name in (name for name in TAKEN if name in cluster["clients"]):
        problems.add("", f"The key {name} exists, and cairn.hci needs that name; give its users another key first.")
