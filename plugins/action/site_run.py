# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run playbooks/site.yml with an inventory that this run has just written, and show its output."""

from __future__ import annotations

import json
import subprocess
import sys

from ansible.utils.color import ANSIBLE_COLOR
from ansible.utils.display import Display
from ansible_collections.cairn.hci.plugins.module_utils.command import start
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, ResourceError
from ansible_collections.cairn.hci.plugins.plugin_utils.bootstrap.dialog import Dialog
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.nodes import CLOCKS
from ansible_collections.cairn.hci.plugins.plugin_utils.common.playbook_names import PLAYBOOKS, called_by_name
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import ansible_settings


class ActionModule(Dialog):
    """Ansible can't add an inventory to a run that has begun, so this is a run of its own, as people would start it."""

    _supports_check_mode = False
    _VALID_ARGS = frozenset(("inventory", "passphrase_file"))

    def hold(self, options: Object) -> Object:
        """Raise ResourceError if the run fails."""
        site = "cairn.hci.site" if called_by_name() else str(PLAYBOOKS / "site.yml")
        command = [sys.executable, "-m", "ansible", "playbook", site, "-i", options["inventory"]]
        # The run installs chrony before the clocks matter.
        command += [f"--vault-password-file={options['passphrase_file']}"]
        command += ["-e", json.dumps({"preflight_max_clock_skew": CLOCKS}), *["-v"] * Display().verbosity]
        pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        colors = {"ANSIBLE_FORCE_COLOR": "true"} if ANSIBLE_COLOR else {}
        environment = {"PYTHONUNBUFFERED": "1", **colors, **ansible_settings.environment()}
        with start(*command, environment=environment, **pipes) as process:
            for line in process.stdout or ():
                Display().display(line)
        if process.returncode:
            raise ResourceError("The installation has stopped, for the reason above. Fix that, and run this again.")
        return {}
