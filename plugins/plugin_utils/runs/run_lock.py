# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller's part of the lock for runs: describe this run, and hold its lock until it ends.

Private to the collection.
"""

from __future__ import annotations

import gc
import getpass
import multiprocessing
import os
import signal
import socket
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from datetime import datetime
from pathlib import Path
from typing import Any

from ansible import constants, context
from ansible.utils.display import Display

from ...module_utils.base.resource import Object
from ...module_utils.engines.node import lock

# ansible-playbook creates this directory for each run, and removes it at the end, unless it is killed.
RUN = Path(constants.DEFAULT_LOCAL_TMP)
# The same in all tasks, because ansible-playbook loads an action plugin before it starts a process for each host.
STARTED = time.time()
# Seconds to release a lock. After that, it expires by itself.
PATIENCE = 30


class Ended(BaseException):
    """The run has ended. Not an Exception, because connection plugins catch those and retry."""


def user_name() -> str:
    """The user who runs Ansible; the number of one without a name, as in some containers."""
    try:
        return getpass.getuser()
    except (KeyError, OSError):
        return f"user {os.getuid()}"


def describe_run(variables: Mapping[str, Any]) -> Object:
    """Describe this run to others."""
    # Tasks run in children of ansible-playbook, which know its number even if it was killed.
    main = multiprocessing.parent_process()
    return {
        "id": RUN.name,
        "user": str(variables.get("awx_user_name") or user_name()),
        "host": socket.gethostname(),
        "process": (main and main.pid) or os.getpid(),
        "playbook": " ".join(context.CLIARGS.get("args") or ()),
        "since": STARTED,
        "manager": "_manager_is_here" in variables and "awx_user_name" in variables,
    }


def refuse(holder: Object) -> str:
    """Say who has the lock, and what to do."""
    since = datetime.fromtimestamp(holder["since"]).astimezone()
    if holder.get("manager"):
        return (
            f"Another run is changing this cluster: {holder['playbook']}, started by {holder['user']} in the manager "
            f"at {since:%Y-%m-%d %H:%M %Z}. Wait until it has ended, or stop it under Tasks in the console, or with "
            "'cairn runs cancel'."
        )
    return (
        f"Another run is changing this cluster: {holder['playbook']}, started by {holder['user']} on {holder['host']} "
        f"(process {holder['process']}) at {since:%Y-%m-%d %H:%M %Z}. Wait until it has ended, or end it there; if "
        "that machine is gone, add -e cluster_lock=false."
    )


def keep_lock(execute: Callable[[str], int | None], run: Object) -> None:
    """Hold the lock of a node until the run ends, however that happens, then release it; in a process of its own.

    `execute` runs a shell command on the node, and returns its exit status; None if the node doesn't answer.
    """
    _outlive(run, lambda: _hold(execute, run), lambda: execute(lock.release(run)))


def keep_running(execute: Callable[[str], object], run: Object, meanwhile: str, last: str) -> None:
    """Keep a shell command running on a node until the run ends, and then run another; in a process of its own."""

    def repeat() -> None:
        while True:
            execute(meanwhile)
            time.sleep(lock.RENEW_SECONDS)

    _outlive(run, repeat, lambda: execute(last))


def _outlive(run: Object, meanwhile: Callable[[], None], last: Callable[[], object]) -> None:
    """Leave a process that does one thing until the run has ended, which interrupts it, and then another."""

    def look(*_signal: object) -> None:
        if not (RUN.exists() and _is_alive(run["process"])):
            signal.setitimer(signal.ITIMER_REAL, 0)
            raise Ended

    if os.fork():
        return
    try:
        # A signal to this run or its terminal must not end this process, which has yet to do the last thing.
        os.setsid()
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, signal.SIG_DFL)
        # Leave the run's memory shared, and its output (-vvv) readable.
        gc.freeze()
        Display().verbosity = Display().log_verbosity = 0
        with suppress(Ended):
            signal.signal(signal.SIGALRM, look)
            signal.setitimer(signal.ITIMER_REAL, lock.LOOK, lock.LOOK)
            meanwhile()
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, signal.SIG_DFL)
        signal.alarm(PATIENCE)
        # An ssh that is still connecting would take the lock again after its release, and keep it for ever.
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        os.killpg(0, signal.SIGTERM)
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        last()
    finally:
        os._exit(0)


def _hold(execute: Callable[[str], int | None], run: Object) -> None:
    """Hold the lock. A laptop that was asleep may find that somebody else has it now; then its run must end."""
    lost = None
    while True:
        taken = execute(lock.hold(run)) == lock.TAKEN
        lost = (lost or time.monotonic()) if taken else None
        # Another run that only tries to start gives way at once.
        if lost and time.monotonic() - lost > 2 * lock.LEASE_SECONDS:
            text = "Another run has taken over the cluster, so this one ends. Run it again after that one."
            Display().display(text, color="red", stderr=True)
            # ansible-playbook shows it, and must get to that.
            time.sleep(1)
            os.kill(run["process"], signal.SIGTERM)
            return
        # The connection was lost, for example because the node reboots.
        time.sleep(lock.RENEW_SECONDS)


def _is_alive(process: int) -> bool:
    """Whether a process of this user runs. A killed one remains as a zombie until its parent waits for it."""
    try:
        os.kill(process, 0)
    except OSError:
        return False
    # Only Linux has this file.
    with suppress(OSError):
        return b"\nState:\tZ" not in Path(f"/proc/{process}/status").read_bytes()
    return True
