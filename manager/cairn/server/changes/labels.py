"""Changes of tags, notes, protection and groups. As a rule, they change no VM, and need no plan. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import some
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.labels import VARIABLES

from cairn.models import Edit, Effect, EffectCode
from cairn.server.inventory.declared import Declared
from cairn.server.inventory.history import Record, hosts_of
from cairn.server.inventory.words import phrase

KIND = "labels"
HARMLESS = Effect(code=EffectCode.UNCHANGED, text="No VM restarts, and no other setting changes.")


def _only_labels(edit: Edit) -> bool:
    of_host = (edit.new or edit.remove) and not edit.whole_group
    return edit.settings.keys() <= VARIABLES and not (of_host or edit.replaced or edit.new_name)


def _differing(before: Declared, after: Declared) -> Iterator[str]:
    """Yield the VMs of both inventories that have other variables or groups."""
    for name, new in after.vms.items():
        old = before.vms.get(name)
        if old is not None and (before.order[name] != after.order[name] or (old is not new and old != new)):
            yield name


def examine(record: Record, before: Declared, after: Declared) -> None:
    """Note in a new record what its labels do. A group may bring settings along, and a template may ask for a tag."""
    edits = record.edits
    if record.pushed or not any(edit.regroups or VARIABLES & edit.settings.keys() for edit in edits):
        return
    vms = list(_differing(before, after))
    others = {vm: _other_variables(before, after, vm) for vm in vms}
    changed = [vm for vm in vms if others[vm]]
    record.foretold += [*_of_groups(edits), *_of_vms(vms, before, after), *_of_tenants(vms, before, after)]
    record.implied = sorted({name for names in others.values() for name in names})
    record.spreads = before.nodes != after.nodes or not set(changed) <= set(hosts_of(record))
    record.concerns = list(dict.fromkeys([*(record.concerns or ()), *vms]))
    if all(map(_only_labels, edits)) and not (changed or record.spreads):
        record.labelled = [vm for vm in vms if before.labels(vm) != after.labels(vm)]


def _other_variables(before: Declared, after: Declared, vm: str) -> list[str]:
    old, new = before.vms[vm], after.vms[vm]
    return [name for name in {*old, *new} - VARIABLES if old.get(name) != new.get(name)]


def _of_groups(edits: Sequence[Edit]) -> Iterator[Effect]:
    for edit in (edit for edit in edits if edit.whole_group and edit.regroups):
        code = EffectCode.CREATED if edit.new else EffectCode.REMOVED
        yield Effect(code=code, kind="group", item=edit.host, text=f"The group {edit.host} is {code}.")


def _of_vms(vms: Sequence[str], before: Declared, after: Declared) -> Iterator[Effect]:
    for vm in vms:
        had, has = (set(one.labels(vm)["groups"]) for one in (before, after))
        said = {name: phrase(name, before.vms[vm][name], after.vms[vm][name]) for name in sorted(VARIABLES)}
        moves = {"joins": sorted(has - had), "leaves": sorted(had - has)}
        said["groups"] = ", ".join(f"{word} {some(groups)}" for word, groups in moves.items() if groups)
        for name in filter(said.get, said):
            field, warning = name.removeprefix("vm_"), name == "vm_protected" and not after.vms[vm][name]
            text = f"{vm}: {said[name]}."
            yield Effect(code=EffectCode.CHANGED, kind=KIND, about=vm, item=vm, field=field, text=text, warning=warning)


def _of_tenants(vms: Sequence[str], before: Declared, after: Declared) -> Iterator[Effect]:
    """Yield who gets or loses VMs with their groups. No tenant sees this, because it is `about` nobody."""
    for user in after.users or ():
        granted = set(user.get("vms") or ())
        had, has = ({vm for vm in vms if granted & {vm, *one.order[vm]}} for one in (before, after))
        for word, own in (("gets", has - had), ("loses", had - has)):
            if own:
                yield Effect(text=f"The user {user['name']} {word} {some(sorted(own))}.", warning=True)
