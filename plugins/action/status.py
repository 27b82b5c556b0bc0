# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Show the state of the cluster. Not a filter: Ansible would load all filters of the collection, which takes long."""

from __future__ import annotations

from ansible.plugins.action import ActionBase

from ..module_utils.base.resource import Object
from ..plugin_utils.common import silence
from ..plugin_utils.reports.overview import overview


class ActionModule(ActionBase):
    """Return the tables as a message that is always shown."""

    BYPASS_HOST_LOOP = True
    _requires_connection = False
    # `others` has the results of health_info for nodes outside the play, by name.
    _VALID_ARGS = frozenset(("others",))

    def run(self, tmp: str | None = None, task_vars: Object | None = None) -> Object:
        """Fail if no node has answered."""
        result: Object = super().run(tmp, task_vars)
        groups, hostvars = ((task_vars or {})[name] for name in ("groups", "hostvars"))
        nodes, others = {name: hostvars[name] for name in groups["nodes"]}, self._task.args.get("others") or {}
        asked = {name: others.get(name) or own.get("_status_node") or {} for name, own in nodes.items()}
        if not any("node" in one for one in asked.values()):
            reasons = " ".join(silence.reasons(hostvars, asked))
            return result | {"failed": True, "msg": f"None of {', '.join(nodes)} answers. {reasons}"}
        answers = [*asked.values(), *(own.get("cairn_status") or {} for own in nodes.values())]
        facts = {name: one.get("node") for name, one in asked.items()}
        # In lines, because AWX would show a text as one line.
        lines = "\n".join(overview(hostvars, groups, facts, answers, asked)).splitlines()
        return result | {"changed": False, "msg": lines, "_ansible_verbose_always": True}
