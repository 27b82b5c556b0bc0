"""What a node is only asked when somebody wants to know: its hardware, its updates, its journal."""

from __future__ import annotations

import asyncio
import json
import time
from typing import Any

from cairn.errors import Unavailable
from cairn.server.cluster.ssh import Ssh, end

# Seconds that a node has, and for which its answer serves everybody who asks the same.
PATIENCE, FRESH = 50, 20


class Examinations:
    """Asks the nodes over the connections that watch them."""

    def __init__(self, ssh: Ssh) -> None:
        self.ssh = ssh
        self.asked: dict[tuple[str, ...], tuple[float, asyncio.Task[Any]]] = {}

    async def ask(self, node: str, address: str, question: str, arguments: dict[str, Any], fresh: float = FRESH) -> Any:
        """Return a node's answer to a question of programs/watch/examine.py."""
        key, now = (address, question, json.dumps(arguments)), time.monotonic()
        self.asked = {one: (until, task) for one, (until, task) in self.asked.items() if until > now or not task.done()}
        if key not in self.asked:
            self.asked[key] = now + fresh, asyncio.create_task(self._examine(*key))
        found = await asyncio.shield(self.asked[key][1])
        if "answer" not in found:
            raise Unavailable(f"{node} can't say: {found['error']}" if found else f"{node} does not answer.")
        return found["answer"]

    async def _examine(self, address: str, *arguments: str) -> Any:
        """Return what the program prints; empty if that is no answer."""
        process = await self.ssh.start(address, "examine", *arguments)
        assert process.stdout
        try:
            async with asyncio.timeout(PATIENCE):
                return json.loads(await process.stdout.readline())
        except (TimeoutError, ValueError):
            return {}
        finally:
            await end(process)
