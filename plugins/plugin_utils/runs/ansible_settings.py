# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings of Ansible that a clone has in its ansible.cfg, and that an installed collection has to ask for.

Private to the collection.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable
from dataclasses import dataclass

from ansible import constants
from ansible.plugins.loader import connection_loader
from ansible.utils.display import Display

from ..common.playbook_names import called_by_name


@dataclass(frozen=True)
class Setting:
    """A line of ansible.cfg, the variable that stands for it in the environment, and what it is good for."""

    section: str
    key: str
    value: str
    variable: str
    purpose: str
    is_set: Callable[[], bool]


def _chosen(*names: str, **plugin: str) -> Callable[[], bool]:
    """Return the test of whether the user has decided on one of these options, whichever way."""

    def test() -> bool:
        if plugin:
            connection_loader.get("ssh", class_only=True)  # Its options are unknown until it is loaded.
        return any(constants.config.get_config_value_and_origin(name, **plugin)[1] != "default" for name in names)

    return test


SSH = {"plugin_type": "connection", "plugin_name": "ssh"}
ISOLATED = "cairn.hci.isolated_vms"
SETTINGS = (
    Setting(
        "defaults",
        "stdout_callback",
        "cairn.hci.brief",
        "ANSIBLE_STDOUT_CALLBACK",
        "Show only what changes, one problem per line, and call playbooks cairn.hci.NAME.",
        _chosen("DEFAULT_STDOUT_CALLBACK"),
    ),
    Setting("defaults", "forks", "25", "ANSIBLE_FORKS", "Work on 25 nodes at once.", _chosen("DEFAULT_FORKS")),
    Setting(
        "defaults",
        "interpreter_python",
        "auto_silent",
        "ANSIBLE_PYTHON_INTERPRETER",
        "Find Debian's Python without a warning.",
        _chosen("INTERPRETER_PYTHON"),
    ),
    Setting(
        "defaults",
        "inject_facts_as_vars",
        "true",
        "ANSIBLE_INJECT_FACT_VARS",
        "Read the facts of the nodes without warnings; false works, too.",
        _chosen("INJECT_FACTS_AS_VARS"),
    ),
    Setting(
        "defaults",
        "vars_plugins_enabled",
        f"host_group_vars, {ISOLATED}",
        "ANSIBLE_VARS_ENABLED",
        "Reach VMs in isolated networks and address pools.",
        _chosen("VARIABLE_PLUGINS_ENABLED"),
    ),
    Setting(
        "connection",
        "pipelining",
        "true",
        "ANSIBLE_PIPELINING",
        "Run modules without copying them to files first.",
        _chosen("pipelining", **SSH),
    ),
    Setting(
        "ssh_connection",
        "ssh_args",
        "-C -o ControlMaster=auto -o ControlPersist=60s -o ServerAliveInterval=5",
        "ANSIBLE_SSH_ARGS",
        "Notice a node that falls silent after 20 s, instead of waiting for it.",
        _chosen("ssh_args", **SSH),
    ),
)


def missing() -> list[Setting]:
    """Return the settings that the user has left at Ansible's default."""
    return [setting for setting in SETTINGS if not setting.is_set()]


def as_file(settings: Iterable[Setting]) -> str:
    """Return settings as the text of an ansible.cfg."""
    sections: dict[str, list[str]] = {}
    for one in settings:
        sections.setdefault(one.section, []).extend((f"# {one.purpose}", f"{one.key} = {one.value}"))
    return "\n".join(line for name, lines in sections.items() for line in (f"[{name}]", *lines))


def environment() -> dict[str, str]:
    """Return the variables that give a run which we start the missing settings."""
    return {setting.variable: setting.value for setting in missing()}


def advise() -> None:
    """Say which lines ansible.cfg lacks. AWX and the manager bring their own settings and show results themselves."""
    if called_by_name() and (settings := missing()):
        file = constants.CONFIG_FILE or os.path.abspath("ansible.cfg")
        # Ansible would wrap the lines of a warning, and show it later.
        text = f"cairn.hci works best with these settings; add them to {file}:\n\n{as_file(settings)}\n\n"
        Display().display(text, color=constants.config.get_config_value("COLOR_WARN"), stderr=True)
