# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait for Pacemaker and for migrations, and display their progress on the controller."""

from __future__ import annotations

import time

from ansible.module_utils.common.validation import check_type_list
from ansible.utils.display import Display

from ..module_utils.base.calls import failure
from ..module_utils.base.problem import Problem
from ..module_utils.base.resource import Object, Refusal
from ..module_utils.cluster.ha import progress
from ..module_utils.cluster.ha.scope import Scope
from ..plugin_utils.actions.polling import PollingAction

LOOK = 2.0


class ActionModule(PollingAction):
    """Call the module until Pacemaker is idle and no VM migrates, or until the given VMs or nodes are done."""

    module = "cairn.hci.settle"

    def run(self, tmp: str | None = None, task_vars: Object | None = None) -> Object:
        """Return the final location of all VMs. Fail with a sentence for each that is not in the expected state."""
        result: Object = super().run(tmp, task_vars)
        before: Object = dict(self._task.args.get("before") or {})
        names = (check_type_list(self._task.args.get(key) or []) for key in ("vms", "nodes", "empty"))
        self.watch = progress.Watch(time.monotonic(), before.get("vms"), Scope(*names))
        self.shown: list[str] = []
        timeout = float(self._task.args.get("timeout", 3600))
        while True:
            answer = self.look(task_vars, before=before)
            if settled := answer.get("settled"):
                before = before or settled
                self.say(self.watch.see(settled, time.monotonic()))
            else:
                self.watch.idle = 0
            # There is nothing to wait for if the node has never responded.
            if timeout == 0 or self._task.check_mode or not before:
                return result | answer
            if self.watch.is_over() or self.watch.waited(time.monotonic()) > timeout:
                return result | self.outcome(answer)
            time.sleep(LOOK)

    def say(self, lines: list[str]) -> None:
        """Display lines, and keep them for the result."""
        for line in lines:
            Display().display(f"  {line}")
        self.shown += [line for line in lines if line not in self.watch.passing]

    def outcome(self, answer: Object) -> Object:
        """Return the result, with an error for everything that is not in the expected state."""
        settled, idle = answer.get("settled"), self.watch.idle >= progress.LOOKS
        failed = self.watch.problems(live=bool(self._task.args.get("live")))
        problems = [Problem("stuck", text=text) for text in failed]
        if settled is None:
            problems.append(Problem("pacemaker", text=str(answer.get("msg") or answer.get("module_stderr"))))
        elif idle:
            problems += self.watch.misplaced(settled, stopped=bool(self._task.args.get("stopped")))
        elif not self.watch.abandoned:
            seconds = time.monotonic() - self.watch.start
            problems.append(Problem("busy", text=progress.still_busy(seconds)))
        warnings = [text for text in self.watch.failures.values() if text not in failed]
        # One look is not enough to tell.
        done: Object = {"changed": False, "moved": self.shown, "settled": settled and settled | {"idle": idle}}
        done["about"] = self.watch.about
        return done | {"warnings": warnings} | (failure(Refusal(problems)) if problems else {})
