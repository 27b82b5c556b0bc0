# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster's progress: which VMs have moved, what failed, and which VMs are not running at the end. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Mapping

from ...base.problem import Problem
from ...base.resource import Object
from ...engines.libvirt.migration_progress import HANGING, progress_line
from .scope import Scope

# How the keys of failures begin: a migration has failed, and the VM stays or restarts; or it has failed itself.
STAYS = "stays "
RESTARTS = "restarts "
FAILS = "fails "
# Pacemaker needs a moment to notice a change, so the cluster must be idle twice in a row.
LOOKS = 2
# Seconds between two lines about the progress of a copy, and that a node has to notice a request.
TELL, NOTICE = 10.0, 60.0


def runs(vm: Object) -> bool:
    """Whether a VM runs. After a failure, also of its start, its role is Started until its node has noted that."""
    return vm["role"] == "Started" and not vm.get("failed")


def place_of(vm: Object) -> str | None:
    """Return where a VM is: a node, `stopped`, or None while that changes."""
    if vm["pending"]:
        return None
    if vm["role"] == "Stopped":
        return "stopped"
    return vm["nodes"][0] if runs(vm) and len(vm["nodes"]) == 1 else None


def places(vms: Mapping[str, Object], before: Mapping[str, str]) -> dict[str, str]:
    """Return where the VMs are; for those that are changing, where they were."""
    found = {name: place_of(vm) or before.get(name) for name, vm in vms.items()}
    return {name: where for name, where in found.items() if where}


def moved_lines(before: Mapping[str, str], after: Mapping[str, str], seconds: float) -> dict[str, str]:
    """Return a line for each VM that has moved, started or stopped, with the name of that VM."""
    return {
        f"{name}: {before.get(name, 'stopped')} -> {where} (after {seconds:.0f} s)": name
        for name, where in sorted(after.items())
        if before.get(name, "stopped") != where
    }


def vm_of_failure(failure: str) -> str:
    """Return the VM in the key of a failure."""
    return failure.split()[1]


def still_busy(seconds: float) -> str:
    """Return the error for a wait that has taken too long."""
    return f"The cluster is still busy after {seconds:.0f} s; see playbooks/status.yml."


class Watch:
    """Follows the answers of `underway.look`: what to tell, whether to wait on, and what has gone wrong."""

    def __init__(self, now: float, before: Mapping[str, Object] | None = None, scope: Scope | None = None) -> None:
        """`now` is a monotonic time, and `before` has the VMs as they were before the change."""
        self.start = self.copied = self.told = self.noticed = now
        self.before, self.scope = before, scope or Scope()
        self.scope.notice(before or {})
        self.places = None if before is None else places(before, {})
        self.failures: dict[str, str] = {}
        self.idle = 0
        self.migrations: dict[str, Object] = {}
        self.abandoned: list[str] = []
        self.passing: list[str] = []  # those of the last lines that only say how far a copy is, or what it waits for
        self.about: dict[str, str] = {}  # the VM of each line about a move

    def see(self, state: Object, now: float) -> list[str]:
        """Take the next answer, and return lines about what has changed."""
        lost, earlier, self.migrations = self.lost(state), self.migrations, self.scope.migrations(state)
        found = {key: text for key, text in (self.own_failures(state) | lost).items() if key not in self.failures}
        self.failures |= found
        failed = any(key.startswith(STAYS) for key in self.failures)
        self.idle = self.idle + 1 if self.scope.is_over(state, self.expected(state), failed=failed) else 0
        if self.idle and self.scope.named and self.scope.is_reached(state, self.expected(state)):
            # Pacemaker has no part in that.
            self.idle = LOOKS
        known = state["vms"]
        before = places(known, {}) if self.places is None else self.places
        self.places = {name: where for name, where in before.items() if name in state["vms"]} | places(known, before)
        self.check_services(now)
        # Other people's copies take turns with these.
        if any(one["state"] == "copying" or one.get("waits") for one in state["migrations"].values()):
            self.copied = now
        self.passing = self.copies(now, earlier)
        moved = moved_lines(before, {vm: at for vm, at in self.places.items() if vm in self.scope}, now - self.start)
        self.about |= moved
        return [*moved, *found.values(), *self.passing]

    def own_failures(self, state: Object) -> dict[str, str]:
        """Return the failures that concern this run. That of a VM which is on its way again was somebody else's."""

        def concerns(key: str) -> bool:
            vm = vm_of_failure(key)
            if self.scope.whole or key.startswith(FAILS):
                return vm in self.scope
            return self.scope.owns(vm, state["failed"][vm]) and not (vm in self.scope.named and vm in self.migrations)

        return {key: text for key, text in state["failures"].items() if concerns(key)}

    def expected(self, state: Object) -> set[str]:
        """Return the VMs that should run, unless somebody stops them: those that ran before, if that is known."""
        if self.before is None:
            return self.scope.named or set(state["vms"])
        return {name for name, vm in self.before.items() if vm["role"] == "Started" and name in self.scope}

    def misplaced(self, state: Object, *, stopped: bool = False) -> list[Problem]:
        """Return a problem for each VM that runs where it should not, or should run and does not."""
        found = places(state["vms"], {})
        wrong = set(found.values()) - {"stopped"} if stopped else self.scope.empty
        missing = set() if stopped else self.expected(state)
        return [
            *(
                Problem("misplaced", about=vm, text=f"{vm} still runs on {at}.")
                for vm, at in found.items()
                if at in wrong
            ),
            *(Problem("off", about=vm, text=text) for vm, text in state["missing"].items() if vm in missing),
        ]

    def lost(self, state: Object) -> dict[str, str]:
        """Return the failures of migrations whose source is gone, and so can't report them."""
        return {
            f"{STAYS}{vm} lost": f"{vm} did not migrate to {one['to']}: {one['node']} was lost."
            # To a node that has just booted, all are offline.
            if state["ready"]
            else f"{vm} may not have migrated to {one['to']}: a node was lost meanwhile."
            for vm, one in self.migrations.items()
            if one["node"] in state["offline"] and one["state"] in ("waiting", "copying") and self.scope.owns(vm, one)
        }

    def copies(self, now: float, earlier: Mapping[str, Object]) -> list[str]:
        """Return the progress of all copies if that is due, and at once what a migration has begun to wait for."""
        shown = {vm: one for vm, one in sorted(self.migrations.items()) if one.get("total") or one.get("waits")}
        if shown and now - self.told >= TELL:
            self.told = now
        else:
            shown = {
                vm: one for vm, one in shown.items() if one.get("waits") not in (None, earlier.get(vm, {}).get("waits"))
            }
        return [progress_line(vm, one) for vm, one in shown.items()]

    def check_services(self, now: float) -> None:
        """Give up on nodes that don't react to their requests, or whose libvirt hangs."""
        nodes = sorted({one["node"] for one in self.migrations.values() if one["state"] == "unnoticed"})
        self.noticed = self.noticed if nodes else now
        remedy = "see 'systemctl status cairn-migrate' there, or run site.yml"
        if now - self.noticed > NOTICE:
            self.abandoned = [f"{node} does not migrate its VMs; {remedy}." for node in nodes]
        self.abandoned += [
            f"{vm} did not migrate to {one['to']}: libvirt or QEMU hangs on {one['node']}. The guest may be paused. "
            "If the storage works, run 'systemctl restart libvirtd' there (its guests keep running)."
            for vm, one in sorted(self.migrations.items())
            if one["state"] == HANGING
        ]

    def waited(self, now: float) -> float:
        """Return the seconds since a VM was last copied. A copy, and what it waits for, may take its time."""
        return now - self.copied

    def is_over(self) -> bool:
        """Whether there is nothing more to wait for."""
        return self.idle >= LOOKS or bool(self.abandoned)

    def problems(self, *, live: bool = False) -> list[str]:
        """Return the migrations that have failed; with `live`, also the VMs that have crashed meanwhile."""
        kinds = (STAYS, FAILS) if live else STAYS
        return [text for key, text in self.failures.items() if key.startswith(kinds)] + self.abandoned
