# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which PCI devices VMs get, and why a device can't be passed through. Pure.

Private to the collection.
"""

from __future__ import annotations

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.engines.node import pci
from ..cluster import kernel_options
from ..cluster.inventory import Inventory, Machine, attempt
from ..common.schema import Problems
from ..ha.plan import protected


def pick_by_facts(selector: str, facts: Object) -> Object:
    """Find the device that a selector matches in a node's facts. Raise ResourceError for none, or several."""
    kernel = next(
        (disk["path"].rpartition("/")[2] for disk in facts["disks"] if selector in (disk["path"], *disk["links"])), None
    )
    chosen = pci.pick(selector, facts["pci_devices"], kernel)
    if chosen is None:
        raise ResourceError(f"the node has no PCI device {selector}; 'lspci -nn' on the node shows what it has.")
    return dict(chosen)


def complete_devices(inventory: Inventory, problems: Problems) -> None:
    """Add the VMs' devices to the inventory, and report selectors that don't match one."""
    taken: dict[tuple[str, str], str] = {}
    for vm in inventory.present():
        if vm.get("vm_pci_devices"):
            attempt(problems, vm.name, _take, vm, inventory, taken)


def check(inventory: Inventory, problems: Problems) -> None:
    """Check that the VMs' devices can be passed through."""
    for owner, addresses in inventory.vm_devices.items():
        node = inventory.nodes[inventory.vms[owner].get("vm_node")]
        found = (node.facts or {})["pci_devices"]
        for device in (one for address in addresses for one in found if one["address"] == address):
            # An IOMMU group can have only one owner.
            why = pci.why_not_given(device, found, addresses, kernel_options.no_iommu(node))
            if why and not (device["kept"] and device["driver"] == pci.VFIO):
                problems.add(
                    owner,
                    mistake(
                        _variable(owner, inventory),
                        f"{_variable(owner, inventory)}: {device['address']} of {node.name}: {why}",
                    ),
                )


def _take(vm: Machine, inventory: Inventory, taken: dict[tuple[str, str], str]) -> None:
    """Add a VM's devices; `taken` has the owner of each device. Raise ResourceError for invalid ones."""
    node = inventory.nodes.get(vm.get("vm_node") or "")
    if node is None or protected(vm, inventory):
        raise ResourceError(mistake("vm_pci_devices", "vm_pci_devices binds the VM to one node; set vm_node."))
    variable = _variable(vm.name, inventory)
    for selector in vm.get("vm_pci_devices") if node.facts else ():
        try:
            address = pick_by_facts(selector, node.facts or {})["address"]
        except ResourceError as error:
            raise ResourceError(mistake(variable, f"{variable}: {node.name}: {error}")) from error
        owner = taken.setdefault((node.name, address), vm.name)
        if owner != vm.name:
            raise ResourceError(
                mistake(variable, f"{variable}: {owner} has {address} of {node.name}, too; remove it from one of them.")
            )
        if address in inventory.vm_devices.setdefault(vm.name, []):
            raise ResourceError(
                mistake(variable, f"{variable}: {selector} is {address}, which is already in the list; remove it.")
            )
        inventory.vm_devices[vm.name].append(address)
        inventory.kept_devices.setdefault(node.name, []).append({"device": selector})


def _variable(vm: str, inventory: Inventory) -> str:
    """The variable that assigns a VM its devices; a storage VM gets the disks of its node."""
    return "ceph_osd_placement: vm" if vm in inventory.storage_vms else "vm_pci_devices"
