# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What this node's files say about its highly available guests. They outlast the service, but not a reboot.

The service, its resource agent, the guard and power.py share them, so this imports little.
"""

from __future__ import annotations

import json
import re
import time
from contextlib import suppress
from enum import StrEnum
from pathlib import Path
from typing import NamedTuple

from . import processes

FOLDER = Path("/run/cairn/vms")
# The term during which this node may start VMs, or LEAVING after a stop of its resource has failed.
PERMIT = Path("/run/cairn/vms.permit")
LEAVING = "leaving"
# The processes of guests that are none of the cluster's, or that were killed and only wait for a pool.
IGNORED = Path("/run/cairn/vms.ignored")
# When the service has last made a round, by the monotonic clock.
PULSE = Path("/run/cairn/vms.pulse")
# In a status file: the guest is a copy that a migration fills, or has filled (engines/libvirt/arrival.py).
INCOMING = re.compile(rb"async='migration in'|urn:cairn:migration")


class Stage(StrEnum):
    """How far the service has got with a VM."""

    STARTING = "starting"
    RUNNING = "running"
    STOPPING = "stopping"
    # The guest is gone, and the table has yet to learn why.
    FAILED = "failed"
    OFF = "off"


class Entry(NamedTuple):
    """A VM, with what it takes to look after it while the store is silent."""

    stage: str
    turn: int
    since: float
    priority: int
    shutdown_timeout: int
    tpm: str
    why: str = ""


class Guest(NamedTuple):
    """A living QEMU, as libvirt's status file shows it. So a libvirt that hangs is never taken for a dead guest."""

    pid: int
    state: str
    reason: str
    is_marked: bool
    is_defined: bool  # on this node, as a VM that is not highly available

    @property
    def is_copy(self) -> bool:
        """Whether a migration has yet to make it the guest."""
        return self.is_marked and self.state == "paused"


def write(path: Path, text: str) -> None:
    """Replace a file at once."""
    path.parent.mkdir(parents=True, exist_ok=True)
    new = path.with_name(f"{path.name}~")
    new.write_text(text, encoding="utf-8")
    new.replace(path)


def permit() -> str:
    """Return the permit; empty if there is none."""
    return processes.content(PERMIT).decode()


def revoke_permit() -> None:
    """Let this node start no VM until its resource runs at home again."""
    PERMIT.unlink(missing_ok=True)


def pulse_age() -> float:
    """Return the seconds since the service's last round."""
    return time.monotonic() - float(processes.content(PULSE) or "-inf")


def entries() -> dict[str, Entry]:
    """Return the VMs that the service looks after."""
    found = {}
    for path in FOLDER.glob("*[!~]"):
        with suppress(FileNotFoundError):
            found[path.name] = Entry(*json.loads(path.read_bytes()))
    return found


def save(name: str, entry: Entry | None) -> None:
    """Write or remove the entry of a VM."""
    if entry:
        write(FOLDER / name, json.dumps(entry))
    else:
        (FOLDER / name).unlink(missing_ok=True)


def guest(name: str) -> Guest | None:
    """Return the guest of a VM, if its process lives. Its ID may have been reused."""
    status = processes.content(processes.STATUS / f"{name}.xml")
    found = re.search(rb"<domstatus state='(\w+)' reason='([^']*)' pid='(\d+)'", status)
    # While libvirt starts a guest, there may be only the second file.
    state, reason, pid = found.groups() if found else (b"", b"", processes.content(processes.STATUS / f"{name}.pid"))
    if not pid.strip().isdigit() or not processes.is_qemu(int(pid)):
        return None
    is_defined = (processes.DEFINITIONS / f"{name}.xml").exists()
    return Guest(int(pid), state.decode(), reason.decode(), bool(INCOMING.search(status)), is_defined)


def guests() -> dict[str, Guest]:
    """Return all guests of this node."""
    names = {path.stem for path in processes.STATUS.glob("*.*") if path.suffix in (".xml", ".pid")}
    return {name: found for name in names if (found := guest(name))}


def occupants() -> list[str]:
    """Return the VMs that run here, may do so in a moment, or have yet to save their TPM."""
    ignored = set(map(int, processes.content(IGNORED).split()))
    busy = {name for name, one in entries().items() if one.stage not in (Stage.FAILED, Stage.OFF)}
    return sorted(busy.union(name for name, one in guests().items() if not (one.is_defined or one.pid in ignored)))
