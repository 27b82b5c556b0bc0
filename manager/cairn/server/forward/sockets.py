"""Passes the screens, serial consoles and shells of another cluster on."""

from __future__ import annotations

from contextlib import suppress
from functools import partial

import anyio
import httpx
from fastapi import APIRouter, WebSocket
from websockets.asyncio.client import ClientConnection
from websockets.exceptions import ConnectionClosed, ConnectionClosedOK, InvalidStatus, WebSocketException

from cairn.client import ERRORS, refusal
from cairn.errors import CLOSED_BY_REFUSAL, Refused, Unavailable
from cairn.server.api.relay import Relay, accept, close
from cairn.server.forward.passage import ROUTE, Enter, Passage

HANDSHAKE_SECONDS = 60
LOOK_SECONDS = 1
router = APIRouter()


@router.websocket(ROUTE)
async def pass_on(websocket: WebSocket, passage: Enter) -> None:
    """Pass bytes on until one side ends, the login here ends, or the cluster is removed."""
    try:
        other = await _connect(passage)
    except Refused as error:
        if websocket.state.program:
            raise
        await accept(websocket)  # A browser doesn't tell its page why a handshake was refused.
        await close(websocket, error)
        return
    try:
        why = await Relay(websocket, partial(_read, other), partial(_write, other), passage.check, LOOK_SECONDS).run()
    finally:
        with anyio.CancelScope(shield=True):
            await other.close()
    await close(websocket, why)


async def _connect(passage: Passage) -> ClientConnection:
    link = passage.peer.link
    try:
        async with link.within(HANDSHAKE_SECONDS):
            return await link.socket(passage.target, passage.credential)
    except InvalidStatus as error:
        status = 403 if error.response.status_code == 401 else error.response.status_code
        raise refusal(httpx.Response(status, content=bytes(error.response.body))) from error
    except (WebSocketException, ValueError) as error:
        raise Unavailable(f"{passage.peer.name}: its manager has refused the connection.") from error


async def _read(other: ClientConnection) -> bytes:
    """Return the next bytes; none if the other side has ended well. Raise its reason if it has not."""
    try:
        return await other.recv(decode=False)
    except ConnectionClosedOK:
        return b""
    except ConnectionClosed as end:
        code, reason = (end.rcvd.code, end.rcvd.reason) if end.rcvd else (0, "")
        raise ERRORS.get(code - CLOSED_BY_REFUSAL, Unavailable)(reason or "The other cluster was lost.") from None


async def _write(other: ClientConnection, said: bytes | str) -> None:
    with suppress(ConnectionClosed):  # Reading says why.
        await other.send(said)
