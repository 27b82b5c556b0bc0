# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller's part of a change that a machine rolls back unless it is confirmed over a new connection.

Private to the collection.
"""

from __future__ import annotations

import time
import uuid

from ansible.errors import AnsibleConnectionFailure

from ...module_utils.base.resource import Object
from .library import LibraryAction

RETURN_SECONDS = 120  # to wait for the node after its rollback; a switch port with spanning tree alone takes 30 to 50
PAUSE = 1.0
# Detects a connection that the change has cut; TCP alone would take a quarter of an hour.
KEEPALIVE = "-o ServerAliveInterval=3 -o ServerAliveCountMax=3"


class ConfirmedAction(LibraryAction):
    """Runs its module to apply the change, and then once for each of `phases`."""

    _supports_async = False
    _supports_diff = True
    module: str
    phases: tuple[str, ...] = ("confirm",)

    def perform(self, task_vars: Object) -> Object:
        """Apply and confirm the change. If it cuts the node off, wait for the rollback and report the failure."""
        if self._task.check_mode:
            return self.phase("apply", None, task_vars)
        token = uuid.uuid4().hex
        self.end_dead_connections()
        started = time.monotonic()
        try:
            applied = self.phase("apply", token, task_vars)
        except AnsibleConnectionFailure:
            applied = {"changed": True}
        if applied.get("failed") or not applied.get("changed"):
            return applied
        deadline = started + int(self._task.args.get("rollback_timeout", 60)) + RETURN_SECONDS
        for phase in self.phases:
            if (outcome := self.insist(phase, token, deadline, task_vars)).get("failed"):
                return self.refused(applied, outcome)
        return self.kept(applied, outcome)

    def end_dead_connections(self) -> None:
        """Make ssh detect dead connections."""
        if self._connection.transport == "ssh":
            extra = self._connection.get_option("ssh_extra_args") or ""
            self._connection.set_option("ssh_extra_args", f"{extra} {KEEPALIVE}")
            self._connection.reset()

    def phase(self, phase: str, token: str | None, task_vars: Object) -> Object:
        """Run one phase of the module."""
        return self.run_module(self.module, self._task.args | {"phase": phase, "token": token}, task_vars)

    def insist(self, phase: str, token: str, deadline: float, task_vars: Object) -> Object:
        """Run one phase over a new connection, and retry until the deadline."""
        reason = ""
        while time.monotonic() < deadline:
            try:
                self._connection.reset()
                result = self.phase(phase, token, task_vars)
                # Raw output without a result means that the connection was cut while the module ran; try again.
                if "bridges" in result or "module_stdout" not in result:
                    return result
            except AnsibleConnectionFailure as error:
                reason = str(error)
            time.sleep(PAUSE)
        return {"failed": True, "unreached": True, "msg": reason.strip()}

    def kept(self, applied: Object, _confirmed: Object) -> Object:
        """Return the result of a confirmed change."""
        return applied

    def described(self, _applied: Object) -> str:
        """Return what has changed, for a message."""
        return self.module

    def refused(self, applied: Object, outcome: Object) -> Object:
        """Return the error for a change that was not kept."""
        what, reason = self.described(applied), str(outcome.get("msg", "unknown error")).rstrip(".")
        if outcome.get("unreached"):
            msg = (
                f"The network change ({what}) was not confirmed. The node rolls it back, but is unreachable: {reason}."
            )
            return {"failed": True, "changed": True, "msg": msg}
        msg = f"The network change ({what}) was rolled back to the previous configuration. Reason: {reason}."
        return {"failed": True, "changed": False, "rolled_back": True, "msg": msg}
