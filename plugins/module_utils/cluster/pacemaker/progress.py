# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pacemaker's progress: which VMs have moved, what failed, and which VMs are not running at the end. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from xml.etree.ElementTree import Element

from ...base.problem import Problem
from ...base.resource import Object
from ...engines.libvirt.migration_progress import HANGING, progress_line
from .cib import VM, resource_id
from .cib_migrations import PENDING, has_service
from .scope import Scope

# Pacemaker keeps the last failure of a resource on a node and, separately, its last migration, failed or not.
HISTORY = re.compile(rf"{VM}(.+)_(last_failure|migrate_to|migrate_from)_0")
OPERATION = re.compile(rf"{VM}(\S+?)_(?:migrate_to|migrate_from|reload-agent|[a-z]+)_\d+ ")
MIGRATIONS = {"migrate_to", "migrate_from"}
# How the keys of failures begin that the service reports: the VM stays, or restarts because the inventory allows it.
STAYS, RESTARTS = "stays ", "restarts "
# Pacemaker needs a moment to notice a change, so it must be idle twice in a row.
LOOKS = 2
# Seconds between two lines about the progress of a copy, and that a node has to notice a request.
TELL, NOTICE = 10.0, 60.0


def runs(vm: Object) -> bool:
    """Whether a VM runs. After a failure, also of its start, its role is Started until Pacemaker has cleaned up."""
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


def failed(cib: Element, since: float) -> Iterator[tuple[str, Element]]:
    """Yield the operations that failed since a time in seconds, with their VMs. A hold is no failure."""
    holds = "migrate_to" if has_service(cib) else None
    for operation in (one for one in cib.iter("lrm_rsc_op") if one.get("operation") != holds):
        vm = HISTORY.fullmatch(operation.get("id", ""))
        when = float(operation.get("last-rc-change") or "0")
        if vm and operation.get("rc-code") not in {"0", PENDING} and when >= since:
            yield vm[1], operation


def failures_since(cib: Element, since: float) -> dict[str, str]:
    """Return the failed operations on VMs since a time in seconds, as a sentence each."""
    return {
        f"{one.get('operation_key')} {one.get('last-rc-change') or '0'} {one.get('on_node')}": sentence(vm, one)
        for vm, one in failed(cib, since)
    }


def migration_failures(reported: Mapping[str, Object], since: float) -> dict[str, str]:
    """Return the migrations that have failed since a time, by the nodes' reports, in the form of `failures_since`."""
    return {
        f"{RESTARTS if one['restart'] else STAYS}{vm} {one['time']}": failure_sentence(vm, one)
        for vm, one in sorted(reported.items(), key=lambda pair: float(pair[1]["time"]))
        if one["time"] >= since
    }


def failure_sentence(vm: str, failure: Object) -> str:
    """Describe a migration that has failed."""
    then = "It is restarted on another node." if failure["restart"] else f"It stays on {failure['node']}."
    return f"{vm} did not migrate to {failure['to']}: {failure['why'].rstrip('.')}. {then}"


def is_migration(failure: str) -> bool:
    """Whether a key of `failures_since` stands for a live migration that Pacemaker has answered with a restart."""
    return any(f"_{task}_0 " in failure for task in MIGRATIONS)


def sentence(vm: str, operation: Element) -> str:
    """Describe one failure. After a failed step of a move, Pacemaker has lost track of the guest, and restarts it."""
    task, node = operation.get("operation"), operation.get("on_node")
    text = f"{vm}: {task} failed on {node} ({operation.get('exit-reason') or f'see journalctl -u pacemaker on {node}'})"
    return f"{text}; Pacemaker shuts the VM down and restarts it on an allowed node" if task in MIGRATIONS else text


def missing_vms(vms: Mapping[str, Object], failed: Mapping[str, str]) -> dict[str, str]:
    """Return a sentence for each VM that should run but doesn't; `failed` has the latest failure of each resource."""
    return {
        name: f"{name} is not running: {failed.get(resource_id(name)) or 'no node can take it'}; see 'crm_mon -1'."
        for name, vm in sorted(vms.items())
        if vm["target_role"] != "Stopped" and not runs(vm)
    }


def vm_of_failure(failure: str) -> str:
    """Return the VM in a key of `failures_since` or `migration_failures`."""
    if failure.startswith((STAYS, RESTARTS)):
        return failure.split()[1]
    found = OPERATION.match(failure)
    return found[1] if found else ""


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
        # Pacemaker shows a VM as stopped while it finds out where that runs.
        known = {name: vm for name, vm in state["vms"].items() if name not in state["migrations"] or vm["nodes"]}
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
            if self.scope.whole or not key.startswith((STAYS, RESTARTS)):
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

    def problems(self, *, live: bool) -> list[str]:
        """Return the failed migrations; with `live`, also those that Pacemaker has answered with a restart."""
        found = [text for key, text in self.failures.items() if key.startswith(STAYS) or (live and is_migration(key))]
        return found + self.abandoned
