"""The user's own page, with password, second factor, logins and tokens."""

from __future__ import annotations

from typing import Any

import segno
from fastapi import APIRouter
from fastapi.responses import RedirectResponse, Response

from cairn.errors import Missing, Refused
from cairn.models import Problem, Program, Role
from cairn.server import accounts
from cairn.server.access import address
from cairn.server.access.guard import Owner
from cairn.server.people.person import RANK
from cairn.server.people.sessions import fingerprint
from cairn.server.web.predicted import Answers
from cairn.server.web.view import Look, View

router = APIRouter()
DAYS = {"7": "in 7 days", "30": "in 30 days", "90": "in 90 days", "365": "in a year", "": "90 days after its last use"}
# What the next page of a session shows, once. After a redirect, loading it again repeats nothing.
NEWS: dict[str, dict[str, Any]] = {}
# The second factor that each session is setting up.
OFFERS: dict[str, dict[str, str]] = {}


def _page(view: View, form: str = "", error: Refused | None = None, **news: Any) -> Response:
    """Show the page; with an error, at the fields of one form."""
    users, this = view.parts.users, fingerprint(view.request.state.secret)
    logins, person = users.logins(view.user.name), users.person(view.user.name)
    has_password = bool(person and person.password)
    answer = view.page(
        "pages/enrol.html" if view.user.needs_factor else "pages/account.html",
        asks_password=not users.is_vouched_for(view.request.state.secret),
        is_required=view.parts.settings.require_factor,
        sessions=sorted(logins.items(), key=lambda pair: pair[1].used, reverse=True),
        this=this,
        has_password=has_password,
        may_have_factor=has_password or (this in logins and logins[this].directory),
        has_factor=users.factors.has(view.user.name),
        spare=users.factors.spare(view.user.name),
        offer=OFFERS.get(this),
        roles={role: role for role in reversed(RANK[: RANK.index(view.user.role) + 1])},
        days=DAYS,
        problems={form: error.problems if error else []},
        news=news,
    )
    answer.status_code = error.status if error else 200
    return answer


def _done(view: View, **news: Any) -> Response:
    NEWS[fingerprint(view.request.state.secret)] = news
    return RedirectResponse("/me", 303)


@router.get("/me")
def show(view: Look) -> Response:
    """Show who the user is, and where they are logged in."""
    return _page(view, **NEWS.pop(fingerprint(view.request.state.secret), {}))


@router.post("/me/password")
def change_password(view: Look, user: Owner, given: Answers) -> Response:
    """Change the password. This login goes on."""
    try:
        if given.get("new") != given.get("again"):
            raise Refused(Problem(text="This is not the same as the new password.", field="again"))
        accounts.change_password(
            view.parts, user, given.get("password", ""), given.get("new", ""), address(view.request)
        )
    except Refused as error:
        return _page(view, "password", error)
    view.parts.users.keep(view.request.state.secret)
    return _done(view, said="Your password is changed. Your other logins and tokens have ended.")


@router.post("/me/factor")
def offer_factor(view: Look, user: Owner, given: Answers) -> Response:
    """Show the secret for an app."""
    try:
        secret, issuer = view.request.state.secret, f"cairn {view.request.url.hostname}"
        offer = view.parts.users.offer_factor(
            user.name, secret, given.get("password", ""), address(view.request), issuer
        )
    except Refused as error:
        return _page(view, "factor", error)
    picture = segno.make_qr(offer.uri).svg_data_uri(scale=4, light="#fff")
    OFFERS[fingerprint(view.request.state.secret)] = {"secret": offer.secret, "picture": picture}
    return RedirectResponse("/me#factor", 303)


@router.post("/me/factor/confirm")
def confirm_factor(view: Look, user: Owner, given: Answers) -> Response:
    """Turn on the second factor, and show the recovery codes."""
    try:
        codes = view.parts.users.confirm_factor(user.name, view.request.state.secret, given.get("code", ""))
    except Refused as error:
        return _page(view, "factor", error)
    OFFERS.pop(fingerprint(view.request.state.secret), None)
    return _done(view, codes=codes)


@router.post("/me/factor/remove")
def remove_factor(view: Look, user: Owner, given: Answers) -> Response:
    """Turn off the second factor, or give up setting it up."""
    try:
        view.parts.users.remove_factor(user.name, given.get("code", ""))
    except Refused as error:
        return _page(view, "factor", error)
    OFFERS.pop(fingerprint(view.request.state.secret), None)
    return _done(view, said="Your second factor is off.")


@router.post("/me/tokens")
def create(view: Look, given: Answers) -> Response:
    """Create a token for a program. It is shown only once."""
    days, role = given.get("days", ""), given.get("role", "")
    try:
        if days not in DAYS or role not in ("", *Role):
            raise Refused("Choose when the token expires, and its role, from the lists.")
        name = given.get("program", "").strip() or "API"
        program = Program(program=name, days=int(days) if days else None, role=Role(role) if role else None)
        return _done(view, token=view.parts.users.another(view.request.state.secret, program, address(view.request)))
    except Refused as error:
        return _page(view, "token", error)


@router.post("/me/tokens/{key}/end")
def end(view: Look, user: Owner, key: str) -> Response:
    """End a login."""
    if key not in view.parts.users.sessions.of(user.name):
        raise Missing("You have no such login.")
    view.parts.users.revoke(key, view.request.state.secret)
    return RedirectResponse("/me", 303)
