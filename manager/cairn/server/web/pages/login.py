"""Log in and out."""

from __future__ import annotations

from fastapi import APIRouter, Request
from fastapi.responses import HTMLResponse, RedirectResponse, Response

from cairn.errors import Refused
from cairn.server.access import address, csrf_token, log_in, log_out, openid
from cairn.server.access.guard import inside
from cairn.server.audit import trail
from cairn.server.manager import Parts
from cairn.server.web.predicted import Answers
from cairn.server.web.view import TEMPLATES

router = APIRouter()


def _form(parts: Parts, to: str, name: str = "", error: Refused | None = None) -> HTMLResponse:
    trail().refusal = error
    ways = {"oidc": parts.users.people.oidc, "codes": bool(parts.users.factors.names())}
    html = TEMPLATES.get_template("pages/login.html").render(to=to, name=name, error=error, only_code=False, **ways)
    return HTMLResponse(html, error.status if error else 200)


@router.get("/login")
def ask(parts: Parts, to: str = "/") -> Response:
    """Ask who is there."""
    return _form(parts, to)


@router.post("/login")
def check(request: Request, parts: Parts, given: Answers) -> Response:
    """Check name, password and code, and go on where the user wanted to go."""
    name, to = given.get("name", ""), given.get("to", "/")
    try:
        person = parts.users.login(name, given.get("password", ""), address(request), given.get("code", ""))
    except Refused as error:
        return _form(parts, to, name, error)
    answer = RedirectResponse(inside(to), 303)
    log_in(request, answer, person)
    return answer


def _code_form(request: Request, error: Refused | None = None) -> HTMLResponse:
    trail().refusal = error
    html = TEMPLATES.get_template("pages/login.html").render(only_code=True, csrf=csrf_token(request), error=error)
    return HTMLResponse(html, error.status if error else 200)


@router.get(openid.CODE_PAGE)
def ask_code(request: Request, parts: Parts) -> Response:
    """Ask for the second factor of a user whom the OpenID provider has sent back."""
    return _code_form(request) if openid.waiting(request, parts) else RedirectResponse("/login", 303)


@router.post(openid.CODE_PAGE)
def check_code(request: Request, parts: Parts, given: Answers) -> Response:
    """Check that code, and go on where the user wanted to go."""
    try:
        return openid.finish(request, parts, given.get("code", ""))
    except Refused as error:
        return _code_form(request, error) if openid.waiting(request, parts) else _form(parts, "/", error=error)


@router.post("/logout")
def leave(request: Request) -> Response:
    """End this browser's session."""
    answer = RedirectResponse("/login", 303)
    log_out(request, answer)
    return answer
