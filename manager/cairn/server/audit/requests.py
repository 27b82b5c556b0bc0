"""Gives requests their lines. It stands before all routes, so a new one needs nothing.

Neither a body, a query nor a header is recorded, and no sentence that may quote them.
"""

from __future__ import annotations

import re
import secrets
from dataclasses import dataclass
from http.client import responses
from time import time

from starlette.types import ASGIApp, Message, Receive, Scope, Send

from cairn.errors import CLOSED_BY_REFUSAL
from cairn.models import AuditKind, AuditResult
from cairn.server.audit.allowance import Allowance
from cairn.server.audit.log import AuditLog
from cairn.server.audit.trail import CURRENT, Trail

LOOKING = ("GET", "HEAD", "OPTIONS")
# The sentences of these say who may do what. Those of other refusals may quote what was typed.
DENIED = (401, 403, 429)
# Somebody may give a token where its ID belongs.
NO_TOKEN_ID = re.compile(r"(?<=/tokens/)(?![0-9a-f]{16}$).+")


@dataclass
class Exchange:
    """A request or a WebSocket, and what has become of it."""

    scope: Scope
    trail: Trail
    status: int = 0  # of the answer, or of the refusal with which a WebSocket was closed
    id: str = ""  # of a WebSocket that was accepted

    @property
    def kind(self) -> AuditKind:
        """What it is."""
        if self.scope["type"] == "websocket":
            return AuditKind.SHELL if self.scope["path"].endswith("/shell") else AuditKind.CONSOLE
        return AuditKind.LOGIN if self.trail.login else AuditKind.REQUEST

    @property
    def what(self) -> str:
        """Its method and path. A stranger's has only the route, without values."""
        route = getattr(self.scope.get("route"), "path", "(no such address)")
        path = NO_TOKEN_ID.sub("…", self.scope["path"]) if self.trail.who else route
        return f"{self.scope.get('method', 'SOCKET')} {path}"

    @property
    def outcome(self) -> int:
        """Its status. A form shows a refusal with 200, and a missing login leads on to another page."""
        return self.trail.refusal.status if self.trail.refusal else self.status

    @property
    def reason(self) -> str:
        """Why it was refused, or has failed."""
        if self.trail.refusal and self.outcome in DENIED:
            return str(self.trail.refusal)
        return responses.get(self.outcome, "") if self.outcome >= 400 else ""

    @property
    def denied(self) -> bool:
        """Whether somebody was kept out. To a tenant, the VMs of others are missing."""
        return self.outcome in DENIED or (self.outcome == 404 and bool(self.trail.who))


class Recorded:
    """Record all but what is only looked at, or `only_denied`."""

    def __init__(self, app: ASGIApp, audit: AuditLog, *, only_denied: bool = False) -> None:
        self._app, self._audit, self._only_denied = app, audit, only_denied
        self._allowance = Allowance()

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Pass a request on. Its line is written before its answer leaves."""
        if scope["type"] == "lifespan":
            return await self._app(scope, receive, send)
        exchange = Exchange(scope, Trail(address=(scope.get("client") or ("",))[0]))

        async def answer(message: Message) -> None:
            if message["type"].endswith("http.response.start"):
                self._end(exchange, message["status"])
            elif message["type"] == "websocket.accept" and not exchange.trail.recorded:
                exchange.id = secrets.token_hex(6)
                self._write(exchange, AuditResult.STARTED)
            elif message["type"] == "websocket.close":
                refused = message.get("code", 0) - CLOSED_BY_REFUSAL
                # The relay also calls it a refusal, with 422, when the user has left.
                self._end(exchange, 403 if not exchange.id else refused if refused in (*DENIED, 503) else 200)
            await send(message)

        token, status = CURRENT.set(exchange.trail), 500
        try:
            await self._app(scope, receive, answer)
            status = 200
        finally:
            self._end(exchange, status)
            CURRENT.reset(token)
        return None

    def _end(self, exchange: Exchange, status: int) -> None:
        if exchange.status or exchange.trail.recorded:
            return
        exchange.status = status
        acts = exchange.trail.login or exchange.scope.get("method") not in LOOKING
        if exchange.denied or (acts and not self._only_denied):
            bad = AuditResult.FAILED if exchange.outcome >= 500 else AuditResult.REFUSED
            self._write(exchange, bad if exchange.outcome >= 400 else AuditResult.DONE)

    def _write(self, exchange: Exchange, result: AuditResult) -> None:
        kind, who, address = exchange.kind, exchange.trail.who, exchange.trail.address
        is_limited = not who or (result == AuditResult.REFUSED and not exchange.id)
        left_out = self._allowance.take(kind, who, address, time()) if is_limited else 0
        if not left_out:
            more = {"address": address, "reason": exchange.reason, "id": exchange.id}
            self._audit.record(kind, who or exchange.trail.claimed, exchange.what, result, stranger=not who, **more)
        elif left_out.bit_count() == 1:  # The 1st, 2nd, 4th, 8th and so on.
            what = f"Too many refusals: {left_out} of this hour have no line so far"
            self._audit.record(kind, who, what, AuditResult.REFUSED, stranger=not who, address=address)
