# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells Ansible which addresses the VMs have from pools. A run asks a node once, unless it has planned them itself.

Private to the collection.
"""

from __future__ import annotations

import fcntl
import json
import os
import subprocess
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path

from ansible import constants
from ansible.utils.display import Display

from ...module_utils.base.resource import Object
from ...module_utils.engines.node.managed import POOL_ADDRESSES

# Seconds for a node that accepts the connection, but hangs.
PATIENCE = 20


def _memory() -> Path:
    """The file that the processes of one run share. Ansible removes its folder at the end."""
    return Path(constants.DEFAULT_LOCAL_TMP, "cairn-pool-addresses.json")


def remember(records: Mapping[str, Mapping[str, str]]) -> None:
    """Let the rest of this run use these addresses."""
    _memory().write_text(json.dumps(records), encoding="utf-8")


def records(logins: Iterable[Sequence[str]]) -> Object:
    """The address of each interface, by VM. `logins` are the ssh commands for some nodes."""
    with _memory().open("a+", encoding="utf-8") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        # Another process may have written it since it was opened.
        if not file.seek(0, os.SEEK_END):
            json.dump(_ask(logins), file)
        file.seek(0)
        return dict(json.load(file))


def _ask(logins: Iterable[Sequence[str]]) -> Object:
    """Read the copy of the first node that has one. A node that is new, or was installed again, has none."""
    answered = False
    for ssh, *arguments in logins:
        command = [ssh, "-o", "BatchMode=yes", *arguments, f"cat {POOL_ADDRESSES}"]
        with suppress(OSError, ValueError, subprocess.TimeoutExpired):
            done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, timeout=PATIENCE, check=False)
            answered |= done.returncode != 255
            # A login script may print something first.
            return dict(json.loads(done.stdout.strip().rpartition(b"\n")[2]))
    if not answered:
        Display().warning("No node answers over SSH, so VMs with an address from a pool are reached by their names.")
    return {}
