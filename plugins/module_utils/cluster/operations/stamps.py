# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stamps: as of when the settings and the power of each VM were last wanted. An older wish leaves the VM alone.

The time of a run is when it read the inventory, and that of a command is when it was given; both by the nodes' clock.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import os
import time
import uuid
from collections.abc import Collection, Mapping
from dataclasses import asdict, dataclass, field

from ...base.resource import Object
from ...engines.store.interface import Store

TABLE = "cairn.stamps"
SETTINGS, POWER = "settings", "power"
# Tags, groups and protection change by themselves, and must not keep an older run from the other settings.
LABELS = "labels"
# A stamp beside that of the power: the same wish has it if it leaves the VM on.
ON = "on"
# A stamp that lies further in the future comes from a wrong clock, and would keep all runs away.
SKEW_SECONDS = 60.0
# For a power-off, which must work without Ceph.
HURRY_SECONDS = 2
# Variables of the environment, with which all modules of a run know that they belong together.
RUN, BY = "CAIRN_RUN", "CAIRN_BY"


@dataclass(frozen=True)
class Wish:
    """Who wants something, and as of when. The steps of one run have the same `run`."""

    by: str = field(default_factory=lambda: os.environ.get(BY, ""))
    as_of: float = field(default_factory=time.time)
    run: str = field(default_factory=lambda: os.environ.get(RUN) or uuid.uuid4().hex)
    commit: str = ""  # of the inventory, if it is known

    def describe(self) -> str:
        """Say who and when."""
        when = time.strftime("at %H:%M:%S UTC", time.gmtime(self.as_of))
        return " ".join(filter(None, (self.by and f"by {self.by}", when, self.commit and f"({self.commit[:12]})")))


def newer(store: Store, wish: Wish, part: str, vms: Collection[str] | None) -> dict[str, Wish]:
    """Return those of `vms` (None: all) whose SETTINGS or POWER somebody has wanted later, each with that wish."""
    keys = None if vms is None else {f"{vm}/{part}" for vm in vms}
    return _newer({} if keys == set() else store.read(TABLE, keys), wish, part)


def switched_off(store: Store, wish: Wish, vms: Collection[str]) -> dict[str, Wish]:
    """Return the VMs that somebody has wanted off since a wish, and nobody on again."""
    found = newer(store, wish, POWER, vms)
    on = newer(store, wish, ON, found)
    return {vm: one for vm, one in found.items() if on.get(vm) != one}


def _newer(found: Mapping[str, Object], wish: Wish, part: str) -> dict[str, Wish]:
    return {
        key.rpartition("/")[0]: Wish(one["by"], one["as_of"], one["run"], one["commit"])
        for key, one in found.items()
        if key.endswith(f"/{part}")
        and one["run"] != wish.run
        and wish.as_of < one["as_of"] < time.time() + SKEW_SECONDS
    }


def stamp(store: Store, wish: Wish, part: str, vms: Collection[str]) -> dict[str, Wish]:
    """Record a wish for VMs, except for those that have a newer one; return these."""
    keys = {vm: f"{vm}/{part}" for vm in vms}
    there = store.read(TABLE, set(keys.values())) if keys else {}
    found = _newer(there, wish, part)
    if own := {key: _over(there.get(key), wish) for vm, key in keys.items() if vm not in found}:
        store.write(TABLE, own)
    return found


def _over(old: Object | None, wish: Wish) -> Object:
    """Return the stamp of a wish. It keeps the last one of another run, for `withdraw`."""
    former = old and (old.get("former") if old["run"] == wish.run else old | {"former": None})
    return asdict(wish) | {"former": former}


def withdraw(store: Store, wish: Wish) -> None:
    """Take back all stamps of a run. Those that it has replaced count again."""
    if own := {key: one.get("former") for key, one in store.read(TABLE).items() if one["run"] == wish.run}:
        store.write(TABLE, {key: one for key, one in own.items() if one}, [key for key, one in own.items() if not one])
