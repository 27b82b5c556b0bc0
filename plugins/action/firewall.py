# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Change the firewall, then confirm that over a new connection; otherwise the machine rolls it back."""

from __future__ import annotations

from ..module_utils.base.resource import Object
from ..plugin_utils.actions.confirmed import ConfirmedAction


class ActionModule(ConfirmedAction):
    """Runs the step firewall."""

    module = "firewall"

    def perform(self, task_vars: Object) -> Object:
        """Open new connections only if there is a change."""
        predicted = self.phase("apply", None, task_vars)
        return super().perform(task_vars) if predicted.get("changed") and not self._task.check_mode else predicted
