"""What a change takes of the cluster's room. Two may each fit alone, but not together. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.base.units import parse_size

from cairn.server.inventory.declared import Declared

NODES, STORAGE, ADDRESSES = "nodes", "storage", "addresses"
ALL = {NODES, STORAGE, ADDRESSES}
# With any other value of these, a VM may need more, or need it on other nodes.
NEEDS = {
    "vm_disks": {NODES, STORAGE},  # QEMU takes memory for each.
    "vm_nics": {NODES, ADDRESSES},  # Not each node has each network.
    **{
        f"vm_{name}": {NODES}
        for name in (
            *("node", "nodes", "ha", "priority", "apart", "apart_by", "together", "affinity_strict", "cpu_model"),
            *("hugepages", "pinned_cpus", "numa_nodes", "pci_devices", "usb_devices"),
        )
    },
}
# How the variables begin that say what nodes have for VMs.
SUPPLY = ("libvirt_", "ceph_", "ha_", "base_", "services_", "backup_memory")


def taken(before: Declared, after: Declared, vms: Iterable[str] | None = None) -> set[str]:
    """Return of what there may be less free afterwards. `vms` has all that differ, if that is known."""
    supply = [{name: _supply(values) for name, values in one.nodes.items()} for one in (before, after)]
    if supply[0] != supply[1]:
        return set(ALL)
    names = after.vms if vms is None else [name for name in vms if name in after.vms]
    return {kind for name in names for kind in _needs(before.vms.get(name), after.vms[name])}


def _supply(node: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in node.items() if name.startswith(SUPPLY)}


def _needs(old: Mapping[str, Any] | None, new: Mapping[str, Any]) -> Iterator[str]:
    """Yield of what a VM may need more than it did."""
    if old is new or old == new or new["vm_state"] == "absent":
        return
    if old is None or old["vm_state"] == "absent":
        yield from ALL
        return
    yield from (kind for name, kinds in NEEDS.items() if old.get(name) != new.get(name) for kind in kinds)
    starts = old["vm_power"] == "stopped" != new["vm_power"]
    with suppress(ResourceError, TypeError, ValueError):  # What can't be compared may be more.
        memory = parse_size(new["vm_memory"]) > parse_size(old["vm_memory"])
        if not (starts or memory or int(new["vm_vcpus"]) > int(old["vm_vcpus"])):
            return
    yield NODES
