# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The resource of the module vm_pair: the nodes on which a mirrored pool will make the volumes of a VM.

Private to the collection.
"""

from __future__ import annotations

from ...base.resource import Change, NotInstalled, Object, Resource, ResourceError
from ...engines.pools.names import path_of
from ...engines.pools.storage import Storage

OPTIONS = {
    "name": {"type": "str", "required": True},
    "pool": {"type": "str", "required": True},
    "nodes": {"type": "list", "elements": "str", "required": True},
}


class Assignments(Resource):
    """The pairs of VMs. The pool refuses another one for a VM that has volumes."""

    plural = "pairs"

    def __init__(self, params: Object) -> None:
        """Keep the parameters."""
        super().__init__(params)
        self.storage = Storage()

    def identity(self, item: Object) -> str:
        """`pool/name`."""
        return path_of(item)

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Ask each pool once. The owner comes first."""
        found = {}
        for pool in sorted({item["pool"] for item in wanted or ()}):
            if pool not in self.storage.declared:
                raise NotInstalled(f"This node has no pool {pool}; add it to its storage_pools, and run site.yml.")
            for vm, copies in self.storage[pool].pairs().items():
                nodes = sorted(copies.pair, key=copies.owner.__ne__)
                found[f"{pool}/{vm}"] = {"name": vm, "pool": pool, "nodes": nodes}
        return found

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Refuse what is no pair."""
        if not len(wanted["nodes"]) == len(set(wanted["nodes"])) == 2:
            raise ResourceError(f"{wanted['name']}: nodes has {', '.join(wanted['nodes'])}; name two different ones.")
        return wanted

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Tell the pool."""
        self.storage[wanted["pool"]].assign(wanted["name"], wanted["nodes"])
