"""Every request passes here: who is asking, and did they mean to?"""

from __future__ import annotations

import hmac
import re
from collections.abc import Callable
from typing import Annotated, cast
from urllib.parse import urlsplit

from fastapi import Depends, Request, Response
from fastapi.requests import HTTPConnection

from cairn.errors import Forbidden, NotLoggedIn
from cairn.models import Role, User
from cairn.server.audit import trail
from cairn.server.manager import Parts
from cairn.server.peers.addresses import prefix_of
from cairn.server.peers.glance import ROUTE
from cairn.server.people.factors import NEEDS_FACTOR
from cairn.server.people.person import Person
from cairn.server.people.sessions import fingerprint
from cairn.server.people.visit import visit_in

COOKIE = "__Host-cairn"
# All other paths need a login. The metrics are only for programs on this machine, and ROUTE for other managers.
PUBLIC = ("/login", "/api/v1/login", "/metrics", ROUTE)
HARMLESS = ("GET", "HEAD", "OPTIONS")
# All that is open to who lacks the second factor that is required.
ENROLMENT = re.compile(r"/logout|(/api/v1/users)?/me(/factor(/confirm|/remove)?)?")


class NeedsFactor(Forbidden):
    """A page answers this with the way to set one up."""


def identify(connection: HTTPConnection, parts: Parts) -> None:
    """Find out who is asking. A cookie only counts if the request comes from our own pages."""
    kind, _other, token = connection.headers.get("authorization", "").partition(" ")
    program = kind.lower() == "bearer"
    if not program:
        token = connection.cookies.get(COOKIE, "")
        _check_origin(connection)
    user = parts.users.token(token) if token else None
    trail().who = user.name if user else ""
    # Not `connection.url`, of which the header "Host" is a part.
    path = connection.scope["path"]
    if not user and not path.startswith(PUBLIC):
        if visit := visit_in(token):
            parts.users.visitor(visit)  # It says why not.
        raise NotLoggedIn("The token is not valid any more. Log in again." if token else "Log in first.")
    if user and user.needs_factor and not (path.startswith(PUBLIC) or ENROLMENT.fullmatch(path)):
        raise NeedsFactor(NEEDS_FACTOR)
    connection.state.user = user
    connection.state.secret = token
    connection.state.program = program


async def check_intent(connection: HTTPConnection, _other: Annotated[None, Depends(identify)]) -> None:
    """Refuse what another site made the user's browser send."""
    state = connection.state
    if not isinstance(connection, Request) or connection.method in HARMLESS or state.program or not state.user:
        return
    given = connection.headers.get("x-csrf-token")
    if given is None and "form" in connection.headers.get("content-type", ""):
        if prefix_of(connection.scope["path"]):
            await connection.body()  # It is passed on afterwards.
        given = str((await connection.form()).get("csrf_token", ""))
    if not hmac.compare_digest(given or "", csrf_token(connection)):
        raise Forbidden("This page is too old, or another site sent the request. Load the page again.")


def csrf_token(connection: HTTPConnection) -> str:
    """Return what a page must send with every change: header X-CSRF-Token or form field `csrf_token`.

    The pages of another cluster have one that only counts for that cluster.
    """
    return fingerprint(f"csrf{prefix_of(connection.scope['path'])} {connection.state.secret}")


def current_user(connection: HTTPConnection) -> User:
    """Return who is asking."""
    if not connection.state.user:
        raise NotLoggedIn("Log in first.")
    return cast(User, connection.state.user)


CurrentUser = Annotated[User, Depends(current_user)]


def owner(connection: HTTPConnection, parts: Parts, user: CurrentUser) -> User:
    """Return who is asking, if their login may change their own account."""
    parts.users.check_unlimited(connection.state.secret)
    return user


Owner = Annotated[User, Depends(owner)]


def require(role: Role) -> Callable[..., User]:
    """Admit only users who have this role for the whole cluster: `Annotated[User, Depends(require(Role.CHANGE))]`."""

    def check(user: CurrentUser, parts: Parts) -> User:
        if not parts.users.may(user, role):
            raise Forbidden(f"{user.name} does not have the role '{role}' for the whole cluster.")
        return user

    return check


def log_in(request: Request, response: Response, person: Person, *, by_provider: bool = False) -> None:
    """Start the session of a browser: `log_in(request, response, users.login(name, password, address(request)))`."""
    users, title = request.app.state.manager.users, request.headers.get("user-agent", "Browser")
    secret = users.start(person, title, address(request), by_provider=by_provider)
    response.set_cookie(COOKIE, secret, secure=True, httponly=True, samesite="lax")


def log_out(request: Request, response: Response) -> None:
    """End the session of a browser."""
    request.app.state.manager.users.sessions.log_out(fingerprint(request.state.secret))
    response.delete_cookie(COOKIE, secure=True, httponly=True, samesite="lax")


def inside(path: str) -> str:
    """Return where to go after the login. A link must not lead to another site."""
    return path if path.startswith("/") and not path.startswith(("//", "/\\")) else "/"


def address(connection: HTTPConnection) -> str:
    """Return where a request comes from."""
    return connection.client.host if connection.client else ""


def _check_origin(connection: HTTPConnection) -> None:
    socket = connection.scope["type"] == "websocket"
    if not socket and connection.scope["method"] in HARMLESS:
        return
    origin = connection.headers.get("origin")
    if origin is None and not socket:
        return
    if urlsplit(origin or "").netloc != connection.headers.get("host"):
        hint = "If a proxy is in between, it must pass on the header Host, with the port."
        raise Forbidden(f"The request comes from {origin or 'an unknown page'}, not from this server. {hint}")
