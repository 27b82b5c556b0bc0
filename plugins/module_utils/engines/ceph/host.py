# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a cluster's own maps have of a server, which may be dead: its monitor, its manager, its CRUSH bucket and flags.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Collection

from ...base.resource import Change, Object, ResourceError
from .connection import CephResource
from .mon import check_quorum


def buckets(tree: Object) -> dict[str, list[int]]:
    """Return the OSDs of each host in the output of `osd tree`."""
    return {node["name"]: sorted(node["children"]) for node in tree["nodes"] if node["type"] == "host"}


def to_dict(name: str, monitors: Collection[str], keys: Collection[str], dump: Object, tree: Object) -> Object | None:
    """Describe a server; None if the cluster doesn't know it. `osds` is None if it has no CRUSH bucket."""
    found: Object = {
        "monitor": name in monitors,
        "manager": f"mgr.{name}" in keys,
        "flags": sorted(dump["crush_node_flags"].get(name, [])),
        "osds": buckets(tree).get(name),
    }
    known = found["osds"] is not None or any(found[key] for key in ("monitor", "manager", "flags"))
    return {"name": name, **found} if known else None


class CephHost(CephResource):
    """Servers by name, read with four commands."""

    plural = "hosts"

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the servers that the cluster knows."""
        status = self.cluster.command({"prefix": "quorum_status"})
        self.monitors = [mon["name"] for mon in status["monmap"]["mons"]]
        self.quorum: list[str] = status["quorum_names"]
        keys = {entry["entity"] for entry in self.cluster.command({"prefix": "auth export"})}
        dump, tree = self.cluster.command({"prefix": "osd dump"}), self.cluster.command({"prefix": "osd tree"})
        names = {item["name"] for item in wanted or []}
        found = {name: to_dict(name, self.monitors, keys, dump, tree) for name in names}
        return {name: host for name, host in found.items() if host is not None}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Remove a server. Raise ResourceError if it has OSDs, or if the monitors need it for their quorum."""
        if current is not None:
            if current["osds"]:
                names = ", ".join(f"osd.{ident}" for ident in current["osds"])
                raise ResourceError(
                    f"{wanted['name']} still has {names}; remove them first, for example with playbooks/remove_osd.yml."
                )
            check_quorum([wanted["name"]], self.monitors, self.quorum)
        return super().plan(current, wanted)

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Remove everything that the plan has found."""
        name, found = wanted["name"], current or {}
        if found["monitor"]:
            self.cluster.command({"prefix": "mon remove", "name": name})
        if found["manager"]:
            self.cluster.command({"prefix": "auth del", "entity": f"mgr.{name}"})
            # Otherwise, a standby would only take over after half a minute.
            self.cluster.command({"prefix": "mgr fail", "who": name})
        if found["flags"]:
            self.cluster.command({"prefix": "osd unset-group", "flags": ",".join(found["flags"]), "who": [name]})
        if found["osds"] is not None:
            self.cluster.command({"prefix": "osd crush rm", "name": name})
