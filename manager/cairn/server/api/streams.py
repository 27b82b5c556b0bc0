"""What lasts: events, and the consoles of VMs."""

from __future__ import annotations

from asyncio import StreamReader, StreamWriter
from collections.abc import AsyncIterator, Callable
from functools import partial
from typing import Any

import anyio
from fastapi import APIRouter, Request, Response, WebSocket
from fastapi.concurrency import run_in_threadpool
from sse_starlette import EventSourceResponse, ServerSentEvent

from cairn.errors import Refused
from cairn.models import Run, State, User
from cairn.server.access import CurrentUser, check_console, run_for, state_for
from cairn.server.api.common import media
from cairn.server.api.relay import Relay, close
from cairn.server.labels import with_labels
from cairn.server.manager import Manager, Parts

LOOK = 10  # seconds after which a console finds out that its user has lost the right to it
router = APIRouter(tags=["streams"])


@router.get("/events", response_class=Response, responses=media("text/event-stream", "Never ends"))
async def events(request: Request, parts: Parts, _user: CurrentUser) -> EventSourceResponse:
    """Send news as server-sent events: `state` has the whole cluster, `run` a run that made progress."""
    out, into = anyio.create_memory_object_stream[ServerSentEvent]()

    async def follow(news: AsyncIterator[Any], view: Callable[[User, Any], State | Run | None]) -> None:
        async for one in news:
            user = await run_in_threadpool(parts.users.token, request.state.secret)
            if not user:
                return
            if seen := await run_in_threadpool(view, user, one):
                await out.send(ServerSentEvent(seen.model_dump_json(), event=type(seen).__name__.lower()))

    def shown(user: User, state: State) -> State:
        return with_labels(state_for(user, state), parts.inventory)

    async def send() -> None:
        async with out, anyio.create_task_group() as tasks:
            tasks.start_soon(follow, parts.cluster.updates(), shown)
            tasks.start_soon(follow, parts.runs.updates(), run_for)

    return EventSourceResponse(into, data_sender_callable=send)


@router.websocket("/vms/{vm}/screen")
async def screen(vm: str, websocket: WebSocket, parts: Parts, user: CurrentUser) -> None:
    """Connect with a VM's screen, which speaks VNC (RFB)."""
    await run_in_threadpool(check_console, parts, user, vm)
    await _connect(vm, websocket, parts, *await parts.cluster.screen(vm))


@router.websocket("/vms/{vm}/serial")
async def serial(vm: str, websocket: WebSocket, parts: Parts, user: CurrentUser) -> None:
    """Connect with a VM's serial console."""
    await run_in_threadpool(check_console, parts, user, vm)
    await _connect(vm, websocket, parts, *await parts.cluster.serial(vm))


async def _connect(vm: str, websocket: WebSocket, parts: Manager, reader: StreamReader, writer: StreamWriter) -> None:
    """Pass bytes on until one side ends, or the user loses the right to it."""

    async def write(typed: bytes | str) -> None:
        if isinstance(typed, str):
            raise Refused("Send keys as binary messages.")
        writer.write(typed)
        await writer.drain()

    try:
        check = partial(check_console, parts, vm=vm)
        why = await Relay(websocket, partial(reader.read, 1 << 16), write, check, LOOK).run()
    finally:
        writer.close()
    await close(websocket, why)
