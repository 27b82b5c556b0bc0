"""What a change does, as far as people care: from the effects in the steps of its run. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from pathlib import PurePath
from typing import Any

from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import some
from ansible_collections.cairn.hci.plugins.plugin_utils.reports.effects import POWER

from cairn.models import Edit, Effect, EffectCode, Restart, Run
from cairn.server.changes.foreign import is_besides, is_foreign, named
from cairn.server.inventory.history import Record, hosts_of
from cairn.server.runs.differences import IMAGE, SEED, VM, image_of, word
from cairn.words import UNITS, size

WAYS = {"powered_off": "is powered off", "from_cd": "starts from its CD"}
# The variables from which cloud-init has the addresses.
ADDRESSES = {"ansible_host", "vm_nics"}
# Ansible's words in check mode about a node without packages, and about an inventory without VMs.
NOISE = ("up to this point in real play", "Could not match supplied host pattern")
# A smaller number is no size.
DIGITS = 7


def recorded(run: Run) -> list[Effect]:
    """Return the effects in the steps of a run, each once."""
    found = {one.text: one for step in run.steps for one in step.effects}.values()
    # In check mode, a disk that moves is still in its old pool, so its VM seems to need a restart.
    moving = {one.about for one in found if run.check and one.kind == "vm disk"}
    told = {one.about for one in found if one.code != EffectCode.MESSAGE} - {""}
    return [
        one
        for one in found
        if not (one.restart == Restart.LATER and one.about in moving and one.field.startswith("disks."))
        if not (one.code == EffectCode.MESSAGE and (one.about in told or any(text in one.text for text in NOISE)))
    ]


def effects(record: Record, run: Run, check: Run | None = None) -> Iterator[Effect]:
    """Yield what happens to the hosts of a change, and to others. `check` has predicted it."""
    found = [one for one in recorded(run) if one.item not in record.restores]  # That was foretold.
    foreign = [one for one in found if is_foreign(record, one) and not is_besides(one)]
    hosts: dict[str, list[Effect]] = {host: [] for host in hosts_of(record)}
    others: list[Effect] = []
    for one in found:
        if not is_foreign(record, one) and not is_besides(one):
            hosts.get(one.about, others).append(one)
    yield from filter(is_besides, found)
    predicted = [one for one in recorded(check) if not is_foreign(record, one)] if check and not run.check else []
    for edit in record.edits:
        own, foreseen = hosts[edit.host], [one for one in predicted if one.about == edit.host]
        if not does(own) and does(foreseen) and not edit.new_name:
            yield from _describe(record, edit, foreseen)
            yield Effect(text=f"An earlier run had done that for {edit.host} already.", about=edit.host)
        elif not edit.new_name:  # All about that was foretold.
            yield from _describe(record, edit, own)
    yield from _of_others(record, others, alone=not does(foreign))
    yield from named([_reworded(one) for one in foreign], check=run.check)


def does(found: Sequence[Effect]) -> bool:
    """Whether anything is done. What waits for a restart is reported by each run until then."""
    return any(one.code != EffectCode.MESSAGE and one.restart != Restart.LATER for one in found)


def _of_others(record: Record, others: Sequence[Effect], *, alone: bool) -> Iterator[Effect]:
    """Yield what a change does beyond its hosts. Unless it is `alone` in its run, more may change."""
    told = {one.item for one in record.foretold if one.kind == "image"}
    for image in dict.fromkeys(image_of(one) for one in others if image_of(one) and image_of(one) not in told):
        text = f"The image {image} is copied to the cluster's storage."
        yield Effect(code=EffectCode.CREATED, kind="image", item=image, text=text)
    others = [one for one in others if not image_of(one)]
    yield from (_reworded(one) for one in others if one.code != EffectCode.FILE)
    files = list(dict.fromkeys(one.item for one in others if one.code == EffectCode.FILE))
    # The files that list the VMs follow from them.
    if record.of_vms or any(edit.new_name for edit in record.edits):
        if alone and all(one.code in (EffectCode.FILE, EffectCode.MESSAGE) for one in others):
            yield Effect(code=EffectCode.UNCHANGED, text="No other VM changes.")
    elif files:
        yield Effect(code=EffectCode.FILE, text=f"Files change: {some(files)}.")
    elif alone and not others:
        yield Effect(code=EffectCode.UNCHANGED, text="Nothing else changes.")


def switched(edit: Edit, way: str = "") -> Effect:
    """Return the effect of an edit that only starts, stops or pauses a VM, in the `way` that its run was asked for."""
    power = edit.settings["vm_power"]
    text = f"{edit.host} {WAYS.get(way) or POWER[power]}."
    return Effect(code=EffectCode.CHANGED, text=text, about=edit.host, field="power", after=power)


def _describe(record: Record, edit: Edit, own: Sequence[Effect]) -> Iterator[Effect]:
    host = edit.host
    if system := (edit.new or edit.replaced) and edit.settings.get("installer_disks"):
        where = " and ".join(PurePath(str(disk)).name for disk in system)
        text = f"{host} gets Debian on {where}, and joins the cluster."
        yield Effect(code=EffectCode.CREATED, text=text, about=host, warning=True, undoable=False)
    elif edit.remove or (host in record.trashed and own):
        trash = host in record.trashed or bool(edit.settings.get("vm_delete_disks"))
        trash = trash or any((one.code, one.kind) == (EffectCode.REMOVED, IMAGE) for one in own)
        text = f"{host} is shut down and removed. Its disks {'go to the trash' if trash else 'are kept'}."
        yield Effect(code=EffectCode.REMOVED, text=text, about=host, undoable=not trash)
    elif edit.new and (len(record.edits) > 1 or _is_created(edit, own)):  # 1.0.0 didn't keep the notes of many.
        yield Effect(code=EffectCode.CREATED, text=f"{host} is created.", about=host)
    elif own:
        yield from _changes(edit, own)
    elif not edit.whole_group:
        yield Effect(code=EffectCode.UNCHANGED, text=f"{host} stays as it is.", about=host)


def _is_created(edit: Edit, own: Sequence[Effect]) -> bool:
    """Whether a host that is new in the inventory is new in the cluster, too. An imported VM isn't."""
    is_vm = edit.group == "vms" or any(name.startswith("vm_") for name in edit.settings)
    return not is_vm or any(one.code == EffectCode.CREATED and not one.field for one in own)


def _changes(edit: Edit, own: Sequence[Effect]) -> Iterator[Effect]:
    """Yield what changes about a host that is there and stays."""
    host, restarts = edit.host, any(one.code == EffectCode.RESTARTED for one in own)
    waits = {one.field: one for one in own if one.restart == Restart.LATER}
    fields = {one.field: one for one in own if one.item == host and one.restart != Restart.LATER}
    now = [one for one in own if one.restart == Restart.NO and one.field not in waits]
    now = [one for one in now if not _follows(one, now)]
    end, how = (f"{host} restarts.", Restart.NOW) if restarts else ("No restart.", Restart.NO)
    for one in now:
        # Pacemaker's part of a VM has no fields of its own in the diff.
        names = [name.removeprefix("vm_") for name in edit.settings if name.removeprefix("vm_") not in waits]
        text = f"{host}: {', '.join(names).replace('_', ' ') or 'resource'} changes"
        text = text if one.field == "resource" else _reworded(one).text
        switches = one.field == "power"
        text = text if one.code == EffectCode.MESSAGE else f"{text}." if switches else f"{text}. {end}"
        yield one.model_copy(update={"text": text, "restart": how, "warning": restarts or switches})
    if restarts and not now:
        yield Effect(code=EffectCode.RESTARTED, text=end, about=host, warning=True, restart=how)
    for field, one in sorted(waits.items()):
        what = "address" if field == SEED and ADDRESSES & edit.settings.keys() else field
        text = f"{host}: {what} will change at its next start."
        if what == SEED:
            text = f"{host}: cloud-init gets other settings, but applies users, keys and the like only to a new VM."
        yield fields.get(field, one).model_copy(update={"text": text, "restart": Restart.LATER, "warning": True})


def _follows(one: Effect, own: Sequence[Effect]) -> bool:
    """Whether another effect says the same: Ceph and libvirt each have their part of a disk."""
    if one.kind == IMAGE and one.code == EffectCode.CREATED:
        return any(other.field == f"disks.{_part(one)}" for other in own)
    if one.field == "resource":
        return any(other.field != "resource" for other in own)
    return any(other.kind == IMAGE and one.field == f"disks.{_part(other)}.{other.field}" for other in own)


def _part(one: Effect) -> str:
    """Return the name of a VM's disk without its pool and its VM."""
    return one.item.rpartition(".")[2]


def _reworded(one: Effect) -> Effect:
    """Return an effect with sizes as people write them, and a disk without its pool and VM."""
    if one.code == EffectCode.MESSAGE or not one.about:
        return one
    if image := image_of(one):
        return one.model_copy(update={"text": f"the image {image} is copied to the cluster's storage"})
    if (one.kind, one.field) == (VM, "power") and one.after in POWER:
        verb = "goes on" if (one.before, one.after) == ("paused", "running") else POWER[one.after]
        return one.model_copy(update={"text": f"{one.about} {verb}", "warning": True})
    if one.kind == VM and one.code == EffectCode.REMOVED and one.field.startswith("disks."):
        text = f"{one.about}: {one.field.removeprefix('disks.')} is detached, and stays in its pool with its data"
        return one.model_copy(update={"text": text})
    what = one.text.removeprefix(f"{one.item}: ")
    if one.before is not None or one.after is not None:
        before, after = _amount(one.before), _amount(one.after)
        unit = after.rpartition(" ")[2]
        before = before.removesuffix(f" {unit}") if unit in UNITS else before
        what = f"{one.field} {after}" if one.before is None else f"{one.field} {before} → {after}"
    part = "" if one.item == one.about else f"{_part(one)} "
    return one.model_copy(update={"text": f"{one.about}: {part}{what}"})


def _amount(value: Any) -> str:
    """Return a value as people write it. The modules write bytes, or sizes like the inventory."""
    text = word(value)
    if text.isdecimal() and len(text) >= DIGITS:
        return size(int(text))
    return f"{text[:-3]} {text[-3:]}" if text.endswith(tuple(UNITS)) and text[:-3].isdecimal() else text
