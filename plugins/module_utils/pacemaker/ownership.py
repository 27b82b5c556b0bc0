# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When the owner of requests has ended, so that this node's service cancels them; see cib_migrations.py.

Such an owner has a file on the node that has made its requests. That is empty once the run has ended. Until then, it
only exists for a run with the cluster's lock, whose release counts as its end. A run that is cut off has not ended.

Private to the collection.
"""

from __future__ import annotations

import fcntl
import json
import time
import uuid
from contextlib import suppress
from pathlib import Path
from shlex import quote

from ansible_collections.cairn.hci.plugins.module_utils.node import lock
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.cib_migrations import owner_named

FOLDER = Path("/run/cairn/migrations.owners")
# How long an end is remembered: the module of an interrupted run may still be about to make its requests.
REMEMBER_SECONDS = 600.0


def unique(*, for_nodes: bool = False) -> str:
    """Return an owner that nobody else has."""
    return owner_named(uuid.uuid4().hex, for_nodes=for_nodes)


def lock_holder() -> str | None:
    """Return the ID of the run that has this node's lock; empty if the lock was released, None if that is unknown."""
    with suppress(OSError, ValueError), lock.FILE.open(encoding="utf-8") as file:
        # The file is empty for a moment whenever it is written.
        fcntl.flock(file, fcntl.LOCK_SH)
        return str(json.loads(file.read() or "{}").get("id", ""))
    return None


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


def ending(run: str) -> str:
    """Return the shell command that says that a run has ended."""
    return f"mkdir -p {quote(str(FOLDER))} && : > {quote(str(FOLDER / owner_named(run)))}"


def ended() -> set[str]:
    """Return the owners that have ended lately, and forget the earlier ones."""
    found = set()
    for path in FOLDER.glob("*[!~]"):
        with suppress(FileNotFoundError):
            if path.stat().st_size and lock_holder() == "":
                path.write_bytes(b"")
            if (now := path.stat()).st_size:
                continue
            if time.time() - now.st_mtime > REMEMBER_SECONDS:
                path.unlink()
            else:
                found.add(path.name)
    return found
