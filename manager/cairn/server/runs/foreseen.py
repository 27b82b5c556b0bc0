"""Compares what a run is about to do to VMs and their disks with what was predicted. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from cairn.models import Effect, EffectCode, Restart
from cairn.server.runs.differences import OF_VMS, VM, image_of

# These fields follow from the others, or from the nodes, and no guest notices them.
BOOKKEEPING = {"resource", "definitions", "node_cpus"}
WHOLE = (EffectCode.CREATED, EffectCode.REMOVED)


def unforeseen(predicted: Sequence[Effect], found: Iterable[Effect]) -> list[Effect]:
    """Return the effects that nobody has agreed to."""
    by_vm: dict[str, list[Effect]] = {}
    for one in predicted:
        by_vm.setdefault(one.about, []).append(one)
    new = (one for one in found if _matters(one) and not any(_covers(seen, one) for seen in by_vm.get(one.about, ())))
    return list({one.text: one for one in new}.values())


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
    return f"The prediction didn't have this: {one.text}."
