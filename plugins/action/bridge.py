# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply a network change, then confirm it over a new connection; otherwise the node rolls it back."""

from __future__ import annotations

from ..module_utils.base.resource import Object
from ..plugin_utils.actions.confirmed import ConfirmedAction
from ..plugin_utils.actions.reported import reported_result


class ActionModule(ConfirmedAction):
    """Run the module three times: to apply the change, to wait until it takes effect, and to confirm it."""

    module = "bridge"
    # The first new connection may still predate the change; the one opened after `settle` does not.
    phases = ("settle", "confirm")

    def perform(self, task_vars: Object) -> Object:
        """In check mode, the node's report may show that nothing would change."""
        return (self._task.check_mode and reported_result(self._task, task_vars)) or super().perform(task_vars)

    def kept(self, applied: Object, confirmed: Object) -> Object:
        """Return the result of a confirmed change."""
        changed = {entry["name"]: entry["changed"] for entry in applied.get("bridges", [])}
        bridges = [entry | {"changed": changed.get(entry["name"], True)} for entry in confirmed["bridges"]]
        told = {key: applied[key] for key in ("diff", "warnings") if key in applied}
        return confirmed | {"changed": True, "bridges": bridges, "diff": {}} | told

    def described(self, applied: Object) -> str:
        """Return the fields that have changed, by link."""
        changes = applied.get("diff", {}).get("after", {})
        return "; ".join(f"{name}: {', '.join(fields)}" for name, fields in changes.items()) or "the whole change"
