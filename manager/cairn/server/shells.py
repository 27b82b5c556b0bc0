"""Who had a shell on which node, and when. What was typed or shown is kept nowhere."""

from __future__ import annotations

import logging
import secrets
from datetime import UTC, datetime

from pydantic import TypeAdapter

from cairn.errors import Unavailable
from cairn.models import Shell
from cairn.private import write_private
from cairn.server.settings import Settings

KEPT = 1000
STOPPED = "The manager has stopped."
RECORDS = TypeAdapter(list[Shell])
log = logging.getLogger(__name__)


class Shells:
    """The record of the shells. Only the event loop changes it."""

    def __init__(self, settings: Settings) -> None:
        self.file = settings.home / "shells.json"
        self.all: list[Shell] = []  # the last one first
        try:
            found = RECORDS.validate_json(self.file.read_bytes()) if self.file.exists() else []
        except ValueError:
            aside = self.file.replace(self.file.with_suffix(".damaged"))
            log.exception("%s is damaged, so the history lacks earlier shells; it is now %s", self.file, aside)
        else:
            self.all = [one.model_copy(update={"ending": one.ending or STOPPED}) for one in found]

    def opened(self, node: str, author: str) -> Shell:
        """Record a new shell. Raise Unavailable if that fails: nobody gets one that the history doesn't have."""
        shell = Shell(id=f"shell-{secrets.token_hex(6)}", node=node, author=author, opened=datetime.now(UTC))
        kept = [one for place, one in enumerate([shell, *self.all]) if place < KEPT or not one.ending]
        try:
            write_private(self.file, RECORDS.dump_json(kept).decode())
        except OSError as error:
            raise Unavailable(f"The manager can't record the shell: {error.strerror}. Use SSH instead.") from None
        self.all = kept
        return shell

    def closed(self, shell: Shell, ending: str) -> None:
        """Record the end of a shell."""
        shell.closed, shell.ending = datetime.now(UTC), ending
        try:
            write_private(self.file, RECORDS.dump_json(self.all).decode())
        except OSError:
            log.exception("The end of %s's shell on %s can't be recorded", shell.author, shell.node)
