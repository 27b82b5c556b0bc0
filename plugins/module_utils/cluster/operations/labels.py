# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The labels of a VM in its record: tags, groups and protection. By these, a node knows them without the inventory.

They are one write, and no other operation changes them. So they need no claim, and never wait for one.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import nullcontext, suppress
from typing import cast

from ...base.resource import Change, Object, Resource, ResourceError
from ...engines.store.interface import Store, StoreSilent
from ...engines.store.opener import open_store
from . import records, stamps
from .claiming import WISH, say_spared
from .records import LABELS

OPTIONS: Object = {
    "name": {"type": "str", "required": True},
    "tags": {"type": "list", "elements": "str", "default": []},
    "groups": {"type": "list", "elements": "str", "default": []},
    "protected": {"type": "bool", "default": False},
}
NONE: Object = {field: OPTIONS[field]["default"] for field in LABELS}
# What protection refuses.
REMOVED, ROLLED_BACK, REPLACED = "removed", "rolled back", "replaced by a backup"


def labels_in(record: Mapping[str, object]) -> Object:
    """Return all labels of a record, also the empty ones."""
    return {field: record.get(field, empty) for field, empty in NONE.items()}


def refusal(vm: str, what: str) -> str:
    """Return why a protected VM can't be REMOVED, ROLLED_BACK or REPLACED."""
    return f"{vm} is protected, so it can't be {what}; set vm_protected: false, and apply that first."


def refuse_protected(store: Store, vm: str, what: str) -> None:
    """Raise ResourceError if a VM is protected."""
    if records.read(store, [vm]).get(vm, {}).get("protected"):
        raise ResourceError(refusal(vm, what))


class Labels(Resource):
    """The resource of the step vm_labels: one object per VM. The other fields of its record stay as they are."""

    plural = "vms"

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the labels of VMs. In check mode, there may be no store yet."""
        names, found = [item["name"] for item in wanted or []], {}
        with suppress(StoreSilent) if self.check_mode else nullcontext(), open_store() as store:
            found = records.read(store, names) if store else {}
        return {name: {"name": name} | labels_in(found.get(name, {})) for name in names}

    def reserve(self, unsettled: dict[str, list[Change]]) -> bool:
        """Spare the VMs that somebody has labelled since the run read its inventory."""
        if not unsettled or (wish := WISH.get()) is None:
            return False
        with open_store() as store:
            newer = stamps.stamp(store, wish, stamps.LABELS, unsettled.keys()) if store else {}
        say_spared(newer, "The labelling of {}")
        self.spared |= newer.keys()
        return bool(newer)

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Write all records at once."""
        wanted = {item["name"]: item for _current, item, _changes in work}

        def edit(found: dict[str, records.Record]) -> None:
            for name, record in found.items():
                kept = {key: value for key, value in record.items() if key not in LABELS}
                found[name] = cast("records.Record", kept | {key: one for key in LABELS if (one := wanted[name][key])})

        with open_store() as store:
            if store is None:
                raise ResourceError("This node can't reach the records of VMs; run site.yml.")
            records.change(store, wanted, edit)
