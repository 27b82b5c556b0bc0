"""Passes bytes between a WebSocket and a screen or a terminal."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass

import anyio
from fastapi import WebSocket, WebSocketDisconnect
from fastapi.concurrency import run_in_threadpool
from starlette.status import WS_1012_SERVICE_RESTART
from starlette.websockets import WebSocketState

from cairn.errors import CLOSED_BY_REFUSAL, Forbidden, NotLoggedIn, Refused
from cairn.models import User
from cairn.server.manager import manager
from cairn.server.shells import STOPPED

LONGEST_REASON = 123  # bytes (RFC 6455)
LEFT = "The page or the program was closed."


@dataclass(frozen=True)
class Relay:
    """`check` refuses a user who has no right to the other side, and is asked again every `look` seconds."""

    websocket: WebSocket
    read: Callable[[], Awaitable[bytes]]
    write: Callable[[bytes | str], Awaitable[None]]
    check: Callable[[User], None]
    look: float

    async def run(self) -> Refused | None:
        """Pass everything on. Return why that had to end; None if the other side has ended by itself."""
        endings: list[Refused | None] = []

        async def end_with(work: Callable[[], Awaitable[None]]) -> None:
            try:
                await work()
                endings.append(None)
            except (WebSocketDisconnect, OSError):
                there = is_open(self.websocket)
                endings.append(Refused("The connection to the node was lost." if there else LEFT))
            except Refused as error:
                endings.append(error)
            tasks.cancel_scope.cancel()

        await accept(self.websocket)
        async with anyio.create_task_group() as tasks:
            for work in (self._show, self._hear, self._watch):
                tasks.start_soon(end_with, work)
        return endings[0]

    async def _show(self) -> None:
        while shown := await self.read():
            await self.websocket.send_bytes(shown)

    async def _hear(self) -> None:
        while (message := await self.websocket.receive())["type"] == "websocket.receive":
            await self.write(message.get("text") or message.get("bytes") or b"")
        raise Refused(STOPPED if message.get("code") == WS_1012_SERVICE_RESTART else LEFT)

    async def _watch(self) -> None:
        users = manager(self.websocket).users
        while user := await run_in_threadpool(users.token, self.websocket.state.secret):
            try:
                await run_in_threadpool(self.check, user)
            except Refused:
                raise Forbidden("The user has lost the right to it.") from None
            await anyio.sleep(self.look)
        raise NotLoggedIn("The login has ended.")


def is_open(websocket: WebSocket) -> bool:
    """Whether neither side has closed a WebSocket."""
    return WebSocketState.DISCONNECTED not in (websocket.client_state, websocket.application_state)


async def accept(websocket: WebSocket) -> None:
    """Complete the handshake."""
    await websocket.accept("binary" if "binary" in websocket.scope["subprotocols"] else None)


async def close(websocket: WebSocket, why: Refused | None) -> None:
    """Close a WebSocket. The code has the status of a refusal, and the reason its sentence."""
    reason = str(why or "").encode()[:LONGEST_REASON].decode(errors="ignore")
    if is_open(websocket):
        with suppress(WebSocketDisconnect):
            await websocket.close(CLOSED_BY_REFUSAL + why.status if why else 1000, reason)
