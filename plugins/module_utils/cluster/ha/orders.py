# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Orders about highly available VMs that take no claim, and wait for nothing.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

from collections.abc import Set
from contextlib import suppress

from ...base.resource import ResourceError
from ..pacemaker import cli
from ..pacemaker.cib import resource_id
from ..pacemaker.cib_power import switch
from ..pacemaker.cib_vms import renamed_cib


def want(vm: str, *, running: bool) -> None:
    """Tell the cluster whether to run a VM."""
    cli.amend(lambda cib: switch(cib, {vm: not running}))


def rename_vm(old: str, new: str) -> None:
    """Give a VM that is off another name, with all rules that refer to it."""
    cib = cli.query()
    cli.patch(cib, renamed_cib(cib, old, new))


def retry_start(vm: str) -> None:
    """Have Pacemaker forget that a VM has failed to start. It would only try again after ten minutes."""
    with suppress(ResourceError):
        cli.ask_pacemaker("crm_resource", "--cleanup", "--resource", resource_id(vm), "--operation", "start")


def allow_starts(vms: Set[str], node: str) -> set[str]:
    """Have Pacemaker forget that VMs have failed to start on a node. Return those on which it is still working there.

    Otherwise, a VM whose second node boots a few minutes late would stay off until its failures expire.
    """
    shown = cli.monitor()
    failed = {one.get("op_key") for one in shown.iterfind(f"failures/failure[@node='{node}']")}
    resources, later = cli.resources(shown), set()
    for vm in sorted(vms):
        name = resource_id(vm)
        if name not in resources or node not in resources[name]["nodes"]:
            if f"{name}_start_0" in failed:
                cli.ask_pacemaker("crm_resource", "--cleanup", "--resource", name, "--node", node, "--operation=start")
        elif resources[name]["pending"] or resources[name]["failed"]:
            later.add(vm)
    return later
