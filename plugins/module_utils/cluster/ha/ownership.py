# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When the owner of requests has ended, so that this node's service cancels them.

The owner of a migration is the run or call that has asked for it. It only cancels its own, and a failure only ends
those of the same owner.

An owner that can end has a file on the node that has made its requests. That is empty once the run has ended. A run
that is killed with all its processes, as a job of AWX is, can't say so. So it also ends when its connection has closed,
and its lease has run out: that of the cluster's lock, or else the time of its own file.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import time
import uuid
from contextlib import suppress
from pathlib import Path
from shlex import quote

from ...engines.node import lock

FOLDER = Path("/run/cairn/migrations.owners")
# How long an end is remembered: the module of an interrupted run may still be about to make its requests.
REMEMBER_SECONDS = 600.0
# What the file of a run without the lock says. That of another has the run's ID.
OWN_LEASE = "lease"
# How the owners begin that move VMs for a node's sake: a drain, and the return after it.
FOR_NODES = "nodes."


def owner_named(run: str, *, for_nodes: bool = False) -> str:
    """Return the owner that stands for the ID of a run. It can be a file's name."""
    return f"{FOR_NODES if for_nodes else 'vms.'}{hashlib.sha256(run.encode()).hexdigest()[:12]}"


def is_for_nodes(owner: str) -> bool:
    """Whether an owner wants a node empty, or its VMs back."""
    return owner.startswith(FOR_NODES)


def is_by_name(owner: str) -> bool:
    """Whether an owner wants certain VMs to move."""
    return bool(owner) and not is_for_nodes(owner)


def unique(*, for_nodes: bool = False) -> str:
    """Return an owner that nobody else has."""
    return owner_named(uuid.uuid4().hex, for_nodes=for_nodes)


def lock_holder() -> str:
    """Return the ID of the run that has this node's lock; empty if none has."""
    return str((lock.current_holder() or {}).get("id", ""))


def of_lock() -> str:
    """Return an owner for nodes that ends with the run that has the lock; empty if no run has it."""
    if not (holder := lock_holder()):
        return ""
    owner = owner_named(holder, for_nodes=True)
    FOLDER.mkdir(parents=True, exist_ok=True)
    # The service must not see it empty.
    (FOLDER / f"{owner}~").write_text(holder, encoding="utf-8")
    (FOLDER / f"{owner}~").replace(FOLDER / owner)
    return owner


def renewing(run: str) -> str:
    """Return the shell command that renews the lease of a run until the connection ends."""
    folder, name = quote(str(FOLDER)), quote(owner_named(run))
    # The service must not see it empty. `echo` fails when the connection has ended.
    begin = f"mkdir -p {folder} && cd {folder} && printf {OWN_LEASE} > {name}~ && mv {name}~ {name}"
    return f"{begin} && while echo && touch {name}; do sleep {lock.RENEW_SECONDS}; done"


def _has_lapsed(path: Path) -> bool:
    """Whether a run has not said that it has ended, but has lost its lease."""
    if (run := path.read_text(encoding="utf-8")) == OWN_LEASE:
        return abs(time.time() - path.stat().st_mtime) > lock.LEASE_SECONDS
    return bool(run) and run != lock_holder()


def ending(run: str) -> str:
    """Return the shell command that says that a run has ended."""
    return f"mkdir -p {quote(str(FOLDER))} && : > {quote(str(FOLDER / owner_named(run)))}"


def ended() -> set[str]:
    """Return the owners that have ended lately, and forget the earlier ones."""
    found = set()
    for path in FOLDER.glob("*[!~]"):
        with suppress(FileNotFoundError):
            if _has_lapsed(path):
                path.write_bytes(b"")
            if (now := path.stat()).st_size:
                continue
            if time.time() - now.st_mtime > REMEMBER_SECONDS:
                path.unlink()
            else:
                found.add(path.name)
    return found
