"""The orders of a list of VMs, in the console and in the command. Pure."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any

from cairn.models import Vm, VmState
from cairn.words import natural

OFF = {VmState.STOPPED, VmState.PAUSED}
WELL = {*OFF, VmState.RUNNING, VmState.STARTING, VmState.STOPPING, VmState.MIGRATING}
# What a list can be sorted by, with a minus in front for the reverse.
KEYS: dict[str, Callable[[Vm], Any]] = {
    "name": lambda vm: natural(vm.name),
    "state": lambda vm: (vm.state in WELL, vm.state in OFF, vm.state),
    "node": lambda vm: (not vm.node, natural(vm.node)),
    "cpu": lambda vm: (vm.cpu or 0) * vm.vcpus,
    "memory": lambda vm: (vm.memory_used or 0, vm.memory),
    "disks": lambda vm: sum((disk.read or 0) + (disk.written or 0) for disk in vm.disks),
    "network": lambda vm: sum((nic.received or 0) + (nic.sent or 0) for nic in vm.nics),
    "address": lambda vm: (not vm.address, natural(vm.address)),
}


def ordered(vms: Iterable[Vm], sort: str = "name") -> list[Vm]:
    """Return VMs in the order of one of the keys. Those that are equal in it stay in the order of their names."""
    key = KEYS.get(sort.removeprefix("-"), KEYS["name"])
    return sorted(sorted(vms, key=KEYS["name"]), key=key, reverse=sort.startswith("-"))
