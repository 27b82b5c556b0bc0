"""Nobody can fill the memory or the stack with a request, not even before the login."""

from __future__ import annotations

import json

from starlette.datastructures import Headers
from starlette.exceptions import HTTPException
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from cairn.limits import REQUEST_BYTES, TOO_DEEP, flaw
from cairn.server.peers.addresses import without_prefix


def flaw_in(body: bytearray) -> str:
    """Return why the manager can't take a request's JSON, if so. Whether it is JSON at all, FastAPI says."""
    try:
        return flaw(json.loads(body))
    except RecursionError:
        return TOO_DEEP
    except ValueError:
        return ""


def is_upload(scope: Scope) -> bool:
    """Whether a request goes to the route that writes it to disk as it comes. A form would be read before that."""
    form = "form" in Headers(scope=scope).get("content-type", "")
    return (scope["method"], without_prefix(scope["path"])) == ("POST", "/api/v1/uploads") and not form


class SmallRequests:
    """Stop reading a request that exceeds a limit."""

    def __init__(self, app: ASGIApp) -> None:
        self._app = app

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Pass a request on."""
        body = bytearray()

        async def take() -> Message:
            message = await receive()
            body.extend(message.get("body", b""))
            if len(body) > REQUEST_BYTES:
                raise HTTPException(413, f"The request is too large; the limit is {REQUEST_BYTES >> 20} MiB")
            if scope["path"].startswith("/api/") and not message.get("more_body") and (why := flaw_in(body)):
                raise HTTPException(422, f"The request {why}")
            return message

        await self._app(scope, take if scope["type"] == "http" and not is_upload(scope) else receive, send)
