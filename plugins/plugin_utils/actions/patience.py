# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A time limit for an action.

Private to the collection.
"""

from __future__ import annotations

import signal
from collections.abc import Iterator
from contextlib import contextmanager

from ansible.constants import config
from ansible.errors import AnsibleConnectionFailure

from ...module_utils.base.resource import Object
from .library import LibraryAction

# Detects a dead server within 20 s. Without it, a persistent connection (ControlPersist) waits up to 15 minutes.
KEEPALIVE = "-o ServerAliveInterval=5"
# The whole task may take this many connection timeouts, which is a minute by default. Keepalives are not enough,
# because an earlier task may have opened the connection, or the node may hang although ssh responds.
TIMEOUTS = 6


class NoAnswer(BaseException):
    """The server took too long. Not an Exception, because connection plugins catch those and retry."""


@contextmanager
def patience(seconds: int) -> Iterator[None]:
    """Raise NoAnswer after some seconds. A signal works because each task has its own process."""

    def ring(*_signal: object) -> None:
        raise NoAnswer

    signal.signal(signal.SIGALRM, ring)
    signal.alarm(seconds)
    try:
        yield
    finally:
        signal.alarm(0)
        signal.signal(signal.SIGALRM, signal.SIG_DFL)


class PatientAction(LibraryAction):
    """The first contact with a server, which may be dead or hang."""

    _supports_async = False

    def run_patiently(self, module: str, arguments: Object, task_vars: Object) -> Object:
        """Return a module's result, or a failure if the server doesn't answer in time."""
        timeout = int(config.get_config_value("DEFAULT_TIMEOUT"))
        if self._connection.transport == "ssh":
            self.keep_alive()
            timeout = max(timeout, self._connection.get_option("timeout"))
        try:
            with patience(TIMEOUTS * timeout):
                return self.run_module(module, arguments, task_vars)
        except NoAnswer:
            return {"failed": True, "msg": f"no answer within {TIMEOUTS * timeout} s"}
        except AnsibleConnectionFailure as error:
            # Not unreachable: an unreachable host in a delegated loop ends the play silently with status 0.
            return {"failed": True, "msg": str(error)}

    def keep_alive(self) -> None:
        """Enable ssh keepalives. The user's own options come first, so they take precedence."""
        given = self._connection.get_option("ssh_extra_args") or ""
        self._connection.set_option("ssh_extra_args", f"{given} {KEEPALIVE}".strip())
