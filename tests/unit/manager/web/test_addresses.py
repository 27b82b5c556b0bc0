"""The console guesses no address: it is typed, or comes from a pool or from DHCP."""

from __future__ import annotations

import pytest

from .conftest import BRIDGES, Desk
from .test_ordinary_tasks import addresses


@pytest.fixture
def pool(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(BRIDGES, "lan", BRIDGES["lan"] | {"pool": "192.0.2.150"})


def test_an_address_is_typed_or_comes_from_dhcp(desk: Desk) -> None:
    assert addresses(desk.plan(desk.change("/new", {"name": "web7"})), "web7") == ["dhcp"]
    for typed in ("192.0.2.77", "192.0.2.77/24"):
        change = desk.change("/new", {"name": "web7", "address": typed})
        assert desk.settings(change, "web7")["ansible_host"] == "192.0.2.77"
        assert addresses(desk.plan(change), "web7") == ["192.0.2.77/24"]
        assert desk.form(f"/new?again={change.id}").values["address"] == typed
    assert "is not an address" in str(desk.send("/new", {"name": "web7", "address": "192.0.2"}))


@pytest.mark.usefixtures("pool")
def test_an_empty_address_comes_from_the_pool(desk: Desk) -> None:
    assert "Gets a free address from 192.0.2.150, and keeps it." in desk.text("/new")
    assert addresses(desk.plan(desk.change("/new", {"name": "web7"})), "web7") == ["192.0.2.150/24"]
    change = desk.change("/vms/plain/items/vm_nics/0", {"address": ""})
    assert addresses(desk.plan(change), "plain") == ["192.0.2.150/24"]
