# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the step node_library with the controller's code."""

from __future__ import annotations

from ansible.plugins.action import ActionBase

from ..module_utils.base import library
from ..module_utils.base.resource import Object
from ..module_utils.engines.node.versions import pack
from ..plugin_utils.actions.library import sendable
from ..plugin_utils.internals.tasks import remote_folder


class ActionModule(ActionBase):
    """Also notes the new version in the fact cairn_node, so that later roles don't send it again."""

    def run(self, tmp: str | None = None, task_vars: Object | None = None) -> Object:
        """Return the module's result."""
        result: Object = super().run(tmp, task_vars)
        code = "" if self._task.check_mode else pack(library.FOLDER)
        options = {"digest": library.digest(), "code": code}
        result |= self._execute_module(sendable("node_library"), options, task_vars=task_vars)
        self._remove_tmp_path(remote_folder(self._connection))
        node = (task_vars or {}).get("ansible_facts", {}).get("cairn_node")
        if node and not result.get("failed") and not self._task.delegate_to:
            facts = {"cairn_node": {**node, "library": result["library"]}}
            result["ansible_facts"] = result.get("ansible_facts", {}) | facts
        return result
