"""The runs on disk."""

from __future__ import annotations

import re
import shutil
from pathlib import Path

from cairn.errors import Missing
from cairn.models import UNDER_WAY, Run
from cairn.server.runs.folder import Folder

NAME = re.compile(r"[0-9]{8}-[0-9]{6}-[0-9a-f]{6}")
# So many runs are kept. Git has all changes.
KEPT = 2000


class Past:
    """The folders of all runs."""

    def __init__(self, home: Path) -> None:
        self._home = home
        self._ended: dict[str, Run] = {}  # they don't change any more

    def folder(self, identity: str) -> Folder:
        """Return the folder of a run. Raise Missing if there is none."""
        path = self._home / identity
        if not NAME.fullmatch(identity) or not (path / "run.json").exists():
            raise Missing(f"There is no run {identity}; see the history.")
        return Folder(path)

    def place(self, run: Run) -> Folder:
        """Return where a new run belongs."""
        return Folder(self._home / run.id)

    def names(self) -> list[str]:
        """Return the IDs of all runs, the last one first."""
        return sorted((path.parent.name for path in self._home.glob("*/run.json")), reverse=True)

    def get(self, identity: str) -> Run:
        """Return a run. Raise Missing if there is none."""
        if identity in self._ended:
            return self._ended[identity]
        run = self.folder(identity).run()
        if run.state not in UNDER_WAY:
            self._ended[identity] = run
        return run

    def forget(self) -> None:
        """Remove the oldest runs."""
        for name in self.names()[KEPT:]:
            shutil.rmtree(self._home / name, ignore_errors=True)
            self._ended.pop(name, None)
