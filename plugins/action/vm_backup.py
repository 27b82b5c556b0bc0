# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Asks for backups, and displays their progress until all are done."""

from __future__ import annotations

import time

from ansible.utils.display import Display
from ansible_collections.cairn.hci.plugins.module_utils.backup.request import line_of, unfinished
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object
from ansible_collections.cairn.hci.plugins.plugin_utils.actions.polling import PollingAction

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
        patience, start = float(self._task.args.get("wait", 86400)), time.monotonic()
        shown: dict[str, tuple[str, int]] = {}
        while "backups" in answer and patience and not self._task.check_mode:
            self.show(answer["backups"], shown)
            if not (names := unfinished(answer["backups"])):
                break
            if time.monotonic() - start > patience:
                late = f"The backups are not done after {patience:g} s, and continue; see 'journalctl -u cairn-backup'."
                return result | answer | {"failed": True, "msg": late}
            time.sleep(LOOK)
            before, answer = answer["backups"], self.look(task_vars, otherwise=answer, name=names, requested=True)
            answer |= {"backups": before | answer["backups"]} if "backups" in answer else {}
        failed = [line_of(name, one) for name, one in answer.get("backups", {}).items() if one["state"] == "failed"]
        changed = {"changed": True} if "backups" in answer else {}
        return result | answer | changed | ({"failed": True, "msg": "\n".join(failed)} if failed and patience else {})

    @staticmethod
    def show(backups: Object, shown: dict[str, tuple[str, int]]) -> None:
        """Display what has changed since the previous call."""
        for name, one in backups.items():
            now = (one.get("waits") or one["state"], one["percent"] // STEP)
            if shown.get(name) != now:
                shown[name] = now
                Display().display(f"  {line_of(name, one)}")
