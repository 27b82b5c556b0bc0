# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collects a machine's share of a bug report. The machine's own secrets don't leave it.

Private to the collection.
"""

from __future__ import annotations

import base64
import glob
import json
import os
import re
import shlex
import subprocess
import time
import zlib
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import asdict, dataclass, field
from pathlib import Path

from ...base.command import start
from ...base.resource import NotInstalled, Object
from . import sources
from .masking import Mask, secrets_in

# Of the logs that match one pattern, such as those of all VMs, only so many are taken.
MOST_LOGS = 10
MOST_OF_A_FILE = 16 << 20
# No entry of a journal is shorter.
ENTRY = 64
CUT = "[The beginning is left out.]\n"


@dataclass
class Share:
    """`files` are texts by name, `gaps` say what could not be collected, `absent` are parts that the machine lacks."""

    files: dict[str, str] = field(default_factory=dict)
    gaps: list[str] = field(default_factory=list)
    absent: list[str] = field(default_factory=list)

    def packed(self) -> str:
        """Return it as a short text, because Ansible keeps those of all machines in memory."""
        return base64.b64encode(zlib.compress(json.dumps(asdict(self)).encode())).decode()

    @classmethod
    def unpacked(cls, text: str) -> Share:
        """The reverse of `packed`."""
        return cls(**json.loads(zlib.decompress(base64.b64decode(text))))


def ask(words: list[str], seconds: float) -> tuple[str, str]:
    """Return what a command has printed, even if it fails or hangs, and what has gone wrong."""
    pipes: Object = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    try:
        process = start(*words, **pipes)
        shown, errors = process.communicate(timeout=seconds)
    except NotInstalled:
        return "", "it is not installed"
    except OSError as error:
        return "", str(error.strerror)
    except subprocess.TimeoutExpired as error:
        # Without waiting for its end: a process that waits for a dead disk can't be killed.
        process.kill()
        return (error.stdout or b"").decode(errors="replace").rpartition("\n")[0], f"no answer within {seconds:g} s"
    if process.returncode:
        return shown + errors, "".join(errors.strip().splitlines()[-1:]) or f"exit status {process.returncode}"
    return shown + errors, ""


def ending(data: bytes, size: int) -> str:
    """Return the last lines that fit into a size. A part of a line could be the part of a secret that no mask knows."""
    if len(data) <= size:
        return data.decode(errors="replace")
    return CUT + data[-size - 1 :].partition(b"\n")[2].decode(errors="replace")


def matching(patterns: Iterable[str]) -> list[str]:
    """Return the regular files that match; reading anything else may block."""
    found = (path for pattern in patterns for path in sorted(glob.glob(pattern)))
    return [path for path in found if os.path.isfile(path) and not path.endswith(sources.NEVER)]


def _contents(patterns: Iterable[str]) -> Iterator[str]:
    """Read those files that can be read."""
    for path in matching(patterns):
        with suppress(OSError):
            yield Path(path).read_bytes().decode(errors="surrogateescape")


def own_secrets() -> set[str]:
    """Return the secrets that this machine stores."""
    found = set(_contents(sources.SECRET_FILES))
    for text in _contents(sources.SECRET_SCRIPTS):
        with suppress(ValueError):
            found.update(shlex.split(text)[-1:])
    return found.union(*map(secrets_in, _contents(sources.WITH_SECRETS)))


@dataclass
class Collector:
    """Each journal and log is limited to `size` bytes of the last `hours`, and each command to `seconds`."""

    hours: int
    size: int
    seconds: float
    share: Share = field(default_factory=Share)

    def take(self, part: sources.Part) -> None:
        """Add a part, as far as possible."""
        if not glob.glob(part.marker):
            self.share.absent.append(part.name)
            return
        self.commands(part)
        for path in matching(part.files):
            self.file(path, MOST_OF_A_FILE)
        for pattern in part.logs:
            self.logs(pattern)
        if part.journal:
            self.journal(part)

    def commands(self, part: sources.Part) -> None:
        """Add the output of a part's commands."""
        for number, command in enumerate(part.commands, 1):
            shown, fault = ask(command.split(), self.seconds)
            name = "-".join(word for word in command.split() if word.isalnum() or word == command.split()[0])
            self.share.files[f"{part.name}/{name}.txt"] = f"$ {command}\n{ending(shown.encode(), MOST_OF_A_FILE)}"
            left = len(part.commands) - number if part.one_service else 0
            if fault:
                self.share.gaps.append(f"'{command}'{f' and {left} more' if left else ''}: {fault}")
            if fault and left:
                return

    def file(self, path: str, size: int) -> None:
        """Add a file, or its end."""
        try:
            with open(path, "rb") as file:
                if (before := os.fstat(file.fileno()).st_size - size - 1) > 0:
                    file.seek(before)
                self.share.files[f"files{path}"] = ending(file.read(size + 1), size)
        except OSError as error:
            self.share.gaps.append(f"{path}: {error.strerror}")

    def logs(self, pattern: str) -> None:
        """Add the ends of those logs that were written last."""
        since, written = time.time() - self.hours * 3600, {}
        for path in matching([pattern]):
            with suppress(FileNotFoundError):  # It was just rotated.
                written[path] = os.path.getmtime(path)
        recent = sorted((path for path in written if written[path] >= since), key=written.__getitem__, reverse=True)
        for path in recent[:MOST_LOGS]:
            self.file(path, self.size)
        if len(recent) > MOST_LOGS:
            self.share.gaps.append(f"{pattern}: only the newest {MOST_LOGS} of {len(recent)} are taken")

    def journal(self, part: sources.Part) -> None:
        """Add the end of a part's journal. Without --reverse, --since and --lines would select its beginning."""
        limits = (f"--since=-{self.hours}h", f"--lines={self.size // ENTRY}", "--reverse")
        words = ["journalctl", "--quiet", "--no-hostname", "--utc", "--output=short-iso-precise", *limits]
        shown, fault = ask([*words, *part.journal], self.seconds)
        # The later lines of an entry are indented.
        entries = re.split(r"\n(?=\S)", shown.rstrip("\n"))
        self.share.files[f"{part.name}/journal.txt"] = ending("\n".join([*entries[::-1], ""]).encode(), self.size)
        # This is journalctl's error if no unit with such a name has ever logged.
        if fault and "No data available" not in fault:
            self.share.gaps.append(f"the journal of {part.name}: {fault}")


def collect(params: Object) -> str:
    """Return this machine's share, packed. The controller hides the inventory's secrets, and what looks like one."""
    collector = Collector(params["hours"], params["mib"] << 20, params["timeout"])
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(collector.take, sources.PARTS))
    share, mask = collector.share, Mask(own_secrets())
    if os.geteuid():
        share.gaps.append("what only root can read; set ansible_become")
    files = {name: mask.values(text) for name, text in share.files.items()}
    return Share(files, sorted(map(mask.values, share.gaps)), sorted(share.absent)).packed()
