# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait for Ceph, and display the progress on the controller."""

from __future__ import annotations

import time

from ansible.utils.display import Display

from ..module_utils.base.resource import Object
from ..plugin_utils.actions.polling import PollingAction

LOOK = 3.0


class ActionModule(PollingAction):
    """Call the module until Ceph has settled."""

    module = "cairn.hci.ceph_settle"

    def run(self, tmp: str | None = None, task_vars: Object | None = None) -> Object:
        """Return the final state. Fail if Ceph has not settled in time."""
        result: Object = super().run(tmp, task_vars)
        start, wait, shown = time.monotonic(), float(self._task.args.get("wait", 86400)), list[str]()
        before = ""
        while True:
            answer = self.look(task_vars)
            settled, seconds = answer.get("settled") or {}, time.monotonic() - start
            if settled and settled["line"] != before:
                before = settled["line"]
                shown.append(f"{before} (after {seconds:.0f} s)")
                Display().display(f"  {shown[-1]}")
            if wait == 0 or self._task.check_mode or settled.get("done"):
                return result | answer | {"shown": shown}
            if seconds > wait:
                problem = settled.get("problem") or str(answer.get("msg") or answer.get("module_stderr"))
                return result | answer | {"shown": shown, "failed": True, "msg": problem}
            time.sleep(LOOK)
