# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The resource of the module vm_record: what the inventory has given each VM, as noted in its record.

Private to the collection.
"""

from __future__ import annotations

from contextlib import nullcontext, suppress
from typing import cast

from ...base.resource import Change, Object, ResourceError
from ...engines.store.interface import StoreSilent
from ...engines.store.opener import open_store
from . import records
from .claiming import ClaimsChanged
from .records import DECLARED

OPTIONS: Object = {
    "name": {"type": "str", "required": True},
    **{field: {"type": "list", "elements": "str", "default": []} for field in DECLARED},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}


class Declared(ClaimsChanged):
    """One object per VM. The other fields of its record stay as they are."""

    plural = "vms"

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the VMs of which something is noted. In check mode, there may be no store yet."""
        found = {}
        with suppress(StoreSilent) if self.check_mode else nullcontext(), open_store() as store:
            found = records.read(store, [item["name"] for item in wanted or []]) if store else {}
        noted = {name: cast("Object", record) for name, record in found.items() if "disks" in record}
        return {name: {"name": name} | {field: one[field] for field in DECLARED} for name, one in noted.items()}

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Write all records at once."""
        wanted = {item["name"]: item for _current, item, _changes in work}

        def edit(found: dict[str, records.Record]) -> None:
            for name, record in found.items():
                kept = {key: value for key, value in record.items() if key not in DECLARED}
                noted = {field: wanted[name][field] for field in DECLARED if wanted[name]["state"] == "present"}
                found[name] = cast("records.Record", kept | noted)

        with open_store() as store:
            if store is None:
                raise ResourceError("This node can't reach the records of VMs; run site.yml.")
            records.change(store, wanted, edit)
