# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The latest lines of a node's journal."""

from __future__ import annotations

import json
import re
import subprocess
from collections.abc import Iterator
from itertools import islice
from typing import Any

from ...base.command import start
from ...base.resource import Object

# Each has a unit without a wildcard, because journalctl fails if no unit matches. --dmesg would end at the last boot.
SOURCES = {
    "all": [],
    "kernel": ["_TRANSPORT=kernel"],
    "cluster": ["--unit=corosync", "--unit=pacemaker*", "--unit=sbd*", "--unit=cairn-*"],
    "storage": ["--unit=ceph.target", "--unit=ceph*", "--unit=etcd*", "--unit=cairn-mirrored*", "--unit=cairn-stored*"],
    "vms": ["--unit=libvirtd", "--unit=virt*"],
}
FIELDS = "MESSAGE,PRIORITY,SYSLOG_IDENTIFIER,_COMM"
# Seconds for a search, and the exit status of timeout(1) after them.
PATIENCE, TOO_LONG = 15, 124
LONGEST = 2000  # characters of a line


def options(source: str, priority: int, text: str, before: float | None) -> Iterator[str]:
    """Yield what chooses the lines. A text is found as it is, in any case."""
    yield from (f"--priority={priority}",) if priority < 7 else ()
    yield from (f"--grep={re.escape(text)}", "--case-sensitive=false") if text else ()
    yield from (f"--until=@{before - 1e-6:.6f}",) if before else ()
    yield from SOURCES[source]


def field(value: Any) -> str:
    """Return a field as text. The journal has a list of bytes for what isn't, and a list for one that is repeated."""
    if isinstance(value, list):
        binary = all(isinstance(one, int) for one in value)
        value = bytes(value).decode(errors="replace") if binary else " ".join(map(field, value))
    return "".join(one if one.isprintable() else " " for one in str(value or "")[:LONGEST])


def line(entry: Object) -> Object:
    """Return one line."""
    priority = field(entry.get("PRIORITY"))
    return {
        "at": int(entry["__REALTIME_TIMESTAMP"]) / 1e6,
        "program": field(entry.get("SYSLOG_IDENTIFIER") or entry.get("_COMM")),
        "priority": int(priority) if priority.isdecimal() else 6,
        "text": field(entry.get("MESSAGE")),
    }


def journal(lines: int, **search: Any) -> Object:
    """Return the newest lines that match, the last one first."""
    shown = ("--reverse", "--quiet", "--all", "--output=json", f"--output-fields={FIELDS}")
    command = ("timeout", str(PATIENCE), "journalctl", *shown, *options(**search))
    with start(*command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as process:
        found = [line(json.loads(text)) for text in islice(process.stdout or (), lines) if text.endswith("\n")]
        if len(found) == lines:
            process.terminate()
    return {"lines": found, "complete": process.returncode != TOO_LONG}
