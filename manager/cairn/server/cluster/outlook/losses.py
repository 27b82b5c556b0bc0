"""What would happen if a node were lost now."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable

from cairn.models import Loss
from cairn.server.cluster.news.pacemaker import Status

# After it has worked on the answers, the manager rests for so many times as long.
REST = 2
# The start or stop of a VM is several changes within these seconds, and only the last one counts.
CALM_SECONDS = 0.5


class Losses:
    """Works them out again for all nodes after each change."""

    def __init__(self, changed: Callable[[bool], None]) -> None:
        self.changed = changed
        self.known: dict[str, Loss] = {}
        self.status: Status | None = None
        self.news = asyncio.Event()

    def learn(self, status: Status | None) -> None:
        """Take a new state of the cluster, if it matters."""
        if status and (self.status is None or status.essence != self.status.essence):
            self.status = status
            self.news.set()

    async def run(self) -> None:
        """Work until the task is canceled."""
        while True:
            await self.news.wait()
            await asyncio.sleep(CALM_SECONDS if self.known else 0)
            self.news.clear()
            if (status := self.status) is None:
                continue
            before = time.monotonic()
            found = {node: await asyncio.to_thread(loss_of, status, node) for node in status.nodes}
            if found != self.known:
                self.known = found
                self.changed(True)
            await asyncio.sleep((time.monotonic() - before) * REST)


def loss_of(status: Status, node: str) -> Loss:
    """Ask the model that decides about it. The answer has the memory that VMs have now, and could have then."""
    room = status.outlook
    found, there = room.without(node), sum(one.memory for name, one in room.usable.items() if name != node)
    restarts = {vm: to for vm, to in found.items() if to}
    return Loss(
        node=node, restarts=restarts, off=sorted(found.keys() - restarts.keys()), wanted=room.wanted, there=there
    )
