# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a VM's operating system needs of its machine, and whether the nodes have it. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator, Set
from typing import Any

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.base.units import format_size, natural, parse_size
from ...module_utils.engines.libvirt.tuning import numbers
from ..cluster.inventory import Inventory, Machine
from ..common.schema import nearest, some
from ..ha.plan import protected

# What vm_os chooses, unless the inventory sets it.
SYSTEMS: dict[str, Object] = {
    "windows": {
        "vm_firmware": "uefi",
        "vm_secure_boot": True,
        "vm_tpm": True,
        "vm_hyperv": True,
        "vm_clock": "localtime",
    }
}
# The variables of a new VM's firmware; the second has Microsoft's keys, which Secure Boot needs.
VARIABLES = {False: "/usr/share/OVMF/OVMF_VARS_4M.fd", True: "/usr/share/OVMF/OVMF_VARS_4M.ms.fd"}
NVRAM, TPM = "nvram", "tpm"
# The first is exactly that of these files, as the firmware requires.
NVRAM_SIZE, TPM_SIZE = "528KiB", "1MiB"


def setting(vm: Machine, variable: str) -> Any:
    """A variable of a VM: as the inventory sets it, or as its system needs it, or else its default."""
    chosen = {} if variable in vm.given else SYSTEMS.get(vm.get("vm_os"), {})
    # Without UEFI, a system can't ask for Secure Boot.
    if variable == "vm_secure_boot" and setting(vm, "vm_firmware") != "uefi":
        chosen = {}
    return chosen.get(variable, vm.get(variable))


def platform(vm: Machine) -> Object:
    """The options of a VM's domain that depend on its system, and on the node's hardware."""
    chosen = ("firmware", "secure_boot", "tpm", "hyperv", "clock")
    plain = ("pinned_cpus", "numa_nodes", "hugepages")
    return {name: setting(vm, f"vm_{name}") for name in chosen} | {name: vm.get(f"vm_{name}") or "" for name in plain}


def state_names(vm: Machine) -> list[str]:
    """What a VM needs besides its disks, if it has had that."""
    needs = {NVRAM: setting(vm, "vm_firmware") == "uefi", TPM: setting(vm, "vm_tpm")}
    return [name for name, is_needed in needs.items() if is_needed]


def state_images(vm: Machine, inventory: Inventory, pool: str, there: Set[str], new: bool) -> list[Object]:
    """The images in which a VM's firmware and TPM keep their state, so that it follows the VM.

    `there` are the existing images. The firmware of an existing VM without an image has a file on its node, with the
    entries that the VM needs to start. So it only gets an image if it is `new`.
    """
    found = []
    if setting(vm, "vm_firmware") == "uefi" and (new or f"{pool}/{vm.name}.{NVRAM}" in there):
        source = VARIABLES[bool(setting(vm, "vm_secure_boot"))]
        image = {"name": f"{vm.name}.{NVRAM}", "pool": pool, "size": NVRAM_SIZE}
        found.append(image | {"source": source, "format": "raw"})
    if setting(vm, "vm_tpm"):
        found.append({"name": f"{vm.name}.{TPM}", "pool": pool, "size": TPM_SIZE})
    return found


def check(vm: Machine, there: dict[str, Object], nodes: Set[str], inventory: Inventory) -> Iterator[str]:
    """Check a VM's system, CDs and devices, and whether all nodes that may run it have what it needs."""
    yield from _check_platform(vm)
    yield from _check_devices(vm, inventory)
    yield from _check_pages(vm, there)
    wishes = [vm.get(name) for name in ("vm_pinned_cpus", "vm_numa_nodes", "vm_hugepages")]
    if any(wishes):
        bound = frozenset([vm.get("vm_node")] if vm.get("vm_node") else nodes)
        yield from inventory.once(_check_nodes, bound, *wishes, vm.get("vm_memory"))


def _check_platform(vm: Machine) -> Iterator[str]:
    """Check that the parts of a VM's machine fit together."""
    if vm.get("vm_secure_boot") and setting(vm, "vm_firmware") != "uefi":
        yield mistake("vm_secure_boot", "vm_secure_boot needs UEFI; set vm_firmware: uefi, or remove it.")
    if "q35" not in vm.get("vm_machine") and setting(vm, "vm_secure_boot"):
        yield mistake("vm_secure_boot", "vm_secure_boot needs vm_machine: q35; remove one of them.")
    for number, disk in enumerate(vm.get("vm_disks")):
        if disk.get("bus") == "ide" and "q35" in vm.get("vm_machine"):
            yield mistake("vm_disks", f"vm_disks[{number}].bus: only vm_machine: pc has IDE; set that, or use sata.")


def _check_devices(vm: Machine, inventory: Inventory) -> Iterator[str]:
    """Check a VM's CDs and USB devices."""
    for number, name in enumerate(vm.get("vm_cdroms")):
        if name and name not in inventory.images and inventory.answered():
            yield mistake(
                "vm_cdroms", f"vm_cdroms[{number}]: {name} is not in vm_images; {nearest(name, inventory.images)}"
            )
    if vm.get("vm_answer_files") and vm.get("vm_image"):
        yield mistake(
            "vm_answer_files",
            "vm_answer_files are for an installer, but vm_image is installed already; remove one of them.",
        )
    if vm.get("vm_usb_devices") and protected(vm, inventory):
        yield mistake("vm_usb_devices", "vm_usb_devices binds the VM to one node; set vm_node.")


def _check_pages(vm: Machine, there: dict[str, Object]) -> Iterator[str]:
    """Check that a VM's memory consists of whole huge pages. Only Debian 12's QEMU rounds it up, so one may run."""
    size, memory = vm.get("vm_hugepages"), parse_size(vm.get("vm_memory"))
    if size and memory % parse_size(size) and not any(domain["memory"] == memory for domain in there.values()):
        whole = format_size(memory + -memory % parse_size(size))
        yield mistake(
            "vm_memory",
            f"vm_memory: {vm.get('vm_memory')} is not a whole number of huge pages of {size}; write {whole}.",
        )


def check_tpm(vm: Machine, there: dict[str, Object], saved: bool, inventory: Inventory) -> Iterator[str]:
    """Check that a VM doesn't leave its TPM behind on a node, unless that is `saved` in the cluster."""
    if saved or not setting(vm, "vm_tpm"):
        return
    for node, domain in there.items():
        if vm.get("vm_node") and vm.get("vm_node") != node and not domain["active"]:
            yield mistake(
                "vm_node",
                f"vm_node: its TPM is only on {node}, and may hold the keys of its disks; run site.yml with "
                f"vm_node: {node} first, which saves it to the cluster.",
            )
        elif protected(vm, inventory) and not domain["active"]:
            yield f"its TPM is only on {node}, where it is off; start it there first ('virsh start {vm.name}')."


def _check_nodes(inventory: Inventory, names: frozenset[str], *wishes: Any) -> list[str]:
    """Check those of these nodes that have answered."""
    nodes = [inventory.nodes[name] for name in sorted(names & inventory.nodes.keys(), key=natural)]
    return [sentence for node in nodes if node.facts for sentence in _check_node(node, *wishes)]


def _check_node(node: Machine, pinned: str | None, numa: str | None, size: str | None, memory: str) -> Iterator[str]:
    """Check that a node has the processors and the huge pages of a `size` that a VM asks for."""
    facts = node.facts or {}
    asked = (("vm_pinned_cpus", pinned, range(facts["cpus"])), ("vm_numa_nodes", numa, facts.get("numa_nodes", [0])))
    for variable, wanted, known in asked:
        try:
            lacking = [str(one) for one in numbers(wanted or "") if one not in known]
        except ResourceError as error:
            yield mistake(variable, f"{variable}: {error}")
            continue
        if lacking:
            yield mistake(
                variable, f"{variable}: {node.name} has no number {some(lacking)}; it has {known[0]} to {known[-1]}."
            )
    if size:
        pages = facts.get("hugepages", {}).get(format_size(parse_size(size)), 0)
        needed = -(-parse_size(memory) // parse_size(size))
        if pages < needed:
            options = f"[hugepagesz={format_size(parse_size(size)).removesuffix('iB')}, hugepages={needed}]"
            yield mistake(
                "vm_hugepages",
                f"vm_hugepages: it needs {needed} pages of {size}, but {node.name} has reserved {pages}; first set "
                f"base_kernel_options, such as {options}, and run site.yml and rolling_reboot.yml.",
            )
