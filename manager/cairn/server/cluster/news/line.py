"""The line to a node, on which it tells what happens there."""

from __future__ import annotations

import asyncio
import json
import logging
from collections.abc import Callable
from typing import Any

from cairn.server.background import cancel, keep
from cairn.server.cluster.ssh import Ssh, end, send

News = dict[str, Any]
log = logging.getLogger(__name__)


class Line:
    """Connects to a node again and again, and passes on what it says; None when the connection is lost."""

    def __init__(self, ssh: Ssh, name: str, address: str, hear: Callable[[str, News | None], None]) -> None:
        self.ssh, self.name, self.address, self.hear = ssh, name, address, hear
        self.orders: News = {}
        self.input: asyncio.StreamWriter | None = None
        self.task = keep(self.run)

    async def run(self) -> None:
        """Listen until the task is canceled."""
        while True:
            try:
                await self.listen()
            except Exception:
                log.exception("%s said something strange", self.name)
            self.hear(self.name, None)
            await asyncio.sleep(1)

    async def listen(self) -> None:
        """Connect, and listen until the connection ends."""
        process = await self.ssh.start(self.address, "watch", master=True)
        assert process.stdin
        assert process.stdout
        self.input = process.stdin
        try:
            self.order(self.orders)
            # A node that goes down may leave its last line unfinished.
            while (line := await process.stdout.readline()).endswith(b"\n"):
                self.hear(self.name, await asyncio.to_thread(json.loads, line))
        finally:
            self.input = None
            await end(process)

    def order(self, orders: News) -> None:
        """Say what the manager wants to know, now and after each new connection."""
        self.orders = orders
        if self.input:
            send(self.input, json.dumps(orders).encode() + b"\n")

    async def close(self) -> None:
        """Hang up."""
        await cancel(self.task)
