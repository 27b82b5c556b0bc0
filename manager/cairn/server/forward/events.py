"""Passes on another cluster's server-sent events: those of the API as they are, and the parts of pages rewritten."""

from __future__ import annotations

import json
from collections.abc import AsyncIterator
from contextlib import suppress

import httpx
from fastapi.concurrency import run_in_threadpool
from pydantic import TypeAdapter, ValidationError
from sse_starlette import EventSourceResponse
from starlette.background import BackgroundTask

from cairn.errors import Refused
from cairn.server.forward.markup import rewritten
from cairn.server.forward.passage import Passage

LINE_BYTES = 8 << 20
# No page listens to these.
OF_THE_API = ("state", "run")
PARTS = TypeAdapter(dict[str, str])


def passed_on(passage: Passage, answer: httpx.Response) -> EventSourceResponse:
    """Return the stream for the user. It ends with the other one, and with the user's login."""
    return EventSourceResponse(_events(passage, answer), background=BackgroundTask(answer.aclose))


async def _events(passage: Passage, answer: httpx.Response) -> AsyncIterator[dict[str, str]]:
    view, event = passage.view, ""
    with suppress(httpx.TransportError, OSError, Refused, ValidationError):
        async for line in _lines(answer):
            name, _colon, value = line.partition(": ")
            if name == "event" or not line:
                event = value
                continue
            if not (user := await run_in_threadpool(view.parts.users.token, view.request.state.secret)):
                return
            passage.check(user)
            if name == "data" and event in OF_THE_API:
                yield {"event": event, "data": value}
            elif name == "data" and not event:
                yield {"data": await run_in_threadpool(_parts, passage, value)}


async def _lines(answer: httpx.Response) -> AsyncIterator[str]:
    rest = bytearray()
    async for piece in answer.aiter_raw():
        rest += piece
        if b"\n" in piece:
            *lines, rest = rest.split(b"\n")
            for line in lines:
                yield line.decode(errors="replace").rstrip("\r")
        if len(rest) > LINE_BYTES:
            return


def _parts(passage: Passage, data: str) -> str:
    prefix, token = passage.peer.prefix, passage.view.token
    return json.dumps({part: rewritten(html, prefix, token).body for part, html in PARTS.validate_json(data).items()})
