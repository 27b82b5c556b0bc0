"""Which problems somebody takes care of, and since when each exists."""

from __future__ import annotations

import json
import threading
from collections.abc import Sequence
from datetime import datetime, timedelta
from pathlib import Path

from cairn.errors import Missing
from cairn.models import Problem
from cairn.private import write_private

# A problem that comes back within this time is the same.
PAUSE = timedelta(minutes=5)


class Ledger:
    """Keeps names in a file, because they outlast the manager. What is over is forgotten."""

    def __init__(self, file: Path) -> None:
        self.file = file
        self.names: dict[str, str] = json.loads(file.read_text(encoding="utf-8")) if file.exists() else {}
        self.began: dict[str, datetime] = {}
        self.seen: dict[str, datetime] = {}
        self.lock = threading.Lock()

    def enter(self, problems: Sequence[Problem], now: datetime) -> list[Problem]:
        """Return the problems with what is known about each."""
        with self.lock:
            self.seen |= dict.fromkeys([problem.key for problem in problems], now)
            self.seen |= {key: now for key in self.names if key not in self.seen}
            over = {key for key, seen in self.seen.items() if seen < now - PAUSE}
            self.seen = {key: seen for key, seen in self.seen.items() if key not in over}
            self.began = {key: began for key, began in self.began.items() if key not in over}
            if over & self.names.keys():
                self.write({key: name for key, name in self.names.items() if key not in over})
            return [
                problem.model_copy(
                    update={
                        "since": problem.since or self.began.setdefault(problem.key, now),
                        "acknowledged": self.names.get(problem.key, ""),
                    }
                )
                for problem in problems
            ]

    def acknowledge(self, key: str, user: str) -> None:
        """Note who takes care of a problem; nobody if the name is empty."""
        with self.lock:
            if key not in self.seen:
                raise Missing("This problem is over.")
            others = {other: name for other, name in self.names.items() if other != key}
            self.write(others | ({key: user} if user else {}))

    def write(self, names: dict[str, str]) -> None:
        """Replace the file."""
        self.names = names
        write_private(self.file, json.dumps(names))
