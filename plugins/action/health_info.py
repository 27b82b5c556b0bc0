# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the step health_info from the library of the node. For a status, a node that doesn't answer is a failure."""

from __future__ import annotations

from ansible.errors import AnsibleConnectionFailure

from ..module_utils.base.resource import Object
from ..plugin_utils.actions.patience import PatientAction
from ..plugin_utils.runs import library

# Ansible loads an action before it forks for each host, so the module's code is compiled once and not in every fork.
library.entry_of("health_info")


class ActionModule(PatientAction):
    """Return the module's result."""

    def perform(self, task_vars: Object) -> Object:
        """Ask about the node first, and apart: a daemon that hangs must not make its node look lost."""
        args = dict(self._task.args)
        found: Object = {}
        if args.pop("node", False):
            found = self.run_patiently("health_info", {"node": True}, task_vars)
            if found.get("failed") or not any(args.get(part) for part in ("cluster", "domains", "rules")):
                return found
        try:
            return found | self.run_module("health_info", args, task_vars)
        except AnsibleConnectionFailure as error:
            if not (found or (args.get("cluster") or {}).get("tolerant")):
                raise
            return found | {"failed": True, "msg": str(error)}
