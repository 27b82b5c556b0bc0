"""Grafana behind the console's login: a proxy that tells Grafana who is asking.

It has a port of its own, so that browsers treat it as another origin. On the console's, any script in Grafana's pages
could read the console's CSRF token, and act as the user there.
"""

from __future__ import annotations

import re
from collections.abc import AsyncIterator
from typing import Annotated, cast
from urllib.parse import quote, urlencode

import httpx
from fastapi import APIRouter, Depends, FastAPI, Request
from fastapi.responses import JSONResponse, PlainTextResponse, RedirectResponse, Response, StreamingResponse

from cairn.errors import Forbidden, NotLoggedIn, Refused, Unavailable
from cairn.models import Role, User
from cairn.server.access.guard import HARMLESS, identify, require
from cairn.server.access.headers import SecureHeaders
from cairn.server.audit import AuditLog, trail
from cairn.server.audit.requests import Recorded
from cairn.server.manager import Manager

ROLES = {Role.LOOK: "Viewer", Role.OPERATE: "Editor", Role.CHANGE: "Admin"}
# Grafana gets only these headers of a request: no cookie, no token, and nothing that says who is asking.
PASSED = re.compile(
    rb"accept(-encoding|-language)?|cache-control|content-(length|type)|host|if-[a-z-]+|range|user-agent"
    rb"|x-(dashboard-uid|datasource-uid|grafana-nocache|grafana-org-id|panel-id|plugin-id)"
)
# Browsers don't keep cookies apart by port, so Grafana could replace the console's. The others are the server's to set.
DROPPED = {b"set-cookie", b"clear-site-data", b"connection", b"date", b"keep-alive", b"server", b"transfer-encoding"}
PATIENCE = httpx.Timeout(120, connect=5).as_dict()

router = APIRouter()


def identity(user: User) -> dict[str, str]:
    """Return the headers that Grafana trusts. It ignores the case of logins, so capitals are escaped, too."""
    login = re.sub(r"[^a-z0-9.@_-]", lambda found: f"%{found[0].encode().hex('%')}", user.name)
    printable = quote(user.name, safe="@").replace("%", "=")
    return {"X-WEBAUTH-USER": login, "X-WEBAUTH-NAME": printable, "X-WEBAUTH-ROLE": ROLES[user.role]}


def target(request: Request) -> bytes:
    """Return the path and the query as the client has written them."""
    return b"?".join(filter(None, (request.scope["raw_path"], request.scope["query_string"])))


async def content(answer: httpx.Response) -> AsyncIterator[bytes]:
    """Yield an answer's body, still compressed."""
    try:
        async for piece in answer.aiter_raw():
            yield piece
    finally:
        await answer.aclose()


@router.api_route("/{path:path}", methods=[*HARMLESS, "POST", "PUT", "PATCH", "DELETE"])
async def pass_on(request: Request, user: Annotated[User, Depends(require(Role.LOOK))]) -> Response:
    """Ask Grafana for a user of the whole cluster. Tenants stay out, because Prometheus knows all VMs."""
    changes = request.method not in HARMLESS
    # Grafana's pages have no CSRF token of ours, so the origin that `identify` has compared must be there.
    if changes and not request.state.program and "origin" not in request.headers:
        raise Forbidden("The request comes from an unknown page, not from this server.")
    headers = httpx.Headers([(name, value) for name, value in request.headers.raw if PASSED.fullmatch(name)])
    headers.update(identity(user))
    if not changes:
        headers.pop("content-length", None)
    question = httpx.Request(
        request.method,
        "http://grafana",
        headers=headers,
        content=request.stream() if changes else None,
        extensions={"target": target(request), "timeout": PATIENCE},
    )
    try:
        answer = await request.app.state.grafana.handle_async_request(question)
    except httpx.TransportError as error:
        raise Unavailable("Grafana does not answer. Its log says why: journalctl -u grafana-server.") from error
    reply = StreamingResponse(content(answer), answer.status_code)
    reply.raw_headers += [(name.lower(), value) for name, value in answer.headers.raw if name.lower() not in DROPPED]
    # The console's policy would stop Grafana's scripts.
    reply.headers.setdefault("Content-Security-Policy", "frame-ancestors 'none'")
    return reply


async def refuse(request: Request, error: Exception) -> Response:
    """Say what is wrong, as Grafana would. A person who isn't logged in gets the console's login, and comes back."""
    refused = trail().refusal = cast(Refused, error)
    status = refused.status
    if "text/html" not in request.headers.get("accept", ""):
        return JSONResponse({"message": str(error)}, status)
    if not isinstance(error, NotLoggedIn):
        return PlainTextResponse(str(error), status)
    back = f"/grafana?{urlencode({'to': target(request)})}"
    port = request.app.state.manager.settings.port
    return RedirectResponse(request.base_url.replace(port=port, path="/login", query=urlencode({"to": back})), 303)


def create_proxy(parts: Manager) -> FastAPI:
    """Create the application for Grafana's port. It has no page of the console."""
    app = FastAPI(dependencies=[Depends(identify)], openapi_url=None)
    app.state.manager = parts
    # Unlike a client, a transport keeps no cookies from one user for the next.
    app.state.grafana = httpx.AsyncHTTPTransport(uds=str(parts.settings.grafana_socket))
    app.add_middleware(SecureHeaders)
    app.add_middleware(Recorded, AuditLog(parts.settings), only_denied=True)  # Its queries are POST requests.
    app.add_exception_handler(Refused, refuse)
    app.include_router(router)
    return app
