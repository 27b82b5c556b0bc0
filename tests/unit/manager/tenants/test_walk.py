"""Each route and each part of a page, as a tenant. They are taken from the application, so a new one is covered."""

from __future__ import annotations

import asyncio
import inspect
import json
import re
from collections.abc import AsyncIterator, Callable, Iterator
from html import unescape
from pathlib import Path
from typing import Any

import pytest
from cairn.models import Effect, Problem, RunState, Step
from cairn.server.access.gate import CLOSED, FOR_EVERYBODY, NOT_FOR_VISITORS, OF_OWN_VMS, ONLY_DIRECTLY
from cairn.server.access.guard import PUBLIC
from cairn.server.app import create_app
from cairn.server.inventory.reader import Reader
from cairn.server.peers.link import network
from cairn.server.people.person import People
from cairn.server.web import live
from fastapi.routing import APIRoute, APIWebSocketRoute
from fastapi.testclient import TestClient
from sse_starlette.sse import AppStatus
from starlette.testclient import WebSocketDenialResponse

from ..demo.manager import USERS, demo_manager
from ..demo.served import serve
from .conftest import Site

LOGIN = re.compile("licensee|Sesame7|Ticket7")
# The others' VMs, the address of one, and a node's password. The manager's VM is called like the product.
FOREIGN = re.compile(
    r"\b(db[12]|mail1|git1|ci1|erp1|proxy1|files1|mon1|stage1|legacy1|192\.0\.2\.109|Power-of-node1)\b"
)
# These lead to the parts, or never end; see test_the_streams.
STREAMS = {"GET /live", "GET /api/v1/events", "GET /parts/{address:path}"}
OPEN = {address for address in FOR_EVERYBODY | OF_OWN_VMS if "/clusters/{" not in address}
FAILED = {
    "state": RunState.FAILED,
    "steps": [Step(title="Wait for db1", notes=["db1 moves"], effects=[Effect(text="web1: after db1", about="web1")])],
    "problems": [
        Problem(text="If node1 fails, the other nodes have no room for erp1."),
        Problem(text="web1, mail1: vms/mail1.disk0 is in use by vm-git1.", about="web1, mail1"),
        Problem(text="ci1: it does not start.", about="ci1"),
    ],
    "table": "db1  node1",
}


def addresses(site: Site) -> Iterator[tuple[str, str, Any]]:
    """Yield the name of each address in the gate, its path, and its route."""
    for route in site.app.routes:
        # What leads to other clusters is walked with all the others behind it.
        if isinstance(route, APIRoute | APIWebSocketRoute) and not route.path.startswith((*PUBLIC, "/clusters/{")):
            yield from (
                (f"{method} {route.path}", route.path, route) for method in getattr(route, "methods", ["SOCKET"])
            )
    for name, part in live.PARTS.items():
        _view, *given = inspect.signature(part.fill).parameters.values()
        values = [f"/{{{one.name}}}" for one in given if one.default is one.empty and one.kind != one.VAR_KEYWORD]
        yield f"PART {name}", f"/parts/{name}{''.join(values)}", None


def values_for(address: str, vm: str, group: str, change: str, run: str) -> dict[str, str]:
    """Return a value for each word that a path, a query or a form has."""
    values = dict.fromkeys(("vm", "vms", "host", "name", "source", "text"), vm)
    values |= {"group": group, "change": change, "run": run, "identity": change, "again": change, "chosen": change}
    values |= {"names": "vm_start_after,vm_from,vm_memory", "vm_memory": "9", "vm_memory.unit": "GiB", "size": "50"}
    values |= {
        "variable": "vm_disks",
        "place": "0",
        "disk": "old",
        "power": "restarted",
        "kind": "serial",
        "do": "snapshot",
    }
    values |= {"backup": "a90c7d1d"} | ({"path": "/vg.root/etc/hostname"} if "/backups/" in address else {})
    values |= {"node": "node1", "token": "0", "key": "0", "topic": "hardware", "address": "192.0.2.14"}
    for word, name in (("/do/", "snapshot"), ("/groups/", "vm_memory"), ("/handbook/", "manager/users")):
        values |= {"name": name} if word in address else {}
    return values | ({"name": "new1"} if address == "POST /new" else {})


def ask(client: TestClient, address: str, path: str, route: Any, values: dict[str, str]) -> tuple[int, str]:
    """Return the status and the text of an answer."""
    # An open address needs values that lead somewhere.
    is_open = address in OPEN
    path = re.sub(r"{(\w+)(:\w+)?}", lambda found: values[found[1]] if is_open else values.get(found[1], "x"), path)
    prefix = client.base_url.path.rstrip("/")
    method, vm = address.split(maxsplit=1)[0], values["vm"]
    if method == "SOCKET":
        try:
            with client.websocket_connect(f"wss://cairn{prefix}{path}") as socket:
                return 200, socket.receive_bytes().decode()
        except WebSocketDenialResponse as denial:
            return denial.status_code, denial.text
    query = {
        one.name: values[one.name] for one in (route.dependant.query_params if route else []) if one.name in values
    }
    bodies = {
        "/api/v1/changes": {"edits": [{"host": vm, "settings": {"vm_vcpus": 3}}]},
        "/api/v1/power": {"vms": [vm], "state": "restarted"},
        "/api/v1/runs": {"verb": "snapshot", "answers": {"vms": vm}},
    }
    body = {"json": bodies.get(path, {})} if path.startswith("/api/") else {"data": values}
    method = method.replace("PART", "GET")
    answer = client.request(method, path, params=query, **({} if method == "GET" else body))
    return answer.status_code, answer.text + answer.headers.get("location", "")


def walk(
    site: Site, user: str | TestClient, *about: str, only: Callable[[str], bool] = OPEN.__contains__
) -> dict[str, tuple[int, str]]:
    """Ask addresses about a VM, a group, a change and a run. What only looks comes first, and the logout last."""
    client, found = site.user(user) if isinstance(user, str) else user, {}
    for address, path, route in sorted(
        addresses(site), key=lambda one: (one[0].startswith(("POST", "DELETE")), "/logout" in one[0])
    ):
        if address not in STREAMS and only(address):
            found[address] = ask(client, address, path, route, values_for(address, *about))
            site.parts.runs.look()
    return found


def fail(site: Site, vm: str) -> tuple[str, str]:
    """Let a change of a VM fail with sentences about everybody. Return the change and its run."""
    admin, edit = site.user("ops1"), {"host": vm, "settings": {"vm_start_after": ["db1", "db2"]}}
    change = site.post(admin, "changes", 201, {"edits": [edit], "title": f"{vm} needs db2"})["id"]
    site.ending = FAILED
    assert site.apply(admin, change) == "failed"
    site.cluster.now.problems += [Problem(text=f"{vm} waits for db1.", about=vm)]
    return change, site.parts.changes.get(change).run


def found_in(answers: dict[str, tuple[int, str]], pattern: re.Pattern[str]) -> dict[str, list[str]]:
    """Return the answers that have some words. The handbook's VMs have the demo's names."""
    found = {
        address: pattern.findall(text) for address, (_status, text) in answers.items() if "/handbook" not in address
    }
    return {address: words for address, words in found.items() if words}


def test_the_gate_lists_only_addresses_that_exist(site: Site) -> None:
    assert OPEN - {address for address, _path, _route in addresses(site)} == set()


@pytest.mark.parametrize("user", ["shop1", pytest.param("shop2", marks=pytest.mark.slow)])
def test_a_strangers_vm_is_like_one_that_does_not_exist(site: Site, user: str) -> None:
    change, run = fail(site, "erp1")
    before = site.inventory.head(), len(site.parts.runs.list()), len(site.parts.changes.list())
    theirs, nobodys = ("erp1", "office", change, run), ("erp7", "nowhere", "0" * 12, "20200101-000000-000000")
    answers = []
    for about, only in ((theirs, bool), (nobodys, OPEN.__contains__)):
        asked = re.compile("|".join([r"\b[0-9a-f]{64}\b", *about]))
        answers.append(
            {key: (status, asked.sub("X", text)) for key, (status, text) in walk(site, user, *about, only=only).items()}
        )
    assert len(answers[0]) > 180
    assert found_in(answers[0], FOREIGN) == {}
    for address, (status, text) in answers[0].items():
        if address in OF_OWN_VMS:
            assert status == 404, address
        elif address not in FOR_EVERYBODY:
            assert (status, CLOSED in text) == (403, True), address
        if address in OPEN and not re.search("/(me|tokens)", address):  # These list the logins.
            assert (status, text) == answers[1][address], address
    assert (site.inventory.head(), len(site.parts.runs.list()), len(site.parts.changes.list())) == before


@pytest.fixture
def abroad(site: Site, tmp_path: Path, reader: Reader) -> Iterator[TestClient]:
    """shop1 at another manager, which shows the site as west. There, shop1 may do everything."""
    (tmp_path / "east").mkdir()
    parts = demo_manager(tmp_path / "east", reader)
    parts.settings.users.write_text(
        People(users=[USERS[0], USERS[3].model_copy(update={"vms": None})]).model_dump_json()
    )
    parts.cluster.now.vms, app = [], create_app(parts.settings, parts)
    with serve(site.parts, site.app, works=False) as west, TestClient(app, "https://cairn") as client:
        client.headers["Authorization"] = f"Bearer {parts.users.start(parts.users.person('shop1'), 'test')}"
        client.follow_redirects = False
        address = {"url": west.url, "fingerprint": west.fingerprint}
        parts.peers.transports = network
        trust = {"name": "east", "role": "change", **client.put("/api/v1/clusters/west", json=address).json()}
        site.post(site.user("ops1"), "trusts", 201, trust)
        client.portal.call(parts.peers.all["west"].look)
        client.base_url = "https://cairn/clusters/west"
        yield client


def test_a_stranger_is_a_stranger_through_another_manager_too(site: Site, abroad: TestClient) -> None:
    change, run = fail(site, "erp1")
    before = site.inventory.head(), len(site.parts.runs.list()), len(site.parts.changes.list())
    asked = re.compile(rf"erp1|{change}|{run}")
    answers = walk(site, abroad, "erp1", "office", change, run, only=bool)
    assert len(answers) > 180
    assert found_in({key: (status, asked.sub("X", text)) for key, (status, text) in answers.items()}, FOREIGN) == {}
    assert answers.pop("GET /moves/new")[0] == 303  # To the home manager's own form, which refuses a tenant of west.
    forms = [abroad.get(f"/moves/new?vm={vm}", follow_redirects=True).text for vm in ("erp1", "web1")]
    assert all("for the whole of west" in text for text in forms)
    assert FOREIGN.findall(asked.sub("X", "".join(forms))) == []
    for address, (status, text) in answers.items():
        if NOT_FOR_VISITORS.fullmatch(address):
            assert (status, ONLY_DIRECTLY in unescape(text)) == (403, True), address
        elif address in OF_OWN_VMS:
            assert status == 404, address
        elif address not in FOR_EVERYBODY:
            assert (status, CLOSED in text) == (403, True), address
    assert "web1" in answers["GET /vms"][1]
    assert (site.inventory.head(), len(site.parts.runs.list()), len(site.parts.changes.list())) == before
    abroad.portal.call(abroad.app.state.manager.peers.all["west"].look)
    at_home = ("clusters", "clusters/vms", "search?text=1", "api/v1/clusters", "api/v1/search")
    lists = [abroad.get(f"https://cairn/{path}").text for path in at_home]
    # The search also finds the home cluster's own VMs and history.
    lists[2] = lists[2].partition("VMs of other clusters")[2].partition("</section>")[0]
    assert ["web1" in text for text in lists] == [False, True, True, False, True]
    assert FOREIGN.findall("".join(lists)) == []


def test_a_tenants_own_vm_shows_nothing_of_others(site: Site) -> None:
    fail(site, "erp1")
    site.ending = {"state": RunState.DONE}
    answers = walk(site, "shop1", "web1", "shop", *fail(site, "web1"))
    assert found_in(answers, FOREIGN) == found_in(answers, LOGIN) == {}
    looks = [one for one in OPEN if not one.startswith(("POST", "PUT", "DELETE"))]
    assert {one: answers[one][0] for one in looks if one not in STREAMS and answers[one][0] >= 400} == {}
    assert "web1, another VM: vms/another VM is in use by another VM." in answers["PART job"][1]
    assert "Apply it again, or revert it" in answers["PART job"][1]


def test_a_viewer_sees_all_vms_but_no_login(site: Site) -> None:
    answers = walk(
        site, "audit1", "web1", "shop", *fail(site, "web1"), only=lambda one: one.startswith(("GET", "PART"))
    )
    assert found_in(answers, LOGIN) == {}
    assert {"GET /api/v1/vms/{vm}", "PART job", "PART settings"} <= found_in(answers, FOREIGN).keys()


def test_the_streams(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    """Pages share what was rendered, so an administrator asks first."""
    about = {"erp1": ("office", *fail(site, "erp1"))}
    site.ending = {"state": RunState.DONE}
    about["web1"] = ("shop", *fail(site, "web1"))
    parts = [
        path.removeprefix("/parts/").format_map(values_for(address, vm, *others))
        for vm, others in about.items()
        for address, path, _route in addresses(site)
        if address.startswith("PART")
    ]

    async def each(*news: Any) -> AsyncIterator[Any]:
        for one in news:
            yield one

    async def log_out(_news: live.News, version: int) -> int:
        for name in ("ops1", "shop1"):
            site.parts.users.sessions.end(*site.parts.users.sessions.of(name))
        return version

    def listen(user: str, path: str, **query: Any) -> str:
        monkeypatch.setattr(AppStatus, "should_exit_event", None)  # It belongs to the last request's loop.
        site.app.state.news.rendering = asyncio.Lock()
        return site.user(user).get(path, params=query).text

    site.app.state.news = live.News()
    monkeypatch.setattr(live.News, "after", log_out)
    monkeypatch.setattr(site.cluster, "updates", lambda: each(site.cluster.now))
    monkeypatch.setattr(site.parts.runs, "updates", lambda: each(*site.parts.runs.list()))
    assert "24 GiB" in listen("ops1", "/live", part=parts)
    shown = json.loads(listen("shop1", "/live", part=parts).removeprefix("data: "))
    assert "6 GiB" in shown["settings/web1"]
    assert not FOREIGN.findall("".join(shown.values()).replace("There is no VM erp1.", ""))
    events = listen("shop1", "/api/v1/events")
    assert {"event: state", "event: run"} <= set(events.splitlines())
    assert not FOREIGN.findall(events)
