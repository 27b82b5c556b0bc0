# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action of modules and steps that run from the library of a node, if that has the controller's version.

Private to the collection.
"""

from __future__ import annotations

import gc
import tempfile
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from ansible.errors import AnsibleError
from ansible.plugins.action import ActionBase
from ansible.plugins.loader import module_loader
from ansible.utils.display import Display

from ...module_utils.base.calls import masked
from ...module_utils.base.resource import Object
from ...module_utils.cluster.operations import stamps
from ..internals.tasks import may_have_terminal, remote_folder
from ..runs import library, run_lock

# Values of ansible_python_interpreter that mean Debian's Python, which runs the library.
USUAL_PYTHON = ("auto", "python3", "/usr/bin/")
# Uses the persistent connection if there is one, but doesn't open one for tasks to share, because that might predate a
# reboot or a network change.
ALONE = "-o ControlMaster=no "
# Ansible packs what a module imports. One module that imported all steps would send most of module_utils each time.
STEP_MODULE = """\
#!/usr/bin/python
from ansible_collections.cairn.hci.plugins.module_utils.base.module import run
from ansible_collections.cairn.hci.plugins.module_utils.programs.steps.{name} import ENTRY

run(ENTRY)
"""


def sendable(name: str) -> str:
    """Return the name by which Ansible finds a module. For a step, write one into the run's temporary folder."""
    if name not in library.STEPS:
        return f"cairn.hci.{name}"
    folder = tempfile.mkdtemp(dir=run_lock.RUN)
    Path(folder, f"cairn_{name}.py").write_text(STEP_MODULE.format(name=name), encoding="utf-8")
    module_loader.add_directory(folder)
    return f"ansible.legacy.cairn_{name}"


class LibraryAction(ActionBase):
    """Runs its module from the library, or else as Ansible does."""

    _supports_async = True

    def run(self, tmp: str | None = None, task_vars: Object | None = None) -> Object:
        """Return the module's result."""
        # This process is a fork. A collection of what it has inherited would copy all that memory.
        gc.freeze()
        result: Object = super().run(tmp, task_vars)
        return result | self.perform(task_vars or {})

    def perform(self, task_vars: Object) -> Object:
        """Do the task."""
        return self.run_module(self._task.action.rpartition(".")[2], self._task.args, task_vars)

    def run_module(self, module: str, arguments: Object, task_vars: Object | None) -> Object:
        """Return the result of one of the collection's modules or steps."""
        call = library.call(module, arguments, check_mode=self._task.check_mode) if self.reaches_library() else None
        if call and (found := self.run_calls([call])):
            for text in found[0].pop("warnings", ()):
                Display().warning(text)
            return found[0]
        self._task.environment = [*(self._task.environment or ()), self.of_run()]
        waits = self._task.async_val and not self._connection.has_native_async
        result: Object = self._execute_module(sendable(module), arguments, task_vars=task_vars, wrap_async=waits)
        if not waits:
            self._remove_tmp_path(remote_folder(self._connection))
        return result

    def execute_aside(self, command: str) -> int | None:
        """Run a shell command beside the run's tasks, and return its exit status; None if the server doesn't answer."""
        if self._connection.transport == "ssh":
            given = self._connection.get_option("ssh_args") or ""
            self._connection.set_option("ssh_args", ALONE + given.removeprefix(ALONE))
        with suppress(AnsibleError, OSError):
            return int(self._low_level_execute_command(command)["rc"])
        return None

    def of_run(self) -> dict[str, str]:
        """Return the variables of the environment that tell a module to which run it belongs."""
        run = run_lock.describe_run(self._templar.available_variables)
        return {stamps.RUN: run["id"], stamps.BY: run["user"]}

    def reaches_library(self) -> bool:
        """Whether the task would run the same way from the library. A password for sudo may need the input."""
        python = str(self._templar.available_variables.get("ansible_python_interpreter") or "auto")
        plain = python.startswith(USUAL_PYTHON) and not self._task.async_val and not any(self._task.environment or ())
        takes_input = not self._connection.become or self._connection.is_pipelining_enabled()
        # A terminal would repeat the input with its secrets, and never end it.
        return plain and takes_input and self._connection.transport == "ssh" and not may_have_terminal(self._connection)

    def run_calls(self, calls: Sequence[library.Call]) -> list[Object]:
        """Return the results, up to the first failure; none if the node doesn't have this version of the library."""
        done = self._low_level_execute_command(library.command(), in_data=library.request(calls, self.of_run()))
        found = library.results(calls, done["stdout"])
        # 126 and 127 are the shell's answer if there is no Python.
        if done["rc"] in (library.MISSING, 126, 127):
            return []
        if len(found) < len(calls) and not (found and found[-1].get("failed")):
            said = masked(done["stderr"], calls[len(found)].secrets)
            found.append({"failed": True, "msg": f"The module ended with status {done['rc']}.", "module_stderr": said})
        return found
