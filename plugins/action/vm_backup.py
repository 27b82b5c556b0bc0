# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Asks for backups, and displays their progress until all are done."""

from __future__ import annotations

import time

from ansible.utils.display import Display

from ..module_utils.base.resource import Object
from ..module_utils.verbs.backup.request import line_of
from ..module_utils.verbs.backups import WAIT_SECONDS, Following
from ..plugin_utils.actions.polling import PollingAction

LOOK = 2.0
# Percent between two lines about the same VM.
STEP = 10


class ActionModule(PollingAction):
    """Call the module until no backup is waiting or running."""

    module = "cairn.hci.vm_backup"

    def run(self, tmp: str | None = None, task_vars: Object | None = None) -> Object:
        """Return the state of the backups. Fail with a sentence for each that has failed."""
        result: Object = super().run(tmp, task_vars)
        answer: Object = self._execute_module(task_vars=task_vars)
        if "backups" not in answer:
            return result | answer
        result |= answer | {"changed": True}
        if not (patience := float(self._task.args.get("wait", WAIT_SECONDS))) or self._task.check_mode:
            return result
        following = Following(answer["backups"], patience)
        shown: dict[str, tuple[str, int]] = {}
        self.show(following.backups, shown)
        while names := following.to_ask():
            time.sleep(LOOK)
            answer = self.look(task_vars, otherwise={"backups": {}}, name=names, requested=True)
            if "backups" not in answer:
                return answer
            following.backups |= answer["backups"]
            self.show(following.backups, shown)
        return result | {"backups": following.backups} | following.failure()

    @staticmethod
    def show(backups: Object, shown: dict[str, tuple[str, int]]) -> None:
        """Display what has changed since the previous call."""
        for name, one in backups.items():
            now = (one.get("waits") or one["state"], one["percent"] // STEP)
            if shown.get(name) != now:
                shown[name] = now
                Display().display(f"  {line_of(name, one)}")
