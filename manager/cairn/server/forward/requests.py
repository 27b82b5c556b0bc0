"""Passes a request on to another cluster. Only listed headers go there, and only listed ones come back."""

from __future__ import annotations

import re

import httpx
from fastapi import APIRouter, Request, Response
from fastapi.concurrency import run_in_threadpool
from fastapi.responses import StreamingResponse
from markupsafe import Markup
from starlette.background import BackgroundTask
from starlette.requests import ClientDisconnect

from cairn.errors import Refused, Unavailable
from cairn.server.access.guard import HARMLESS
from cairn.server.access.headers import confined
from cairn.server.access.size import is_upload
from cairn.server.forward import events
from cairn.server.forward.markup import rewritten
from cairn.server.forward.passage import ROUTE, Enter, Passage
from cairn.server.peers.addresses import below

SENT = ("accept", "content-type", "hx-request", "if-match", "if-none-match")
RETURNED = ("allow", "etag", "hx-reswap", "hx-retarget")
LEADING_ON = ("location", "hx-redirect")
# Nothing that a browser would run. All else is a file to save.
KINDS = ("application/json", "text/plain", "image/png", "image/svg+xml")
INERT = "sandbox; default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'"
PLAIN = re.compile(r"[ -~]{1,200}")
ATTACHMENT = re.compile(r"""attachment; filename="[\w.-]+"(; filename\*=UTF-8''[\w%.~-]+)?""", re.ASCII)
PAGE_BYTES = 4 << 20
ANSWER_BYTES = 32 << 20
LOOK_SECONDS = 60
CHANGE_SECONDS = 600  # The examination of a new server takes up to 300.
router = APIRouter()


@router.api_route(ROUTE, methods=["GET", "POST", "PUT", "PATCH", "DELETE"])
async def pass_on(request: Request, passage: Enter) -> Response:
    """Ask another cluster for a user."""
    link, looks, upload = passage.peer.link, request.method in HARMLESS, is_upload(request.scope)
    seconds = LOOK_SECONDS if looks else CHANGE_SECONDS
    body = request.stream() if upload else None if looks else await request.body()
    try:
        async with link.within(None if upload else seconds):
            answer = await link.open(request.method, passage.target, _sent(request, passage), body, seconds)
            kind = answer.headers.get("content-type", "").partition(";")[0].strip().lower()
            if kind == "text/event-stream" and "hx-request" not in request.headers:
                return events.passed_on(passage, answer)
            if _is_download(answer) and "hx-request" not in request.headers:
                return _download(answer, kind)
            # htmx takes every answer for HTML, whatever it says about itself.
            is_page = "hx-request" in request.headers or kind == "text/html"
            content = await link.read(answer, PAGE_BYTES if is_page else ANSWER_BYTES)
    except Unavailable as error:
        advice = "" if looks else " It may have got the request; look at its tasks before you repeat it."
        raise Unavailable(f"{passage.peer.name}: {error}{advice}") from error
    except ClientDisconnect:
        raise Refused("The connection was cut, and nothing was kept.") from None
    reply = await run_in_threadpool(_page, passage, content) if is_page else _file(kind, content)
    return _answered(passage, answer, reply)


def _sent(request: Request, passage: Passage) -> dict[str, str]:
    names = (*SENT, "content-length") if is_upload(request.scope) else SENT
    headers = {name: value for name in names if PLAIN.fullmatch(value := request.headers.get(name, ""))}
    if re.fullmatch(r"[\w/+-]+", zone := request.cookies.get("zone", ""), re.ASCII):
        headers["cookie"] = f"zone={zone}"
    return headers | passage.credential


def _page(passage: Passage, content: bytes) -> Response:
    """Return a part as it is rewritten, and a whole page with this manager's head and its list of clusters."""
    view, peer = passage.view, passage.peer
    page = rewritten(content.decode(errors="replace"), peer.prefix, view.token)
    html = page.body
    if content and "hx-request" not in view.request.headers:
        html = view.render("other_cluster.html", page=page, body=Markup(page.body), cluster=peer.name)
    return Response(html, media_type="text/html", headers={"Content-Security-Policy": confined(peer.prefix)})


def _is_download(answer: httpx.Response) -> bool:
    return answer.status_code == 200 and bool(ATTACHMENT.fullmatch(answer.headers.get("content-disposition", "")))


def _download(answer: httpx.Response, kind: str) -> Response:
    """Pass a file on piece by piece. If the other cluster breaks off, the user's connection is cut, too."""
    headers = {"Content-Security-Policy": INERT, "Content-Disposition": answer.headers["content-disposition"]}
    return StreamingResponse(answer.aiter_raw(), 200, headers, _harmless(kind), BackgroundTask(answer.aclose))


def _file(kind: str, content: bytes) -> Response:
    return Response(content, media_type=_harmless(kind), headers={"Content-Security-Policy": INERT})


def _harmless(kind: str) -> str:
    return kind if kind in KINDS else "application/octet-stream"


def _answered(passage: Passage, answer: httpx.Response, reply: Response) -> Response:
    """Give a reply the status and the headers of the answer."""
    given = answer.headers
    # 401 would mean that the login here has ended.
    reply.status_code = 403 if answer.status_code == 401 else answer.status_code if answer.status_code < 600 else 502
    reply.headers.update({name: given[name] for name in RETURNED if PLAIN.fullmatch(given.get(name, ""))})
    reply.headers.update({name: below(passage.peer.prefix, given[name]) for name in LEADING_ON if name in given})
    if reply.status_code in (204, 304):
        reply.body = b""
        del reply.headers["content-length"]
    return reply
