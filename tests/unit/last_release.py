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
    """Return its tag. The commit of a release is compared with the release before it, not with itself."""
    tags = git("tag", "--sort=-v:refname", "--merged=HEAD", "--no-contains=HEAD", "--list", "v[0-9]*", "[0-9]*")
    return next(iter(tags.split()), FIRST)
