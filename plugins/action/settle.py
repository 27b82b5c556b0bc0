# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait for Pacemaker, and display on the controller which VMs have moved."""

from __future__ import annotations

import time

from ansible.utils.display import Display
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker import progress
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object
from ansible_collections.cairn.hci.plugins.plugin_utils.actions.polling import PollingAction

LOOK = 2.0
# Pacemaker needs a moment to notice a change, so it must be idle twice in a row.
LOOKS = 2


class ActionModule(PollingAction):
    """Call the module until Pacemaker is idle."""

    module = "cairn.hci.settle"

    def run(self, tmp: str | None = None, task_vars: Object | None = None) -> Object:
        """Return the final location of all VMs. Fail with a sentence for each that is not in the expected state."""
        result: Object = super().run(tmp, task_vars)
        self.before: Object = dict(self._task.args.get("before") or {})
        self.places = progress.places(self.before.get("vms", {}), {})
        self.shown: list[str] = []
        self.failures: Object = {}
        self.start = time.monotonic()
        timeout, idle = float(self._task.args.get("timeout", 3600)), 0
        while True:
            answer = self.look(task_vars, before=self.before)
            settled = answer.get("settled")
            if settled:
                self.show(settled)
            # There is nothing to wait for if the node has never responded.
            if timeout == 0 or self._task.check_mode or not self.before:
                return result | answer
            idle = idle + 1 if settled and settled["idle"] else 0
            if idle == LOOKS or time.monotonic() - self.start > timeout:
                return result | self.outcome(answer, idle == LOOKS)
            time.sleep(LOOK)

    def show(self, settled: Object) -> None:
        """Display what has changed since the previous call."""
        seconds = time.monotonic() - self.start
        if not self.before:
            self.before, self.places = settled, progress.places(settled["vms"], {})
        after = progress.places(settled["vms"], self.places)
        self.say(progress.moved_lines(self.places, after, seconds))
        self.say([text for key, text in settled["failures"].items() if key not in self.failures])
        self.places = after
        self.failures |= settled["failures"]

    def say(self, lines: list[str]) -> None:
        """Display lines, and keep them for the result."""
        for line in lines:
            Display().display(f"  {line}")
        self.shown += lines

    def outcome(self, answer: Object, idle: bool) -> Object:
        """Return the result, with an error for everything that is not in the expected state."""
        settled, problems = answer.get("settled"), []
        if settled is None:
            problems.append(str(answer.get("msg") or answer.get("module_stderr")))
        elif not idle:
            problems.append(f"Pacemaker is still busy after {time.monotonic() - self.start:.0f} s; see 'crm_mon -1'.")
        elif self._task.args.get("stopped"):
            problems += [f"{name} still runs on {where}." for name, where in self.places.items() if where != "stopped"]
        else:
            wanted = self._task.args.get("before") or {}
            problems += [text for name, text in settled["missing"].items() if self.expected(name, wanted)]
        restarted = [text for key, text in self.failures.items() if progress.is_migration(key)]
        if restarted and self._task.args.get("live"):
            problems += [*restarted, "The run stops here, so that no more VMs restart; run this again to go on."]
        # One look is not enough to tell.
        settled = settled and settled | {"idle": idle}
        done = {"changed": False, "moved": self.shown, "settled": settled, "warnings": list(self.failures.values())}
        return done | ({"failed": True, "msg": "\n".join(problems)} if problems else {})

    @staticmethod
    def expected(name: str, before: Object) -> bool:
        """Return whether a VM should be running: it was before the change, or that is not known."""
        return "vms" not in before or before["vms"].get(name, {}).get("role") == "Started"
