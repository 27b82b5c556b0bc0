# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The program `cairn-backup snapshots`: take and remove the snapshots of `vm_snapshots`.

It runs on every node. Each begins with the VMs that run there, and claims see to it that nothing is done twice.

Private to the collection.
"""

from __future__ import annotations

import traceback
from datetime import datetime

from ...base.command import say
from ...base.resource import Object, ResourceError
from ...cluster.operations.claims import Busy, claim
from ...cluster.operations.conflicts import Operation
from ...engines.pools.storage import Storage
from ..snapshot.find import FoundVm, VmFinder
from ..snapshot.records import list_snapshots
from ..snapshot.schedule import rules_due, surplus
from ..snapshot.still import release_forgotten
from ..snapshot.take import is_held_by_backup, remove_snapshots, take
from .settings import read_settings

CONNECTION: Object = {"conf": "/etc/ceph/ceph.conf", "client": "client.libvirt", "timeout": 30}
BY = "vm_snapshots"


def keep_schedule(finder: VmFinder, vm: str, keep: dict[str, int]) -> None:
    """Take the snapshot that is due for a VM, and then remove those that are too many. Raise Busy if it is claimed."""
    storage = finder.storage
    with claim({vm: Operation.SNAPSHOT}, by=BY, seconds=0):
        there = list_snapshots(storage, [vm]).get(vm, [])
        now = datetime.now().astimezone()
        if rules := rules_due(keep, there, now):
            if (found := finder.find([vm]).get(vm)) is None:
                return
            name = f"{rules[-1]}-{now:%Y-%m-%d-%H%M%S}"
            if any(one["name"] == name for one in there):
                name += f"{now:%z}"  # An hour comes twice when summer time ends.
            one = take(finder, found, name, kind=rules[-1], by=BY, rules=" ".join(rules))
            say(f"{vm}: {name}" + (f" (not frozen: {one['why']})" if one["why"] else ""))
            there.append(one)
        # One by one, because one that has clones stays.
        for name in surplus(keep, there):
            try:
                remove_snapshots(storage, vm, [name], finder)
            except ResourceError as error:
                say(f"{vm}: {name} stays: {error}")


def is_ready(finder: VmFinder, vm: FoundVm) -> bool:
    """Whether this node has the disks of a VM. Raise Busy instead of ending a backup, which might then never finish."""
    if is_held_by_backup(finder.storage, vm):
        raise Busy(f"{vm.name} is being backed up.", f"the backup of {vm.name}")
    return finder.is_here(vm)


def describe_failure(vm: str, error: Exception) -> str:
    """Return why a VM's schedule was not kept. The journal gets the traceback of what nobody has foreseen."""
    if isinstance(error, ResourceError):
        return f"{vm}: {error}"
    traceback.print_exception(error)
    return f"{vm}: unexpected error: {error!r}"


def find_due(finder: VmFinder, rules: dict[str, dict[str, int]], failures: list[str]) -> list[FoundVm]:
    """Return the VMs that have a snapshot too few or too many. Those that can't be read are added to `failures`."""
    try:
        there = list_snapshots(finder.storage, rules)
        now = datetime.now().astimezone()
        busy = [
            name
            for name, keep in rules.items()
            if rules_due(keep, there.get(name, []), now) or surplus(keep, there.get(name, []))
        ]
        return list(finder.find(busy).values()) if busy else []
    except Exception as error:
        if len(rules) <= 1:
            failures.append(describe_failure(next(iter(rules), "vm_snapshots"), error))
            return []
    # Each question reads the whole pool, so the VM at fault is searched by halves.
    items, half = list(rules.items()), len(rules) // 2
    return find_due(finder, dict(items[:half]), failures) + find_due(finder, dict(items[half:]), failures)


def main(_arguments: list[str]) -> int:
    """Do what is due, and return the exit status. The failure of one VM doesn't concern the others."""
    settings = read_settings()
    rules = {name: vm["snapshots"] for name, vm in settings.vms.items() if vm.get("snapshots")}
    failures: list[str] = []
    with Storage(CONNECTION) as storage, VmFinder(storage, settings.pool) as finder:
        for name in release_forgotten(finder.connection(finder.own)):
            say(f"{name}: its disks had been kept still by a node that was lost")
        for vm in sorted(find_due(finder, rules, failures), key=lambda vm: vm.node != finder.own):
            try:
                if finder.storage.capabilities and not is_ready(finder, vm):
                    continue
                keep_schedule(finder, vm.name, rules[vm.name])
            except Busy as busy:
                say(f"{vm.name}: postponed; it waits for {busy.reason}")
            except Exception as error:
                failures.append(describe_failure(vm.name, error))
    for failure in failures:
        say(failure, problem=True)
    return 1 if failures else 0
