"""A line of the history for a shell on a node. Pure."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime

from cairn.models import Shell
from cairn.server.web.entry import Entry

SHELLS = "Shells on nodes"


@dataclass(frozen=True)
class ShellEntry(Entry):
    """A shell among the changes and runs."""

    shell: Shell

    @property
    def id(self) -> str:
        """Its address below /history."""
        return self.shell.id

    @property
    def title(self) -> str:
        """The node, and what happened to it."""
        return f"{self.shell.node}: root shell"

    @property
    def author(self) -> str:
        """Who opened it."""
        return self.shell.author

    @property
    def at(self) -> datetime:
        """When it was opened."""
        return self.shell.opened

    @property
    def state(self) -> str:
        """Whether it is open."""
        return "closed" if self.shell.ending else "open"

    @property
    def seconds(self) -> float | None:
        """How long it was open."""
        return (self.shell.closed - self.at).total_seconds() if self.shell.closed else None

    @property
    def verdict(self) -> str:
        """How it ended."""
        return self.shell.ending or "It is still open."

    @property
    def about(self) -> list[str]:
        """The node that it concerns."""
        return [self.shell.node]
