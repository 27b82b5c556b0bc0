# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Roll VMs back to a snapshot, in steps that survive an interruption.

While the disks are rolled back, the VM's note refuses all but another rollback or a restore. They have other names
meanwhile, because libvirt's autostart and virsh don't read that note.

Private to the collection.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace

from ...base.command import wait
from ...base.resource import Object, ResourceError
from ...cluster.ha.power import PowerOptions, set_power
from ...cluster.operations import stamps, work
from ...cluster.operations.claims import confirm, held_since
from ...cluster.volumes import resuming
from ...engines.libvirt.connection import explained
from ...engines.libvirt.power import Guest
from ...engines.libvirt.spec import SHUTDOWN_TIMEOUT
from ...engines.pools.names import HELD, ROLLED_BACK, split
from ...engines.pools.storage import Storage
from .find import OWN, FoundVm, VmFinder
from .memory import discard_files
from .records import find_image, refuse_unfinished
from .take import take, utc_time

# After a guest runs, its node has so long to note that it has its memory.
REPORT_SECONDS = 10


def refuse_used(storage: Storage, paths: list[str]) -> None:
    """Raise ResourceError unless images can get other names."""
    refuse_unfinished(storage, paths)
    for path in paths:
        if find_image(storage, path) == path:
            with storage.volume(path, read_only=True) as image:
                users = ", ".join(image.users())
            if users:
                raise ResourceError(f"Image {path} is still in use by {users}; stop that, then run this again.")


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


def turn(params: Object, powers: dict[str, str], since: float = 0) -> None:
    """Start or stop claimed VMs, highly available or not.

    What was switched off `since` a time stays off; by default, since they were claimed.
    """
    if powers:
        options = {key: params[key] for key in ("nodes", "storage_vms", "shutdown_timeout", "uri")}
        since = since or min(map(held_since, powers))
        set_power(powers, PowerOptions(**options, by=params.get("by"), step_since=since))


def power_of(vm: FoundVm | None) -> str:
    """Return the power that a VM should get back."""
    if vm is None or vm.node is None:
        return "stopped"
    with explained(f"domain {vm.name}"):
        return "running" if vm.domain is None or Guest(vm.domain).is_kept_still() else Guest(vm.domain).power()


def settle(finder: VmFinder, note: work.Note) -> None:
    """Give a VM its power back whose disks are whole: nothing was done to them yet, or all."""
    params = {"uri": OWN, "nodes": sorted(finder.nodes), "storage_vms": [], "shutdown_timeout": SHUTDOWN_TIMEOUT}
    if note.details["power"] != "stopped":
        # The note stays while the cluster, or the node of a bound VM, doesn't answer.
        finder.get(note.vm)
        # A start that fails is named as such, and the note must not hold back its remedy.
        with suppress(ResourceError):
            turn(params, {note.vm: note.details["power"]}, note.since)
    if resuming.LOST in note.details and work.reread(finder.store, note).details[resuming.LOST]:
        discard_files(finder, note.vm)


class Rollback:
    """Rolls VMs back; `snapshots` are their records."""

    def __init__(self, finder: VmFinder, params: Object, snapshots: list[Object]) -> None:
        """Take the options of the module."""
        self.finder = finder
        self.storage = finder.storage
        self.params = params
        self.snapshots = {one["vm"]: one for one in snapshots}
        self.notes: dict[str, work.Note] = {}

    def run(self) -> None:
        """Stop all VMs at once, roll back one after the other, and start those that ran."""
        self.begin()
        errors = []
        try:
            turn(self.params, dict.fromkeys(self.notes, "stopped"))
            for name, snapshot in self.snapshots.items():
                try:
                    self.roll_back(name, snapshot)
                except ResourceError as error:
                    errors.append(str(error))
        finally:
            errors += self.end()
        if errors:
            raise ResourceError("\n".join(errors))

    def begin(self) -> None:
        """Note the power of each VM. After an interruption, it is that from before the first attempt."""
        found = self.finder.find(self.snapshots)
        for name, snapshot in self.snapshots.items():
            details = {"power": power_of(found.get(name)), "volumes": snapshot["disks"]}
            self.notes[name] = work.Note(name, work.Job.ROLLBACK, work.Hold.OPERATIONS, details)
            if earlier := work.find(self.finder.store, name, work.Job.ROLLBACK):
                if left := set(earlier.details["volumes"]) - set(snapshot["disks"]):
                    raise ResourceError(
                        f"{name} can't be rolled back to {snapshot['name']}, which lacks {min(left)}: an interrupted "
                        "rollback has begun to change that disk; repeat that rollback first."
                    )
                details["power"] = earlier.details["power"]
                self.notes[name] = replace(self.notes[name], hold=earlier.hold)
            confirm(name)
        work.begin(self.finder.store, *self.notes.values())

    def end(self) -> list[str]:
        """Start the VMs that ran, except those whose disks are not whole. Return which didn't get their memory."""
        whole = [note for note in self.notes.values() if not note.needs_person]
        with_memory = [note for note in whole if resuming.LOST in note.details]
        try:
            for note in with_memory:
                self.resume_bound(note.vm)
            turn(self.params, {one.vm: one.details["power"] for one in whole if one.details["power"] != "stopped"})
            return list(filter(None, map(self.lost_memory, with_memory)))
        finally:
            for note in with_memory:
                discard_files(self.finder, note.vm)
            work.end(self.finder.store, *whole)

    def resume_bound(self, name: str) -> None:
        """Start a VM of one node from its memory. `settle` never does: libvirt's autostart may have booted it since."""
        is_off = stamps.switched_off(self.finder.store, stamps.Wish(as_of=held_since(name)), [name])
        if not (is_off or (vm := self.finder.get(name)).managed or vm.node):
            for node in list(self.finder.definitions(name))[:1]:
                resuming.resume(self.finder.connection(node), name)

    def lost_memory(self, note: work.Note) -> str:
        """Return a sentence if a VM has not gone on from its memory."""

        def why() -> str:
            return str(work.reread(self.finder.store, note).details[resuming.LOST])

        wait(lambda: why() != resuming.UNDER_WAY, REPORT_SECONDS)
        reason = why().removesuffix(".")
        return (
            f"The disks of {note.vm} are rolled back, but it has not got its memory back: {reason}." if reason else ""
        )

    def roll_back(self, name: str, snapshot: Object) -> None:
        """Save the present state of the disks, unless they are half rolled back; then roll them back."""
        paths, store = snapshot["disks"], self.finder.store
        if all(map(self.storage.exists, paths)):
            saved = f"rollback-{utc_time()[:19].replace('T', '-').replace(':', '')}"
            reason = f"Before the rollback to {snapshot['name']}"
            vm = self.finder.get(name).including(paths)
            take(self.finder, vm, saved, kind="rollback", by=self.params["by"] or "", reason=reason)
        confirm(name)
        refuse_used(self.storage, paths)
        self.notes[name] = work.advance(store, self.notes[name], work.Hold.UNTIL_REPEATED)
        for path in filter(self.storage.exists, paths):
            rename_image(self.storage, path, path + HELD)
        for path in paths:
            confirm(name)
            return_image(self.storage, path + HELD, snapshot["name"])
        let_start(self.storage, paths)
        more: Object = {}
        if snapshot.get("memory"):
            # The memory only waits as long as the note, so a VM that was off starts, too.
            is_paused = self.notes[name].details["power"] == "paused"
            more = resuming.waiting(snapshot) | {"power": "paused" if is_paused else "running"}
        self.notes[name] = work.advance(store, self.notes[name], work.Hold.OPERATIONS, **more)
