# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Moves VMs and waits for just them: for the module vm_migration, the manager, and the command cairn.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import time
import uuid
from contextlib import closing, suppress

from ansible_collections.cairn.hci.plugins.module_utils.calls import failure
from ansible_collections.cairn.hci.plugins.module_utils.command import output
from ansible_collections.cairn.hci.plugins.module_utils.libvirt.migration_progress import progress_line
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker import cib_migrations, cli, moves, progress, underway
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.migration import Migrations
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.scope import Scope
from ansible_collections.cairn.hci.plugins.module_utils.problem import Problem
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, Refusal, ResourceError, converge, tell

QUORUM_SECONDS = 10


class Waiter:
    """Waits for the VMs of a scope, and tells the caller about them after every look."""

    def __init__(self, scope: Scope) -> None:
        """Make it before the change, so that it notices all that follows."""
        self.since = time.time()
        self.watch = progress.Watch(time.monotonic(), moves.vms(cli.resources(cli.monitor())), scope)
        # The lines that last.
        self.lines: list[str] = []

    def _each(self, lines: list[str]) -> None:
        lasting = [line for line in lines if line not in self.watch.passing]
        self.lines += lasting
        moving = [progress_line(vm, one) for vm, one in sorted(self.watch.migrations.items())]
        # There is always a line, because only that shows whether the caller is still there.
        for line in [*lasting, *moving] or ["Waits for Pacemaker."]:
            tell(line)

    def wait(self, seconds: float) -> list[Problem]:
        """Return what has gone wrong. Raise ResourceError if Pacemaker is busy for `seconds` without a copy."""
        state = underway.follow(self.watch, self.since, seconds, self._each)
        failed = self.watch.problems(live=True)
        about = {text: progress.vm_of_failure(key) for key, text in self.watch.failures.items()}
        found = [Problem("stuck", about=about.get(text, ""), text=text) for text in failed]
        return found if self.watch.abandoned else found + self.watch.misplaced(state)


def cancel_own(owner: str) -> None:
    """Cancel the migrations of an owner. An error in that must not hide why they are cancelled."""
    with suppress(ResourceError):
        cli.amend(lambda cib: cib_migrations.abandoned(cib, owner))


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


def migrate_vms(params: Object, check_mode: bool) -> Object:
    """Return the result of the module vm_migration. Whatever ends the wait early cancels the copies of this call."""
    items = [{"name": one["name"], "to": one.get("to") or None, "state": "present"} for one in params["vms"]]
    if not items:
        return {"changed": False, "moved": [], "about": {}, "vms": []}
    run, seconds = uuid.uuid4().hex, max(params["timeout"], 1)
    cli.wait_ready(QUORUM_SECONDS)
    waiter = Waiter(Scope(vms=[one["name"] for one in items]))
    requests = Migrations({"timeout": QUORUM_SECONDS, "run": run, "busy_seconds": seconds})
    try:
        with closing(requests):
            plan = plan_of(requests, converge(requests, items, check_mode))
        moving = {vm: to for vm, (home, to) in plan.items() if home != to}
        if check_mode or not moving:
            about = {f"{vm}: {plan[vm][0]} -> {to}": vm for vm, to in moving.items()}
            vms = [{"name": vm, "node": to, "changed": vm in moving} for vm, (_home, to) in plan.items()]
            return {"changed": bool(moving), "moved": list(about), "about": about, "vms": vms}
        asked = ", ".join(f"{vm} to {to}" for vm, to in moving.items())
        output("logger", "--tag", "cairn-migrate", "--", f"{params['by'] or 'Somebody'} migrates {asked}.")
        # An earlier migration may have moved them.
        waiter.watch.places = {vm: home for vm, (home, _to) in plan.items()}
        problems = waiter.wait(seconds)
    except BaseException:
        if not check_mode:
            cancel_own(cib_migrations.owner_named(run))
        raise
    places = waiter.watch.places or {}
    if waiter.watch.abandoned:
        cancel_own(cib_migrations.owner_named(run))
    else:
        problems += astray(moving, places, {one.about for one in problems})
    now = {vm: None if places.get(vm, "stopped") == "stopped" else places[vm] for vm in plan}
    vms = [{"name": vm, "node": now[vm], "changed": now[vm] not in (None, home)} for vm, (home, _to) in plan.items()]
    done = {"changed": any(one["changed"] for one in vms), "moved": waiter.lines, "about": waiter.watch.about}
    return done | {"vms": vms} | (failure(Refusal(problems)) if problems else {})
