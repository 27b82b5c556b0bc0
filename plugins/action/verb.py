# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the checks of a playbook on the controller."""

from __future__ import annotations

from typing import Any

from ansible.plugins.action import ActionBase

from ..plugin_utils.internals.inventory import manager_of
from ..plugin_utils.read.host_variables import plain
from ..plugin_utils.read.inventory_sources import unread
from ..plugin_utils.runs.ansible_settings import advise
from ..plugin_utils.verbs.checks import decide
from ..plugin_utils.verbs.context import run_of


class ActionModule(ActionBase):
    """Fails with all refusals, or returns what the checks decide."""

    _requires_connection = False
    _VALID_ARGS = frozenset(("checks", "answers"))

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return the result."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        names, variables = self._task.args["checks"], task_vars or {}
        if "start" in names and "refusing" not in variables.get("_started", {}):
            variables = variables | {"_unread": self.unread(variables)}
        run = run_of(variables, self._templar)
        run.answers = plain(self._task.args.get("answers") or {})
        return result | {"changed": False} | decide(names, run)

    def unread(self, variables: dict[str, Any]) -> list[str]:
        """Return what Ansible has not read of the inventory. If it is whole, say which settings are missing."""
        found = unread(manager_of(variables["hostvars"]))
        if not found and "awx_job_id" not in variables:
            advise()
        return found
