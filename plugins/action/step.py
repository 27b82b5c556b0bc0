# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs an internal step. meta/runtime.yml also routes the modules here that can run from the library of a node."""

from __future__ import annotations

from ..module_utils.base.calls import failure
from ..module_utils.base.resource import Object, ResourceError
from ..plugin_utils.actions.library import LibraryAction
from ..plugin_utils.runs import library


class ActionModule(LibraryAction):
    """The result of a step has its name, because callbacks and the manager only see the task's action."""

    def perform(self, task_vars: Object) -> Object:
        """Return the result of the step or module."""
        try:
            name, arguments = library.called(self._task.action, self._task.args)
        except ResourceError as error:
            return failure(error)
        return self.run_module(name, arguments, task_vars) | ({"step": name} if name in library.STEPS else {})
