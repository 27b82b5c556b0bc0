"""The lines of the inventory for a VM that the cluster has and the inventory lacks, such as an imported one."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from ansible_collections.cairn.hci.plugins.module_utils.base.units import format_size
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.from_xml import network_of
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.cloud_init import PRIVATE

from cairn.errors import Conflict, Missing, Refused
from cairn.models import Change, Edit, Run, RunState, User, Vm, VmState
from cairn.server.inventory.files.compare import load
from cairn.server.inventory.files.document import CannotEdit
from cairn.server.inventory.files.layout import plain
from cairn.server.inventory.inherited import inherited
from cairn.server.inventory.secrets import NOTES
from cairn.words import names

if TYPE_CHECKING:
    from cairn.server.manager import Manager

RUNS = 500  # among which the one is that has made the VM
BATCH = "import_vmware"  # It also fails if only some of its VMs are left behind.
# Options of a domain that mean the same as the variables vm_NAME, and as the options of vm_disks and vm_nics.
SAME = (
    *("vcpus", "memory", "firmware", "secure_boot", "tpm", "hyperv", "clock", "vnc", "guest_agent", "watchdog", "rng"),
    *("console_log", "pinned_cpus", "numa_nodes", "hugepages", "pci_devices", "usb_devices"),
)
DISK, NIC = ("name", "pool", "bus", "discard", "iops", "boot_order"), ("name", "mac", "vlan", "vlans", "model")
UNKNOWN = "add the lines that its import, restore or clone has printed to the inventory, and push them."


@dataclass(frozen=True)
class Declaration:
    """How to declare a VM as it is. Without `remarks`, nothing about it changes."""

    edit: Edit
    remarks: list[str] = field(default_factory=list)


def declaration(parts: Manager, name: str) -> Declaration:
    """Return how to declare a VM: as the run said that has made it, or else as libvirt describes it."""
    vm = next((one for one in parts.cluster.state().vms if one.name == name), None)
    if name in parts.inventory.declared().vms:
        raise Conflict(f"The inventory has {name} already.")
    if vm is None:
        raise Missing(f"There is no VM {name}.")
    if run := _maker(parts, name):
        wanted = dict(hosts_of(run)[name] or {})
        if NOTES in wanted:  # Their links are whole.
            wanted[NOTES] = hosts_of(parts.runs.as_printed(run.id))[name][NOTES]
        secret = [key for key in PRIVATE if wanted.pop(key, None)]
        remarks = [f"{names(secret)} may have passwords, so no run shows it; push it to the inventory."] * bool(secret)
    else:
        wanted = described(vm, parts.cluster.definition(name))
        remarks = [
            f"The manager has not made {name}, so these are the settings that libvirt has. Check what would change."
        ]
    power = {VmState.STOPPED: "stopped", VmState.PAUSED: "paused"}.get(vm.state, "running")
    group = run.handover.group if run and run.handover else "vms"
    settings = inherited(parts.inventory, group).own(wanted | {"vm_power": power})
    return Declaration(Edit(host=name, new=True, group=group, settings=settings), remarks)


def declare(parts: Manager, name: str, user: User) -> tuple[Change, list[str]]:
    """Declare a VM as it is. If that may change it, only propose it. Return the change, and the remarks on it."""
    found = declaration(parts, name)
    change = parts.changes.propose([found.edit], user, f"{name}: added to the inventory")
    if not found.remarks and not change.problems:
        parts.changes.apply(change.id, user)
    return change, found.remarks


def hosts_of(run: Run) -> dict[str, dict[str, Any]]:
    """Return the VMs with their variables that a run has made and asks to be added to the inventory."""
    if (run.state != RunState.DONE and run.verb != BATCH) or run.check or run.change:
        return {}
    if run.handover:
        return {run.handover.vm: run.handover.variables} if run.handover.variables else {}
    _before, found, lines = run.table.partition("\nvms:\n")
    try:
        return dict(plain(load(found + lines))["vms"]["hosts"]) if found else {}
    except (CannotEdit, KeyError, TypeError, ValueError):
        return {}


def _maker(parts: Manager, name: str) -> Run | None:
    """Return the last run that has printed variables for a VM, unless the inventory has had it since."""
    run = next((run for run in parts.runs.list(limit=RUNS) if name in hosts_of(run)), None)
    if run is None or any(change.at > run.queued for change in parts.inventory.log(name, limit=1)):
        return None
    return run


def described(vm: Vm, options: Mapping[str, Any] | None) -> dict[str, Any]:
    """Return the variables of a VM from the options of its domain. Raise Refused if they can't say it all."""
    if options is None:
        raise Refused(f"No node says what {vm.name} consists of; try again when all nodes answer.")
    if options["cloud_init"]:
        raise Refused(f"{vm.name} gets its addresses and users from cloud-init, and they are unknown here; {UNKNOWN}")
    if foreign := [one["name"] for one in options["disks"] if one.get("image") != f"{vm.name}.{one['name']}"]:
        raise Refused(f"{vm.name}: {names(foreign)} is not among the cluster's disks; import the VM instead.")
    if any(options["cdroms"]):
        raise Refused(f"{vm.name} has a CD, whose name in vm_images is unknown here; {UNKNOWN}")
    sizes = {disk.name: format_size(disk.size) for disk in vm.disks if disk.size}
    disks = [
        {"size": sizes.get(one["name"])}
        | {key: one[key] for key in DISK if one[key] is False or one[key]}
        | ({"bandwidth": one["bandwidth"]} if one["bandwidth"] != format_size(0) else {})
        for one in options["disks"]
    ]
    nics = [
        {"network": network_of(one)}
        | {key: one[key] for key in NIC if one[key]}
        | ({} if one["link"] else {"link": False})
        for one in options["nics"]
    ]
    bound = {} if vm.available else {"vm_ha": False}
    machine = "q35" if "q35" in options["machine"] else "pc"
    same = {f"vm_{key}": options[key] for key in SAME}
    return {
        "vm_image": "",
        "vm_cdroms": [],
        **same,
        "vm_machine": machine,
        "vm_disks": disks,
        "vm_nics": nics,
        **bound,
    }
