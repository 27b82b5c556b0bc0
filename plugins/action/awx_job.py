# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The two steps with which a job of AWX begins: ask the servers, and choose the inventory."""

from __future__ import annotations

import base64
import json
import shlex
from pathlib import Path

from ansible.errors import AnsibleConnectionFailure
from ansible.inventory.manager import InventoryManager
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.action import ActionBase

from ..module_utils.base.calls import failure
from ..module_utils.base.resource import Object, ResourceError
from ..plugin_utils.bootstrap import awx_job, copies
from ..plugin_utils.common import pinned_keys

# Each prints one line with a word, a name and a content for each file, and nothing if it has none.
SEND = 'send() { data=$(base64 -w0) && [ "$data" ] && echo "cairn-file $1 $data"; }; '
ASK_MANAGER = (
    "send known_hosts < /etc/cairn/known_hosts; cd /; runuser -u cairn -- git --git-dir=/var/lib/cairn/inventory.git "
    f"bundle create --quiet - main | send {awx_job.MANAGER_BUNDLE}"
)
ASK_NODE = f"cd {copies.FOLDER} && newest=$(ls *.bundle | tail -n 1) && send $newest < $newest"


class ActionModule(ActionBase):
    """What the servers send stays in files, because AWX keeps the results of all tasks."""

    # `step`: ask gets the manager's inventory; choose takes that instead of the project's, if people have changed it.
    _VALID_ARGS = frozenset(("step",))

    def run(self, tmp: str | None = None, task_vars: Object | None = None) -> Object:
        """Return the result."""
        result: Object = super().run(tmp, task_vars)
        awx_job.ANSWERS.mkdir(exist_ok=True)
        step = self.ask if self._task.args["step"] == "ask" else self.choose
        try:
            return result | {"changed": False} | step(task_vars or {})
        except ResourceError as error:
            return result | failure(ResourceError(f"Nothing was changed. {error}"))

    def ask(self, variables: Object) -> Object:
        """Get the manager's inventory and the host keys that it knows. A node has a copy of the first."""
        name, is_manager = variables["inventory_hostname"], "manager" in variables["group_names"]
        if self._connection.transport == "ssh":
            self.check_key(name, self._templar.template(variables.get("awx_host_keys")))
        try:
            answer = self._low_level_execute_command(
                shlex.join(["sh", "-c", SEND + (ASK_MANAGER if is_manager else ASK_NODE)])
            )
        except AnsibleConnectionFailure as error:
            # Later plays say who doesn't answer, and why.
            if "host key verification failed" in str(error).lower():
                (awx_job.ANSWERS / f"{name}.unknown").touch()
            return {}
        for words in map(str.split, answer["stdout"].splitlines()):
            match words:
                case ["cairn-file", "known_hosts", data] if is_manager and pinned_keys.FILE.exists():
                    pinned_keys.trust(base64.b64decode(data).decode())
                case ["cairn-file", file, data] if copies.BUNDLE.fullmatch(file) or file == awx_job.MANAGER_BUNDLE:
                    (awx_job.ANSWERS / file).write_bytes(base64.b64decode(data))
        return {}

    def check_key(self, name: str, pinned: str | None) -> None:
        """Make ssh check the host's key. Without pinned keys, the inventory must say how."""
        option = self._connection.get_option
        if pinned:
            pinned_keys.trust(pinned)
            self._connection.set_option("ssh_args", f"{shlex.join(pinned_keys.ssh_options(name))} {option('ssh_args')}")
        elif not option("host_key_checking") and "StrictHostKeyChecking" not in str(option("ssh_common_args")):
            raise ResourceError(
                f"This job would accept any host key of {name}; run awx.yml again, and give your own templates its "
                "credential 'Host keys'."
            )

    def choose(self, variables: Object) -> Object:
        """Put the right files into the job's project, for the next play to read."""
        source, ignored, checked = (
            self._templar.template(variables.get(name))
            for name in ("awx_inventory_source", "manager_ignored", "checked_inventory")
        )
        # AWX leaves disabled hosts out of what it has imported.
        declared = InventoryManager(DataLoader(), sources=[source]).hosts if source else {}
        disabled = sorted(declared.keys() - set(variables["groups"]["all"]))
        follows = source and variables["groups"].get("manager") and not boolean(ignored, strict=False)
        taken = {"commit": "", "unshared": []} | (awx_job.take_from_manager(Path(source)) if follows else {})
        if checked not in (None, taken["commit"]) and not self._task.check_mode:
            raise ResourceError("The manager's inventory has changed since the check; start the workflow again.")
        awx_job.CHOICE.write_text(json.dumps({"source": source, "disabled": disabled}), encoding="utf-8")
        return taken
