# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""OSD flags such as noout, set for all OSDs or for those of one node.

Private to the collection.
"""

from __future__ import annotations

from ...base.resource import Change, Object, ResourceError
from .connection import CephResource

# The flags that `osd set-group` accepts (Ceph's src/mon/OSDMonitor.cc).
OF_NODES = {"noup", "nodown", "noin", "noout"}


def flags(dump: Object) -> dict[str, Object]:
    """Return the flags in the output of `osd dump`; those of a node are named like `noout@node1`."""
    # The list also contains internal flags such as sortbitwise; they do no harm.
    found = {name: {"name": name, "node": None} for name in dump["flags_set"]}
    # `osd set pause` sets two flags: pauserd and pausewr.
    if "pausewr" in found:
        found["pause"] = {"name": "pause", "node": None}
    for node, names in dump["crush_node_flags"].items():
        found |= {f"{name}@{node}": {"name": name, "node": node} for name in names}
    return found


class CephFlags(CephResource):
    """A flag is either set or not."""

    plural = "flags"

    def __init__(self, params: Object) -> None:
        """Keep the parameters."""
        super().__init__(params)
        self.hosts: set[str] = set()

    def identity(self, item: Object) -> str:
        """The same flag may be set for all OSDs and for those of single nodes."""
        return f"{item['name']}@{item['node']}" if item.get("node") else str(item["name"])

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the flags that are set. Those of an external cluster are not ours to set or clear."""
        if self.cluster.external:
            return {}
        found = flags(self.cluster.command({"prefix": "osd dump"}))
        if any(item["node"] for item in wanted or []):
            tree = self.cluster.command({"prefix": "osd tree"})["nodes"]
            self.hosts = {node["name"] for node in tree if node["type"] == "host"}
        names = {item["name"] for item in wanted or []}
        return {identity: flag for identity, flag in found.items() if flag["name"] in names}

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Raise ResourceError for a flag that can't be set for a single node."""
        if wanted["node"] and wanted["name"] not in OF_NODES:
            raise ResourceError(f"{wanted['name']} can't be set for one node; leave out node to set it for all OSDs.")
        if self.cluster.external:
            return wanted | {"state": "absent"}
        # Ceph doesn't know a node without OSDs, which needs no flag.
        return wanted if not wanted["node"] or wanted["node"] in self.hosts else wanted | {"state": "absent"}

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Set or unset one flag."""
        verb = "unset" if wanted["state"] == "absent" else "set"
        if wanted["node"]:
            self.cluster.command({"prefix": f"osd {verb}-group", "flags": wanted["name"], "who": [wanted["node"]]})
        else:
            self.cluster.command({"prefix": f"osd {verb}", "key": wanted["name"]})
