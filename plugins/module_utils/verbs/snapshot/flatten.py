# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs that should not need the VM or the image that they were cloned from.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from collections.abc import Mapping

from ...base.resource import Change, Object, ResourceError
from ...cluster.operations.claiming import ClaimsFirst
from ...cluster.operations.conflicts import Operation
from ...cluster.volumes import flattening
from ...engines.pools.names import ORIGIN, split
from ...engines.pools.trash import Clone
from .clone import REASON
from .records import list_snapshots, refuse_unfinished
from .resource import FinderResource
from .take import remove_snapshots


class IndependentVms(ClaimsFirst, FinderResource):
    """In a pool without linked clones, each VM is independent from the start."""

    plural = "vms"

    def __init__(self, params: Object) -> None:
        """Keep the options."""
        super().__init__(params)
        self.clones: dict[str, list[Clone]] = {}

    def operations(self) -> dict[str, Operation]:
        """Each VM is flattened."""
        return {item["name"]: Operation.FLATTEN for item in self.wanted}

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the `origins` of each VM's linked disks, and the snapshots that were taken only for it."""
        self.vms = self.connected().find([item["name"] for item in wanted or []])
        return {name: self.describe(name) for name in self.vms}

    def describe(self, name: str) -> Object:
        """Describe one VM. A flattened disk still has the note of its origin."""
        paths = [path for path in self.vms[name].images if self.storage.can(split(path)[0]).linked_clones]
        refuse_unfinished(self.storage, paths)
        origins, noted = dict[str, str](), set[str]()
        for path in paths:
            with self.storage.volume(path, read_only=True) as volume:
                origins |= {path: origin} if (origin := volume.origin()) else {}
                noted.add(volume.note(ORIGIN) or "")
        self.clones[name] = [Clone(path, self.storage.volumes(split(path)[0])[split(path)[1]]) for path in origins]
        there = list_snapshots(self.storage, {split(one)[1].partition("@")[0].rpartition(".")[0] for one in noted})
        own = [one for records in there.values() for one in records if one["reason"] == REASON.format(name)]
        spent = [one for one in own if any(f"{disk}@{one['name']}" in noted for disk in one["disks"])]
        return {
            "name": name,
            "origins": origins,
            "snapshots": {one["vm"]: one["name"] for one in spent if self.is_only_for(one, origins)},
        }

    def is_only_for(self, snapshot: Object, origins: Mapping[str, str]) -> bool:
        """Whether a snapshot has no clones but these."""
        for path in filter(self.storage.exists, snapshot["disks"]):
            with self.storage.volume(path, read_only=True) as volume:
                if snapshot["name"] in volume.snapshots() and set(volume.clones(snapshot["name"])) - origins.keys():
                    return False
        return True

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Flatten each linked disk, and remove the snapshot that nothing needs then."""
        if current is None:
            raise ResourceError(f"{wanted['name']}: no node that answers has this VM.")
        flattening.refuse_overfill(self.storage, self.clones[wanted["name"]])
        return [Change(key, current[key], {}, "flatten") for key in ("origins", "snapshots") if current[key]]

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Flatten one VM. The others may have taken its room since the plan."""
        flattening.refuse_overfill(self.storage, self.clones[wanted["name"]])
        for clone in self.clones[wanted["name"]]:
            self.storage[split(clone.path)[0]].bin.flatten(clone.identity)
        for origin, snapshot in (current or {})["snapshots"].items():
            remove_snapshots(self.storage, origin, [snapshot], self.connected())
