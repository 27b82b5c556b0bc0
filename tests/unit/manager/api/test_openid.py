"""Users whom an OpenID provider knows."""

from __future__ import annotations

import re
from collections.abc import Iterator
from datetime import timedelta
from threading import Thread
from typing import Any

import httpx
import pytest
from cairn.models import AuditSearch, Role
from cairn.server.access import openid
from cairn.server.audit import AuditLog
from cairn.server.manager import Manager
from cairn.server.people.person import DeclaredToken, OpenId, People, Person
from fastapi.testclient import TestClient

from ..conftest import Visit
from .provider import Provider
from .test_people import code
from .test_required_factor import enrol

ME = "/api/v1/users/me"


@pytest.fixture
def provider(manager: Manager) -> Iterator[Provider]:
    """Return a provider that the manager trusts."""
    with Provider() as found:
        Thread(target=found.serve_forever, daemon=True).start()
        roles = {"admins": Role.CHANGE, "staff": Role.LOOK}
        oidc = OpenId(issuer=found.issuer, client_id="cairn", client_secret="x", role_claim="groups", roles=roles)
        manager.settings.users.write_text(People(users=manager.users.people.users, oidc=oidc).model_dump_json())
        yield found
        found.shutdown()


def rewrite(manager, **edit):
    """Change all declared users."""
    people = manager.users.people
    users = [one.model_copy(update=edit) for one in people.users]
    manager.settings.users.write_text(People(users=users, oidc=people.oidc).model_dump_json())


@pytest.fixture(autouse=True)
def bound(provider, manager):
    """The declared users have passwords, and are bound to the provider's only account."""
    rewrite(manager, oidc_subject="1")


def log_in(client: TestClient, to: str = "/vms") -> httpx.Response:
    """Go to the provider and back."""
    there = client.get("/login/oidc", params={"to": to})
    return client.get(httpx.get(there.headers["location"]).headers["location"])


@pytest.mark.parametrize(
    ("claims", "me"),
    [
        ({"preferred_username": "eve", "groups": ["staff", "admins"]}, {"name": "eve", "role": "change", "vms": None}),
        ({"preferred_username": "eve", "groups": "staff"}, {"name": "eve", "role": "look", "vms": None}),
        (
            {"preferred_username": "shop1", "groups": "admins"},
            {"name": "shop1", "role": "change", "vms": ["web1", "web2"]},
        ),
    ],
)
def test_the_provider_says_who_it_is(
    visit: Visit, provider: Provider, claims: dict[str, Any], me: dict[str, Any]
) -> None:
    provider.person, client = claims, visit()
    assert log_in(client).headers["location"] == "/vms"
    assert me.items() <= client.get(ME).json().items()


@pytest.mark.parametrize(
    ("user", "status"),
    [
        ({"oidc_subject": ""}, 401),
        ({"oidc_subject": "2"}, 401),
        ({"oidc_subject": "2", "password": "", "tokens": []}, 401),
        ({"oidc_subject": "", "password": "", "tokens": [DeclaredToken(name="ci", hash="0" * 64)]}, 401),
        ({"oidc_subject": "", "password": "", "tokens": []}, 200),
        ({}, 200),
    ],
)
def test_a_namesake_is_not_the_local_user(visit, provider, manager, user, status):
    rewrite(manager, **user)
    for name in ("ops1", "Ops1"):
        provider.person, client = {"preferred_username": name, "groups": "admins"}, visit()
        assert ("oidc_subject" in log_in(client).text) == (status == 401)
        assert client.get(ME).status_code == status


@pytest.mark.parametrize("claims", [{"preferred_username": "eve", "groups": ["guests"]}, {"groups": "admins"}])
def test_who_has_no_role_stays_out(visit: Visit, provider: Provider, claims: dict[str, Any]) -> None:
    provider.person, client = claims, visit()
    assert log_in(client).status_code == 403
    assert client.get(ME).status_code == 401


def test_the_defaults_of_common_providers(visit: Visit, provider: Provider, manager: Manager) -> None:
    def outcome(role_claim: str, person: dict[str, Any], userinfo: Any = None, **access: Any) -> str:
        people = manager.users.people
        assert people.oidc
        people.oidc.role_claim, provider.person, provider.userinfo, provider.access = (
            role_claim,
            person,
            userinfo,
            access,
        )
        answer = log_in(client := visit())
        return answer.text if answer.is_error else "{name} {role} {vms}".format(**client.get(ME).json())

    eve, roles = {"preferred_username": "eve"}, {"roles": ["staff"]}
    assert outcome("groups", {}, eve | {"groups": ["admins"]}) == "eve change None"  # Authelia
    assert outcome("realm_access.roles", eve, realm_access=roles) == "eve look None"  # Keycloak
    assert outcome("https://a.example/roles", eve | {"https://a.example/roles": ["staff"]}) == "eve look None"
    assert "no usable claim realm_access;" in outcome("realm_access", eve | {"realm_access": roles})
    assert "no usable claim preferred_username;" in outcome("groups", {}, eve | {"groups": "admins", "sub": "2"})
    assert outcome("groups", {"preferred_username": "Shop1", "groups": "admins"}) == "shop1 change ['web1', 'web2']"
    assert "manager_users has ops1" in outcome("groups", {"preferred_username": "Ops1", "groups": "staff"})


@pytest.mark.parametrize("wrong", [{"nonce": "old"}, {"aud": "other"}, {"iss": "https://evil.example"}, {"exp": 1}])
def test_a_wrong_answer_is_refused(visit: Visit, provider: Provider, wrong: dict[str, Any]) -> None:
    provider.person, client = {"preferred_username": "eve", "groups": "admins", **wrong}, visit()
    assert log_in(client).status_code == 403
    assert client.get(ME).status_code == 401


def test_a_provider_without_a_signing_key_gets_a_sentence(visit: Visit, provider: Provider) -> None:
    provider.keys = {}  # as Authentik answers then
    assert "needs a signing key" in log_in(visit()).text


def test_an_answer_to_another_browser_is_refused(visit: Visit, provider: Provider) -> None:
    provider.person = {"preferred_username": "eve", "groups": "admins"}
    there = visit().get("/login/oidc")
    victim = visit()
    victim.get(httpx.get(there.headers["location"]).headers["location"])
    assert victim.get(ME).status_code == 401


def test_the_login_leads_to_no_other_site(visit: Visit, provider: Provider) -> None:
    provider.person = {"preferred_username": "eve", "groups": "admins"}
    assert log_in(visit(), "//evil.example").headers["location"] == "/"


@pytest.mark.parametrize("name", ["eve", "ops1"])
@pytest.mark.parametrize("edit", [{"oidc": None}, {"users": [Person(name="eve"), Person(name="ops1")]}])
def test_a_login_ends_with_the_provider_or_the_role(
    visit: Visit, provider: Provider, manager: Manager, name: str, edit: dict[str, Any]
) -> None:
    provider.person, client = {"preferred_username": name, "groups": "admins"}, visit()
    log_in(client)
    assert client.get(ME).json()["role"] == "change"
    manager.settings.users.write_text(manager.users.people.model_copy(update=edit).model_dump_json())
    assert client.get(ME).status_code == 401


def with_factor(manager, name):
    """Give a user a second factor, and return its recovery codes."""
    factors = manager.users.factors
    return factors.confirm(name, code(factors.offer(name, "test").secret))


@pytest.mark.parametrize(("there", "here"), [("ops1", "ops1"), ("Ops1", "ops1"), ("eve", "eve")])
def test_a_second_factor_is_asked_for_after_the_provider(visit, provider, manager, there, here):
    spare, client = with_factor(manager, here), visit()
    provider.person = {"preferred_username": there, "groups": "admins"}
    page = log_in(client).headers["location"]
    assert client.get(ME).status_code == 401
    assert 'name="code"' in client.get(page).text
    assert [client.post(page, data={"code": one}).status_code for one in ("", "1")] == [401, 401]
    assert visit().post(page, data={"code": spare[0]}).status_code == 401
    assert client.get(ME).status_code == 401
    cookies = dict(client.cookies)
    assert client.post(page, data={"code": spare[0]}).headers["location"] == "/vms"
    assert client.get(ME).json()["name"] == here
    assert [bool(one.end) for one in manager.users.logins(here).values()] == [True]
    again = visit()
    again.cookies.update(cookies)
    assert again.post(page, data={"code": spare[1]}).status_code == 401


def test_who_is_logged_in_can_give_the_code_too(visit, provider, manager):
    client, spare = visit(), with_factor(manager, "ops1")
    assert client.post("/login", data={"name": "ops2", "password": "cairn"}).status_code == 303
    provider.person = {"preferred_username": "ops1"}
    page = log_in(client).headers["location"]
    hidden = dict(re.findall(r'type="hidden" name="(\w+)" value="(.*?)"', client.get(page).text))
    client.post(page, data=hidden | {"code": spare[0]})
    assert client.get(ME).json()["name"] == "ops1"


def test_wrong_codes_after_the_provider_are_limited_and_leave_the_password_alone(visit, provider, manager):
    spare, answers = with_factor(manager, "ops1"), []
    provider.person = {"preferred_username": "ops1"}
    for _other in range(6):
        client = visit()
        answers.append(client.post(log_in(client).headers["location"], data={"code": "1"}).status_code)
    assert answers == [401] * 5 + [429]
    assert manager.users.login("ops1", "cairn", code=spare[0]).name == "ops1"


@pytest.mark.parametrize("edit", [{"oidc": None}, {"users": [Person(name="ops2")]}, None])
def test_the_code_comes_too_late(visit, provider, manager, monkeypatch, edit):
    spare, client = with_factor(manager, "ops1"), visit()
    provider.person = {"preferred_username": "ops1", "groups": []}
    page = log_in(client).headers["location"]
    if edit:
        manager.settings.users.write_text(manager.users.people.model_copy(update=edit).model_dump_json())
    else:
        monkeypatch.setattr(openid, "PATIENCE", timedelta(0))
    assert client.post(page, data={"code": spare[0]}).status_code in {401, 403}
    assert client.get(ME).status_code == 401


@pytest.mark.parametrize("other_way", ["ssh_keys", "directory"])
def test_a_namesake_is_not_who_has_another_way_in(visit, provider, manager, other_way):
    rewrite(manager, oidc_subject="", password="", tokens=[], ssh_keys=["ssh-ed25519 AAAA"] * (other_way == "ssh_keys"))
    if other_way == "directory":
        manager.settings.ldap = manager.settings.home / "ldap.json"
        manager.settings.ldap.write_text('{"urls": [], "base": "dc=test"}')
    provider.person = {"preferred_username": "ops1", "groups": "staff"}
    assert "set oidc_subject" in log_in(visit()).text
    (entry,) = AuditLog(manager.settings).search(AuditSearch(kind="login"))
    assert (entry.who, entry.what, entry.result) == ("ops1", "GET /login/oidc/answer", "refused")


@pytest.mark.parametrize("name", ["eve", "ops1"])
def test_a_required_factor_is_set_up_after_the_provider(visit, provider, manager, name):
    manager.settings.require_factor = True
    provider.person, client = {"preferred_username": name, "groups": "staff"}, visit()
    log_in(client)
    enrol(client)
    assert log_in(visit()).headers["location"] == "/login/code"
    (entry,) = AuditLog(manager.settings).search(AuditSearch(kind="login"))
    assert (entry.who, entry.result) == (name, "done")
