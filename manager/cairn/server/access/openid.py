"""Login by an OpenID Connect provider."""

from __future__ import annotations

import base64
import json
import secrets
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Any

from authlib.common.errors import AuthlibBaseError
from authlib.integrations.starlette_client import OAuth
from fastapi import APIRouter, Request
from fastapi.responses import RedirectResponse, Response
from httpx import HTTPError

from cairn.errors import Forbidden, Missing, NotLoggedIn, Unavailable
from cairn.server.access.guard import inside, log_in
from cairn.server.audit import trail
from cairn.server.manager import Manager, Parts
from cairn.server.people.person import RANK, OpenId, Person
from cairn.server.people.users import Users

router = APIRouter(prefix="/login/oidc", include_in_schema=False)
CODE_PAGE = "/login/code"
PATIENCE = timedelta(minutes=10)


@dataclass(frozen=True)
class Waiting:
    """A login that the provider has accepted, and that still needs the code of a second factor."""

    provider: OpenId
    claims: Sequence[Mapping[str, Any]]
    to: str
    since: datetime

    def holds(self) -> bool:
        """Whether there is still time for the code."""
        return datetime.now(UTC) < self.since + PATIENCE


# By a secret in the browser's cookie.
WAITING: dict[str, Waiting] = {}


@router.get("")
async def ask(request: Request, parts: Parts, to: str = "/") -> Response:
    """Send the user to the provider."""
    provider = _provider(parts)
    request.session["to"] = to
    try:
        answer: Response = await _client(provider).authorize_redirect(request, request.url_for("oidc_answer"))
    except HTTPError as error:
        raise Unavailable(f"{provider.title} does not answer: {error}.") from error
    return answer


@router.get("/answer", name="oidc_answer")
async def answer(request: Request, parts: Parts) -> Response:
    """Check what the provider says about the user."""
    trail().begin_login("")
    provider = _provider(parts)
    client = _client(provider)
    try:
        token = await client.authorize_access_token(request)
    except AuthlibBaseError as error:
        raise Forbidden(f"The login by {provider.title} failed: {error.description or error.error}.") from error
    except HTTPError as error:
        raise Unavailable(f"{provider.title} does not answer: {error}.") from error
    except ValueError as error:
        hint = "It needs a signing key, whose public half it publishes."
        raise Unavailable(f"The answer of {provider.title} can't be checked. {hint}") from error
    claims = await _claims(client, provider, token)
    person, to = person_of(parts.users, provider, claims), request.session.pop("to", "/")
    if not parts.users.factors.has(person.name):
        return _let_in(request, person, to)
    trail().login = False  # Its line comes with the code.
    for old in [key for key, one in WAITING.copy().items() if not one.holds()]:
        WAITING.pop(old, None)
    secret = request.session["waiting"] = secrets.token_urlsafe(32)
    WAITING[secret] = Waiting(provider, claims, to, datetime.now(UTC))
    return RedirectResponse(CODE_PAGE, 303)


def waiting(request: Request, parts: Manager) -> Waiting | None:
    """Return this browser's login, if it waits for a code."""
    found = WAITING.get(request.session.get("waiting", ""))
    return found if found and found.holds() and found.provider == parts.users.people.oidc else None


def finish(request: Request, parts: Manager, code: str) -> Response:
    """Check the code of a login that waits for it, and start the session."""
    trail().begin_login("")
    if not (login := waiting(request, parts)):
        raise NotLoggedIn("This login has expired. Log in again.")
    # The user's rights may have changed since the provider has answered.
    person = person_of(parts.users, login.provider, login.claims)
    parts.users.require_code(person.name, code, by_provider=True)
    WAITING.pop(request.session.pop("waiting"), None)
    return _let_in(request, person, login.to)


def _let_in(request: Request, person: Person, to: str) -> Response:
    response = RedirectResponse(inside(to), 303)
    log_in(request, response, person, by_provider=True)
    return response


async def _claims(client: Any, provider: OpenId, token: Mapping[str, Any]) -> list[Mapping[str, Any]]:
    """Return what the provider says about the user, the most reliable source first.

    Authelia has names and groups only at its userinfo endpoint, and Keycloak has roles only in the access token.
    """
    signed = token.get("userinfo", {})
    found = [signed]
    if any(name and claim(found, name) is None for name in (provider.name_claim, provider.role_claim)):
        with suppress(AuthlibBaseError, HTTPError, KeyError, ValueError):  # It need not have such an endpoint.
            found.append(await client.userinfo(token=token))
        # It came straight from the provider, together with the ID token. It need not be a JWT.
        with suppress(LookupError, ValueError):
            found.append(json.loads(base64.urlsafe_b64decode(token["access_token"].split(".")[1] + "==")))
    return [one for one in found if isinstance(one, Mapping) and signed.get("sub") and one.get("sub") == signed["sub"]]


def claim(sources: Sequence[Mapping[str, Any]], name: str) -> Any:
    """Return a claim by its name, which may be a URL, or by a path such as realm_access.roles; None if none has it."""
    for claims in sources:
        inner: Any = claims
        for step in name.split("."):
            inner = inner.get(step) if isinstance(inner, Mapping) else None
        if (found := claims.get(name, inner)) is not None:
            return found
    return None


def person_of(users: Users, provider: OpenId, sources: Sequence[Mapping[str, Any]]) -> Person:
    """Return the user that the claims describe. The rights in `manager_users` count more than the provider's."""
    name = claim(sources, provider.name_claim)
    if not name or not isinstance(name, str | int):
        raise Forbidden(_lacks(provider, "name_claim", sources))
    declared = users.people.called(name := str(name))
    trail().begin_login(name)
    if declared and not declared.accepts(subject := claim(sources, "sub"), has_directory=bool(users.directory)):
        raise Forbidden(
            f"The manager has its own user {declared.name}. If that is you, log in with your password, or let "
            f"somebody set oidc_subject: '{subject}' for you in manager_users."
        )
    if declared and declared.name == name:
        return declared
    given = claim(sources, provider.role_claim) if provider.role_claim else []
    if not isinstance(given, str | list):
        raise Forbidden(f"{name} has no rights here. {_lacks(provider, 'role_claim', sources)}")
    values = [given] if isinstance(given, str) else given
    role = max((role for value, role in provider.roles.items() if value in values), key=RANK.index, default=None)
    # At some providers, Alice and alice are two people. So the other spelling can limit rights, but not add any.
    if declared and (not role or RANK.index(role) < RANK.index(declared.role)):
        raise Forbidden(
            f"{provider.title} calls you {name}, and manager_users has {declared.name}. Somebody must correct it."
        )
    if not role:
        raise Forbidden(f"{name} has no rights here. Somebody must add them to manager_users.")
    return declared or Person(name=name, role=role)


def _lacks(provider: OpenId, option: str, sources: Sequence[Mapping[str, Any]]) -> str:
    sent = ", ".join(sorted({name for claims in sources for name in claims})) or "none"
    return (
        f"{provider.title} sent no usable claim {getattr(provider, option)}; its claims are {sent}. "
        f"Check manager_oidc.{option} and manager_oidc.scope."
    )


def _provider(parts: Manager) -> OpenId:
    if not parts.users.people.oidc:
        raise Missing("This manager has no OpenID provider.")
    return parts.users.people.oidc


def _client(provider: OpenId) -> Any:
    return OAuth().register(
        "provider",
        server_metadata_url=f"{provider.issuer.rstrip('/')}/.well-known/openid-configuration",
        client_id=provider.client_id,
        client_secret=provider.client_secret,
        client_kwargs={"scope": provider.scope, "code_challenge_method": "S256"},
    )
