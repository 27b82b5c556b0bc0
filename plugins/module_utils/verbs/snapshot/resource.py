# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Snapshots of VMs as a resource.

Private to the collection.
"""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor

from ...base.resource import Change, Object, ResourceError, create, remove, warn
from ...cluster.operations import labels
from ...cluster.operations.claiming import ClaimsFirst
from ...cluster.operations.conflicts import Operation
from ...engines.pools.names import split
from ...engines.pools.pool import PoolSilent
from ...engines.pools.storage import StorageResource
from .find import FoundVm, VmFinder, cluster_settings
from .memory import check_resuming, check_saving
from .records import list_snapshots, refuse_unfinished
from .rollback import Rollback
from .take import check_name, check_pools_of, remove_snapshots, take

# VMs that are frozen at the same time.
THREADS = 8
# Where a FinderResource looks for VMs.
FINDER: Object = {"pool": {"type": "str"}, "nodes": {"type": "list", "elements": "str", "default": []}}


class FinderResource(StorageResource):
    """Something that belongs to VMs, wherever they run."""

    def __init__(self, params: Object) -> None:
        """Keep the options."""
        super().__init__(params)
        self.finder: VmFinder | None = None
        self.vms: dict[str, FoundVm] = {}

    def open(self) -> None:
        """Connect."""
        super().open()
        pool, nodes = cluster_settings(self.storage.connection.homes())
        self.params |= {"pool": self.params["pool"] or pool, "nodes": self.params["nodes"] or nodes}
        self.finder = VmFinder(self.storage, self.params["pool"], self.params["nodes"])

    def close(self) -> None:
        """Disconnect."""
        if self.finder is not None:
            self.finder.close()
        super().close()

    def require_reach(self, vm: FoundVm) -> None:
        """Raise ResourceError if a disk of a VM is on another node, or in a pool that was silent."""
        for pool, _name in map(split, vm.images):
            if pool in self.storage.silent:
                raise PoolSilent(f"{vm.name}: {self.storage.silent[pool]}")
        self.connected().require_here(vm)

    def connected(self) -> VmFinder:
        """Return what finds VMs."""
        if self.finder is None:
            raise ResourceError("There is no connection to a Ceph cluster.")
        return self.finder


class SnapshotsByVm(StorageResource):
    """The snapshots of each VM, with the space that they hold. They can only be read."""

    plural = "vms"

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the VMs that have snapshots."""
        names = None if wanted is None else [item["name"] for item in wanted]
        there = list_snapshots(self.storage, names, space=True)
        return {vm: {"name": vm, "snapshots": snapshots} for vm, snapshots in there.items()}


class VmSnapshots(ClaimsFirst, FinderResource):
    """Snapshots, read with one operation on each first disk."""

    plural = "snapshots"

    def operations(self) -> dict[str, Operation]:
        """A rollback includes snapshots."""
        back = {item["vm"]: Operation.ROLLBACK for item in self.wanted if item["vm"] and item["state"] == "rolled_back"}
        return {item["vm"]: Operation.SNAPSHOT for item in self.wanted if item["vm"]} | back

    def identity(self, item: Object) -> str:
        """`vm@snapshot`."""
        return f"{item['vm']}@{item['name']}"

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the snapshots that exist. Find the VMs of new ones, so that the plan can refuse."""
        finder = self.connected()
        there = list_snapshots(finder.storage, {item["vm"] for item in wanted or []})
        found = {self.identity(one): one for snapshots in there.values() for one in snapshots}
        new = [item["vm"] for item in wanted or [] if self.identity(item) not in found and item["state"] == "present"]
        # Another node may have the records, or the pool that has them may be silent.
        new += [item["vm"] for item in wanted or [] if item["vm"]] if self.storage.capabilities else []
        new += [item["vm"] for item in wanted or [] if resumes(found.get(self.identity(item)), item)]
        self.vms = finder.find(new) if new else {}
        return {key: found[key] for key in map(self.identity, wanted or []) if key in found}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Return the changes of one snapshot."""
        vm, name, state = wanted["vm"], wanted["name"], wanted["state"]
        if not vm:
            raise ResourceError(f"Snapshot {name}: set vm.")
        if vm in self.params["storage_vms"]:
            raise ResourceError(f"{vm} is a storage VM; its disks are copies already, so it has no snapshots.")
        if vm in self.vms:
            self.require_reach(self.vms[vm])
        if state == "absent":
            return remove() if current else []
        if state == "rolled_back":
            return self.plan_rollback(current, wanted)
        return self.plan_new(current, wanted)

    def plan_new(self, current: Object | None, wanted: Object) -> list[Change]:
        """Check that a snapshot can be taken, unless it is there."""
        vm, name = wanted["vm"], wanted["name"]
        if current and current["taken"]:
            if wanted.get("memory") and "memory" not in current:
                self.warnings.append(f"{vm} has a snapshot {name} already, which has no memory.")
            return []
        check_name(name)
        if current is None:
            if vm not in self.vms:
                raise ResourceError(f"{vm}: no node that answers has this VM; run site.yml to create it.")
            check_pools_of(self.connected(), self.vms[vm])
            if wanted.get("memory") and self.vms[vm].node is not None:
                check_saving(self.storage, self.vms[vm])
        return create(wanted, ignore=("state", "memory"))

    def plan_rollback(self, current: Object | None, wanted: Object) -> list[Change]:
        """Check that all disks can be rolled back."""
        vm, name = wanted["vm"], wanted["name"]
        labels.refuse_protected(self.connected().store, vm, labels.ROLLED_BACK)
        if current is None:
            raise ResourceError(f"{vm} has no snapshot {name}; list them with 'rbd snap ls' or in the console.")
        if not current["complete"]:
            raise ResourceError(
                f"{vm} can't be rolled back to {name}: not all of {', '.join(current['disks'])} have this snapshot."
            )
        refuse_unfinished(self.connected().storage, current["disks"])
        if sum(item["vm"] == vm and item["state"] == "rolled_back" for item in self.wanted) > 1:
            raise ResourceError(f"{vm} can only be rolled back to one snapshot.")
        changes = [Change("state", "present", "rolled_back", "roll back")]
        if resumes(current, wanted):
            check_resuming(self.storage, self.vms.get(vm) or self.connected().get(vm), current)
            changes.append(Change("guest", None, "runs on from its memory", "roll back"))
        return changes

    def predict(self, current: Object | None, wanted: Object, changes: list[Change]) -> Object | None:
        """A rollback keeps the snapshot."""
        return current if wanted["state"] == "rolled_back" else super().predict(current, wanted, changes)

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Take and remove snapshots in threads; roll back last."""
        errors = []

        def attempt(one: tuple[Object | None, Object, list[Change]]) -> None:
            try:
                self.apply(*one)
            except ResourceError as error:
                errors.append(str(error))

        back = [
            current if resumes(current, wanted) else current | {"memory": None}
            for current, wanted, _changes in work
            if current and wanted["state"] == "rolled_back"
        ]
        with ThreadPoolExecutor(THREADS) as threads:
            list(threads.map(attempt, [one for one in work if one[1]["state"] != "rolled_back"]))
        if errors:
            raise ResourceError("\n".join(errors))
        if back:
            Rollback(self.connected(), self.params, back).run()

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Take or remove one snapshot. What an interrupted run left is taken again."""
        finder, vm, name = self.connected(), wanted["vm"], wanted["name"]
        if current:
            remove_snapshots(finder.storage, vm, [name], finder)
        if wanted["state"] == "present":
            found = self.vms.get(vm) or finder.get(vm)
            by, reason = self.params["by"] or "", wanted["reason"] or ""
            one = take(finder, found, name, memory=bool(wanted.get("memory")), by=by, reason=reason)
            if one["why"]:
                warn(f"{vm}: its file systems were not frozen, so {name} is as after a power cut: {one['why']}.")


def resumes(snapshot: Object | None, wanted: Object) -> bool:
    """Whether a rollback is to a snapshot with memory, and isn't told to do without."""
    return wanted["state"] == "rolled_back" and "memory" in (snapshot or {}) and wanted.get("memory") is not False
