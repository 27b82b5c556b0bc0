"""The releases of tests/releases.yml, from the history of this repository."""

from __future__ import annotations

import os
import subprocess
from dataclasses import dataclass
from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parents[2]


def git(*words: str) -> str:
    """Return the output of git."""
    return subprocess.check_output(("git", *words), cwd=ROOT, text=True)


@dataclass(frozen=True)
class Release:
    """An entry of the list."""

    name: str
    commit: str
    formats: dict[str, int]

    def __str__(self) -> str:
        """The name."""
        return self.name

    def unpack(self, folder: Path) -> Path:
        """Write its files into an existing folder, and return that."""
        files = subprocess.check_output(("git", "archive", self.commit), cwd=ROOT)
        subprocess.run(("tar", "-x", "-C", folder), input=files, check=True)
        return folder


RELEASES = [Release(**one) for one in yaml.safe_load((ROOT / "tests/releases.yml").read_text(encoding="utf-8"))]


def chosen_release() -> Release:
    """Return the release that the environment variable RELEASE names, by default the newest."""
    known = {release.name: release for release in RELEASES}
    name = os.environ.get("RELEASE") or RELEASES[-1].name
    if name not in known:
        raise SystemExit(f"RELEASE={name} is not in tests/releases.yml; choose one of {', '.join(known)}.")
    return known[name]
