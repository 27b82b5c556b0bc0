# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a snapshot with memory has in addition: its refusals, and the saving while the VM is paused.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from typing import Any
from xml.etree import ElementTree as ET

from ...base.resource import Object, ResourceError
from ...base.units import MIB
from ...cluster.volumes import memory
from ...engines.libvirt import saved
from ...engines.libvirt.connection import binding, explained
from ...engines.libvirt.power import Guest
from ...engines.libvirt.release import RESUME, read_note
from ...engines.pools.names import DEFINITION, MEMORY, split
from ...engines.pools.pool import UNREACHABLE, Pool
from ...engines.pools.storage import Storage
from .find import FoundVm, VmFinder, disks_in
from .records import find_image

# A save that is slower than this, in bytes a second, hangs.
SLOWEST = 10 * MIB
# What a guest's file has beside its memory: that of its screen, its firmware and its devices.
DEVICE_BYTES = 64 * MIB


def bytes_of(vm: FoundVm) -> int:
    """Return how large the saved memory of a running VM can get."""
    with explained(f"domain {vm.name}"):
        return int(vm.domain.info()[1]) * 1024 + DEVICE_BYTES


def why_not_saved(vm: FoundVm) -> str:
    """Return why the memory of a VM that isn't off can't be saved; empty if it can."""
    if vm.domain is None:
        return f"libvirt on {vm.node} does not answer; try again later"
    with explained(f"domain {vm.name}"):
        live = vm.domain.XMLDesc()
        # After a save, only a resume gives QEMU its disks back.
        if Guest(vm.domain).state() != binding().VIR_DOMAIN_RUNNING and not Guest(vm.domain).is_kept_still():
            return "it is paused or asleep; resume it"
    if ET.fromstring(live).find("devices/hostdev") is not None:
        return "it has a PCI or USB device of its node; leave memory out"
    if set(disks_in(live)[0]) != set(disks_in(vm.text)[0]):
        return "it gets other disks at its next start; restart it"
    is_taken = any(path.endswith(f".{MEMORY}") for path in vm.images)
    return f"it has a disk with the name {MEMORY}; leave memory out" if is_taken else ""


def check_saving(storage: Storage, vm: FoundVm) -> None:
    """Raise ResourceError if the memory of a VM that isn't off can't be saved."""
    if reason := why_not_saved(vm):
        raise ResourceError(f"The memory of {vm.name} can't be saved, because {reason}.")
    storage[split(vm.images[0])[0]].refuse_overfill(bytes_of(vm), f"The memory of {vm.name}")


@dataclass(frozen=True)
class Saving:
    """The memory of one VM on its way to the pool of its first disk. It may be paused for `seconds`."""

    vm: FoundVm
    pool: Pool
    file: saved.SavedMemory
    seconds: int

    def save(self) -> None:
        """Write it to the file, after the disks' snapshots and in their pause."""
        with explained(f"domain {self.vm.name}"):
            if RESUME not in read_note(self.vm.domain):
                raise ResourceError(f"{self.vm.name} is not paused for its snapshot; see its state, and try again.")
            self.file.save(self.vm.domain)

    def keep(self, snapshot: str) -> Object:
        """Copy the file to the pool, while the VM goes on. Return what the record says about it."""
        with explained(f"The memory of {self.vm.name}"):
            return memory.keep(self.pool, self.vm.name, snapshot, self.file)


@contextmanager
def saving(finder: VmFinder, vm: FoundVm) -> Iterator[Saving]:
    """Have room for the memory of a VM on its node."""
    check_saving(finder.storage, vm)
    size, pool = bytes_of(vm), finder.storage[split(vm.images[0])[0]]
    with explained(f"domain {vm.name}"), saved.saved_memory(finder.connection(vm.node or ""), vm.name, size) as file:
        yield Saving(vm, pool, file, size // SLOWEST)


def refuse_paused(vm: str, guest: Any) -> None:
    """Raise ResourceError if a guest may still be paused for a save. QEMU would crash if it had to change a disk."""
    with explained(f"domain {vm}"):
        if guest not in (None, UNREACHABLE) and Guest(guest).power() == "paused":
            raise ResourceError(f"{vm} is still paused after its memory was saved; resume it.")


def discard_files(finder: VmFinder, vm: str) -> None:
    """Delete what an interrupted save or start has left on the nodes that answer."""
    for node in sorted(finder.nodes):
        with suppress(ResourceError, binding().libvirtError):
            saved.discard(finder.connection(node), vm)


def machine_in(definition: str) -> str:
    """Return a definition without what only describes the VM. Pure."""
    root = ET.fromstring(definition)
    root[:] = [one for one in root if one.tag not in ("metadata", "title", "description")]
    return ET.canonicalize(ET.tostring(root, "unicode"), strip_text=True)


def check_resuming(storage: Storage, vm: FoundVm, snapshot: Object) -> None:
    """Raise ResourceError unless a VM can go on from the memory of its snapshot, which has the old hardware."""
    name, first = snapshot["name"], snapshot["disks"][0]
    with storage.volume(find_image(storage, first) or first, read_only=True) as volume:
        then = volume.note(DEFINITION + name)
    if not memory.is_kept(storage, vm.name, name, snapshot["memory"]):
        reason = (
            f"{snapshot['memory']['pool']}/{vm.name}.{MEMORY} doesn't have that any more; restore it from the trash"
        )
    elif then is None or machine_in(then) != machine_in(vm.text):
        reason = "its name, hardware or networks have changed since; take that change back"
    else:
        return
    raise ResourceError(
        f"{vm.name} can't go on from the memory of {name}, because {reason}, or set with_memory (in the module, "
        "memory) to false to roll back only the disks."
    )
