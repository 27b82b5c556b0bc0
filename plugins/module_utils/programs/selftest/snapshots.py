# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Takes a snapshot of the main guest, rolls it back, and clones it.

Private to the collection.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence

from ...base.resource import Object, ResourceError
from ...verbs.snapshot.clone import VmClones
from ...verbs.snapshot.resource import VmSnapshots
from .agent import STORAGE_REMEDY, Records
from .apply import apply
from .guests import SHUTDOWN_SECONDS, Guests
from .results import FAILED, Fault, from_error, held, skip_part, skipped

SNAPSHOT = "selftest"
LATER = "/data/after-the-snapshot"


def timed(check: str, work: Callable[[], str], subject: str = "") -> Object:
    """Return the result of a check that returns its figure or raises ResourceError."""
    begin = time.monotonic()
    try:
        figure = work()
    except ResourceError as error:
        return from_error(check, subject, error)
    return held(check, subject, f"{time.monotonic() - begin:.0f} s, {figure}")


def apply_snapshot(guests: Guests, state: str) -> Object:
    """Take the snapshot, or roll back to it; return its record."""
    options = {"pool": guests.pool, "nodes": guests.plan["answering"], "storage_vms": [], "by": "selftest"}
    wanted = {"vm": guests.main, "name": SNAPSHOT, "reason": None, "state": state}
    return apply(VmSnapshots, [wanted], shutdown_timeout=SHUTDOWN_SECONDS, **options)[0]


def take_snapshot(guests: Guests) -> str:
    """Take the snapshot, for which the guest's agent must freeze its file system."""
    taken = apply_snapshot(guests, "present")
    if not taken["clean"]:
        remedy = "See 'journalctl -u libvirtd' on the guest's node, and the node's load."
        raise Fault("not_frozen", f"The guest was not frozen for its snapshot: {taken['why']}.", remedy)
    return "file system frozen"


def roll_back(guests: Guests, before: Records) -> str:
    """Write a file, and roll back: the file must be gone, and the earlier records must be there."""
    guests.agent(guests.main).shell(f"echo later > {LATER} && sync")
    apply_snapshot(guests, "rolled_back")
    agent = guests.agent(guests.main)
    if agent.shell(f"cat {LATER} 2> /dev/null || true"):
        raise Fault("not_rolled_back", "The guest still has what it wrote after the snapshot.", STORAGE_REMEDY)
    return agent.expect(before)


def clone_guest(guests: Guests, before: Records) -> str:
    """Start a clone of the snapshot."""
    name = guests.new_copy("clone")
    wanted = {"name": name, "vm": guests.main, "snapshot": SNAPSHOT, "disks": guests.disks_of_copy(name)}
    apply(VmClones, [wanted], pool=guests.pool, nodes=guests.plan["answering"])
    return guests.copy_agent(name).expect(before)


def check_snapshots(guests: Guests, _earlier: Sequence[Object]) -> Iterator[Object]:
    """Yield the results of snapshot, rollback and clone."""
    if why := guests.out_of_reach():
        yield from skip_part("snapshots", "out_of_reach", why)
        return
    before = guests.main_agent().records()
    yield (taken := timed("snapshot", lambda: take_snapshot(guests)))
    if taken["state"] == FAILED and taken["code"] != "not_frozen":
        yield from (skipped(check, "", "no_snapshot", "There is no snapshot.") for check in ("rollback", "clone"))
        return
    yield timed("rollback", lambda: roll_back(guests, before))
    yield timed("clone", lambda: clone_guest(guests, before))
    guests.remove([guests.name("clone")])
