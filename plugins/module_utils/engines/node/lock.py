# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lock that lets only one run of Ansible change the cluster; docs/design.md explains it.

It is a file on each node that describes the run. A shell loop on the node renews it while the run is connected.

Private to the collection.
"""

from __future__ import annotations

import fcntl
import json
import os
import time
import uuid
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from shlex import quote
from threading import Event, Thread

from ...base import command
from ...base.resource import Object

# In memory, so that no lock outlives a reboot.
FILE = Path("/run/cairn-lock")
RENEW_SECONDS = 5.0
# A lock that wasn't renewed for so long is free.
LEASE_SECONDS = 15.0
LOOK = 0.25
# The exit status of `hold` if another run has the lock.
TAKEN = 9


def is_lockable() -> bool:
    """Whether runs lock this node. Only root can; the role preflight refuses other users.

    Every run also asks the members, so a remote node only needs the lock to keep the schedule from switching it off.
    """
    remote, scheduled = map(os.path.exists, ("/usr/sbin/pacemaker-remoted", "/etc/systemd/system/cairn-move.service"))
    return os.geteuid() == 0 and (scheduled or not remote)


def take_lock(run: Object) -> Object | None:
    """Take or renew the lock of this node for a run. Return another run instead if that has the lock and is alive.

    Whether another one is alive shows in a few seconds, when its lock is renewed.
    """
    # The lock of a dead run has expired by then.
    deadline = time.monotonic() + 1.2 * LEASE_SECONDS
    holder, renewed = try_lock(run)
    first = renewed
    while holder:
        # If two runs start together, each may get some nodes. Then the younger gives up, and the older waits for that.
        older = (holder["since"], holder["id"]) < (run["since"], run["id"])
        if (older and renewed != first) or time.monotonic() > deadline:
            break
        time.sleep(LOOK)
        holder, renewed = try_lock(run)
    return holder


def try_lock(run: Object) -> tuple[Object | None, float]:
    """Take or renew the lock, unless another run has it. Return that run, and when its lock was renewed."""
    # Others must not be able to open the file, because they could block it with flock.
    with open(os.open(FILE, os.O_RDWR | os.O_CREAT, 0o600), "r+", encoding="utf-8") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        renewed = os.fstat(file.fileno()).st_mtime
        holder: Object | None = json.loads(file.read() or "null")
        # A clock that was set back must not make the lock of a dead run last for ever.
        expired = abs(time.time() - renewed) > LEASE_SECONDS
        if holder and holder["id"] != run["id"] and not expired:
            return holder, renewed
        file.seek(0)
        file.truncate()
        json.dump(run, file)
    return None, renewed


def current_holder() -> Object | None:
    """Return the run that has the lock now, if any."""
    with suppress(OSError, ValueError), FILE.open(encoding="utf-8") as file:
        fcntl.flock(file, fcntl.LOCK_SH)
        if abs(time.time() - os.fstat(file.fileno()).st_mtime) <= LEASE_SECONDS:
            return dict(json.load(file))
    return None


@contextmanager
def held_here(what: str, user: str = "root") -> Iterator[Object | None]:
    """Hold this node's lock, which every playbook needs, for a program on the node. Yield who has it instead."""
    own: Object = {"id": uuid.uuid4().hex, "playbook": what, "user": user}
    own |= {"host": os.uname().nodename, "process": os.getpid(), "since": time.time()}
    if other := try_lock(own)[0]:
        yield other
        return
    done = Event()

    def renew() -> None:
        while not done.wait(RENEW_SECONDS):
            try_lock(own)

    thread = Thread(target=renew, daemon=True)
    thread.start()
    try:
        yield None
    finally:
        done.set()
        thread.join()
        command.run("sh", "-c", release(own), expected=(0, 1))


def hold(run: Object) -> str:
    """Return the shell command that renews the lock until the connection ends, or another run has the lock.

    After a reboot, it takes the lock again.
    """
    again = f"[ -s {FILE} ] || printf %s {quote(json.dumps(run))} > {FILE}"
    # `echo` fails when the connection has ended.
    return (
        f"umask 077; flock {FILE} sh -c {quote(again)}; "
        f"while {_is_held(run)} && touch {FILE} && echo; do sleep {RENEW_SECONDS}; done; "
        f"if [ -s {FILE} ] && ! {_is_held(run)}; then exit {TAKEN}; fi"
    )


def release(run: Object) -> str:
    """Return the shell command that releases the lock, unless another run has it."""
    return f"flock {FILE} sh -c {quote(f'{_is_held(run)} && : > {FILE}')}"


def _is_held(run: Object) -> str:
    """The shell command that succeeds if a run has the lock."""
    pattern = f'"id": "{run["id"]}"'
    return f"grep -qF {quote(pattern)} {FILE}"
