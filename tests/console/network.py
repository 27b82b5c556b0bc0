"""What lies between browser and manager. It notes each form that is sent, and delays or fails it on request."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass
from urllib.parse import parse_qsl

from starlette.datastructures import Headers
from starlette.requests import Request
from starlette.responses import HTMLResponse
from starlette.types import ASGIApp, Message, Receive, Scope, Send

HOLD_LOOK_SECONDS = 0.01


@dataclass
class Sent:
    """A form that has reached the manager."""

    path: str
    fields: dict[str, str]
    predicts: bool
    answer: bytes = b""
    status: int = 0  # until the answer is complete
    leads_to: str = ""


class Network:
    """An ASGI application in front of the manager's."""

    def __init__(self, app: ASGIApp) -> None:
        self.app = app
        self.sent: list[Sent] = []
        self.slow = False  # Predictions wait until this ends.
        self.broken = False  # A proxy answers all forms with an error.

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        headers = Headers(scope=scope) if scope["type"] == "http" else Headers()
        if "urlencoded" not in headers.get("content-type", ""):
            await self.app(scope, receive, send)
        elif self.broken:
            await HTMLResponse("<h1>Bad Gateway</h1>", 502)(scope, receive, send)
        else:
            await self._pass_on(scope, await Request(scope, receive).body(), send)

    async def _pass_on(self, scope: Scope, body: bytes, send: Send) -> None:
        fields = dict(parse_qsl(body.decode().replace("%0D%0A", "%0A"), keep_blank_values=True))
        sent, statuses = Sent(scope["path"], fields, Headers(scope=scope).get("hx-target") == "outcome"), []
        if b"typing=true" not in scope["query_string"]:
            self.sent.append(sent)
        while self.slow and sent.predicts:
            await asyncio.sleep(HOLD_LOOK_SECONDS)

        async def again() -> Message:
            return {"type": "http.request", "body": body}

        async def note(message: Message) -> None:
            statuses.append(message.get("status"))
            headers = Headers(raw=message.get("headers", []))
            sent.leads_to += headers.get("location") or headers.get("hx-redirect", "")
            sent.answer += message.get("body", b"")
            await send(message)

        try:
            await self.app(scope, again, note)
        finally:
            sent.status = statuses[0]
