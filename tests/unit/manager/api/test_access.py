"""Who gets in, and what another site can't make a browser do."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator
from hashlib import sha256
from typing import Any

import pytest
from cairn.models import Problem, Role, Run, User
from cairn.private import write_private
from cairn.server.access import run_for
from cairn.server.manager import Manager
from cairn.server.people.person import DeclaredToken, People
from fastapi import FastAPI
from fastapi.testclient import TestClient
from starlette.routing import Route
from starlette.websockets import WebSocketDisconnect

from ..conftest import Visit

ME = "/api/v1/users/me"
SERIAL = "wss://cairn/api/v1/vms/web1/serial"


def log_in(client: TestClient, name: str = "ops1", password: str = "cairn", **headers: str) -> int:
    """Log in as a browser does."""
    return client.post("/login", data={"name": name, "password": password}, headers=headers).status_code


def page_token(client: TestClient) -> dict[str, str]:
    """Return the header that our own pages send."""
    found = re.search(r"X-CSRF-Token\W+([a-f0-9]{64})", client.get("/").text)
    assert found
    return {"X-CSRF-Token": found[1]}


def redeclare(manager: Manager, user: str, /, **new: Any) -> None:
    """Change a user as the role does."""
    users = [each.model_copy(update=new) if each.name == user else each for each in manager.users.people.users]
    write_private(manager.settings.users, People(users=users).model_dump_json())


def addresses(client: TestClient, names: dict[str, str], other: str) -> Iterator[tuple[str, str]]:
    """Yield each method and path of the server, with these names in the paths, or else the other one."""
    assert isinstance(client.app, FastAPI)
    for route in client.app.routes:
        if isinstance(route, Route):
            path = re.sub(r"{(\w+)(:\w+)?}", lambda match: names.get(match[1], other), route.path)
            yield from ((method, path) for method in route.methods or ())


def test_only_the_login_is_open(visit: Visit) -> None:
    client = visit()
    answers = {(method, path): client.request(method, path) for method, path in addresses(client, {}, "x")}
    assert len(answers) > 40
    is_open = {path for (_other, path), answer in answers.items() if answer.status_code not in {401, 303, 404}}
    assert {path for path in is_open if not path.startswith(("/login", "/api/v1/login"))} == {"/api/v1/openapi.json"}
    assert all(answer.headers.get("location", "/login").startswith("/login") for answer in answers.values())


def test_a_browser_logs_in_and_out(visit: Visit) -> None:
    client = visit()
    assert log_in(client) == 303
    assert client.get(ME).json()["name"] == "ops1"
    thief = visit()
    thief.cookies.update(client.cookies)
    assert thief.get(ME).status_code == 200
    assert client.post("/logout", headers=page_token(client)).status_code == 303
    assert client.get(ME).status_code == thief.get(ME).status_code == 401


def test_the_cookie_is_out_of_reach(visit: Visit) -> None:
    answer = visit().post("/login", data={"name": "ops1", "password": "cairn"})
    cookie = answer.headers["set-cookie"]
    assert cookie.startswith("__Host-cairn=")
    assert {"HttpOnly", "Secure", "SameSite=lax", "Path=/"} <= set(cookie.split("; "))


def test_the_server_keeps_no_secrets(visit: Visit, manager: Manager) -> None:
    client = visit()
    log_in(client)
    file = manager.settings.home / "sessions.json"
    assert client.cookies["__Host-cairn"] not in file.read_text()
    assert file.stat().st_mode & 0o777 == 0o600


@pytest.mark.parametrize(
    ("headers", "status"),
    [
        ({}, 403),
        ({"X-CSRF-Token": "0" * 64}, 403),
        ({"our": "token"}, 202),
        ({"our": "token", "Origin": "https://cairn"}, 202),
        ({"our": "token", "Origin": "https://evil.example"}, 403),
        ({"our": "token", "Origin": "null"}, 403),
    ],
)
def test_only_our_pages_can_change_something(visit: Visit, headers: dict[str, str], status: int) -> None:
    client = visit()
    log_in(client)
    if headers.pop("our", ""):
        headers |= page_token(client)
    assert client.post("/api/v1/runs", json={"verb": "status"}, headers=headers).status_code == status


def test_another_site_cannot_log_a_browser_in(visit: Visit) -> None:
    assert log_in(visit(), Origin="https://evil.example") == 403


@pytest.mark.parametrize(
    ("origin", "let_in"), [("https://cairn", True), ("https://evil.example", False), (None, False)]
)
def test_only_our_pages_can_open_a_console(visit: Visit, origin: str | None, let_in: bool) -> None:
    client = visit()
    log_in(client)
    cookie = {"Cookie": f"__Host-cairn={client.cookies['__Host-cairn']}"}
    headers = {**cookie, "Origin": origin} if origin else cookie
    if let_in:
        with client.websocket_connect(SERIAL, headers=headers) as console:
            assert console.receive_bytes() == b"web1 login: "
    else:
        with pytest.raises(WebSocketDisconnect), client.websocket_connect(SERIAL, headers=headers):
            pass


@pytest.mark.parametrize(
    ("user", "vm", "status"), [("ops2", "web1", 200), ("ops2", "cairn", 403), ("ops1", "cairn", 200)]
)
def test_the_managers_console_needs_the_right_to_change_everything(
    visit: Visit, user: str, vm: str, status: int
) -> None:
    """Who restarts the manager and uses its screen is root there, and so on all nodes."""
    client = visit(user)
    assert client.get(f"/vms/{vm}/console/serial").status_code == status
    if status == 403:
        with pytest.raises(WebSocketDisconnect), client.websocket_connect(SERIAL.replace("web1", vm)):
            pass


@pytest.mark.parametrize(
    ("user", "verb", "answers", "status"),
    [
        ("ops2", "restore", {"vm": "web1"}, 202),
        # The copy would have the manager's keys, and no group.
        ("ops2", "restore", {"vm": "cairn"}, 403),
        ("ops2", "export", {"vm": "cairn", "to": "/srv"}, 403),
        ("ops2", "export", {"vm": "cairn-restored", "to": "/srv"}, 403),
        ("ops1", "export", {"vm": "cairn", "to": "/srv"}, 202),
    ],
)
def test_copies_of_the_manager_need_the_right_to_change_everything(
    visit: Visit, user: str, verb: str, answers: dict[str, str], status: int
) -> None:
    answer = visit(user).post("/api/v1/runs", json={"verb": verb, "answers": answers, "check": True})
    assert answer.status_code == status, answer.text


@pytest.mark.parametrize(
    "new", [{"password": "$6$rounds=1000$stones$other"}, {"role": Role.LOOK}, {"vms": ["web1"]}, {"name": "ops9"}]
)
def test_sessions_end_when_the_user_changes(visit: Visit, manager: Manager, new: dict[str, Any]) -> None:
    browser, program, other = visit(), visit("ops1"), visit("ops2")
    log_in(browser)
    redeclare(manager, "ops1", **new)
    assert [client.get(ME).status_code for client in (browser, program, other)] == [401, 401, 200]


def test_a_token_of_the_inventory(visit: Visit, manager: Manager) -> None:
    redeclare(manager, "ops2", tokens=[DeclaredToken(name="ci", hash=sha256(b"long and random").hexdigest())])
    client = visit()
    client.headers["Authorization"] = "Bearer long and random"
    assert client.get(ME).json()["name"] == "ops2"
    assert client.post("/api/v1/tokens", json={}).status_code == 403
    client.headers["Authorization"] = "Bearer long and randon"
    assert client.get(ME).status_code == 401


def test_an_open_console_ends_with_the_right_to_it(
    visit: Visit, manager: Manager, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("cairn.server.api.streams.LOOK", 0.01)
    redeclare(manager, "ops2", tokens=[DeclaredToken(name="ci", hash=sha256(b"random").hexdigest())])
    with visit().websocket_connect(SERIAL, headers={"Authorization": "Bearer random"}) as console:
        assert console.receive_bytes() == b"web1 login: "
        redeclare(manager, "ops2", role=Role.LOOK)
        assert console.receive()["type"] == "websocket.close"


def test_an_unknown_user_gets_the_same_answer_as_late(visit: Visit, manager: Manager) -> None:
    slow = "$6$rounds=200000$stones$" + "x" * 86
    manager.settings.users.write_text(People(users=[manager.users.people.users[0]]).model_dump_json())
    redeclare(manager, "ops1", password=slow)
    client, took, answers = visit(), {}, set()
    for name in ("ops1", "nobody"):
        start = time.process_time()
        answers.add(client.post("/api/v1/login", json={"name": name, "password": "wrong"}).text)
        took[name] = time.process_time() - start
    assert len(answers) == 1
    assert took["nobody"] > took["ops1"] / 3


def test_guessing_is_slowed_down_but_locks_nobody_out(visit: Visit) -> None:
    home = visit(address="192.0.2.7")
    assert log_in(home) == 303
    attacker = visit(address="198.51.100.1")
    assert [log_in(attacker, password="guess") for _other in range(11)] == [401] * 10 + [429]
    assert log_in(attacker) == 429
    for host in range(2, 4):
        for _other in range(10):
            log_in(visit(address=f"198.51.100.{host}"), password="guess")
    assert log_in(visit(address="203.0.113.1")) == 429
    for _other in range(11):
        log_in(visit(address="192.0.2.7"), "ops2", "guess")
    assert log_in(visit(address="192.0.2.7")) == 303
    assert log_in(visit(address="203.0.113.1"), "ops2") == 303


def test_headers_keep_other_sites_out(visit: Visit) -> None:
    for path in ("/login", "/api/v1/state", "/static/style.css"):
        headers = visit().get(path).headers
        assert "frame-ancestors 'none'" in headers["Content-Security-Policy"]
        assert "unsafe-inline' " not in headers["Content-Security-Policy"].replace("style-src-attr 'unsafe-inline'", "")
        assert headers["X-Content-Type-Options"] == "nosniff"
        assert "max-age" in headers["Strict-Transport-Security"]


@pytest.mark.parametrize(("path", "kind"), [("/login", "data"), ("/api/v1/login", "json"), ("/api/v1/runs", "json")])
def test_nobody_can_fill_the_memory(visit: Visit, path: str, kind: str) -> None:
    body: dict[str, Any] = {kind: {"name": "x" * (2 << 20)}}
    assert visit().post(path, **body).status_code == 413


def clone(source: str, name: str = "web3") -> dict[str, Any]:
    """A tenant's new VM with the disks of another one."""
    return {"edits": [{"host": name, "group": "shop", "new": True, "settings": {"vm_from": source}}]}


CHANGES = "POST /changes"
RUNS = "POST /runs"


@pytest.mark.parametrize(
    ("user", "request_line", "body", "status"),
    [
        ("audit1", "GET /nodes", None, 200),
        ("audit1", RUNS, {"verb": "drain", "answers": {"node": "node1"}}, 403),
        ("audit1", CHANGES, {"edits": [{"host": "web1", "settings": {"vm_power": "stopped"}}]}, 403),
        ("ops2", RUNS, {"verb": "drain", "answers": {"node": "node1"}}, 202),
        ("ops2", RUNS, {"verb": "destroy", "answers": {"destroy_cluster": "x"}}, 403),
        ("ops2", CHANGES, {"edits": [{"host": "web1", "settings": {"vm_power": "stopped"}}]}, 201),
        ("ops2", CHANGES, {"edits": [{"host": "web1", "settings": {"vm_memory": "8GiB"}}]}, 403),
        ("ops2", "POST /power", {"vms": ["cairn"], "state": "powered_off"}, 403),
        ("ops2", "POST /power", {"vms": ["web1", "cairn"], "state": "paused"}, 403),
        ("ops1", "POST /power", {"vms": ["cairn"], "state": "stopped"}, 202),
        ("ops2", CHANGES, {"edits": [{"host": "cairn", "settings": {"vm_power": "stopped"}}]}, 403),
        ("ops2", CHANGES, {"edits": [{"host": "vms", "whole_group": True, "settings": {"vm_power": "paused"}}]}, 403),
        ("ops2", CHANGES, {"edits": [{"host": "shop", "whole_group": True, "settings": {"vm_power": "paused"}}]}, 201),
        ("shop1", CHANGES, {"edits": [{"host": "web1", "settings": {"vm_delete_disks": True}}]}, 403),
        ("shop1", "GET /nodes", None, 403),
        ("shop1", "GET /vms/web1", None, 200),
        ("shop1", "GET /vms/db1", None, 404),
        ("shop1", "GET /settings/db1", None, 404),
        ("shop1", "GET /settings/node1", None, 404),
        ("shop1", RUNS, {"verb": "migrate", "answers": {"vms": "web1"}}, 202),
        ("shop1", RUNS, {"verb": "migrate", "answers": {"vms": "web1,db1"}}, 404),
        ("shop1", RUNS, {"verb": "migrate", "answers": {"vms": "web1", "to": "node1"}}, 403),
        ("shop1", RUNS, {"verb": "migrate", "answers": {"vms": "web1", "cluster_lock": False}}, 403),
        ("shop1", RUNS, {"verb": "drain", "answers": {"node": "node1"}}, 403),
        ("shop1", RUNS, {"verb": "status"}, 403),
        ("shop1", CHANGES, {"edits": [{"host": "web1", "settings": {"vm_memory": "8GiB"}}]}, 201),
        ("shop1", CHANGES, {"edits": [{"host": "db1", "settings": {"vm_memory": "8GiB"}}]}, 404),
        ("shop1", CHANGES, {"edits": [{"host": "web1", "settings": {"vm_pci_devices": ["x"]}}]}, 403),
        ("shop1", CHANGES, {"edits": [{"host": "web3", "group": "shop", "new": True}]}, 201),
        ("shop1", CHANGES, {"edits": [{"host": "web3", "group": "shop", "new": True}], "title": "\x1b]0;x\x07"}, 422),
        ("shop1", CHANGES, {"edits": [{"host": "web3", "new": True}]}, 404),
        ("shop1", RUNS, {"verb": "snapshot", "answers": {"vms": "web1", "snapshot": "s1", "reason": "x"}}, 202),
        ("shop1", RUNS, {"verb": "rollback", "answers": {"vm": "web1", "snapshot": "s1"}}, 202),
        ("shop1", RUNS, {"verb": "rollback", "answers": {"vm": "db1", "snapshot": "s1"}}, 404),
        ("shop1", RUNS, {"verb": "restore_over", "answers": {"over": "web1", "point": "a90c7d10"}}, 202),
        ("shop1", RUNS, {"verb": "restore_over", "answers": {"over": "web1", "point": "2026-12-24"}}, 202),
        ("shop1", RUNS, {"verb": "restore_over", "answers": {"over": "web1", "point": "00000000"}}, 404),
        ("shop1", RUNS, {"verb": "restore_over", "answers": {"over": "db1"}}, 404),
        ("shop1", RUNS, {"verb": "restore", "answers": {"vm": "web1"}}, 403),
        ("shop1", RUNS, {"verb": "clone", "answers": {"vm": "web1"}}, 403),
        ("shop1", CHANGES, clone("web1"), 201),
        ("shop1", CHANGES, clone("web1@before-upgrade"), 201),
        ("shop1", CHANGES, clone("backup:web1@a90c7d10"), 201),
        ("shop1", CHANGES, clone("backup:web1@00000000"), 404),
        ("shop1", CHANGES, clone("db1"), 404),
        ("shop1", CHANGES, clone("backup:db1@a90c7d10"), 404),
        ("shop1", CHANGES, clone("backup"), 404),
        ("shop1", CHANGES, clone("backup@a90c7d10"), 404),
        ("shop1", CHANGES, {"edits": [{"host": "web1", "settings": {"vm_from": "backup@a90c7d10"}}]}, 201),
        ("shop1", CHANGES, clone("web1", "old1"), 403),
    ],
)
def test_rights(visit: Visit, user: str, request_line: str, body: Any, status: int) -> None:
    method, path = request_line.split()
    answer = visit(user).request(method, f"/api/v1{path}", json=body)
    assert answer.status_code == status, answer.text


def test_a_tenant_sees_nothing_of_others(visit: Visit) -> None:
    admin, tenant = visit("ops1"), visit("shop1")
    for vm in ("db1", "web1"):
        admin.post("/api/v1/runs", json={"verb": "migrate", "answers": {"vms": vm}})
        admin.post("/api/v1/changes", json={"edits": [{"host": vm, "settings": {"vm_memory": "9GiB"}}]})
    for path in ("state", "vms", "disks", "problems", "runs", "changes"):
        answer = tenant.get(f"/api/v1/{path}").text
        assert "node2 is back" not in answer
        assert "db1" not in re.sub(r"[0-9a-f]{6,}", "", answer), path  # A random ID may contain it.
    assert [vm["name"] for vm in tenant.get("/api/v1/vms").json()] == ["web1", "web2"]
    assert tenant.get("/api/v1/runs").json()[0]["about"] == ["web1"]


def test_a_tenants_run_fails_without_naming_others(manager: Manager) -> None:
    run = manager.runs.start("migrate", {"vms": "web1"}, User(name="shop1", role=Role.CHANGE))
    run.problems = [Problem(text="web1: no.", about="web1"), Problem(text="db1: no.", about="db1")]
    seen = run_for(User(name="shop1", role=Role.CHANGE, vms=["web1"]), run)
    assert seen
    assert [problem.about for problem in seen.problems] == ["web1", ""]
    assert "db1" not in seen.model_dump_json()


def test_a_run_that_waited_checks_its_author_again(visit: Visit, manager: Manager) -> None:
    run = Run.model_validate(
        visit("ops2").post("/api/v1/runs", json={"verb": "drain", "answers": {"node": "node1"}}).json()
    )
    manager.runs.authorize(run)
    redeclare(manager, "ops2", role=Role.LOOK)
    with pytest.raises(Exception, match="This needs the role 'operate'"):
        manager.runs.authorize(run)


def everything(manager: Manager) -> tuple[Any, ...]:
    """Return all that a user could have changed."""
    problems = [problem.acknowledged for problem in manager.cluster.state().problems]
    return len(manager.runs.list()), [(each.id, each.state) for each in manager.changes.list()], problems


@pytest.mark.parametrize(
    ("user", "vm", "may"), [("audit1", "web1", False), ("shop1", "mail1", False), ("ops1", "web1", True)]
)
def test_no_page_changes_what_its_user_may_not(visit: Visit, manager: Manager, user: str, vm: str, may: bool) -> None:
    before = everything(manager)
    names = {"node": "node1", "name": vm, "vm": vm, "identity": "change3", "power": "stopped", "names": "vm_memory"}
    names |= {"variable": "vm_disks", "place": "0", "change": "change3", "run": "for3", "key": "reserve"}
    form = {"vm_memory": "9", "vm_memory.unit": "GiB", "vms": vm, "node": "node1", "name": "new1", "size": "9"}
    form["group"] = "vms"  # In their own group, a tenant may create VMs.
    tried = set()
    for method, path in addresses(visit(), names, "drain"):
        if method not in {"GET", "HEAD"}:
            tried.add(path)
            for verb in ("drain", "migrate") if "/do/" in path else ("",):
                # Each has its own session, because one of the requests logs out.
                visit(user).request(method, f"/do/{verb}" if verb else path, data=form)
    assert len(tried) > 20
    assert (everything(manager) != before) == may
