"""The results of modules as effects, each with a note such as "web1: memory 384MiB → 512MiB". Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.base.config_file import AS_GIVEN
from ansible_collections.cairn.hci.plugins.module_utils.verbs.trash.contents import BASE
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.inventory import HOME

from cairn.models import Effect, EffectCode, Restart

# What Ansible writes instead of a secret.
MASKS = ("VALUE_SPECIFIED_IN_NO_LOG_PARAMETER", "$REDACTED$", "********")
# The modules of VMs, and the lists in their results.
VMS = {"vm": "vms", "domain": "domains"}
# It makes the calls of other modules.
STEPS = "vm_steps"
# Its objects are rows of a database, which mean nothing to people.
OVN = "ovn_network"
VM, IMAGE = "VM", "rbd image"
OF_VMS = {VM, IMAGE, "vm disk", "cloud init seed"}  # kinds of objects
# The field of a VM that stands for all that cloud-init reads.
SEED = "seed"
WORDS = {EffectCode.CREATED: "added", EffectCode.REMOVED: "removed"}


def owner(item: str) -> str:
    """Return the host that an object belongs to: web1, also for its disk vms/web1.disk0."""
    pool, slash, image = item.partition("/")
    found = image.rpartition(".")[0] if slash else pool
    return found if pool and " " not in found else ""


def image_of(one: Effect) -> str:
    """Return the entry of vm_images that an effect is about, if any."""
    return one.about.removeprefix(BASE) if one.item.partition("/")[2].startswith(BASE) else ""


def effect(code: EffectCode, item: str, text: str, **more: Any) -> Effect:
    """Return an effect on one of a module's objects."""
    if item.startswith("/") and not item.startswith("/dev/"):
        code = EffectCode.FILE
    grows = more.get("kind") == IMAGE and more.get("field") == "size" and more.get("before") is not None
    return Effect(code=code, about=owner(item), item=item, text=f"{item}: {text}", undoable=not grows, **more)


def message(text: str, item: str = "") -> Effect:
    """Return what a playbook says to people, perhaps about an object."""
    return Effect(code=EffectCode.MESSAGE, text=text, about=owner(item))


def looped(result: Mapping[str, Any]) -> str:
    """Return the VM or the image for which a task in a loop has run."""
    item = result.get("item")
    return "/".join(str(item[key]) for key in ("pool", "name") if item.get(key)) if isinstance(item, Mapping) else ""


def vms_in(result: Mapping[str, Any], module: str) -> list[dict[str, Any]]:
    """Return the VMs that a module has defined."""
    if module == STEPS:
        return [vm for name in VMS for vm in (result.get("objects") or {}).get(name, ())]
    return list(result.get(VMS[module]) or []) if module in VMS else []


def placements(result: Mapping[str, Any], module: str) -> dict[str, str]:
    """Return the sentences that say where new VMs run, each with its VM. A later task shows them."""
    return {vm["placement"]: vm["name"] for vm in vms_in(result, module) if "placement" in vm}


def later(item: str, field: str, what: str = "") -> Effect:
    """Return that a field of a VM waits for its next start."""
    text = f"{what or field} will change at the next start"
    return effect(EffectCode.CHANGED, item, text, kind=VM, field=field, restart=Restart.LATER)


def waiting(result: Mapping[str, Any], module: str) -> Iterator[Effect]:
    """Yield the fields in which running VMs differ from their definitions, also since an earlier run."""
    for vm in vms_in(result, module):
        yield from (later(vm["name"], field) for field in vm.get("restart_fields") or [])


def differences(diff: Any, module: str) -> Iterator[Effect]:
    """Yield each thing that a module changes."""
    for part in diff if isinstance(diff, list) else [diff]:
        if not isinstance(part, Mapping):
            continue
        own = part.get("module", module)
        if own in ("vm_identity", "vm_labels", "vm_record"):  # They only repeat what happens to the VM.
            continue
        # A base image in a node's files is named like one in Ceph.
        is_file = own == "node_image"
        kind = VM if own in VMS else IMAGE if is_file else own.replace("_", " ")
        before, after = part.get("before"), part.get("after")
        if own == OVN and after:
            yield effect(EffectCode.CHANGED, "Isolated networks", "updated", kind=kind)
        elif isinstance(before, Mapping) and isinstance(after, Mapping):
            for name, fields in after.items():
                if isinstance(fields, Mapping):
                    old = before.get(name)
                    item = f"{HOME}/{name}" if is_file else str(name)
                    yield from _of_object(item, old if isinstance(old, Mapping) else {}, fields, kind)
        elif header := part.get("after_header") or part.get("before_header"):
            yield effect(EffectCode.CHANGED, str(header).removesuffix(" (content)"), "changed", kind=kind)


def _of_object(name: str, before: Mapping[str, Any], after: Mapping[str, Any], kind: str) -> Iterator[Effect]:
    """Yield the effects on one object of a module of the collection, whose diff has only the fields that differ."""
    if after.get("state") == "absent":
        yield effect(EffectCode.REMOVED, name, f"{kind} removed", kind=kind)
    elif any(str(value) == name.rpartition("/")[2] for field, value in after.items() if field not in before):
        # Only a new object has a new name.
        yield effect(EffectCode.CREATED, name, f"new {kind}", kind=kind)
    elif name.endswith(f".{SEED}") and "sha256" in after:
        yield later(name, SEED, "content")
    else:
        plain = [field for field, value in after.items() if is_short(value) and is_short(before.get(field))]
        for field, value in after.items():
            if (kind, field) == (VM, "restart"):
                yield effect(EffectCode.RESTARTED, name, "restarts", kind=kind, restart=Restart.NOW)
            # What takes more than a few words often follows from the others, but a VM's devices don't.
            elif field in plain or not plain or (kind == VM and field != "resource"):
                yield _of_field(name, field, before.get(field), value, kind)


def _of_field(name: str, field: str, before: Any, after: Any, kind: str) -> Effect:
    """Return the effect on one field. Only values that fit into a sentence are kept."""
    if is_short(before) and is_short(after) and after != AS_GIVEN:
        text = f"{field} {'' if before is None else f'{word(before)} → '}{word(after)}"
        return effect(EffectCode.CHANGED, name, text, kind=kind, field=field, before=before, after=after)
    code = EffectCode.CHANGED if before and after else EffectCode.CREATED if after else EffectCode.REMOVED
    return effect(code, name, f"{field} {WORDS.get(code, 'changed')}", kind=kind, field=field)


def is_short(value: Any) -> bool:
    """Whether a value fits into a sentence."""
    if any(mask in str(value) for mask in MASKS):
        return False
    return value is None or (isinstance(value, str | int | float) and len(str(value)) <= 40 and "\n" not in str(value))


def word(value: Any) -> str:
    """Return a value as people write it."""
    words = {None: "none", True: "yes", False: "no", "": "none"}
    return words[value] if value is None or isinstance(value, bool) or value == "" else str(value)
