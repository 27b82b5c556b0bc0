"""Pages for people."""

from __future__ import annotations

from pathlib import Path
from urllib.parse import quote, urlsplit, urlunsplit

from fastapi import APIRouter, FastAPI, Request
from fastapi.responses import HTMLResponse, RedirectResponse, Response
from starlette.staticfiles import StaticFiles

from cairn.errors import NotLoggedIn, Refused
from cairn.models import Problem
from cairn.server.access.guard import NeedsFactor
from cairn.server.settings import Settings
from cairn.server.web import live
from cairn.server.web.pages import routers
from cairn.server.web.view import TEMPLATES

router = APIRouter(include_in_schema=False)
for part in (live.router, *routers):
    router.include_router(part)


def serve_files(app: FastAPI, settings: Settings) -> None:
    """Serve our few files, and the packages novnc, libjs-htmx and libjs-xterm. Nobody needs to log in for them."""
    app.mount("/static/javascript", StaticFiles(directory=settings.share / "javascript", check_dir=False))
    app.mount("/static/novnc", StaticFiles(directory=settings.share / "novnc", check_dir=False))
    app.mount("/static", StaticFiles(directory=Path(__file__).parent / "static"))


def error_page(request: Request, error: Refused, problems: list[Problem]) -> Response:
    """Answer a page's request that failed; who isn't logged in gets the login."""
    from_page = bool(request.headers.get("hx-request"))
    if isinstance(error, NotLoggedIn):
        # What a page asks for by itself, and what a form sends, is no page to come back to.
        is_page = request.method == "GET" and not from_page
        page = urlsplit(str(request.url) if is_page else request.headers.get("referer", "/"))
        login = f"/login?to={quote(urlunsplit(('', '', page.path, page.query, '')))}"
        return Response(headers={"HX-Redirect": login}) if from_page else RedirectResponse(login, 303)
    if isinstance(error, NeedsFactor):
        return Response(headers={"HX-Redirect": "/me"}) if from_page else RedirectResponse("/me", 303)
    template = TEMPLATES.get_template("drawers/error.html" if from_page else "pages/error.html")
    answer = HTMLResponse(template.render(problems=problems), error.status)
    if from_page:  # The drawer says it, wherever the answer was to go.
        answer.headers.update({"HX-Retarget": "#drawer", "HX-Reswap": "innerHTML"})
    return answer
