# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The hosts of a play, from what a check has decided."""

from __future__ import annotations

DOCUMENTATION = """
name: decided
short_description: Return what a check of a playbook has decided
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - A step of the playbooks, which may change in any release. The keyword C(hosts) can't read the variables of a host,
    so this finds a result of M(cairn.hci.verb) on the nodes.
options:
  _terms:
    description:
      - One registered result and its key, such as V(_asked.speaker).
      - V(starting) returns the hosts for C(playbooks/steps/read.yml). After its first time, there are only any if its
        checks would refuse, so that it costs no further task. In a job of AWX, it first reads the files that
        M(cairn.hci.awx_job) has chosen.
      - V(awx) returns the hosts for that module.
      - V(started) returns the hosts of the group C(vms) that the role vm has changed, and that run.
    type: list
    elements: str
    required: true
"""

EXAMPLES = """
- name: Drain the node
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  tasks: []
"""

RETURN = """
_raw:
  description: The value as a list; empty if nothing is decided.
  type: list
  elements: raw
"""

from typing import Any

from ansible.plugins.lookup import LookupBase

from ..plugin_utils.bootstrap import awx_job
from ..plugin_utils.verbs.context import run_of
from ..plugin_utils.verbs.run import Run
from ..plugin_utils.verbs.start import reporters, start


def registered(run: Run, name: str, key: str) -> Any:
    """Return a value from the first node that has it. There are no hostvars before the first play has run."""
    results = (run.result_of(node, name) for node in run.group("nodes") if "hostvars" in run.variables)
    return next((result[key] for result in results if key in result), None)


def started(run: Run) -> list[str]:
    """Return the VMs that may be booting."""
    results = (("_vm_cluster", "vm"), ("_vm_domains", "domain"))
    found = {
        vm["name"]
        for node in run.group("nodes")
        for name, kind in results
        for vm in run.result_of(node, name).get("objects", {}).get(kind, ())
        if vm["changed"] and vm.get("power") == "running"
    }
    return [name for name in run.group("vms") if name in found]


class LookupModule(LookupBase):
    """Ansible's entry point."""

    def run(self, terms: list[str], variables: Any = None, **kwargs: Any) -> list[Any]:
        """Return the values."""
        (term,), run = terms, Run(variables)
        if term == "awx":
            return awx_job.servers_to_ask(variables)
        if term == "started":
            return started(run) if "hostvars" in variables else []
        if term != "starting":
            value = registered(run, *term.split(".")) or []
            return [value] if isinstance(value, str) else list(value)
        if groups := awx_job.read_files(variables.get("hostvars")):
            return reporters(Run({**variables, "groups": groups}))
        if registered(run, "_started", "refusing") is None:
            return reporters(run)
        return list(start(run_of(variables, self._templar))["refusing"])
