"""Who had a shell on which node, and when, as the audit log has it. What was typed or shown is kept nowhere."""

from __future__ import annotations

import logging
import secrets
from datetime import UTC, datetime
from pathlib import Path

from pydantic import TypeAdapter

from cairn.errors import Unavailable
from cairn.models import AuditEntry, AuditKind, AuditResult, AuditSearch, Shell
from cairn.server.audit import AuditLog, trail
from cairn.server.settings import Settings

LISTED = 1000
STOPPED = "The manager has stopped."
WHAT = "Root shell on "
log = logging.getLogger(__name__)


class Shells:
    """The latest shells, for the history. Only the event loop changes them."""

    def __init__(self, settings: Settings) -> None:
        self._audit = AuditLog(settings)
        self._migrate(settings.home / "shells.json")
        self.all = self._read()  # the last one first

    def opened(self, node: str, author: str) -> Shell:
        """Record a new shell. Raise Unavailable if that fails: nobody gets one that the audit log doesn't have."""
        identity = f"shell-{secrets.token_hex(6)}"
        try:
            entry = self._audit.write(AuditKind.SHELL, author, WHAT + node, AuditResult.STARTED, id=identity)
        except OSError as error:
            raise Unavailable(f"The manager can't record the shell: {error.strerror}. Use SSH instead.") from None
        trail().recorded = True
        shell = Shell(id=identity, node=node, author=author, opened=entry.at)
        self.all = [one for place, one in enumerate([shell, *self.all]) if place < LISTED or not one.ending]
        return shell

    def closed(self, shell: Shell, ending: str) -> None:
        """Record the end of a shell."""
        self._audit.record(
            AuditKind.SHELL, shell.author, WHAT + shell.node, AuditResult.DONE, id=shell.id, reason=ending
        )
        shell.closed, shell.ending = datetime.now(UTC), ending

    def _read(self) -> list[Shell]:
        found: list[Shell] = []
        ends: dict[str, AuditEntry] = {}
        for entry in self._audit.search(AuditSearch(kind=AuditKind.SHELL, text=WHAT)):
            if entry.result == AuditResult.DONE:
                ends[entry.id] = entry
            elif entry.id.startswith("shell-"):
                shell = Shell(id=entry.id, node=entry.what.removeprefix(WHAT), author=entry.who, opened=entry.at)
                end = ends.pop(entry.id, None)
                shell.closed, shell.ending = (end.at, end.reason) if end else (None, STOPPED)
                found.append(shell)
            if len(found) == LISTED:
                break
        return found

    def _migrate(self, file: Path) -> None:
        """Move the shells of release 1.2 into the audit log."""
        try:
            shells = TypeAdapter(list[Shell]).validate_json(file.read_bytes())
        except FileNotFoundError:
            return
        except ValueError:
            aside = file.replace(file.with_suffix(".damaged"))
            log.exception("%s is damaged, so the history lacks earlier shells; it is now %s", file, aside)
            return
        moved = {(one.id, one.result) for one in self._audit.search(AuditSearch(kind=AuditKind.SHELL))}
        events = [(one.opened, AuditResult.STARTED, "", one) for one in shells]
        events += [(one.closed, AuditResult.DONE, one.ending, one) for one in shells if one.closed]
        for at, result, reason, one in sorted(events, key=lambda event: event[0]):
            if (one.id, result) not in moved:
                self._audit.write(AuditKind.SHELL, one.author, WHAT + one.node, result, at=at, id=one.id, reason=reason)
        file.unlink()
