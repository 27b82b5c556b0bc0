"""What follows from VMs, such as names, monitoring and the backups' list, is updated for many changes at once."""

from __future__ import annotations

import os
import time
from collections.abc import Collection
from contextlib import suppress
from pathlib import Path

from cairn.private import write_private

# Seconds without another change, and after a run that has failed.
QUIET_SECONDS, RETRY_SECONDS = 30.0, 600.0
TITLE = "Names, monitoring and backups: updated"
TAGS = ("vm", "monitoring", "manager")
VARIABLES = {"_only_followers": True, "_only_vms": []}


class Upkeep:
    """A file whose time says when the next such run is due. It has the VMs that are not on the nodes' lists yet."""

    def __init__(self, file: Path) -> None:
        self.file, self._begun = file, file.with_suffix(".begun")

    def vms(self) -> set[str]:
        """Return the VMs."""
        with suppress(FileNotFoundError):
            return set(self.file.read_text(encoding="utf-8").split())
        return set()

    def add(self, vms: Collection[str], seconds: float = QUIET_SECONDS) -> None:
        """Note new VMs, and let the run begin in some seconds."""
        write_private(self.file, " ".join(sorted({*vms, *self.vms()})))
        os.utime(self.file, (time.time(), time.time() + seconds))

    def is_due(self) -> bool:
        """Whether it is time. A clock that was set back doesn't keep it waiting."""
        with suppress(FileNotFoundError):
            return not 0 < self.file.stat().st_mtime - time.time() <= RETRY_SECONDS
        return False

    def begin(self) -> None:
        """Note that a run is queued. Should the server end now, the next one finds that."""
        write_private(self._begun, " ".join(sorted(self.vms() | Upkeep(self._begun).vms())))
        self.file.unlink(missing_ok=True)

    def end(self, *, done: bool, seconds: float = RETRY_SECONDS) -> None:
        """Note that the run has ended, if there was one. Unless it is `done`, it is tried again."""
        if not done and self._begun.exists():
            self.add(Upkeep(self._begun).vms(), seconds)
        self._begun.unlink(missing_ok=True)
