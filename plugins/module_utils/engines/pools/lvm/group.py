# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""LVM's commands for one volume group. A device that hangs keeps only the command waiting, never its caller.

Private to the collection.
"""

from __future__ import annotations

import fcntl
import json
import os
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path

from ....base import command
from ....base.resource import ResourceError
from ..pool import PoolSilent
from .names import ID_TAG, mapping_of, tagged

READ_SECONDS = 20.0
CHANGE_SECONDS = 300.0
LOCKS = Path("/run/cairn/pools")
MAPPER = Path("/dev/mapper")
# Each change leaves a copy of the metadata in /etc/lvm/archive, by default for 30 days.
ARCHIVE = "backup{retain_min=50 retain_days=0}"
# Since LVM 2.03.26, a report in JSON would take the reason of its failure along to the standard output.
ERRORS = "log{report_command_log=0}"


def run(*words: str, seconds: float = CHANGE_SECONDS, lock: int | None = None, harmless: bool = False) -> str:
    """Run a command and return its output. After `seconds`, raise PoolSilent and leave it behind.

    Only a `harmless` one is killed then, and none ends with its caller: LVM may have suspended a guest's disk. The
    command keeps the file `lock` open, as its input, because LVM closes all others.
    """
    with tempfile.TemporaryFile("w+") as shown, tempfile.TemporaryFile("w+", errors="replace") as errors:
        given = subprocess.DEVNULL if lock is None else lock
        process = command.start(*words, stdin=given, stdout=shown, stderr=errors, start_new_session=True)
        try:
            process.wait(seconds)
        except subprocess.TimeoutExpired:
            if harmless:
                process.kill()
            raise PoolSilent(f"{words[0]} has not ended after {seconds:g} s; check the pool's devices.") from None
        shown.seek(0)
        errors.seek(0)
        if process.returncode:
            said = "\n".join(line.strip() for line in errors) or f"exit code {process.returncode}"
            raise command.CommandFailed(tuple(dict.fromkeys((words[0], words[-1]))), said)
        return shown.read()


def try_lock(handle: int, mode: int = fcntl.LOCK_EX) -> bool:
    """Lock an open file, unless somebody else has."""
    try:
        fcntl.flock(handle, mode | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def lock_file(path: Path) -> int:
    """Open a file that is only there to be locked."""
    path.parent.mkdir(parents=True, exist_ok=True)
    return os.open(path, os.O_RDONLY | os.O_CREAT, 0o600)


@contextmanager
def locked(name: str, seconds: float = CHANGE_SECONDS) -> Iterator[int]:
    """Keep this node's other processes and threads out; yield the locked file."""
    handle = lock_file(LOCKS / f"{name}.lock")
    try:
        if not command.wait(lambda: try_lock(handle), seconds, pause=0.02):
            raise PoolSilent(f"{name}: another process has not finished within {seconds:g} s; check its devices.")
        yield handle
    finally:
        os.close(handle)


@dataclass(frozen=True)
class Logical:
    """A logical volume."""

    name: str
    size: int
    tags: tuple[str, ...] = ()

    @property
    def identity(self) -> str:
        """The ID of its volume; empty if it is none."""
        return tagged(self.tags, ID_TAG)


@dataclass(frozen=True)
class Group:
    """A volume group. With `devices`, LVM looks at these alone; `config` overrides its settings."""

    name: str
    devices: tuple[str, ...] = ()
    config: str = ""
    lock: int | None = None

    def under(self, lock: int) -> Group:
        """Return this group with commands that keep a lock until they end."""
        return replace(self, lock=lock)

    def options(self) -> list[str]:
        """Return the options of every command."""
        devices = [word for device in self.devices for word in ("--devices", device)]
        return [*devices, "--config", f"{ARCHIVE} {ERRORS} {self.config}"]

    def run(self, tool: str, *words: str, seconds: float = CHANGE_SECONDS) -> None:
        """Change something."""
        run(tool, *self.options(), "--yes", *words, seconds=seconds, lock=self.lock)

    def report(self, tool: str, columns: Sequence[str], *words: str) -> list[dict[str, str]]:
        """Return the rows of lvs, vgs or pvs; sizes are in bytes."""
        form = ("--reportformat", "json", "--units", "b", "--nosuffix", "--options", ",".join(columns))
        try:
            text = run(tool, *self.options(), *form, *words, seconds=READ_SECONDS, harmless=True)
        except (command.CommandFailed, PoolSilent) as error:
            raise PoolSilent(f"The volume group {self.name} can't be read: {error}") from error
        (rows,) = json.loads(text)["report"][0].values()
        return list(rows)

    def logicals(self) -> dict[str, Logical]:
        """Return the logical volumes by name."""
        rows = self.report("lvs", ("lv_name", "lv_size", "lv_tags"), self.name)
        found = [Logical(row["lv_name"], int(row["lv_size"]), tuple(row["lv_tags"].split(","))) for row in rows]
        return {one.name: one for one in found}

    def path(self, logical: str) -> str:
        """Return how commands name a logical volume."""
        return f"{self.name}/{logical}"

    def device(self, logical: str) -> Path:
        """Return the device of a logical volume, which exists while that is active on this node."""
        return MAPPER / mapping_of(self.name, logical)

    def activate(self, logical: str) -> Path:
        """Activate a logical volume on this node, and return its device."""
        if not self.device(logical).exists():
            self.run("lvchange", "--activate", "y", "--ignoreactivationskip", self.path(logical))
        return self.device(logical)

    def is_open(self, logical: str) -> bool:
        """Whether anything on this node has a logical volume open."""
        ask = ("dmsetup", "info", "--columns", "--noheadings", "--options", "open", self.device(logical).name)
        return self.device(logical).exists() and int(run(*ask, seconds=READ_SECONDS)) > 0

    def deactivate(self, logical: str) -> bool:
        """Deactivate a logical volume unless it is open; return whether it is inactive. That needs no device."""
        try:
            if self.device(logical).exists() and not self.is_open(logical):
                run("dmsetup", "remove", "--retry", self.device(logical).name, seconds=READ_SECONDS)
        except ResourceError:
            return False
        return not self.device(logical).exists()
