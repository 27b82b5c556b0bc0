"""Every night, compare the cluster with the inventory: site.yml in check mode, which changes nothing."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable
from datetime import datetime, timedelta
from typing import TYPE_CHECKING

from cairn.errors import Refused
from cairn.models import NodeState, Run, State
from cairn.server.background import Background
from cairn.server.people import ITSELF

if TYPE_CHECKING:
    from cairn.server.runs import Runs

# Local time; before the working day, and after backups and unattended upgrades.
HOUR = 5
# Seconds between two looks while the check waits for a node.
LOOK = 600
TITLE = "Nightly check"
log = logging.getLogger(__name__)


def pause(now: datetime) -> timedelta:
    """Return the time until the next check, which may have another offset from UTC."""
    clock = now.astimezone().replace(tzinfo=None)
    today = clock.replace(hour=HOUR, minute=0, second=0, microsecond=0)
    return (today if today > clock else today + timedelta(days=1)).astimezone() - now


class Nightly(Background):
    """Starts the check while it is used as a context manager."""

    def __init__(self, runs: Runs, state: Callable[[], State]) -> None:
        self.runs, self.state = runs, state

    async def _work(self) -> None:
        while True:
            await asyncio.sleep(pause(datetime.now().astimezone()).total_seconds())
            while await asyncio.to_thread(self.must_wait):
                await asyncio.sleep(LOOK)
            try:
                await asyncio.to_thread(self.start)
            except Refused as error:
                log.warning("The nightly check can't start: %s", error)

    def must_wait(self) -> bool:
        """Whether a node is asleep. The check needs all of them."""
        return any(node.state == NodeState.ASLEEP for node in self.state().nodes)

    def start(self) -> Run:
        """Start the check now."""
        return self.runs.start("site", {}, ITSELF, check=True, title=TITLE)
