"""Another cluster that is silent, older, broken or hostile."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Callable, Iterator
from typing import Any

import httpx
import pytest
import yaml
from cairn.models import Reach
from cairn.server.backups.transfer import disposition
from cairn.server.forward.markup import rewritten
from cairn.server.manager import Manager
from cairn.server.peers import Peers, peer
from cairn.server.peers.addresses import below
from cairn.server.peers.glance import ROUTE
from cairn.server.people.visit import trusts
from fastapi import FastAPI, Request, Response
from fastapi.responses import StreamingResponse

from ..conftest import HOSTS, Bring
from ..demo.manager import TOKEN, unreachable
from ..demo.served import Served, await_reach, show
from .conftest import Browse

ODD = "/clusters/odd"
SIGHT = {"users": {"ops1": False}, "summary": {"vms": 1}, "vms": [{"name": "../../../<b>odd1", "state": "running"}]}
GLANCE = {"version": "99.0.0", "sights": [SIGHT]}
SCRIPT = "<script>alert(1)</script><p hx-post='/users' hx-trigger=load>"


class Odd:
    """A server that answers what a test says."""

    def __init__(self) -> None:
        self.glance: Response | None = None  # None for no answer
        self.answer = Response()
        self.heard: list[dict[str, str]] = []

    def app(self, parts: Manager) -> FastAPI:
        app = FastAPI()

        @app.get("/{path:path}")
        async def any_path(request: Request) -> Any:
            if request.url.path.endswith("/authority"):
                return Response((parts.settings.home / "ca.pem").read_text())
            while request.url.path == ROUTE and not self.glance:
                await asyncio.sleep(0.05)
            if request.url.path != ROUTE:
                self.heard.append(dict(request.headers))
            return self.glance if request.url.path == ROUTE else self.answer

        return app


@pytest.fixture(scope="module")
def added(east: Served, start: Callable[..., Served]) -> Odd:
    found = Odd()
    found.glance = Response(json.dumps(GLANCE))
    show(east, "odd", start(found.app))
    return found


@pytest.fixture
def odd(east: Served, added: Odd) -> Iterator[Odd]:
    await_reach(east, "odd", Reach.ANSWERS)
    yield added
    added.glance = Response(json.dumps(GLANCE))


def test_a_silent_cluster_delays_nothing(
    east: Served, odd: Odd, browse: Browse, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(peer, "ANSWER_SECONDS", 1)
    odd.glance, odd.heard = None, []
    await_reach(east, "odd", Reach.UNREACHABLE)
    browser = browse()
    assert "does not answer. This is how it was at" in browser.get("/clusters").text
    found = browser.get("/search?text=odd1").text
    assert "was running" in found
    assert f'href="{ODD}/"><b>../../../&lt;b&gt;odd1' in found
    answer = browser.get(f"{ODD}/vms")
    assert (answer.status_code, "odd: Its manager at 127.0.0.1 does not answer." in answer.text) == (503, True)
    assert odd.heard == []


@pytest.mark.parametrize(
    ("answer", "reach", "sentence"),
    [
        (Response("", 404), Reach.OLDER, "Its manager is older, and can"),
        (Response("", 500), Reach.UNREACHABLE, "answers with the error 500"),
        (Response("<html>"), Reach.UNREACHABLE, "understand its answer"),
        (Response(json.dumps(GLANCE).replace('"vms": 1', f'"memory": {10**400}')), Reach.UNREACHABLE, "understand its"),
        (Response(" " * (9 << 20)), Reach.UNREACHABLE, "is too large"),
    ],
)
def test_a_cluster_says_what_is_wrong(east: Served, odd: Odd, answer: Response, reach: Reach, sentence: str) -> None:
    odd.glance = answer
    await_reach(east, "odd", reach)
    with east.client() as home:
        assert sentence in home.http.get(f"{east.url}/clusters").text


def test_only_listed_headers_pass(east: Served, odd: Odd, browse: Browse) -> None:
    headers = {"Set-Cookie": "__Host-cairn=x", "Clear-Site-Data": '"*"', "Refresh": "0; url=/", "HX-Location": "/users"}
    leads = {
        "Location": "https://192.0.2.9/",
        "HX-Redirect": "/../../users",
        "Content-Security-Policy": "default-src *",
    }
    odd.answer = Response("", 401, headers | leads, "text/html")
    browser = browse()
    browser.cookies.set("zone", "Europe/Oslo")
    answer = browser.get(f"{ODD}/x", headers={"X-Forwarded-For": "192.0.2.9", "X-CSRF-Token": "t"})
    assert (answer.status_code, answer.headers["location"], answer.headers["hx-redirect"]) == (
        403,
        f"{ODD}/",
        f"{ODD}/",
    )
    assert not [name for name in headers if name in answer.headers]
    assert f"form-action http://*:*{ODD}/" in answer.headers["content-security-policy"]
    assert odd.heard[-1].keys() == {"host", "accept", "authorization", "cookie"}
    assert odd.heard[-1]["cookie"] == "zone=Europe/Oslo"
    with east.client(cluster="odd") as other:
        other.http.get("vms")
    assert odd.heard[-1]["authorization"] != f"Bearer {TOKEN}"


@pytest.mark.parametrize(
    "kind", ["text/html", "text/javascript", "application/json", "image/svg+xml", "text/event-stream"]
)
def test_no_kind_of_answer_brings_a_script(odd: Odd, browse: Browse, kind: str) -> None:
    odd.answer, browser = Response(f"data: {json.dumps({'vms': SCRIPT})}\n\n", media_type=kind), browse()
    part, whole = browser.get(f"{ODD}/x", headers={"HX-Request": "true"}), browser.get(f"{ODD}/x")
    assert f'<p hx-trigger="load" hx-post="{ODD}/users">' in part.text
    assert "alert" not in part.text
    assert "javascript" not in whole.headers["content-type"]
    assert "alert" not in whole.text or whole.headers["content-security-policy"].startswith("sandbox;")


def test_a_download_has_no_limit_and_keeps_its_name(odd: Odd, browse: Browse) -> None:
    content, name = b"<script>" * (5 << 20), disposition("Büro.html")
    odd.answer = Response(content, media_type="text/html", headers={"Content-Disposition": name})
    answer = browse().get(f"{ODD}/x")
    assert (answer.headers["content-type"], answer.headers["content-disposition"]) == ("application/octet-stream", name)
    assert answer.content == content


def test_a_download_that_breaks_off_is_not_taken_for_whole(odd: Odd, browse: Browse) -> None:
    def half() -> Iterator[bytes]:
        yield b"half"
        raise OSError

    odd.answer = StreamingResponse(half(), headers={"Content-Disposition": disposition("disk.raw")})
    with pytest.raises(httpx.RemoteProtocolError):
        browse().get(f"{ODD}/x")


@pytest.mark.parametrize(
    ("html", "shown"),
    [
        ("<img src=x onerror=alert(1)>", '<img src="/c/">'),
        ('<a href="javascript:alert(1)">', '<a href="/c/">'),
        ('<a href="https://192.0.2.21/">', '<a href="https://192.0.2.21/">'),
        ('<p hx-get="https://192.0.2.21/">', '<p hx-get="/c/">'),
        ('<p data-hx-post="/users" hx-vals="{}" hx-headers="{}" hx-on:click="x" hx-boost="true">', "<p>"),
        ('<base href="/"><meta http-equiv="refresh" content="0"><iframe src="/"></iframe><style>p{}</style>', ""),
        ('<p style="position:fixed"><p style="--gib:3;--used:4%">', '<p><p style="--gib:3;--used:4%">'),
        ('<noscript><p title="</noscript><b>">', '<noscript><p title="&lt;/noscript&gt;&lt;b&gt;">'),
        ("<!-- --!><b> -->a &lt;b&gt; &amp; c", "a &lt;b&gt; &amp; c"),
        ("<input name=csrf_token value=x>", '<input name="csrf_token" value="T" autocomplete="off">'),
        (
            "<input type=PASSWORD autocomplete=current-password>",
            '<input type="text" autocomplete="off" spellcheck="false" class="masked">',
        ),
    ],
)
def test_markup_is_rewritten(html: str, shown: str) -> None:
    assert rewritten(html, "/c", "T").body.endswith(shown)
    assert shown or not rewritten(html, "/c", "T").body


def test_a_page_only_chooses_among_our_own_scripts() -> None:
    files = ["/static/shell.js", "/clusters/odd/x.js", "//192.0.2.9/static/x.js", "/static/javascript/xterm/../x.js"]
    assert rewritten("".join(f'<script src="{one}"></script>' for one in files), "/c", "T").files == files[:1]


@pytest.mark.parametrize(
    ("address", "found"),
    [
        ("/vms?text=a%20b&x=../#y", "/c/vms?text=a%20b&x=../#y"),
        ("?hours=3", "?hours=3"),
        ("/../users", "/c/"),
        ("/%2e%2E/users", "/c/"),
        ("/.\t./users", "/c/.%09./users"),
        ("/..\\users", "/c/..%5Cusers"),
        ("../users", "/c/"),
        ("//192.0.2.9/", "/c//192.0.2.9/"),
    ],
)
def test_an_address_stays_below_its_prefix(address: str, found: str) -> None:
    assert below("/c", address) == found


def test_entries_that_were_written_by_hand(bring: Bring) -> None:
    """A wrong one costs only itself."""
    right = {"name": "west", "url": "https://192.0.2.10", "fingerprint": "AB:" * 31 + "AB"}
    wrong = [{"url": "http://192.0.2.10"}, {"url": "https://999.0.0.1"}, {"name": "../x"}, {"fingerprint": "AB"}, {}]
    entries = [right, *(right | one for one in wrong), right | {"name": "north", "known_as": "north"}]
    given = {
        "manager_clusters": entries,
        "manager_trusts": [{"name": "a", "hash": "x"}, {"name": "b", "hash": "0" * 64}],
    }
    inventory = bring({"hosts": HOSTS + yaml.safe_dump({"manager": {"hosts": {"db1": None}, "vars": given}})})

    async def follow() -> tuple[list[str], list[str]]:
        async with Peers(inventory, lambda _verify: httpx.MockTransport(unreachable)) as peers:
            await peers.follow()
            return list(peers.all), [text.split()[0].removeprefix("manager_clusters") for text in peers.mistakes]

    named = ["[1].url", "[2].url", "[3].name", "[4].fingerprint", "[5].name", "[6].name", "manager_trusts[0].hash"]
    assert asyncio.run(follow()) == (["west"], named)
    assert [one.name for one in trusts(inventory)] == ["b"]
