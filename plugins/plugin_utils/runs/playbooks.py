# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run one of our playbooks from within a run. Ansible can't add an inventory to a run that has begun.

Private to the collection.
"""

from __future__ import annotations

import subprocess
import sys

from ansible.utils.color import ANSIBLE_COLOR
from ansible.utils.display import Display

from ...module_utils.base.command import start
from ..common.playbook_names import PLAYBOOKS, called_by_name
from . import ansible_settings


def play(name: str, *words: str) -> bool:
    """Run a playbook such as `vm/send` as people would, and show its output. Return whether it has succeeded."""
    playbook = f"cairn.hci.{name.replace('/', '.')}" if called_by_name() else str(PLAYBOOKS / f"{name}.yml")
    command = [sys.executable, "-m", "ansible", "playbook", playbook, *words, *["-v"] * Display().verbosity]
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    colors = {"ANSIBLE_FORCE_COLOR": "true"} if ANSIBLE_COLOR else {}
    environment = {"PYTHONUNBUFFERED": "1", **colors, **ansible_settings.environment()}
    with start(*command, environment=environment, **pipes) as process:
        for line in process.stdout or ():
            Display().display(line)
    return not process.returncode
