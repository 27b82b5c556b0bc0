"""Tells the effects of a change from what its run has found besides, such as the work of other changes. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from cairn.models import Edit, Effect, EffectCode, Restart
from cairn.server.inventory.history import Record
from cairn.server.inventory.networks.kinds import VARIABLES
from cairn.server.inventory.networks.words import LINK
from cairn.server.runs.differences import IMAGE, OF_VMS, SEED, VM, image_of
from cairn.server.runs.foreseen import CAUSES, WIDE, setting_of

BESIDES = "Not part of this change, but"
# What VMs take over from their nodes and networks.
FROM_NODES = ("nics", "cpu", "machine", "resource", "monitors", SEED)


def is_foreign(record: Record, one: Effect) -> bool:
    """Whether an effect can't follow from a change. Of a push, nobody knows all that it changes."""
    if record.concerns is None or not one.about or one.code == EffectCode.FILE:
        return False
    variables = {name for edit in record.edits for name in edit.settings}
    told = {effect.item for effect in record.foretold}
    if image_of(one):  # The first VM that needs an image imports it.
        needs = any(edit.new for edit in record.edits) or variables & {"vm_image", "vm_disks", "vm_cdroms", "vm_state"}
        return image_of(one) not in told and not needs
    if one.kind == LINK:
        return bool(variables) and variables <= VARIABLES and one.item not in told
    if one.about in record.concerns:
        return any(_has_other_cause(edit, one) for edit in record.edits if edit.host == one.about)
    if one.kind not in OF_VMS:
        return record.of_vms and one.code == EffectCode.MESSAGE
    return not (record.of_nodes and (one.field.startswith(FROM_NODES) or one.item.endswith(f".{SEED}")))


def _has_other_cause(edit: Edit, one: Effect) -> bool:
    """Whether an effect on an edited VM belongs to another of its settings."""
    if one.kind not in (VM, IMAGE) or edit.new or edit.remove or WIDE & edit.settings.keys():
        return False
    return bool(edit.new_name) or (setting_of(one) in CAUSES and CAUSES[setting_of(one)].isdisjoint(edit.settings))


def named(effects: Sequence[Effect], *, check: bool) -> Iterator[Effect]:
    """Return each foreign effect as such."""
    done = [one for one in effects if one.code != EffectCode.MESSAGE and one.restart != Restart.LATER]
    return (besides(one, check=check) for one in {one.text: one for one in done}.values())


def besides(one: Effect, *, check: bool) -> Effect:
    """Return an effect as one that the change hasn't asked for."""
    how = "the same run will do it" if check else "done by the same run"
    return one.model_copy(update={"text": f"{BESIDES} {how}: {one.text}", "warning": check})


def is_besides(one: Effect) -> bool:
    """Whether an effect says so already."""
    return one.text.startswith(BESIDES)
