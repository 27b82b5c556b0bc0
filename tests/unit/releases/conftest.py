"""The files of each release, and programs that run with them."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.unit.last_release import Release

Unpacked = Callable[[Release], Path]


@pytest.fixture(scope="session")
def unpacked(tmp_path_factory: pytest.TempPathFactory) -> Unpacked:
    """Return the folder with the files of a release."""
    folders: dict[str, Path] = {}

    def unpack(release: Release) -> Path:
        if release.name not in folders:
            folders[release.name] = release.unpack(tmp_path_factory.mktemp("release"))
        return folders[release.name]

    return unpack


def python_in(checkout: Path, *words: str | Path) -> str:
    """Run Python with the code of a checkout and no other; return its output."""
    own = {
        "PYTHONPATH": f"{checkout}/manager:{checkout}/collections",
        "ANSIBLE_COLLECTIONS_PATH": f"{checkout}/collections",
        "ANSIBLE_COLLECTIONS_SCAN_SYS_PATH": "false",
        "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}",
    }
    line = (sys.executable, *words)
    return subprocess.check_output(line, cwd=checkout, env=os.environ | own, stdin=subprocess.DEVNULL, text=True)
