"""Every error is an answer with its problems: as JSON for the API, as a page for people."""

from __future__ import annotations

from fastapi import FastAPI, Request, WebSocket
from fastapi.concurrency import run_in_threadpool
from fastapi.exceptions import RequestValidationError
from fastapi.responses import JSONResponse, Response
from starlette.exceptions import HTTPException
from starlette.routing import Route

from cairn.errors import Refused, TooLarge
from cairn.models import Problem
from cairn.server import web
from cairn.server.access import refusal_for
from cairn.server.audit import trail
from cairn.server.peers.addresses import without_prefix


async def answer(connection: Request | WebSocket, error: Exception) -> Response:
    """Say what is wrong."""
    refused = trail().refusal = _translate(error)
    seen = await run_in_threadpool(refusal_for, getattr(connection.state, "user", None), refused)
    if isinstance(connection, Request) and not without_prefix(connection.url.path).startswith("/api/"):
        return web.error_page(connection, refused, seen)
    problems = [problem.model_dump(mode="json") for problem in seen]
    headers = {"Allow": ", ".join(_methods(connection))} if refused.status == 405 else None
    if isinstance(refused, TooLarge):  # Otherwise, the server would read the gigabytes, only to drop them.
        headers = {"Connection": "close"}
    return JSONResponse({"problems": problems}, refused.status, headers)


def _methods(connection: Request | WebSocket) -> list[str]:
    """Return what an address can do."""
    routes = [route for route in connection.app.routes if isinstance(route, Route)]
    path = connection.url.path
    return sorted({method for route in routes if route.path_regex.match(path) for method in route.methods or ()})


def _translate(error: Exception) -> Refused:
    if isinstance(error, Refused):
        return error
    if isinstance(error, RequestValidationError):
        fields = [(".".join(str(part) for part in each["loc"][1:]), each["msg"]) for each in error.errors()]
        return Refused(*(Problem(text=f"{field}: {text}.", field=field) for field, text in fields))
    refused = Refused("The manager made a mistake. Its log says more: journalctl -u cairn-manager.")
    refused.status = 500
    if isinstance(error, HTTPException):
        refused = Refused(f"{error.detail}.")
        refused.status = error.status_code
    return refused


def handle_errors(app: FastAPI) -> None:
    """Answer errors in our own form."""
    for kind in (Refused, HTTPException, RequestValidationError, Exception):
        app.add_exception_handler(kind, answer)
