"""What counts when time has passed: a form that was open, and a run that has waited."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from cairn.errors import Forbidden
from cairn.models import Role, Run
from cairn.server.people import Users, passwords
from cairn.server.people.person import Person
from cairn.server.people.sessions import fingerprint
from fastapi.testclient import TestClient

from ..web.forms import Page
from .conftest import Site

KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5 laptop"
DRAIN = Run(id="1", verb="drain", title="", author="dana", answers={"node": "node1"}, queued=datetime.now(UTC))


def form_in(page: str) -> dict[str, str]:
    return next(one.values for one in Page(page).forms.values() if one.actions == ["/users/ops2"])


@pytest.mark.parametrize("taken", [{"role": "look"}, {"vms": ["shop"]}, {"ssh_keys": [KEY]}])
def test_an_open_form_undoes_nothing(site: Site, taken: dict[str, Any], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(passwords, "ROUNDS", 10)
    admin = site.user("ops1")
    # A mistake in between must not renew the form.
    mistake = admin.post("/users/ops2", data=form_in(admin.get("/users/ops2").text) | {"password": "short"})
    assert mistake.status_code == 422
    assert admin.patch("/api/v1/accounts/ops2", json=taken).status_code == 200
    now, stale = site.parts.users.person("ops2"), form_in(mistake.text) | {"password": "long enough now"}

    assert admin.post("/users/ops2", data={"role": "operate"}).status_code == 409
    refusal = admin.post("/users/ops2", data=stale)
    assert (refusal.status_code, site.parts.users.person("ops2")) == (409, now)
    assert "Somebody has changed ops2 meanwhile" in refusal.text

    assert admin.post("/users/ops2", data=form_in(refusal.text) | {"password": "long enough now"}).status_code == 303
    saved = site.parts.users.person("ops2")
    assert saved.password != now.password
    assert saved.model_copy(update={"password": now.password}) == now


def arrive(site: Site, role: Role = Role.OPERATE) -> tuple[TestClient, str]:
    """Log in a user whom only the OpenID provider knows."""
    secret = site.parts.users.start(Person(name="dana", role=role), "Firefox", by_provider=True)
    return client_of(site, secret), secret


def client_of(site: Site, secret: str) -> TestClient:
    return TestClient(site.app, "https://cairn", headers={"Authorization": f"Bearer {secret}"}, follow_redirects=False)


@pytest.mark.parametrize("way", ["console", "API", "token"])
def test_waiting_work_outlasts_the_logout(site: Site, way: str) -> None:
    (dana, secret), users = arrive(site), site.parts.users
    if way == "token":
        first, secret = secret, dana.post("/api/v1/tokens", json={}).json()["token"]
        dana = client_of(site, secret)
    answer = dana.post("/logout") if way == "console" else dana.delete(f"/api/v1/tokens/{fingerprint(secret)[:16]}")
    assert answer.status_code in (204, 303)
    assert dana.get("/api/v1/users/me").status_code == 401
    assert list(users.logins("dana")) == ([fingerprint(first)] if way == "token" else [])
    site.parts.runs.authorize(DRAIN)
    # An import, which adds its VM to the inventory afterwards, may outlast the server, too.
    assert Users(site.parts.settings, site.inventory, site.parts.cluster).named("dana").role == Role.OPERATE


def test_waiting_work_has_the_rights_of_the_newest_login(site: Site) -> None:
    arrive(site)[0].post("/logout")
    arrive(site, Role.LOOK)
    with pytest.raises(Forbidden, match="This needs the role 'operate'"):
        site.parts.runs.authorize(DRAIN)


@pytest.mark.parametrize("end", ["expired", "revoked"])
def test_waiting_work_ends_with_a_login_that_is_over(site: Site, end: str) -> None:
    (_dana, secret), users = arrive(site), site.parts.users
    if end == "revoked":
        users.revoke(fingerprint(secret), "the secret of another login")
    else:
        users.sessions.log_out(fingerprint(secret))
        (left,) = users.sessions.of("dana").values()
        left.end = datetime.now(UTC) - timedelta(seconds=1)
    with pytest.raises(Forbidden, match="dana is not a user any more, or their login has expired"):
        site.parts.runs.authorize(DRAIN)
