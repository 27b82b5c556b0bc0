"""Checkouts of the inventory, one for each commit that is needed."""

from __future__ import annotations

import os
import shutil
import tempfile
import threading
import time
from contextlib import suppress
from pathlib import Path

from cairn.server.inventory.git import Git

WEEK = 7 * 86400


class Trees:
    """Folders in `home/inventory`. They stay for a week, because runs outlive the server."""

    def __init__(self, home: Path, git: Git) -> None:
        self.home = home
        self.folder = home / "inventory"
        self.git = git

    def get(self, commit: str) -> Path:
        """Return the folder with the files of a commit."""
        tree = self.folder / commit
        if not tree.exists():
            self.folder.mkdir(parents=True, exist_ok=True, mode=0o700)
            self._clean_up()
            new = Path(tempfile.mkdtemp(dir=self.folder, prefix="new-"))
            self.git.check_out(commit, new)
            try:
                new.rename(tree)
            except OSError:  # Somebody else was faster.
                shutil.rmtree(new)
        self._add_others(tree)  # Each time, because a checkout also serves the excerpts of later commits.
        os.utime(tree)
        return tree

    def scratch(self) -> Path:
        """Return the path of a file that only this thread uses."""
        return self.folder / f"scratch-{os.getpid()}-{threading.get_ident()}"

    def others(self) -> list[str]:
        """Return the files that are too large or too secret for git."""
        folder = self.home / "files"
        return [str(path.relative_to(folder)) for path in folder.rglob("*") if path.is_file()]

    def _add_others(self, tree: Path) -> None:
        """Put them in their places."""
        for name in self.others():
            place = tree / name
            if not os.path.lexists(place):
                place.parent.mkdir(parents=True, exist_ok=True)
                with suppress(FileExistsError):  # Somebody else was faster.
                    place.symlink_to(self.home / "files" / name)

    def _clean_up(self) -> None:
        """Remove what nobody has used for a week."""
        for path in self.folder.iterdir():
            if path.is_dir() and path.stat().st_mtime < time.time() - WEEK:
                shutil.rmtree(path, ignore_errors=True)
