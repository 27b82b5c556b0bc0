"""With manager_require_factor, nobody gets anywhere without a second factor, and everybody can set one up."""

from __future__ import annotations

import io
import re
import sys

import pytest
from cairn import cli
from cairn.client import Cairn
from cairn.errors import Forbidden
from cairn.models import Role, Trust
from cairn.server.access.guard import ENROLMENT, PUBLIC
from cairn.server.people import keys
from cairn.server.people.directory import Directory, Member
from cairn.server.people.factors import NEEDS_FACTOR
from cairn.server.people.person import DeclaredToken, Person
from cairn.server.people.sessions import fingerprint
from cairn.server.people.visit import Visit
from fastapi.routing import APIRoute

from ..demo.manager import TOKEN, USERS
from .test_people import code, role_writes

VMS = "/api/v1/vms"
PROGRAM = Person(name="ci", tokens=[DeclaredToken(name="ci", hash=fingerprint("of-ci"))])


@pytest.fixture(autouse=True)
def required(manager, monkeypatch):
    """The directory takes every name and password."""
    manager.settings.require_factor = True
    manager.settings.ldap = manager.settings.home / "ldap.json"
    manager.settings.ldap.write_text('{"urls": [], "base": "dc=test"}')
    monkeypatch.setattr(Directory, "_ask_all", lambda _self, name, _password: Member(name.lower(), [Role.CHANGE]))
    role_writes(manager, [*USERS, PROGRAM, Person(name="dora"), Person(name="bound", oidc_subject="1")])


def status(visit, token):
    return visit().get(VMS, headers={"Authorization": f"Bearer {token}"}).status_code


def enrol(browser, **proof):
    """Follow the console from any page to the recovery codes."""
    page = browser.get("/vms", follow_redirects=True).text
    assert "Set up a second factor" in page
    assert "data-live" not in page
    form = {"csrf_token": re.search(r'name="csrf_token" value="(\w+)"', page)[1]}
    secret = re.search(r"<code>(\w+)<", browser.post("/me/factor", data=form | proof, follow_redirects=True).text)[1]
    done = browser.post("/me/factor/confirm", data=form | {"code": code(secret)}, follow_redirects=True)
    assert "recovery codes" in done.text
    assert browser.get("/vms").status_code == 200


@pytest.mark.parametrize("name", ["ops1", "shop1", "eve"])
def test_the_next_login_leads_to_it(visit, manager, name):
    browser, thief = visit(), visit()
    for client in (browser, thief):
        client.post("/login", data={"name": name, "password": "cairn"})
    enrol(browser, password="cairn")
    assert thief.get(VMS).status_code == 401
    assert thief.post("/login", data={"name": name, "password": "cairn"}).status_code == 401


def test_nothing_else_is_open(visit):
    client = visit("ops1")
    paths = [(*one.methods, one.path)[-2:] for one in client.app.routes if isinstance(one, APIRoute)]
    closed = [(way, path) for way, path in paths if not (path.startswith(PUBLIC) or ENROLMENT.fullmatch(path))]
    assert len(closed) > 100
    for method, path in closed:
        answer = client.request(method, re.sub(r"{[^}]*}", "x", path))
        assert answer.headers.get("location") == "/me" or NEEDS_FACTOR in answer.text, path


def test_tokens_and_keys_wait_for_it_also_after_a_reset(visit, manager):
    manager.settings.require_factor = False
    earlier = manager.users.start(USERS[0], "test")
    manager.settings.require_factor = True

    def ways():
        return status(visit, earlier), status(visit, TOKEN), keys.refusal(manager.inventory, "ops1")

    assert ways() == (403, 403, NEEDS_FACTOR)
    manager.users.factors.confirm("ops1", code(manager.users.factors.offer("ops1", "test").secret))
    assert ways() == (200, 200, None)
    (manager.settings.home / "factors/ops1.json").unlink()
    assert ways() == (403, 403, NEEDS_FACTOR)
    assert (status(visit, "of-ci"), keys.refusal(manager.inventory, "ci")) == (200, None)
    assert keys.refusal(manager.inventory, "dora") == NEEDS_FACTOR


def test_a_visitor_needs_one_at_home(manager, monkeypatch):
    trust = Trust(name="east", hash=fingerprint(""), role=Role.CHANGE)
    monkeypatch.setattr("cairn.server.people.users.trust_for", lambda *_other: trust)
    assert manager.users.visitor(Visit(name="ops1", factor=True)).via == "east"
    with pytest.raises(Forbidden, match="set one up in east"):
        manager.users.visitor(Visit(name="ops1"))


def test_the_command_leads_to_it(visit, manager, monkeypatch, tmp_path, capsys):
    def connect(config):
        client = Cairn.__new__(Cairn)
        client.http = visit()
        client.http.base_url = "https://cairn/api/v1/"
        client.http.headers.update({"Authorization": f"Bearer {config.token}"} if config.token else {})
        return client

    def type_in(question, **_more):
        return "cairn" if question == "Password" else code(manager.users.factors._offered["ops2"].secret)

    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path))
    monkeypatch.setattr("cairn.cli.config.Config.connect", connect)
    monkeypatch.setattr("cairn.cli.login._authority", lambda *_other: "")
    monkeypatch.setattr("typer.prompt", type_in)
    monkeypatch.setattr(sys, "stdin", io.StringIO())
    cli.build([])(["login", "cairn", "--user", "ops2"], standalone_mode=False)
    assert len(re.findall(r"(?m)^\w{4}(-\w{4}){3}$", capsys.readouterr().err)) == 8
    assert status(visit, cli.config.load().token) == 200


@pytest.mark.parametrize(("name", "answer"), [("dora", 201), ("ops1", 401), ("ci", 401), ("CI", 401), ("bound", 401)])
def test_a_namesake_in_the_directory_is_no_local_user(visit, name, answer):
    assert visit().post("/api/v1/login", json={"name": name, "password": "x", "program": "x"}).status_code == answer
