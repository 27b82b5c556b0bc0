# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The resource of the module vm_identity; see cluster/operations/identities.py.

Private to the collection.
"""

from __future__ import annotations

from ..base.resource import Change, Object, remove
from ..cluster.operations import identities
from ..cluster.operations.claiming import ClaimsChanged
from ..cluster.operations.conflicts import Operation
from ..cluster.operations.records import Record
from ..engines.pools.storage import StorageResource
from .backup import owners
from .backup.records import read_backups
from .snapshot.passports import Passports

PRESENT = "present"
NEW = "new"
ABSENT = "absent"
OPTIONS = {
    "name": {"type": "str", "required": True},
    "state": {"type": "str", "choices": [PRESENT, NEW, ABSENT], "default": PRESENT},
}
COMMON = {"pool": {"type": "str", "default": "vms"}}


class Identities(ClaimsChanged, StorageResource):
    """The identities of VMs."""

    plural = "vms"

    def operation(self, item: Object, changes: list[Change]) -> Operation:
        """A removal waits for a backup, which would give the identity back."""
        return Operation.REMOVE if item["state"] == ABSENT else Operation.CHANGE

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the VMs that have an identity. In check mode, there may be no pool yet."""
        if self.params["pool"] not in self.storage.names:
            return {}
        store = self.storage.store(self.params["pool"])
        there = identities.known(store, [item["name"] for item in wanted or ()])
        wrong = owners.misplaced(read_backups(store), there)
        return {name: {"identity": there[name]["identity"], "has_its_backups": name not in wrong} for name in there}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Return the change of one VM."""
        if wanted["state"] == ABSENT:
            return remove() if current else []
        if current is None or wanted["state"] == NEW:
            return [Change("identity", current and current["identity"], wanted["state"], "create")]
        return [] if current["has_its_backups"] else [Change("has_its_backups", False, True)]

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Change all records at once. That of a removed VM only goes when its disks have the passport."""
        store, passports = self.storage.store(self.params["pool"]), Passports(self.storage, self.params["pool"])
        states = {wanted["name"]: wanted["state"] for _current, wanted, _changes in work}
        disks = passports.disks(states)
        gone = [name for name, state in states.items() if state == ABSENT]
        # Since the plan was made, disks may have come from the trash, an import or a renaming.
        new = [name for name, state in states.items() if state == NEW and not disks[name]]
        for name, record in identities.known(store, gone).items():
            passports.write(name, record, disks[name])
        identities.renew(store, {name: Record() for name in gone} | {name: identities.new() for name in new})
        others = states.keys() - {*gone, *new}
        identities.keep(store, {name: passports.recognise(name, disks[name]) for name in sorted(others)})
        owners.follow(store)
