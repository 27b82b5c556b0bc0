"""Root shells on nodes."""

from __future__ import annotations

from functools import partial

import anyio
from fastapi import APIRouter, WebSocket
from fastapi.concurrency import run_in_threadpool

from cairn.errors import Refused, Unavailable
from cairn.models import Shell, User, Window
from cairn.server.access import CurrentUser, check_shell
from cairn.server.api.common import Limit
from cairn.server.api.relay import Relay, accept, close
from cairn.server.cluster.terminal import Terminal
from cairn.server.manager import Manager, Parts
from cairn.server.shells import STOPPED

LOOK = 1  # seconds after which a shell finds out that its user has lost the right to it
router = APIRouter(tags=["cluster"])


@router.get("/shells")
def shells(parts: Parts, limit: Limit = 100) -> list[Shell]:
    """Return who has opened a shell on which node, and how it ended; the last one first."""
    return parts.shells.all[:limit]


@router.websocket("/nodes/{node}/shell")
async def shell(node: str, websocket: WebSocket, parts: Parts, user: CurrentUser) -> None:
    """Open a root shell. Binary messages are the terminal's bytes, and a text message sets its size."""
    await run_in_threadpool(check_shell, parts, user)
    try:
        why = await _serve(node, websocket, parts, user)
    except Unavailable as error:
        if websocket.state.program:
            raise
        await accept(websocket)  # A browser doesn't tell its page why a handshake was refused.
        why = error
    await close(websocket, why)


async def _serve(node: str, websocket: WebSocket, parts: Manager, user: User) -> Refused | None:
    """Run a shell, and record it. Return why it had to end."""
    terminal, record, ending = await parts.cluster.shell(node), None, STOPPED
    try:
        record = parts.shells.opened(node, user.name)
        why = await Relay(websocket, terminal.read, partial(_write, terminal), partial(check_shell, parts), LOOK).run()
        ending = str(why or "The shell has ended.")
        return why
    finally:
        if record:
            parts.shells.closed(record, ending)
        with anyio.CancelScope(shield=True):
            await terminal.close()


async def _write(terminal: Terminal, said: bytes | str) -> None:
    """Pass a message on. The history gets the sentence of a refusal, which therefore doesn't quote it."""
    try:
        understood = said if isinstance(said, bytes) else Window.model_validate_json(said)
    except ValueError:
        raise Refused('Send keys as binary messages. A text must be a size: {"columns": 80, "rows": 24}.') from None
    await terminal.write(understood)
