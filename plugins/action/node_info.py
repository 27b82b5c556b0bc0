# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the module node_info, and compare the server's clock with the controller's.

This also opens the connection that later tasks use, with keepalives that detect an unresponsive server. With the option
`lock`, it holds the server's lock until the run ends.
"""

from __future__ import annotations

import os
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean

from ..module_utils.base.calls import failure
from ..module_utils.base.resource import ResourceError
from ..plugin_utils.actions.patience import PatientAction
from ..plugin_utils.runs import library, run_lock

# Ansible loads this file before it forks. Otherwise, each host's process would compile the module's code.
ENTRY = library.entry_of("node_info")


def began() -> float:
    """Return when this run's inventory was the newest: the manager knows; otherwise, when ansible-playbook started."""
    if given := os.environ.get("CAIRN_AS_OF"):
        return float(given)
    # Only Linux has this file.
    with suppress(OSError, AttributeError):
        stat = Path(f"/proc/{run_lock.describe_run({})['process']}/stat").read_text(encoding="utf-8", errors="replace")
        ticks = int(stat.rpartition(")")[2].split()[19])
        return time.time() - time.clock_gettime(time.CLOCK_BOOTTIME) + ticks / os.sysconf("SC_CLK_TCK")
    return run_lock.STARTED


class ActionModule(PatientAction):
    """Return the module's result and the clock offset, also as the fact cairn_node."""

    def perform(self, task_vars: dict[str, Any]) -> dict[str, Any]:
        """Run the module, then read the clock over the connection that is now open."""
        locks = boolean(self._task.args.get("lock", False), strict=False) and not self._task.check_mode
        args = self._task.args | ({"run": run_lock.describe_run(task_vars)} if locks else {})
        result = self.run_patiently("node_info", args, task_vars)
        if result.get("holder"):
            return result | failure(ResourceError(run_lock.refuse(result["holder"]), code="locked"))
        if "node" in result and not boolean(args.get("only_bmc", False), strict=False):
            result["node"] |= self.clock()
            # In doubt, earlier: the run then leaves a VM alone that it might have changed.
            behind = (result["node"]["clock_offset"] or 0) - (result["node"]["clock_error"] or 0)
            result["node"]["run_began"] = began() + behind
            result["ansible_facts"] = {"cairn_node": result["node"]}
        if result.pop("locked", False):
            run_lock.keep_lock(self.execute_aside, args["run"])
        return result

    def clock(self) -> dict[str, float | None]:
        """Return the offset of the server's clock in seconds. As in NTP, the error is up to half the round trip."""
        sent = time.time()
        answer = self._low_level_execute_command("date +%s.%N", sudoable=False)
        received = time.time()
        try:
            offset = float(answer["stdout"].split()[-1]) - (sent + received) / 2
        except (IndexError, ValueError):
            return {"clock_offset": None, "clock_error": None}
        return {"clock_offset": round(offset, 4), "clock_error": round((received - sent) / 2, 4)}
