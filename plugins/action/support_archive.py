# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write the archive for a bug report, from what playbooks/support.yml has left in the hosts' variables."""

from __future__ import annotations

import shlex
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError
from ansible.plugins.action import ActionBase

from ..module_utils.base.resource import Object
from ..module_utils.verbs.support.masking import Mask
from ..plugin_utils.common.specs import schema
from ..plugin_utils.internals.inventory import manager_of
from ..plugin_utils.read import inventory_sources
from ..plugin_utils.read.host_variables import HostVariables, plain
from ..plugin_utils.support import controller
from ..plugin_utils.support.report import WARNING, Report
from ..plugin_utils.support.variables import Variables


def left(hostvars: Mapping[str, Any], host: str, name: str) -> Any:
    """Return what a task has left in a variable of a host; None if it hasn't."""
    try:
        return plain(HostVariables(hostvars, host).written.get(name))
    except AnsibleError:
        return None


def verdict(hostvars: Mapping[str, Any], nodes: list[str]) -> list[str]:
    """Return preflight's plan, or why it has refused."""
    results = (left(hostvars, node, "_preflight_planned") for node in nodes)
    found: Object = next(filter(None, results), {})
    return list(found.get("plan") or found.get("msg", "").splitlines())


def with_inventory(hostvars: Mapping[str, Any], groups: Object, variables: Variables) -> Report:
    """Begin a report with the inventory, whose secrets it hides from then on."""
    ours = {name: groups[name] for name in inventory_sources.GROUPS if name in groups}
    hosts = {host: variables.of(host) for members in ours.values() for host in members}
    report = Report(Mask(variables.secrets))
    report.add_data("inventory.yml", {"groups": groups, "hosts": hosts})
    source = manager_of(hostvars)
    for sentence in inventory_sources.unread(source) if source else []:
        report.lacks(f"a part of the inventory, whose secrets are only hidden by their shape: {sentence}")
    for what, names in variables.gaps.items():
        report.lacks(what, *names)
    return report


def way_to(path: Path, hostvars: Mapping[str, Any], groups: Object) -> str:
    """Say where the archive is. Users of the console are on another machine."""
    for host in groups.get("manager", []):
        if left(hostvars, host, "_manager_is_here"):
            address = str(hostvars[host].get("ansible_host", host))
            source = shlex.quote(f"root@{f'[{address}]' if ':' in address else address}:{path}")
            return f"The archive is on the manager. Fetch it with: scp -p {source} ."
    return f"The archive is {path}"


class ActionModule(ActionBase):
    """Runs once, on the controller."""

    BYPASS_HOST_LOOP = True
    _requires_connection = False
    # `machines` should be in the archive, and have support_found. `status` has the lines of status.yml.
    _VALID_ARGS = frozenset(("folder", "machines", "status"))

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return the path, and lines for people."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        hostvars, groups = (task_vars or {})["hostvars"], plain((task_vars or {})["groups"])
        folder, report = Path(self._task.args["folder"]).expanduser().absolute(), self.report(hostvars, groups)
        if self._task.check_mode:
            return result | {"changed": True, "lines": [*report.missing(), f"The archive would be in {folder}."]}
        about = (
            f"A bug report for cairn.hci {controller.own_version()}, of {time.strftime('%F %T', time.gmtime())} UTC."
        )
        try:
            path = report.write(folder, about)
        except OSError as error:
            text = (
                f"The archive can't be written to {folder} ({error.strerror}); name another folder with -e to=FOLDER."
            )
            return result | {"failed": True, "msg": text}
        lines = [*report.missing(), way_to(path, hostvars, groups), f"Secrets are hidden. {WARNING}"]
        return result | {"changed": True, "path": str(path), "lines": lines}

    def report(self, hostvars: Mapping[str, Any], groups: Object) -> Report:
        """Return all that was collected."""
        report = with_inventory(hostvars, groups, Variables(hostvars, schema(self._loader)))
        nodes = groups.get("nodes", [])
        for name, text in controller.describe().items():
            report.add(f"controller/{name}", text)
        for name, lines in (("status.txt", self._task.args.get("status")), ("preflight.txt", verdict(hostvars, nodes))):
            if lines:
                report.add(name, "".join(f"{line}\n" for line in lines))
            else:
                report.lacks(f"{name}: {'see the output of the run' if nodes else 'the inventory has no nodes'}")
        for host in plain(self._task.args["machines"]):
            login = left(hostvars, host, "support_login") or {}
            answer = left(hostvars, host, "support_found") if "ping" in login else login
            report.add_machine(host, answer, node=host in nodes)
        return report
