# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""cairn-tpm: do for the VMs that are defined on this node what Pacemaker's agent does for the others; see tpm.py.

As libvirt's hook, it fetches the state of a TPM before the VM starts, and saves it when the VM has ended. Without
arguments, it saves each change in between. It must not call libvirt, which has the domain locked during a hook.
"""

from __future__ import annotations

import fcntl
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree as ET

from ...base.basics import say
from ...engines.pools.places import needed
from . import tpm

# Highly available VMs have no file here.
DEFINITIONS = Path("/etc/libvirt/qemu")
PROCESSES = Path("/run/libvirt/qemu")
LOOK_SECONDS = 1
RETRY_SECONDS = 10


@dataclass(frozen=True)
class Guest:
    """A VM with a TPM; `folder` has its state on this node."""

    name: str
    folder: Path

    def runs(self) -> bool:
        """Whether it has a process on this node."""
        return (PROCESSES / f"{self.name}.pid").exists()

    @contextmanager
    def alone(self) -> Iterator[None]:
        """Keep the hook and the service from working on it at once."""
        with (DEFINITIONS / f"{self.name}.xml").open("rb") as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            yield

    def fetch(self) -> None:
        """Get the cluster's state, unless the node's own is the same or newer."""
        with self.alone():
            tpm.fetch(self.name, self.folder)

    def save(self, *, running: bool) -> None:
        """Save a change. While the VM is off, a rollback or a restore may have replaced the state; then that counts."""
        with self.alone():
            if not running and tpm.is_unsaved(self.folder):
                tpm.fetch(self.name, self.folder)
            if tpm.is_unsaved(self.folder):
                tpm.save(self.name, self.folder)


def guest_of(name: str) -> Guest | None:
    """Return a VM that is defined here, has a TPM, and uses the cluster's storage. A storage VM can't wait for that."""
    with suppress(FileNotFoundError):
        text = (DEFINITIONS / f"{name}.xml").read_text(encoding="utf-8")
        if "<tpm " in text:
            root = ET.fromstring(text)
            if root.find("devices/disk/source[@protocol='rbd']") is not None or needed(text):
                return Guest(name, tpm.FOLDERS / root.findtext("uuid", ""))
    return None


def guests() -> list[Guest]:
    """Return all such VMs."""
    return [guest for file in DEFINITIONS.glob("*.xml") if (guest := guest_of(file.stem))]


def follow() -> None:
    """Save each change, for as long as this node has such a VM. The hook starts the service again."""
    problems: dict[Guest, str] = {}
    due: dict[Guest, float] = {}
    while found := guests():
        for guest in (one for one in found if due.get(one, 0) <= time.monotonic()):
            try:
                guest.save(running=guest.runs())
                problems.pop(guest, None)
            except (tpm.Failure, OSError) as error:
                if problems.get(guest) != str(error):
                    say(f"The TPM of {guest.name} is not saved: {error}", problem=True)
                problems[guest], due[guest] = str(error), time.monotonic() + RETRY_SECONDS
        time.sleep(LOOK_SECONDS)


def hook(name: str, operation: str) -> int:
    """Return 1 to refuse a start: with another TPM than its own, a guest can't open its disks."""
    guest = guest_of(name)
    try:
        if guest and operation == "prepare":
            guest.fetch()
        elif guest:
            guest.save(running=False)
    except tpm.NoImage:
        pass  # The node's state is the only one.
    except (tpm.Failure, OSError) as error:
        say(f"The TPM of {name} is not in step with the cluster: {error}", problem=True)
        return int(operation == "prepare")
    return 0


def main() -> int:
    """Entry point."""
    if len(sys.argv) > 1:
        return hook(sys.argv[1], sys.argv[2])
    follow()
    return 0
