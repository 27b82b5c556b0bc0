"""The VMs in mirrored pools that don't have two equal copies, in words. Pure."""

from __future__ import annotations

from dataclasses import dataclass

from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.pools import SeenPool, troubled_vms
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.pool import Condition, Trouble

from cairn.models import State
from cairn.words import size


@dataclass(frozen=True)
class Shown:
    """What is wrong with the copies of one VM."""

    vm: str
    text: str
    level: str  # the class of its mark
    is_current: bool  # both copies count as current, so the VM can migrate


def of(state: State) -> list[Shown]:
    """Return the worst trouble of each VM."""
    return [_shown(one) for one in troubled_vms(SeenPool(**pool.model_dump()) for pool in state.other_pools)]


def _shown(one: Trouble) -> Shown:
    level, text = {
        Condition.LOST: ("bad", "no copy is known to be current"),
        Condition.SPLIT: ("bad", "split brain: both copies have changed"),
        Condition.STRANDED: ("bad", f"the copy on {one.behind} may be stale, and the other is out of reach"),
        Condition.RESYNC: ("warn", f"the copy on {one.behind} catches up, {size(one.unsynced)} left"),
        Condition.SINGLE: ("warn", f"the copy on {one.behind} is missing"),
        Condition.DIFFERENT: ("warn", f"the copies differ in {size(one.unsynced)}"),
    }[one.condition]
    return Shown(one.vm, text, level, one.condition == Condition.DIFFERENT)
