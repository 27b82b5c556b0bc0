"""Work that goes on for as long as the server runs."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import Self

RETRY_SECONDS = 1.0
log = logging.getLogger(__name__)


def keep(work: Callable[[], Awaitable[None]]) -> asyncio.Task[None]:
    """Start work that begins again after an error. asyncio would end it without a word."""

    async def repeat() -> None:
        while True:
            try:
                return await work()
            except Exception:
                log.exception("%s has failed, and begins again", work.__qualname__)
            await asyncio.sleep(RETRY_SECONDS)

    return asyncio.create_task(repeat())


async def cancel(task: asyncio.Task[None]) -> None:
    """Cancel a task, and wait for its end."""
    task.cancel()
    with suppress(asyncio.CancelledError):
        await task


class Background:
    """Runs `_work` while it is used as a context manager."""

    async def __aenter__(self) -> Self:
        """Start."""
        self._task = keep(self._work)
        return self

    async def __aexit__(self, *_other: object) -> None:
        """Stop."""
        await cancel(self._task)

    async def _work(self) -> None:
        raise NotImplementedError
