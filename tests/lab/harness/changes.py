"""Changes through the manager's API."""

from __future__ import annotations

import time
from collections.abc import Collection

from cairn.client import Cairn
from cairn.models import Change, ChangeState, Effect, EffectCode

LOOK = 0.05


def predicted(cairn: Cairn, change: Change) -> Change:
    """Return a change once its check has ended."""
    while change.state == ChangeState.CHECKING:
        time.sleep(LOOK)
        change = cairn.change(change.id)
    return change


def of_vms(change: Change, vms: Collection[str]) -> list[Effect]:
    """Return what a change does to some VMs, without the remarks of playbooks."""
    return [one for one in change.effects if one.about in vms and one.code != EffectCode.MESSAGE]
