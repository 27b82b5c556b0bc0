# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move running VMs to other nodes, and wait for just them.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import time
import uuid
from collections.abc import Collection, Iterable, Mapping
from contextlib import closing, suppress
from dataclasses import dataclass, field
from typing import TypedDict

from ...base.applying import Applied, apply
from ...base.calls import failure
from ...base.command import output
from ...base.problem import Problem
from ...base.resource import Object, Refusal, ResourceError, converge, tell
from ...engines.libvirt.migration_progress import progress_line
from ..pacemaker import cli
from . import ownership, progress, rules, stored, underway
from .requests import Migrations
from .scope import Scope
from .view import read_view

QUORUM_SECONDS = 10


class Place(TypedDict):
    """Where a VM runs after its migration, and whether it has moved."""

    name: str
    node: str | None
    changed: bool


@dataclass(frozen=True)
class Migrated:
    """How some migrations have ended, or would."""

    vms: list[Place] = field(default_factory=list)
    lines: list[str] = field(default_factory=list)  # a sentence for each move and each failure
    about: dict[str, str] = field(default_factory=dict)  # the VM of each sentence about a move
    problems: list[Problem] = field(default_factory=list)

    @property
    def changed(self) -> bool:
        """Whether a VM has moved."""
        return any(one["changed"] for one in self.vms)


class Waiter:
    """Waits for some VMs, or for those that leave nodes or return to them, and tells the caller after every look."""

    def __init__(self, *, vms: Collection[str] = (), nodes: Collection[str] = (), empty: Collection[str] = ()) -> None:
        """Make it before the change, so that it notices all that follows."""
        self.since, scope = time.time(), Scope(vms, nodes, empty)
        self.watch = progress.Watch(time.monotonic(), read_view().vms, scope)
        # The lines that last.
        self.lines: list[str] = []
        # The VMs that should be off, at the end of the wait.
        self.stopping: set[str] = set()

    def _each(self, lines: list[str]) -> None:
        lasting = [line for line in lines if line not in self.watch.passing]
        self.lines += lasting
        moving = [progress_line(vm, one) for vm, one in sorted(self.watch.migrations.items())]
        # There is always a line, because only that shows whether the caller is still there.
        for line in [*lasting, *moving] or ["Waits for the nodes."]:
            tell(line)

    def wait(self, seconds: float) -> list[Problem]:
        """Return what has gone wrong. Raise ResourceError if the cluster is busy for `seconds` without a copy."""
        state = underway.follow(self.watch, self.since, seconds, self._each)
        self.stopping = {name for name, vm in state["vms"].items() if vm["target_role"] == "Stopped"}
        failed = self.watch.problems(live=True)
        about = {text: progress.vm_of_failure(key) for key, text in self.watch.failures.items()}
        found = [Problem("stuck", about=about.get(text, ""), text=text) for text in failed]
        return found if self.watch.abandoned else found + self.watch.misplaced(state)


def cancel_own(owner: str) -> None:
    """Cancel the migrations of an owner. An error in that must not hide why they are cancelled."""
    with suppress(ResourceError):
        stored.order(lambda table: rules.abandon(table, owner, time.time()))


def plan_of(requests: Migrations, result: Object) -> dict[str, tuple[str, str]]:
    """Return the source and the target of each VM, also of one that is there, or on its way for somebody else."""
    found = {}
    for one in result["migrations"]:
        # A new request may be gone again already.
        known = one | result["diff"]["after"].get(one["name"], {})
        home = known.get("node") or requests.home(one["name"]) or ""
        found[one["name"]] = (home, known.get("to") or home)
    return found


def astray(targets: dict[str, str], places: dict[str, str], explained: set[str]) -> list[Problem]:
    """Return a problem for each VM that is not on its target, although no failure says why. Pure."""
    found = []
    for vm, to in targets.items():
        if vm not in explained and (at := places.get(vm, "stopped")) != to:
            why = "it was stopped meanwhile" if at == "stopped" else f"the migration was cancelled. It runs on {at}"
            code = "stopped" if at == "stopped" else "stuck"
            found.append(Problem(code, about=vm, text=f"{vm} did not migrate to {to}: {why}."))
    return found


def migrate(targets: Mapping[str, str | None], seconds: int, by: str, *, check: bool = False) -> Migrated:
    """Move each VM to its target, or to any other node. Whatever ends the wait early cancels the copies of this call.

    Raise ResourceError if a move is impossible, or if the cluster is busy for `seconds` without a copy.
    """
    if not targets:
        return Migrated()
    items = [{"name": vm, "to": to or None, "state": "present"} for vm, to in targets.items()]
    run, seconds = uuid.uuid4().hex, max(seconds, 1)
    cli.wait_ready(QUORUM_SECONDS)
    waiter = Waiter(vms=targets)
    requests = Migrations({"timeout": QUORUM_SECONDS, "run": run, "busy_seconds": seconds})
    try:
        with closing(requests):
            plan = plan_of(requests, converge(requests, items, check))
        moving = {vm: to for vm, (home, to) in plan.items() if home != to}
        if check or not moving:
            about = {f"{vm}: {plan[vm][0]} -> {to}": vm for vm, to in moving.items()}
            vms = [Place(name=vm, node=to, changed=vm in moving) for vm, (_home, to) in plan.items()]
            return Migrated(vms, list(about), about)
        asked = ", ".join(f"{vm} to {to}" for vm, to in moving.items())
        output("logger", "--tag", "cairn-migrate", "--", f"{by or 'Somebody'} migrates {asked}.")
        # An earlier migration may have moved them.
        waiter.watch.places = {vm: home for vm, (home, _to) in plan.items()}
        problems = waiter.wait(seconds)
    except BaseException:
        if not check:
            cancel_own(ownership.owner_named(run))
        raise
    places = waiter.watch.places or {}
    if waiter.watch.abandoned:
        cancel_own(ownership.owner_named(run))
    else:
        # A guest that is shutting down still has its place.
        running = {vm: at for vm, at in places.items() if vm not in waiter.stopping}
        problems += astray(moving, running, {one.about for one in problems})
    now = {vm: None if places.get(vm, "stopped") == "stopped" else places[vm] for vm in plan}
    vms = [Place(name=vm, node=now[vm], changed=now[vm] not in (None, home)) for vm, (home, _to) in plan.items()]
    return Migrated(vms, waiter.lines, waiter.watch.about, problems)


def cancel(vms: Iterable[str], quorum_seconds: int, *, check: bool = False) -> Applied:
    """Leave VMs where they are, whoever has asked for their migration."""
    items = [{"name": vm, "to": None, "state": "absent"} for vm in dict.fromkeys(vms)]
    return apply(Migrations, {"timeout": quorum_seconds}, items, check=check)


def migrate_vms(params: Object, check_mode: bool) -> Object:
    """Return the result of the module vm_migration."""
    targets = {one["name"]: one["to"] for one in params["vms"]}
    if len(targets) < len(params["vms"]):
        raise ResourceError("vms: a VM is listed more than once; list each name once.")
    done = migrate(targets, params["timeout"], params["by"], check=check_mode)
    result = {"changed": done.changed, "moved": done.lines, "about": done.about, "vms": done.vms}
    return result | (failure(Refusal(done.problems)) if done.problems else {})
