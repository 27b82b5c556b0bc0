"""Users, their passwords, second factors and tokens."""

from __future__ import annotations

import io
import json
import re
import sys
import time
from datetime import UTC, datetime, timedelta
from hashlib import sha256
from types import SimpleNamespace
from typing import Any

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret
from cairn import cli
from cairn.client import Cairn
from cairn.errors import Conflict, NotLoggedIn, Refused
from cairn.models import AccountEdit, NewAccount, Role
from cairn.private import write_private
from cairn.server import accounts
from cairn.server.inventory import Inventory
from cairn.server.inventory.reader import Reader
from cairn.server.manager import Manager
from cairn.server.people import Users, keys, passwords
from cairn.server.people.directory import Directory, Member
from cairn.server.people.factors import Factor
from cairn.server.people.person import People, Person
from fastapi.testclient import TestClient

from ..conftest import HOSTS, OPS1, Bring, Visit
from ..demo.manager import PASSWORD, USERS, simulate
from .test_access import ME

NEW = "correct horse"
KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5 {{ me }}"


@pytest.fixture(autouse=True)
def quick_hashes(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(passwords, "ROUNDS", 10)


def log_in(client: TestClient, name: str, password: str = "cairn", **more: Any) -> Any:
    """Log in as a program, and keep the token."""
    answer = client.post("/api/v1/login", json={"name": name, "password": password, **more})
    if answer.is_success:
        client.headers["Authorization"] = f"Bearer {answer.json()['token']}"
    return answer


def fields(answer: Any) -> list[str]:
    return [problem["field"] for problem in answer.json()["problems"]]


def code(secret: str, steps: int = 0) -> str:
    return Factor(secret=secret).generator.generate(int(time.time()) + 30 * steps).decode()


def role_writes(parts: Manager, users: list[Person]) -> None:
    time.sleep(0.01)  # The file gets another time.
    write_private(parts.settings.users, People(users=users).model_dump_json())


def small(inventory: Inventory, users: list[Person]) -> Manager:
    """Return a manager whose role has written these users."""
    inventory.settings.users = inventory.settings.home / "users.json"
    parts = simulate(inventory)
    role_writes(parts, users)
    return parts


def test_a_user_comes_changes_and_goes(visit: Visit, manager: Manager) -> None:
    admin, eve = visit("ops1"), visit()
    form = {"name": "eve", "password": NEW, "role": "operate", "vms": "shop, db1", "ssh_keys": KEY}
    assert admin.post("/users", data=form).status_code == 303
    assert log_in(eve, "eve", NEW).status_code == 201
    assert eve.get(ME).json()["vms"] == ["db1", "web1", "web2"]
    with_eve = manager.users.people.users

    # What isn't named stays, and a tenant's password is a commit, too.
    assert admin.patch("/api/v1/accounts/eve", json={"role": "look"}).json()["vms"] == ["shop", "db1"]
    assert eve.get(ME).status_code == 401
    other = visit()
    assert log_in(eve, "eve", NEW).status_code == log_in(other, "eve", NEW).status_code == 201
    assert eve.post("/me/password", data={"password": NEW, "new": NEW * 2, "again": NEW * 2}).status_code == 303
    assert (eve.get(ME).status_code, other.get(ME).status_code) == (200, 401)
    assert (log_in(other, "eve", NEW).status_code, log_in(other, "eve", NEW * 2).status_code) == (401, 201)
    change = manager.changes.list()[0]
    assert (change.title, change.author, change.commit) == ("User eve: new password", "eve", manager.inventory.head())
    manager.runs.authorize(manager.runs.get(change.run))
    seen = eve.get("/api/v1/changes").text + eve.get("/history").text + eve.get(f"/changes/{change.id}").text
    assert change.title in seen
    assert "ops2" not in eve.get(f"/api/v1/changes/{change.id}").text
    assert admin.post(f"/api/v1/changes/{change.id}/revert").status_code == 409

    paths = ("/users", "/users/eve", "/api/v1/accounts", "/api/v1/changes", "/api/v1/settings/manager", "/history")
    told = seen + "".join(admin.get(path).text for path in (*paths, f"/changes/{change.id}"))
    assert not re.search(rf"\$6\$|pbkdf2|{NEW}", told)

    # Neither a run that was under way nor a restart brings her back.
    assert admin.post("/users/eve/remove").status_code == 303
    role_writes(manager, with_eve)
    assert eve.get(ME).status_code == 401
    assert Users(manager.settings, manager.inventory, manager.cluster).people.users == USERS
    # Root has the last word.
    role_writes(manager, USERS[:2])
    assert manager.users.people.users == USERS[:2]
    assert admin.delete("/api/v1/accounts/ops2").status_code == 409


def test_bad_input_and_missing_rights_change_nothing(visit: Visit, manager: Manager) -> None:
    admin, head = visit("ops1"), manager.inventory.head()
    wrong = {"name": "a b", "password": "short", "vms": ["node1"], "ssh_keys": [f'command="sh" {KEY}']}
    assert fields(admin.post("/api/v1/accounts", json=wrong)) == ["name", "vms", "ssh_keys", "password"]
    for name in ("OPS2", "manager", "..", ""):
        assert fields(admin.post("/api/v1/accounts", json={"name": name})) == ["name"]
    page = admin.post("/users", data={"name": "<b>", "role": "look", "password": NEW})
    assert (page.status_code, "&lt;b&gt;" in page.text, NEW in page.text) == (422, True, False)
    assert admin.patch("/api/v1/accounts/ops1", json={"role": "look"}).status_code == 422
    assert admin.delete("/api/v1/accounts/ops1").status_code == 422
    assert fields(admin.post("/api/v1/users/me/password", json={"password": "no", "new": NEW})) == ["password"]
    for other in map(visit, ("ops2", "shop1")):
        answers = [other.get("/users"), other.get("/api/v1/accounts"), other.delete("/api/v1/accounts/audit1")]
        answers += [other.post("/users/audit1", data={"role": "change"}), other.post("/users/ops1/factor/remove")]
        assert {answer.status_code for answer in answers} == {403}
    # Somebody of the OpenID provider can't remove the last way in without it.
    with pytest.raises(Refused, match="Nobody with a password would be left"):
        accounts.change(manager, OPS1.model_copy(update={"name": "eve"}), "ops1", AccountEdit(password=""))
    assert manager.inventory.head() == head


def test_the_first_user_keeps_password_and_keys(bring: Bring) -> None:
    first = Person(name="admin", role=Role.CHANGE, password=PASSWORD)
    parts = small(bring({"hosts": HOSTS + "manager:\n  hosts: {db1: }\n"}), [first])
    write_private(parts.settings.home / ".ssh/id_people.pub", f"{KEY}\n")
    accounts.add(parts, OPS1, "eve", NewAccount(name="eve"))
    assert parts.users.people.users == [first.model_copy(update={"ssh_keys": [KEY]}), Person(name="eve")]


def test_what_is_encrypted_stays_so(bring: Bring) -> None:
    secret = VaultLib().encrypt(PASSWORD, VaultSecret(b"open")).decode().replace("\n", "\n      ").rstrip()
    text = f"manager_users:\n  - name: ops1 # first\n    role: change\n    password: !vault |\n      {secret}\n"
    inventory = bring({"hosts": HOSTS + "manager:\n  hosts: {db1: }\n", "group_vars/manager.yml": text})
    inventory.settings.vault = inventory.settings.home / "vault"
    write_private(inventory.settings.vault, "open\n")
    inventory.reader = Reader(inventory.settings)
    parts = small(inventory, [Person(name="ops1", role=Role.CHANGE, password=PASSWORD)])
    try:
        accounts.add(parts, OPS1, "eve", NewAccount(name="eve", password=NEW))
    finally:
        inventory.reader.close()
    now = inventory.declared().layout.read("group_vars/manager.yml")
    assert now.startswith(text)
    assert PASSWORD not in now
    assert parts.users.login("ops1", "cairn").role == Role.CHANGE


def test_users_that_others_declare_are_not_overwritten(bring: Bring) -> None:
    hosts = HOSTS + "manager:\n  hosts: {db1: }\n  vars: {ours: [{name: eve}], manager_users: '{{ ours }}'}\n"
    parts = small(bring({"hosts": hosts}), [Person(name="bob")])
    with pytest.raises(Conflict, match="has other users"):
        accounts.add(parts, OPS1, "joe", AccountEdit())
    role_writes(parts, [Person(name="eve")])
    with pytest.raises(Refused, match=r"hosts, line \d+: manager_users is not written out"):
        accounts.add(parts, OPS1, "joe", AccountEdit())


def test_a_second_factor(visit: Visit, manager: Manager) -> None:
    own = visit("ops2")
    assert own.post("/me/factor", data={"password": "no"}).status_code == 422
    page = own.post("/me/factor", data={"password": "cairn"}, follow_redirects=True).text
    (secret,) = re.findall(r"<code>(\w{32})</code>", page)
    assert own.post("/me/factor/confirm", data={"code": "ä"}).status_code == 422
    assert log_in(visit(), "ops2").status_code == 201  # It doesn't count yet.
    first = code(secret)
    page = own.post("/me/factor/confirm", data={"code": first}, follow_redirects=True).text
    spare = re.findall(r"\w{4}(?:-\w{4}){3}", page)
    assert len(spare) == 8
    assert spare[0] not in own.get("/me").text + (manager.settings.home / "factors/ops2.json").read_text()

    assert fields(log_in(visit(), "ops2")) == fields(log_in(visit(), "ops2", code=first)) == ["code"]
    assert fields(log_in(visit(), "ops2", "wrong", code=spare[0])) == [""]
    assert log_in(visit(), "OPS2").status_code == 401
    form = {"name": "ops2", "password": "cairn"}
    assert [visit().post("/login", data=form | {"code": one}).status_code for one in ("", code(secret, 1))] == [
        401,
        303,
    ]
    assert [log_in(visit(), "ops2", code=spare[0]).status_code for _other in range(2)] == [201, 401]
    guesses = [log_in(visit(address=f"192.0.2.{host}"), "ops2", code="1").status_code for host in range(4)]
    assert guesses == [401, 401, 401, 429]
    assert visit("ops1").delete("/api/v1/accounts/ops2/factor").status_code == 204
    assert log_in(visit(), "ops2").status_code == 201


@pytest.fixture
def directory(manager: Manager, monkeypatch: pytest.MonkeyPatch) -> None:
    """A directory that takes any password, and in which everybody may change everything."""
    manager.settings.ldap = manager.settings.home / "ldap.json"
    manager.settings.ldap.write_text(json.dumps({"urls": [], "base": "dc=test"}))
    monkeypatch.setattr(Directory, "_ask_all", lambda _self, name, _password: Member(name.lower(), [Role.CHANGE]))


@pytest.mark.usefixtures("directory")
def test_a_user_of_the_directory_is_the_same_in_any_spelling(visit: Visit, manager: Manager) -> None:
    eve, factors = visit(), manager.users.factors
    assert log_in(eve, "eve").status_code == 201
    spare = factors.confirm("eve", code(factors.offer("eve", "test").secret))
    accounts.add(manager, OPS1, "Eve", NewAccount(name="Eve"))
    assert eve.get(ME).status_code == 401
    assert fields(log_in(eve, "eve")) == ["code"]
    assert log_in(eve, "eve", code=spare[0]).status_code == 201
    assert [(one.name, one.has_factor) for one in accounts.listed(manager)[len(USERS) :]] == [("Eve", True)]
    # Her groups still let her in.
    accounts.remove(manager, OPS1, "Eve")
    assert fields(log_in(eve, "eve")) == ["code"]
    assert not manager.users.sessions.of("eve")


@pytest.mark.usefixtures("directory")
@pytest.mark.parametrize(("name", "password"), [("eve", ""), ("eve", "\0"), ("*", "x"), ("eve\n", "x"), ("", "x")])
def test_the_directory_is_not_asked_what_it_could_misread(manager: Manager, name: str, password: str) -> None:
    with pytest.raises(NotLoggedIn):
        manager.users.login(name, password)


def test_two_declared_spellings_have_two_factors(manager: Manager) -> None:
    role_writes(manager, [Person(name="eve"), Person(name="Eve")])
    factors = manager.users.factors
    factors.confirm("eve", code(factors.offer("eve", "test").secret))
    assert (factors.has("eve"), factors.has("Eve")) == (True, False)


def test_a_login_that_is_under_way_does_not_outlast_the_password(manager: Manager) -> None:
    person = manager.users.login("ops2", "cairn")
    role_writes(manager, [person.model_copy(update={"password": passwords.hash_of(NEW)})])
    with pytest.raises(NotLoggedIn):
        manager.users.start(person, "test")


def test_ssh_keys_end_before_the_run_does(bring: Bring) -> None:
    """Otherwise, who was removed while a node is down could push themselves back in."""
    entries = [{"name": name, "role": "change", "ssh_keys": ["ssh-ed25519 AAAA"]} for name in ("ops1", "eve", "bob")]
    people, group = [Person.model_validate(one) for one in entries], "manager:\n  hosts: {db1: }\n"
    inventory = bring({"hosts": f"{HOSTS}{group}  vars:\n    manager_users: {json.dumps(entries)}\n"})
    parts = small(inventory, people)

    def refused() -> list[str]:
        return [one.name for one in people if keys.refusal(parts.inventory, one.name)]

    assert refused() == []
    accounts.remove(parts, OPS1, "eve")
    accounts.change(parts, OPS1, "bob", AccountEdit(ssh_keys=["ssh-ed25519 AAAAnew"]))
    assert refused() == ["eve", "bob"]
    role_writes(parts, parts.users.people.users)
    assert "bob" not in refused()


@pytest.mark.parametrize("form", ["[manager:vars]\n{}=['hunter2']", "a: b\n# {}: [hunter2]", "{}: [hunter2]"])
def test_no_diff_has_the_secret_of_a_service(inventory: Inventory, form: str) -> None:
    for name in ("monitoring_slack", "monitoring_webhooks", "bind_password", "eab_key", "dns_credentials"):
        assert "hunter2" not in "".join(inventory.secrets.hide_lines(form.format(name)))


def test_codes_are_those_of_rfc_6238() -> None:
    assert Factor(secret="GEZDGNBVGY3TQOJQ" * 2).generator.generate(1111111109) == b"081804"


def test_a_token_expires_and_has_a_role(visit: Visit, manager: Manager) -> None:
    own, program = visit("ops2"), visit()
    assert fields(own.post("/api/v1/tokens", json={"role": "change"})) == ["role"]
    page = own.post("/me/tokens", data={"program": "ci", "role": "look", "days": "7"}, follow_redirects=True).text
    (token,) = re.findall(r">([\w-]{43})</pre>", page)
    assert token not in own.get("/me").text
    program.headers["Authorization"] = f"Bearer {token}"
    assert program.post("/api/v1/runs", json={"verb": "drain", "answers": {"node": "node1"}}).status_code == 403
    assert program.post("/api/v1/tokens", json={"role": "operate"}).status_code == 422
    assert program.post("/api/v1/tokens", json={"days": 100}).status_code == 201
    first, *limited = program.get("/api/v1/tokens").json()
    assert [(one["role"], one["expires"]) for one in limited] == [("look", limited[0]["expires"])] * 2
    assert program.delete(f"/api/v1/tokens/{first['id']}").status_code == 403
    assert program.post("/api/v1/users/me/factor", json={"password": "cairn"}).status_code == 403
    session = manager.users.sessions.find(token)
    assert session
    assert session.end == session.created + timedelta(days=7)
    manager.users.sessions.replace(token, session.model_copy(update={"end": session.created}))
    assert program.get(ME).status_code == 401


def test_the_tokens_of_1_0_0_still_work(manager: Manager) -> None:
    def digest(text: str) -> str:
        return sha256(text.encode()).hexdigest()

    rights = f'{{"name":"ops2","password":"{PASSWORD}","role":"operate","vms":null}}'
    now = datetime.now(UTC).isoformat()
    session = {"name": "ops2", "title": "ci", "address": "", "created": now, "used": now, "idle": "P90D"}
    session |= {"stamp": digest(digest(rights)), "end": None, "person": None}
    (manager.settings.home / "sessions.json").write_text(json.dumps({digest("old"): session}))
    user = Users(manager.settings, manager.inventory, manager.cluster).token("old")
    assert user
    assert user.role == Role.OPERATE


def test_the_commands(visit: Visit, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> None:
    client = Cairn.__new__(Cairn)
    client.http = visit("ops1")
    client.http.base_url = "https://cairn/api/v1/"
    monkeypatch.setattr("cairn.cli.users.connect", lambda: client)
    app = cli.build([])

    def cairn(words: str, typed: str = "") -> str:
        monkeypatch.setattr(sys, "stdin", io.StringIO(typed))
        app(words.split(), standalone_mode=False)
        return capsys.readouterr().out

    assert cairn("user add eve --role operate --vm shop", f"{NEW}\n").split()[-4:] == [
        "eve",
        "operate",
        "shop",
        "password",
    ]
    assert cairn("user edit eve --vm all").split()[-3:] == ["eve", "operate", "password"]
    assert client.login("eve", NEW, "test")
    assert "audit1" in cairn("user list")
    assert len(cairn("token create ci --days 1 --role look").strip()) == 43
    spare = client.confirm_factor(code(client.offer_factor("cairn").secret))
    assert client.login("ops1", "cairn", "test", spare[0])
    cairn("factor remove", spare[1])
    assert not client.accounts()[0].has_factor


def token_of(visit: Visit, creator: TestClient, program: str) -> TestClient:
    client = visit()
    token = creator.post("/api/v1/tokens", json={"program": program}).json()["token"]
    client.headers["Authorization"] = f"Bearer {token}"
    return client


@pytest.mark.parametrize(
    ("by", "ended", "working"),
    [
        ("login", "first", {"login", "other"}),
        ("login", "second", {"login", "other", "first"}),
        ("first", "first", {"login", "other"}),
        ("other", "login", set()),
        ("login", "login", {"other", "first", "second", "third"}),
    ],
)
def test_a_revoked_token_takes_along_those_that_it_created(visit: Visit, by: str, ended: str, working: set) -> None:
    clients = {"login": visit("ops2")}
    for name, creator in (("other", "login"), ("first", "login"), ("second", "first"), ("third", "second")):
        clients[name] = token_of(visit, clients[creator], name)
    (identity,) = (one["id"] for one in clients[ended].get("/api/v1/tokens").json() if one["this"])
    assert clients[by].delete(f"/api/v1/tokens/{identity}").status_code == 204
    assert {name for name, client in clients.items() if client.get(ME).status_code == 200} == working


def test_a_token_that_changes_the_password_outlasts_its_creator(visit: Visit) -> None:
    login = visit("ops2")
    token = token_of(visit, login, "laptop")
    assert token.post(f"{ME}/password", json={"password": "cairn", "new": NEW}).status_code == 204
    assert [client.get(ME).status_code for client in (login, token)] == [401, 200]


@pytest.mark.parametrize(
    ("names", "listed", "member"),
    [
        (["MRossi"], "MRossi", True),
        (["MRossi"], "mrossi", True),
        (["MRossi", "Maria"], "MRossi", True),
        (["MRossi"], "MRossi2", False),
    ],
)
def test_member_uid_is_asked_as_the_directory_writes_it(
    monkeypatch: pytest.MonkeyPatch, names: list[str], listed: str, member: bool
) -> None:
    class Server:
        """Compares memberUid exactly."""

        def search_s(self, base: str, _scope: int, wanted: str, _attributes: list[str]) -> list[Any]:
            if base == "dc=test":
                return [("cn=Maria Rossi,dc=test", {"uid": [name.encode() for name in names]})]
            return [(base, {})] if f"(memberUid={listed})" in wanted else []

        def simple_bind_s(self, _dn: str, _password: str) -> None:
            """Each password is right."""

    ldap = SimpleNamespace(SCOPE_SUBTREE=2, SCOPE_BASE=0, escape_filter_chars=str)
    monkeypatch.setattr("cairn.server.people.directory.import_module", lambda _name: ldap)
    directory = Directory(urls=[], base="dc=test", roles={"cn=night,dc=test": Role.OPERATE})
    found = directory._ask(ldap, Server(), "mrossi", "sesame")
    assert found == Member(min(names, key=str.lower).lower(), [Role.OPERATE] if member else [])
