# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Orders about highly available VMs that take no claim, and wait for nothing.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

import time
from collections.abc import Collection, Mapping
from contextlib import suppress

from ...base.resource import Object, ResourceError
from . import rules, stored
from .members import read_members
from .settling import settle
from .table import Table


def switch(running: Mapping[str, bool]) -> None:
    """Tell the cluster whether to run VMs. Those that should run get their nodes in the same write."""
    members = read_members() if any(running.values()) else None

    def change(table: Table) -> None:
        for name in running.keys() & table.vms.keys():
            rules.want(table, name, running=running[name])
        if members:
            settle(table, members, time.time())

    stored.order(change)


def want(vm: str, *, running: bool) -> None:
    """The same for one VM."""
    switch({vm: running})


def rename_vm(old: str, new: str) -> None:
    """Give a VM that is off another name, also where others start after it."""

    def change(table: Table) -> None:
        if old not in table.vms:
            return
        if table.vms[old].node:
            raise ResourceError(f"{old} has been started meanwhile; shut it down, and rename it again.")
        table.vms[new] = table.vms.pop(old)
        for name, terms in [(name, vm.terms) for name, vm in table.vms.items() if old in vm.terms.start_after]:
            before = tuple(sorted(new if one == old else one for one in terms.start_after))
            table.set(name, terms=terms._replace(start_after=before))

    stored.order(change)


def retry_starts(vms: Collection[str] | None = None, node: str = "") -> None:
    """Forget that some or all VMs have failed, on one node or on all. Otherwise, that takes ten minutes."""
    with suppress(ResourceError):
        stored.order(lambda table: rules.forgive(table, list(table.vms) if vms is None else vms, node))


def stop_all(params: Object, check_mode: bool) -> Object:
    """Return the result of the step vms_stopped."""

    def change(table: Table) -> None:
        table.stopped = params["stopped"]

    with stored.opened() as store:
        differs = stored.read(store).stopped != params["stopped"]
        if differs and not check_mode:
            stored.order(change)
    return {"changed": differs}
