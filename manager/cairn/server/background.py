"""Work that goes on for as long as the server runs."""

from __future__ import annotations

import asyncio
from contextlib import suppress
from typing import Self


async def cancel(task: asyncio.Task[None]) -> None:
    """Cancel a task, and wait for its end."""
    task.cancel()
    with suppress(asyncio.CancelledError):
        await task


class Background:
    """Runs `_work` while it is used as a context manager."""

    async def __aenter__(self) -> Self:
        """Start."""
        self._task = asyncio.create_task(self._work())
        return self

    async def __aexit__(self, *_other: object) -> None:
        """Stop."""
        await cancel(self._task)

    async def _work(self) -> None:
        raise NotImplementedError
