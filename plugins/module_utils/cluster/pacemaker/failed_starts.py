# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let Pacemaker forget failures that no longer say anything.

After two of them, it avoids a node for ten minutes, even if their cause is gone and no other node is left.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress
from xml.etree import ElementTree as ET

from ...base.resource import ResourceError
from . import cli, moves, progress, underway
from .cib import resource_id, vm_of
from .cib_migrations import PENDING


def off_after_failures(cib: ET.Element, shown: ET.Element, before: float) -> set[str]:
    """Return the VMs that are off, and have failed on some node before a time. Pure."""
    failed = {vm for vm, one in progress.failed(cib, 0) if float(one.get("last-rc-change") or 0) < before}
    vms = moves.vms(cli.resources(shown))
    return {vm for vm in failed & vms.keys() if progress.place_of(vms[vm]) == "stopped"}


def try_again(vms: Iterable[str]) -> None:
    """Let all nodes try to start VMs again."""
    for vm in sorted(vms):
        with suppress(ResourceError):
            cli.ask_pacemaker("crm_resource", "--cleanup", "--resource", resource_id(vm))


def forget_outdated(node: str) -> None:
    """Let VMs fail over to a node again that could not start them, if they run on another one by now."""
    failed = f"lrm_rsc_op[@operation='start' and @rc-code!='0' and @rc-code!='{PENDING}']"
    path = f"/cib/status/node_state[@uname='{node}']/lrm/*/lrm_resource[{failed}]"
    if not (answer := cli.ask_pacemaker("cibadmin", "--query", "--xpath", path, expected=(0, underway.NO_SUCH))):
        return
    resources = cli.resources(cli.monitor())
    for name in filter(vm_of, (one.get("id", "") for one in ET.fromstring(answer).iter("lrm_resource"))):
        if (vm := resources.get(name)) and progress.place_of(vm) not in (None, "stopped", node):
            cli.ask_pacemaker("crm_resource", "--cleanup", "--resource", name, "--node", node, "--operation=start")
