# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run commands, manage systemd units, and wait for conditions.

Private to the collection. Programs on the nodes use it without Ansible, so it can't call AnsibleModule.run_command().
"""

# pylint: disable=ansible-bad-function

from __future__ import annotations

import os
import subprocess
import time
from collections.abc import Callable, Container
from typing import Any, TypeVar

from . import basics
from .resource import NotInstalled, Object, ResourceError

# Timeout for quick commands, long enough for an overloaded or emulated machine.
PATIENCE = 300.0
# Seconds between two polls.
LOOK = 0.25
# It exists if systemd runs, according to sd_booted(3).
SYSTEMD = "/run/systemd/system"
# Every exit status, including the negative ones that stand for signals.
ANY = range(-64, 256)
# Characters that a guest may add to a message: enough for any file name.
QUOTED = 300

Result = TypeVar("Result")
say = basics.say


def excerpt(text: object) -> str:
    """Return the beginning of what a guest has written, with escapes for what would control a terminal."""
    return "".join(one if one.isprintable() else ascii(one)[1:-1] for one in str(text)[:QUOTED])


class CommandFailed(ResourceError):
    """A command failed; `words` is its error output."""

    def __init__(self, command: tuple[str, ...], words: str) -> None:
        super().__init__(f"'{' '.join(command)}' failed: {' '.join(words.splitlines()[-3:])}")
        self.words = words


def start(*command: str, environment: dict[str, str] | None = None, **options: Any) -> subprocess.Popen[str]:
    """Start a program, and return while it runs. `options` are those of subprocess.Popen()."""
    # On Debian 12, a login's LANGUAGE would translate the output in spite of LC_ALL.
    given = {**os.environ, "LC_ALL": "C.UTF-8", "LANGUAGE": "C", **(environment or {})}
    try:
        return subprocess.Popen(command, env=given, **{"text": True, "errors": "replace", **options})
    except FileNotFoundError as error:
        raise NotInstalled(f"{command[0]} is not installed on this node; run the role base first.") from error


def run(
    *command: str,
    seconds: float = PATIENCE,
    environment: dict[str, str] | None = None,
    expected: Container[int] = (0,),
) -> str:
    """Run a command and return its output. Raise ResourceError unless its exit status is one of `expected`."""
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    with start(*command, environment=environment, **pipes) as process:
        try:
            shown, errors = process.communicate(timeout=seconds)
        except subprocess.TimeoutExpired as error:
            raise ResourceError(f"'{' '.join(command)}' timed out after {seconds:g} s.") from error
        finally:
            process.kill()  # if it still runs
    if process.returncode not in expected:
        raise CommandFailed(command, errors.strip() or shown.strip() or f"exit code {process.returncode}")
    return shown


def output(*command: str) -> str:
    """Return a command's output; empty if the command is missing, fails or times out."""
    try:
        return run(*command, seconds=10)
    except (ResourceError, OSError):
        return ""


def succeeds(*command: str) -> bool:
    """Whether a command succeeds."""
    try:
        run(*command)
    except ResourceError:
        return False
    return True


def unit_states(*names: str, seconds: float = PATIENCE) -> dict[str, Object]:
    """Whether each unit is `enabled` at boot and `running` now, and `since` when; all False if there is no such unit.

    A unit is `ready` if it is both, and systemd has read its current files.
    """
    if not os.path.isdir(SYSTEMD):
        return {name: {"enabled": False, "running": False, "ready": False, "since": 0} for name in names}
    properties = "--property=ActiveState,UnitFileState,NeedDaemonReload,StateChangeTimestamp"
    blocks = run("systemctl", "show", properties, "--timestamp=unix", *names, seconds=seconds).split("\n\n")
    found: dict[str, Object] = {}
    for name, block in zip(names, blocks, strict=True):
        unit = dict(line.split("=", 1) for line in block.splitlines() if "=" in line)
        since = unit.get("StateChangeTimestamp", "").removeprefix("@")
        found[name] = {
            "enabled": unit.get("UnitFileState") == "enabled",
            "running": unit.get("ActiveState") in ("active", "reloading"),
            "since": int(since) if since.isdigit() else 0,
        }
        found[name]["ready"] = all((found[name]["enabled"], found[name]["running"], unit["NeedDaemonReload"] == "no"))
    return found


def unit_state(name: str) -> Object:
    """Whether a unit is `enabled` at boot and `running` now; both False if there is no such unit."""
    state = unit_states(name)[name]
    return {key: state[key] for key in ("enabled", "running")}


def start_unit(name: str, *, restart: bool = False) -> None:
    """Enable and start a unit, even after too many failed starts; `restart` also restarts a running one."""
    run("systemctl", "enable", name)
    # Otherwise, a unit that failed three times in 30 minutes wouldn't start (StartLimitBurst of Ceph's units).
    run("systemctl", "reset-failed", name)
    run("systemctl", "restart" if restart else "start", name)


def stop_unit(name: str) -> None:
    """Stop and disable a unit."""
    run("systemctl", "disable", "--now", name)


def wait(condition: Callable[[], bool], seconds: float, complaint: str = "", *, pause: float = 0) -> bool:
    """Poll until a condition holds. After `seconds`, return False, or raise ResourceError if there is a `complaint`."""
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            if complaint:
                raise ResourceError(f"{complaint} within {seconds:g} s.")
            return False
        time.sleep(pause or LOOK)
    return True


def retry(action: Callable[[], Result], *errors: type[Exception], seconds: float, pause: float = 0) -> Result:
    """Repeat an action that raises one of `errors`. After `seconds`, let the last error through."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            return action()
        except errors:
            if time.monotonic() >= deadline:
                raise
        time.sleep(pause or LOOK)
