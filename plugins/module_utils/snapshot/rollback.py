# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Roll VMs back to a snapshot, in steps that survive an interruption.

The first disk has a note of what is under way. While the disks are rolled back, their images have other names: whatever
tries to start the VM, on any node, finds no disk. Running it again goes on where it stopped.

Private to the collection.
"""

from __future__ import annotations

import json
from contextlib import closing

from ansible_collections.cairn.hci.plugins.module_utils.libvirt.connection import explained
from ansible_collections.cairn.hci.plugins.module_utils.libvirt.power import Guest
from ansible_collections.cairn.hci.plugins.module_utils.operations.claims import confirm, held_since
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.power import PoweredVms
from ansible_collections.cairn.hci.plugins.module_utils.pools.names import HELD, ROLLED_BACK, split
from ansible_collections.cairn.hci.plugins.module_utils.pools.storage import Storage
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, ResourceError, converge
from ansible_collections.cairn.hci.plugins.module_utils.snapshot.find import FoundVm, VmFinder
from ansible_collections.cairn.hci.plugins.module_utils.snapshot.records import find_image, refuse_unfinished
from ansible_collections.cairn.hci.plugins.module_utils.snapshot.take import take, utc_time

# The note: the snapshot `to` which the disks go, and the `power` that the VM had.
NOTE = "cairn.rollback"


def interrupted_rollback(storage: Storage, path: str) -> Object | None:
    """Return the note of an interrupted rollback on a VM's first disk."""
    actual = find_image(storage, path)
    if actual is None:
        return None
    with storage.volume(actual, read_only=True) as image:
        text = image.note(NOTE)
    return None if text is None else dict(json.loads(text))


def put_note(storage: Storage, path: str, note: Object | None) -> None:
    """Write or remove the note."""
    with storage.volume(find_image(storage, path) or path) as image:
        if note is not None:
            image.set_note(NOTE, json.dumps(note))
        else:
            image.remove_note(NOTE)


def hold_images(storage: Storage, paths: list[str]) -> None:
    """Rename images so that nothing can start their VM. Raise ResourceError if one is in use."""
    refuse_unfinished(storage, paths)
    for path in paths:
        if find_image(storage, path) == path:
            with storage.volume(path, read_only=True) as image:
                users = ", ".join(image.users())
            if users:
                raise ResourceError(f"Image {path} is still in use by {users}; stop that, then run this again.")
    for path in paths:
        if find_image(storage, path) == path:
            rename_image(storage, path, path + HELD)


def let_start(storage: Storage, paths: list[str]) -> None:
    """Give images their names back."""
    for path in paths:
        if find_image(storage, path) == path + HELD:
            rename_image(storage, path + HELD, path)


def rename_image(storage: Storage, before: str, after: str) -> None:
    """Rename an image within its pool."""
    pool, name = split(before)
    storage[pool].rename(name, split(after)[1])


def return_image(storage: Storage, path: str, snapshot: str) -> None:
    """Roll an image back."""
    with storage.volume(path) as image:
        image.set_note(ROLLED_BACK, utc_time())
        image.roll_back(snapshot)


def turn(params: Object, powers: dict[str, str]) -> None:
    """Start or stop claimed VMs, through Pacemaker if it manages them. What was switched off meanwhile stays off."""
    if powers:
        with closing(PoweredVms(params | {"step_since": min(map(held_since, powers))})) as vms:
            converge(vms, [{"name": name, "power": power} for name, power in powers.items()], check_mode=False)


def power_of(vm: FoundVm | None) -> str:
    """Return the power that a VM should get back."""
    if vm is None or vm.node is None:
        return "stopped"
    with explained(f"domain {vm.name}"):
        return "running" if vm.domain is None or Guest(vm.domain).is_kept_still() else Guest(vm.domain).power()


class Rollback:
    """Rolls VMs back; `snapshots` are their records."""

    def __init__(self, finder: VmFinder, params: Object, snapshots: list[Object]) -> None:
        """Take the options of the module."""
        self.finder = finder
        self.storage = finder.storage
        self.params = params
        self.snapshots = {one["vm"]: one for one in snapshots}

    def run(self) -> None:
        """Stop all VMs at once, roll back one after the other, and start those that ran."""
        powers = self.begin()
        errors = []
        try:
            turn(self.params, dict.fromkeys(powers, "stopped"))
            for name, snapshot in self.snapshots.items():
                try:
                    self.roll_back(name, snapshot)
                except ResourceError as error:
                    errors.append(str(error))
        finally:
            self.end(powers)
        if errors:
            raise ResourceError("\n".join(errors))

    def begin(self) -> dict[str, str]:
        """Note the power of each VM and return it. After an interruption, it is that from before the first attempt."""
        powers = {}
        found = self.finder.find(self.snapshots)
        for name, snapshot in self.snapshots.items():
            first, power = snapshot["disks"][0], power_of(found.get(name))
            if power == "stopped":
                power = (interrupted_rollback(self.storage, first) or {}).get("power", power)
            confirm(name)
            put_note(self.storage, first, {"to": snapshot["name"], "power": power})
            powers[name] = power
        return powers

    def end(self, powers: dict[str, str]) -> None:
        """Start the VMs that ran, except those whose disks are not whole."""
        whole = {name: self.snapshots[name]["disks"] for name in powers if self.is_whole(name)}
        turn(self.params, {name: powers[name] for name in whole if powers[name] != "stopped"})
        for disks in whole.values():
            put_note(self.storage, disks[0], None)

    def is_whole(self, name: str) -> bool:
        """Whether all disks have their names, so that the VM can start."""
        return all(find_image(self.storage, path) == path for path in self.snapshots[name]["disks"])

    def roll_back(self, name: str, snapshot: Object) -> None:
        """Save the present state of the disks, unless they are half rolled back; then roll them back."""
        paths = snapshot["disks"]
        if self.is_whole(name):
            saved = f"rollback-{utc_time()[:19].replace('T', '-').replace(':', '')}"
            reason = f"Before the rollback to {snapshot['name']}"
            vm = self.finder.get(name).including(paths)
            take(self.finder, vm, saved, kind="rollback", by=self.params["by"] or "", reason=reason)
        confirm(name)
        hold_images(self.storage, paths)
        for path in paths:
            confirm(name)
            return_image(self.storage, path + HELD, snapshot["name"])
        let_start(self.storage, paths)
