"""Every night, compare the cluster with the inventory: site.yml in check mode, which changes nothing."""

from __future__ import annotations

import asyncio
import logging
from datetime import datetime, timedelta
from typing import TYPE_CHECKING

from cairn.errors import Refused
from cairn.models import Role, Run, User
from cairn.server.background import Background

if TYPE_CHECKING:
    from cairn.server.runs import Runs

# Local time; before the working day, and after backups and unattended upgrades.
HOUR = 5
TITLE = "Nightly check"
ITSELF = User(name="manager", role=Role.LOOK)
log = logging.getLogger(__name__)


def pause(now: datetime) -> timedelta:
    """Return the time until the next check."""
    today = now.replace(hour=HOUR, minute=0, second=0, microsecond=0)
    return today - now if today > now else today + timedelta(days=1) - now


class Nightly(Background):
    """Starts the check while it is used as a context manager."""

    def __init__(self, runs: Runs) -> None:
        self.runs = runs

    async def _work(self) -> None:
        while True:
            await asyncio.sleep(pause(datetime.now().astimezone()).total_seconds())
            try:
                await asyncio.to_thread(self.start)
            except Refused as error:
                log.warning("The nightly check can't start: %s", error)

    def start(self) -> Run:
        """Start the check now."""
        return self.runs.start("site", {}, ITSELF, check=True, title=TITLE)
