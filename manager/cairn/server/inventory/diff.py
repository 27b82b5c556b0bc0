"""The difference between two commits, as people read it: without secrets."""

from __future__ import annotations

import re
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

from cairn.server.inventory.files.document import NO_UTF8
from cairn.server.inventory.secrets import Secrets

CONTEXT = 3
HUNK = re.compile(r"@@ -(\d+)(?:,\d+)? \+(\d+)(?:,\d+)? @@")


def diff(file: str, old: str | None, new: str | None, secrets: Secrets) -> Iterator[str]:
    """Yield the lines of a unified diff. It compares the real lines, and shows them without their secrets."""
    before, after = (secrets.hide_lines(text) if text else [""] for text in (old, new))
    lines = [f"--- {file if old is not None else '/dev/null'}", f"+++ {file if new is not None else '/dev/null'}"]
    one = other = 0
    for line in hunks(old or "", new or ""):
        if found := HUNK.match(line):
            one, other = int(found[1]) - 1, int(found[2]) - 1
            lines.append(found[0])
        else:
            lines.append(line[0] + (before[one] if line[0] == "-" else after[other]))
            one, other = one + (line[0] != "+"), other + (line[0] != "-")
    yield from (NO_UTF8.sub("\ufffd", line) for line in lines)


def hunks(old: str, new: str) -> list[str]:
    """Compare with diff, because difflib's time grows with the square of the lines. It only gets a number for each."""
    numbers: dict[str, int] = {}
    with tempfile.TemporaryDirectory() as scratch:
        for name, text in (("old", old), ("new", new)):
            lines = (f"{numbers.setdefault(line, len(numbers))}\n" for line in text.split("\n"))
            Path(scratch, name).write_text("".join(lines), encoding="ascii")
        command = ["diff", f"--unified={CONTEXT}", "old", "new"]
        done = subprocess.run(command, cwd=scratch, capture_output=True, text=True, check=False)
    if done.returncode > 1:  # 1 says that they differ.
        done.check_returncode()
    return done.stdout.splitlines()[2:]
