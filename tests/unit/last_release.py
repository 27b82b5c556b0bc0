"""Our last release, from the history of this repository."""

from __future__ import annotations

import subprocess
from pathlib import Path

# 0.1.0 has no tag.
FIRST = "bb8b4368"


def git(*words: str) -> str:
    """Return the output of git."""
    return subprocess.check_output(("git", *words), cwd=Path(__file__).resolve().parents[2], text=True)


def last_release() -> str:
    """Return its tag."""
    return next(iter(git("tag", "--sort=-v:refname", "--merged", "HEAD", "--list", "v[0-9]*", "[0-9]*").split()), FIRST)
