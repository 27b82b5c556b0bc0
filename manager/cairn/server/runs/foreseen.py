"""Compares what a run is about to do to VMs and their disks with what was predicted. Pure."""

from __future__ import annotations

from collections.abc import Iterable

from ansible_collections.cairn.hci.plugins.plugin_utils.vm.guest import NVRAM, TPM
from pydantic import BaseModel

from cairn.models import Effect, EffectCode, Restart
from cairn.server.runs.differences import IMAGE, OF_VMS, SEED, VM, image_of

# The images that are no disks.
BESIDE_DISKS = tuple(f".{kind}" for kind in (NVRAM, TPM, SEED))
# These fields follow from the others, or from the nodes, and no guest notices them.
BOOKKEEPING = {"resource", "definitions", "node_cpus"}
WHOLE = (EffectCode.CREATED, EffectCode.REMOVED)
# With these, a change also establishes the power that the inventory says.
POWERING = {"vm_power", "vm_autostart", "vm_state", "vm_node", "vm_nodes", "vm_ha", "vm_pci_devices", "vm_usb_devices"}
MEMORY, CPUS = {"vm_memory", "vm_memory_max", "vm_hugepages"}, {"vm_vcpus", "vm_vcpus_max"}
# Fields of a VM, each with the variables that can change it.
CAUSES = {
    "power": POWERING,
    **dict.fromkeys(("memory", "memory_max"), MEMORY),
    **dict.fromkeys(("vcpus", "vcpus_max"), CPUS),
    "disks": {"vm_disks", "vm_image", "vm_cdroms", "vm_answer_files", *CPUS},
    "nics": {"vm_nics", "ansible_host", *CPUS},
    "firmware": {"vm_firmware", "vm_secure_boot"},
}
# These can change any field.
WIDE = {"vm_os", "vm_flavour", "vm_hardware", "vm_machine", "vm_state", "vm_restart", "vm_node", "vm_ha", "vm_mirror"}


class Foreseen(BaseModel):
    """What somebody has agreed to."""

    effects: list[Effect]
    # Who applies a change before its prediction has ended only agrees to what it says: these variables of each VM.
    asked: dict[str, list[str]] = {}


def setting_of(one: Effect) -> str:
    """Return the field of a VM that an effect belongs to."""
    return "disks" if (one.kind, one.field) == (IMAGE, "size") else one.field.partition(".")[0]


def unforeseen(foreseen: Foreseen, found: Iterable[Effect]) -> list[Effect]:
    """Return the effects that nobody has agreed to."""
    by_vm: dict[str, list[Effect]] = {}
    for one in foreseen.effects:
        by_vm.setdefault(one.about, []).append(one)
    new = (one for one in found if _matters(one) and not any(_covers(seen, one) for seen in by_vm.get(one.about, ())))
    return list({one.text: one for one in new if not _is_asked(foreseen.asked.get(one.about), one)}.values())


def _is_asked(variables: list[str] | None, one: Effect) -> bool:
    """Whether new values of some variables say that an effect happens. They only say so of a restart by its name."""
    if variables is None or "vm_state" in variables:
        return variables is not None
    if one.code == EffectCode.RESTARTED or one.field == "power":
        return ("vm_power" if one.field == "power" else "vm_restart") in variables
    if one.kind == VM and not one.field:  # With another vm_node or vm_ha, it is defined elsewhere.
        return not POWERING.isdisjoint(variables)
    causes = CAUSES.get("disks" if one.kind == IMAGE and not one.item.endswith(BESIDE_DISKS) else setting_of(one))
    return causes is None or not (causes | WIDE).isdisjoint(variables)


def _matters(one: Effect) -> bool:
    """Whether something happens to a VM or its disks. What waits for a restart was a change of a field before."""
    happens = one.code not in (EffectCode.MESSAGE, EffectCode.FILE) and one.restart != Restart.LATER
    return happens and one.kind in OF_VMS and one.field not in BOOKKEEPING and not image_of(one)


def _covers(seen: Effect, one: Effect) -> bool:
    """Whether an effect on a VM is one that was predicted, or the rest of it after an attempt that failed."""
    if seen.code in WHOLE and not seen.field:
        same = seen.kind == VM or seen.item == one.item
        return same and (one.code == seen.code or (seen.code, one.code) == (EffectCode.CREATED, EffectCode.CHANGED))
    if seen.code == EffectCode.CREATED and one.field.startswith(f"{seen.field}."):
        return True
    return (seen.code, seen.item, seen.field, seen.after) == (one.code, one.item, one.field, one.after)


def sentence(one: Effect) -> str:
    """Return why a run is refused."""
    return f"The prediction didn't have this: {one.text.removesuffix('.')}."
