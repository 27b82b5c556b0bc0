# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The base of actions that call their module until something is done.

Private to the collection.
"""

from __future__ import annotations

from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.action import ActionBase

from ...module_utils.base.resource import Object


class PollingAction(ActionBase):
    """An action that outlasts a lost connection: a node that does not respond now may do so later."""

    module: str

    def look(self, task_vars: Object | None, otherwise: Object | None = None, **options: object) -> Object:
        """Call the module once, with more options. If the node does not respond, return `otherwise`, or a failure."""
        args = self._task.args | options
        try:
            answer: Object = self._execute_module(module_name=self.module, module_args=args, task_vars=task_vars)
        except AnsibleConnectionFailure as error:
            self._connection.reset()
            return otherwise or {"failed": True, "msg": str(error)}
        return answer
