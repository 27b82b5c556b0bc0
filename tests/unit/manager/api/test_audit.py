"""The audit log: what gets a line, what never is in one, and how people get at it."""

from __future__ import annotations

import csv
import io
import json
import re
import subprocess
import tracemalloc
from datetime import UTC, datetime, timedelta

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from cairn.models import AuditEntry, AuditSearch, Shell
from cairn.server.audit import AuditLog, allowance, log
from cairn.server.audit.export import exported
from cairn.server.shells import STOPPED, Shells
from fastapi.routing import APIRoute, APIWebSocketRoute
from starlette.testclient import WebSocketDenialResponse
from starlette.websockets import WebSocketDisconnect

SECRET = "Sesame-open-7"
DAY = datetime(2026, 3, 10, tzinfo=UTC)


@pytest.fixture
def audit(manager):
    return AuditLog(manager.settings)


def lines(audit, **search):
    """Return the entries, the first one first."""
    return [(one.kind, one.who, one.address, one.what, one.result) for one in audit.search(AuditSearch(**search))][::-1]


def stored(audit):
    return "".join(path.read_text() for path in audit.folder.rglob("*.jsonl"))


def ask(client, method, path):
    if method != "SOCKET":
        body = {"json" if path.startswith("/api/") else "data": dict.fromkeys(("name", "password", "code"), SECRET)}
        return client.request(method, path, params={"code": SECRET}, **({} if method == "GET" else body))
    with pytest.raises((WebSocketDenialResponse, WebSocketDisconnect)), client.websocket_connect(path) as socket:
        socket.receive_bytes()
    return None


@pytest.mark.parametrize("who", ["", "audit1"])
def test_each_route_gets_one_line_without_a_secret(visit, manager, audit, monkeypatch, who):
    """A stranger is refused everywhere. Of a user, all is recorded that is more than looking."""
    monkeypatch.setattr(allowance, "BY_ADDRESS", allowance.BY_STRANGERS)
    app = visit().app
    app.post("/brand-new")(lambda: None)
    routes = [one for one in app.routes if isinstance(one, APIRoute | APIWebSocketRoute)]
    walked = [(method, one.path) for one in routes for method in getattr(one, "methods", ["SOCKET"])]
    public = ("/login", "/api/v1/login", "/metrics", "/api/v1/peer")
    walked = [(method, path) for method, path in walked if method != "GET" or not (who or path.startswith(public))]
    assert len(walked) > 80
    client = visit(who)
    for method, route in sorted(walked, key=lambda pair: pair[1] == "/logout"):
        path, since = re.sub(r"{[^}]*}", "x", route), datetime.now(UTC)
        ask(client, method, path)
        ((_kind, user, address, what, _result),) = lines(audit, since=since)
        assert address == "192.0.2.1"
        if who and not route.startswith(public):
            assert (user, what) == (who, f"{method} {re.sub('/tokens/.*', '/tokens/…', path)}")
    assert SECRET not in stored(audit)


def test_logins(visit, audit):
    client = visit()
    client.post("/login", data={"name": SECRET, "password": "ops1"})
    client.post("/login", data={"name": "ops1", "password": SECRET})
    client.post("/login", data={"name": "ops1", "password": "cairn"})
    token = visit().post("/api/v1/login", json={"name": "ops2", "password": "cairn", "program": "ci"}).json()["token"]
    assert lines(audit, kind="login") == [
        ("login", "", "192.0.2.1", "POST /login", "refused"),
        ("login", "ops1", "192.0.2.1", "POST /login", "refused"),
        ("login", "ops1", "192.0.2.1", "POST /login", "done"),
        ("login", "ops2", "192.0.2.1", "POST /api/v1/login", "done"),
    ]
    visit("ops2").delete(f"/api/v1/tokens/{token}")
    assert not re.search(f"{SECRET}|{token}|{client.cookies['__Host-cairn']}", stored(audit))


def test_a_change_with_its_task(visit, audit):
    client = visit("ops1", "192.0.2.7")
    change = client.post("/api/v1/changes", json={"edits": [{"host": "web1", "settings": {"vm_vcpus": 3}}]}).json()
    since = datetime.now(UTC)
    client.post(f"/api/v1/changes/{change['id']}/apply")
    assert lines(audit, since=since) == [
        ("change", "ops1", "192.0.2.7", change["title"], "done"),
        ("task", "ops1", "192.0.2.7", change["title"], "started"),
        ("task", "ops1", "", change["title"], "done"),
        ("request", "ops1", "192.0.2.7", f"POST /api/v1/changes/{change['id']}/apply", "done"),
    ]


def test_refusals_that_look_like_something_else(visit, audit):
    since, tenant = datetime.now(UTC), visit("shop1")
    assert tenant.get("/vms/web1").status_code == 200
    assert tenant.get("/vms/db1").status_code == 404
    assert visit().get("/vms/db1").status_code == 303
    assert tenant.post("/vms/web1/settings/vm_vcpus", data={"vm_vcpus": SECRET}).status_code == 200
    assert [one[3:] for one in lines(audit, since=since)] == [
        ("GET /vms/db1", "refused"),
        ("GET /vms/{name}", "refused"),
        ("POST /vms/web1/settings/vm_vcpus", "refused"),
    ]
    assert SECRET not in stored(audit)


@pytest.mark.parametrize(("kind", "path"), [("console", "vms/web1/serial"), ("shell", "nodes/node1/shell")])
def test_consoles_and_shells_start_and_end(visit, audit, kind, path):
    with visit("ops1").websocket_connect(f"wss://cairn/api/v1/{path}") as socket:
        socket.receive_bytes()
        assert [one[4] for one in lines(audit, kind=kind)] == ["started"]
        socket.close()
        assert wait(lambda: len(lines(audit, kind=kind)) == 2, 30, pause=0.02)
    assert [(*one[1:3], one[4]) for one in lines(audit, kind=kind)] == [
        ("ops1", "192.0.2.1", result) for result in ("started", "done")
    ]


def test_strangers_fill_no_disk_and_hide_nothing(visit, audit, monkeypatch):
    monkeypatch.setattr(allowance, "BY_STRANGERS", 40)
    monkeypatch.setattr("cairn.server.audit.requests.time", lambda: 0)
    for address in ("192.0.2.8", "192.0.2.9"):
        stranger = visit(address=address)
        for _request in range(52):
            stranger.post(f"/api/v1/{'x' * 5000}")
    assert len(lines(audit, kind="request")) == 40 + 7
    assert "64 of this hour" in lines(audit)[-1][3]
    assert len(stored(audit)) < 12000
    stranger.post("/login", data={"name": "ops1", "password": "wrong"})
    stranger.post("/login", data={"name": "ops1", "password": "cairn"})
    assert [one[4] for one in lines(audit, kind="login")] == ["refused", "done"]


def test_only_the_lines_of_strangers_expire(audit):
    for stranger in (False, True):
        audit.write("login", "", str(stranger), "refused", stranger=stranger, at=DAY - timedelta(days=91))
    audit.write("login", "", "now", "done", at=DAY)
    assert [one[3] for one in lines(audit, kind="login")] == ["False", "now"]


def test_text_stays_text(visit, audit):
    audit.write("task", "=cmd|x", ' @a\r\n{"who":"x"}\x1b[2J\u202e\ud800 <b>Ä https://u:pw@host/a?t=pw', "done")
    client = visit("ops1")
    (entry,) = map(json.loads, client.get("/api/v1/audit?text=ä+<B>").text.splitlines())
    assert entry["what"] == r' @a\r\n{"who":"x"}\x1b[2J\u202e\ud800 <b>Ä https://secret@host/a?secret'
    (row,) = csv.DictReader(io.StringIO(client.get("/api/v1/audit?kind=task&format=csv").text))
    assert row == entry | {"who": "'=cmd|x", "what": f"'{entry['what']}"}
    assert "&lt;b&gt;Ä" in client.get("/audit").text


def test_search_by_time_beyond_a_thousand(visit, audit, monkeypatch):
    monkeypatch.setattr(log, "BLOCK_BYTES", 1000)
    for minute in range(3000):
        audit.write("task", f"user{minute % 3}", str(minute), "done", at=DAY + timedelta(minutes=minute))
    client = visit("ops1")
    times = {"since": "2026-03-10T02:00:00+01:00", "until": "2026-03-11T23:00:00Z"}
    found = [json.loads(line)["what"] for line in client.get("/api/v1/audit", params=times).text.splitlines()]
    assert found == [str(minute) for minute in reversed(range(60, 2820))]
    assert [one[3] for one in lines(audit, who="user1", limit=2)] == ["2995", "2998"]
    client.cookies["zone"] = "Europe/Berlin"
    page = client.get("/audit?text=&who=&kind=&result=&since=2026-03-10T02:00&until=2026-03-10T04:00").text
    older = client.get(re.search(r'href="([^"]*)">Older', page)[1].replace("&amp;", "&")).text
    assert re.findall(r'"what">(\d+)', page + older) == [str(minute) for minute in reversed(range(60, 180))]
    for wrong in ("/api/v1/audit?since=yesterday", "/api/v1/audit?limit=0", "/audit?since=0001-01-01T00:00"):
        assert client.get(wrong).status_code == 422


def test_an_export_needs_no_memory_for_the_whole_log(audit):
    line = AuditEntry(at=DAY, kind="task", who="ops1", what="x" * 300, result="done").model_dump_json()
    (audit.folder / "2026-03-10.jsonl").write_text(f"{line}\n" * 20000)
    tracemalloc.start()
    size = sum(map(len, exported(audit.search(AuditSearch()), "jsonl")))
    peak = tracemalloc.get_traced_memory()[1]
    tracemalloc.stop()
    assert peak < size / 2


def test_half_a_line_spoils_no_other(audit):
    (audit.folder / "2026-03-10.jsonl").write_text('{"at":"2026-03-10T')
    audit.write("task", "ops1", "after", "done", at=DAY)
    assert [one[3] for one in lines(audit, kind="task")] == ["after"]


def test_work_goes_on_without_the_log(visit, audit, caplog):
    audit.folder.rename(audit.folder.with_name("aside"))
    audit.folder.touch()
    assert visit().post("/login", data={"name": "ops1", "password": "cairn"}).status_code == 303
    assert "can't be written" in caplog.text


def test_only_administrators_find_and_read_it(visit):
    for name in ("ops1", "ops2", "audit1", "shop1"):
        client, status = visit(name), 200 if name == "ops1" else 403
        assert [client.get(path).status_code for path in ("/audit", "/api/v1/audit")] == [status] * 2
        for page in ("/setup", "/search?text=audit"):
            assert ('href="/audit"' in client.get(page).text) == (name == "ops1")


def test_the_shells_of_the_last_release_move_in_once(manager, audit):
    ended = {"closed": DAY + timedelta(hours=1), "ending": "The shell has ended."}
    shells = [
        Shell(id="shell-2", node="node2", author="ops2", opened=DAY + timedelta(minutes=1), ending=STOPPED),
        Shell(id="shell-1", node="node1", author="ops1 via east", opened=DAY, **ended),
    ]
    file = manager.settings.home / "shells.json"
    for _interrupted in range(2):
        file.write_text(json.dumps([one.model_dump(mode="json") for one in shells]))
        assert Shells(manager.settings).all == shells
    assert (file.exists(), len(lines(audit, kind="shell"))) == (False, 3)


def test_the_command(server):
    def cairn(*words):
        return subprocess.check_output(["cairn", "audit", *words], env=server.environment, text=True)

    assert re.search(r"change +done +The inventory, as it was", cairn("inventory"))
    (row,) = csv.DictReader(io.StringIO(cairn("--csv", "--since", "2020-01-01 08:00", "change", "done")))
    assert row["result"] == "done"
