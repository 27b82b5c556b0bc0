"""The live parts of the pages.

An element with `data-live="ADDRESS"` shows a part. The address names the function that fills in its template, with
values: `load/erp1?hours=3` is `load(view, "erp1", hours="3")`. Each open page has one stream of events, which brings
the parts that have changed.
"""

from __future__ import annotations

import asyncio
import inspect
import json
import logging
import time
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from functools import partial
from typing import Annotated, Any
from urllib.parse import parse_qsl, unquote, urlsplit

from fastapi import APIRouter, FastAPI, Query, Request
from fastapi.concurrency import run_in_threadpool
from fastapi.responses import HTMLResponse
from markupsafe import Markup
from sse_starlette import EventSourceResponse

from cairn.errors import Missing, Refused, Unavailable
from cairn.server.access import CurrentUser, admit, refusal_for
from cairn.server.manager import Manager, Parts
from cairn.server.web.view import TEMPLATES, Look, View

GATHER = 0.3  # seconds for which news are gathered, because they come in crowds
BEAT = 10  # seconds after which a page hears that nothing has happened
KEEP = 60  # seconds for which a part is kept that nobody needs any more
log = logging.getLogger(__name__)


@dataclass(frozen=True)
class Part:
    """A part of a page that follows the cluster by itself."""

    name: str
    fill: Callable[..., dict[str, Any]]
    every: float  # seconds for which it needn't be rendered again
    template: str
    minor: bool = False  # if its object is gone, another part of the page says so
    personal: bool = False  # it differs between users with the same role

    def render(self, view: View, path: list[str], query: dict[str, str]) -> str:
        """Return the part as HTML."""
        try:
            _view, *values = inspect.signature(self.fill).bind(view, *path, **query).arguments.values()
        except TypeError as error:
            raise Missing(f"There is no part {self.name} with these values.") from error
        admit(view.user, f"PART {self.name}", values)
        return view.render(f"parts/{self.template}.html", **self.fill(view, *path, **query))


PARTS: dict[str, Part] = {}


def part(
    name: str, every: float = 0, template: str = "", *, minor: bool = False, personal: bool = False
) -> Callable[[Callable[..., dict[str, Any]]], Callable[..., dict[str, Any]]]:
    """Make a function fill in the part `name`."""

    def register(fill: Callable[..., dict[str, Any]]) -> Callable[..., dict[str, Any]]:
        folder = fill.__module__.rpartition(".")[2]
        PARTS[name] = Part(name, fill, every, template or f"{folder}/{name}", minor, personal)
        return fill

    return register


def find(address: str) -> tuple[Part, list[str], dict[str, str]]:
    """Return the part of an address, and the values in it."""
    url = urlsplit(address)
    name, *path = url.path.split("/")
    if name not in PARTS:
        raise Missing(f"There is no part {name}.")
    return PARTS[name], [unquote(value) for value in path], dict(parse_qsl(url.query))


def live(view: View, address: str) -> Markup:
    """Return a part as HTML, for the first time."""
    found, path, query = find(address)
    try:
        return Markup(found.render(view, path, query))
    except Unavailable as error:  # The rest of the page can still help.
        return Markup(view.render("refused.html", problems=refusal_for(view.user, error)))


TEMPLATES.globals["live"] = live


@dataclass
class News:
    """Wakes the streams of all open pages, and renders each part once for all of them."""

    version: int = 0
    happened: asyncio.Condition = field(default_factory=asyncio.Condition)
    rendering: asyncio.Lock = field(default_factory=asyncio.Lock)
    rendered: dict[tuple[Any, ...], tuple[int, float, str]] = field(default_factory=dict)

    async def follow(self, source: Callable[[], AsyncIterator[Any]]) -> None:
        """Count what happens, for ever."""
        while True:
            try:
                async for _other in source():
                    async with self.happened:
                        self.version += 1
                        self.happened.notify_all()
            except Exception:
                log.exception("The pages miss news; trying again")
            await asyncio.sleep(1)

    async def after(self, version: int) -> int:
        """Wait for news, but not for ever. Return the version that the next call waits to be over."""
        try:
            async with self.happened, asyncio.timeout(BEAT):
                await self.happened.wait_for(lambda: self.version > version)
            await asyncio.sleep(GATHER)
        except TimeoutError:
            pass
        return self.version

    async def render(self, view: View, address: str) -> str:
        """Return a part as HTML, from the last one who needed the same."""
        found, path, query = find(address)
        who = None if view.whole and not found.personal else view.user.model_dump_json()
        key = address, view.user.role, who, view.request.cookies.get("zone")
        async with self.rendering:
            now, began = self.version, time.monotonic()  # News that come while it is rendered are for the next time.
            version, made, html = self.rendered.get(key, (-1, 0.0, ""))
            if version < now and began - made >= found.every:
                html = await run_in_threadpool(found.render, view, path, query)
                self.rendered = {each: known for each, known in self.rendered.items() if known[1] > began - KEEP}
                self.rendered[key] = now, began, html
        return html


@asynccontextmanager
async def follow(app: FastAPI) -> AsyncIterator[None]:
    """Follow the clusters and the runs while the application works."""
    parts: Manager = app.state.manager
    news = app.state.news = News()
    # Pages that are open ask for the state themselves; without any, nobody is watching.
    sources = partial(parts.cluster.updates, watching=False), parts.runs.updates, parts.peers.updates
    tasks = [asyncio.create_task(news.follow(source)) for source in sources]
    yield
    for task in tasks:
        task.cancel()


router = APIRouter(lifespan=follow)


@router.get("/parts/{address:path}")
def one(view: Look, address: str) -> HTMLResponse:
    """Return a part, which the page then follows, too."""
    url = f"{address}?{view.request.url.query}" if view.request.url.query else address
    return HTMLResponse(Markup('<div data-live="{}">{}</div>').format(url, live(view, url)))


@router.get("/live")
async def stream(
    request: Request, parts: Parts, user: CurrentUser, part: Annotated[list[str], Query()]
) -> EventSourceResponse:
    """Bring the parts of an open page whenever they change, as JSON: address -> HTML."""

    async def events() -> AsyncIterator[dict[str, str]]:
        news: News = request.app.state.news
        shown: dict[str, str] = {}
        version = news.version
        while now := await run_in_threadpool(parts.users.token, request.state.secret):
            if now.model_dump() != user.model_dump():
                return
            view = View(request, parts, now)
            fresh = {address: await _render(news, view, address) for address in part}
            changed = {address: html for address, html in fresh.items() if shown.get(address) != html}
            shown |= changed
            yield {"data": json.dumps(changed)}
            version = await news.after(version)

    return EventSourceResponse(events())


async def _render(news: News, view: View, address: str) -> str:
    """Return a part, or why there is none any more: its VM is gone, or an engine does not answer."""
    try:
        return await news.render(view, address)
    except Refused as error:
        known = PARTS.get(address.partition("/")[0])
        if isinstance(error, Missing) and known and known.minor:
            return ""
        problems = await run_in_threadpool(refusal_for, view.user, error)
        return view.render("refused.html", problems=problems, missing=isinstance(error, Missing))
