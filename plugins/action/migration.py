# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the module migration. With `cancel_on_exit`, leave a process that tells the node that this run is alive."""

from __future__ import annotations

import hashlib
import socket
from contextlib import suppress

from ansible.module_utils.parsing.convert_bool import boolean

from ..module_utils.base.resource import Object
from ..module_utils.cluster.ha import ownership
from ..plugin_utils.actions.library import LibraryAction
from ..plugin_utils.runs import run_lock


class ActionModule(LibraryAction):
    """Return the module's result."""

    def perform(self, task_vars: Object) -> Object:
        """The process comes first, because the run may be interrupted while the module works."""
        args = dict(self._task.args)
        if boolean(args.get("cancel_on_exit", False), strict=False) and not self._task.check_mode:
            args["run"] = f"{socket.gethostname()} {run_lock.RUN.name}"
            node = str(self._task.delegate_to or task_vars["inventory_hostname"])
            # One for each node is enough, however many tasks the run has.
            with suppress(FileExistsError):
                (run_lock.RUN / f"migrations-{hashlib.sha256(node.encode()).hexdigest()}").touch(exist_ok=False)
                commands = ownership.renewing(args["run"]), ownership.ending(args["run"])
                run_lock.keep_running(self.execute_aside, run_lock.describe_run(task_vars), *commands)
        return self.run_module("migration", args, task_vars)
