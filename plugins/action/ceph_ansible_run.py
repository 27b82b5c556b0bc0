# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the user's checkout of ceph-ansible for a new cluster, and show its output."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from ansible import constants, context
from ansible.utils.display import Display

from ..module_utils.base.command import start
from ..module_utils.base.resource import Object, ResourceError
from ..plugin_utils.adoption import ceph_ansible, logins
from ..plugin_utils.adoption.proposal import as_yaml
from ..plugin_utils.bootstrap import laptop
from ..plugin_utils.bootstrap.dialog import Dialog
from ..plugin_utils.common.schema import Problems
from ..plugin_utils.planning import controller
from ..plugin_utils.planning.adoption import playbook_in
from ..plugin_utils.read import reader
from ..plugin_utils.read.host_variables import plain

# Its ansible.cfg would trust every host key, and use facts that are two hours old. Ours would hide its tasks.
SETTINGS = {
    "ANSIBLE_CACHE_PLUGIN": "memory",
    "ANSIBLE_STDOUT_CALLBACK": "default",
    "ANSIBLE_DISPLAY_SKIPPED_HOSTS": "false",
    "ANSIBLE_VARS_ENABLED": "host_group_vars",
    "ANSIBLE_PYTHON_INTERPRETER": "auto_silent",
    "ANSIBLE_DEPRECATION_WARNINGS": "false",
    "ANSIBLE_ALLOW_BROKEN_CONDITIONALS": "true",
    "PYTHONUNBUFFERED": "1",
}


def program(checkout: Path) -> list[str]:
    """The ansible-playbook of the checkout's own environment, or else ours."""
    own = [path for name in ("venv", ".venv") if (path := checkout / name / "bin/ansible-playbook").exists()]
    return [str(own[0])] if own else [sys.executable, "-m", "ansible", "playbook"]


class ActionModule(Dialog):
    """Its roles, settings and variables would clash with ours, so this is a run of its own."""

    BYPASS_HOST_LOOP = True
    # With `trial`, only check that it finds its playbook, roles and collections.
    _VALID_ARGS = frozenset(("trial",))

    def hold(self, options: Object) -> Object:
        """Raise ResourceError if the run fails."""
        plan = plain(self.variables["cairn_plan"])
        checkout, trial = Path(plan["adoption"]["checkout"]), options["trial"] or self._task.check_mode
        # Ansible removes this folder even after an interruption.
        with tempfile.TemporaryDirectory(dir=laptop.scratch("")) as folder:
            hosts, given = Path(folder, "hosts.yml"), Path(folder, "variables.json")
            hosts.write_text(as_yaml(self.inventory(plan)), encoding="utf-8")
            given.write_text(json.dumps(ceph_ansible.variables_for(plan)), encoding="utf-8")
            command = [*program(checkout), str(playbook_in(checkout)), "-i", str(hosts), "-e", f"@{given}"]
            command += [f"--vault-password-file={one}" for one in context.CLIARGS.get("vault_password_files") or ()]
            status = self.execute(checkout, [*command, *["--syntax-check"] * bool(trial)], quiet=bool(trial))
        if status and trial:
            raise ResourceError(
                f"The ceph-ansible in {checkout} can't start, for the reason above; see "
                "docs/handbook/setup/ceph-ansible.md for what it needs. Nothing was changed."
            )
        if status:
            raise ResourceError("ceph-ansible has stopped, for the reason above. Fix that, and run this again.")
        return {"changed": not options["trial"]}

    def inventory(self, plan: Object) -> Object:
        """Its inventory, with the logins of this run."""
        hostvars, typed = self.variables["hostvars"], self._play_context
        nodes = reader.machines(plan["nodes"], hostvars, controller.schema(self._loader), Problems())
        asked = {"ansible_password": typed.password, "ansible_become_password": typed.become_pass}
        common = {name: str(value) for name, value in asked.items() if value}
        return ceph_ansible.inventory_for(
            plan, nodes, {name: common | logins.login_of(hostvars, name) for name in nodes}
        )

    def execute(self, checkout: Path, command: list[str], *, quiet: bool) -> int:
        """Run it, and return its exit status. If `quiet`, only the output of a failure is shown."""
        checking = str(constants.config.get_config_value("HOST_KEY_CHECKING"))
        chosen = {"ANSIBLE_CONFIG": str(checkout / "ansible.cfg"), "ANSIBLE_HOST_KEY_CHECKING": checking}
        chosen["ANSIBLE_LOG_PATH"] = os.environ.get("ANSIBLE_LOG_PATH", os.devnull)
        pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        with start(*command, environment=SETTINGS | chosen, cwd=checkout, **pipes) as process:
            lines = process.stdout or ()
            for line in list(lines) if quiet else lines:
                if not quiet or process.wait():
                    Display().display(line)
        return process.returncode
