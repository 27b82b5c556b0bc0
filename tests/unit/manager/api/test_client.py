"""The Python client."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing
from threading import Thread

import pytest
from cairn.client import Cairn
from cairn.errors import Conflict, Forbidden, Missing, NotLoggedIn, Refused
from cairn.models import Edit, Run, State

from ..demo.manager import TOKEN
from .conftest import Server


@pytest.fixture
def cairn(server: Server) -> Iterator[Cairn]:
    """Return a client that is logged in."""
    with Cairn(server.url, TOKEN, server.authority.read_text()) as client:
        yield client


def test_events_follow_the_cluster(cairn: Cairn) -> None:
    kinds: set[type] = set()

    def listen() -> None:
        with closing(cairn.events()) as events:
            while kinds != {State, Run}:
                kinds.add(type(next(events)))

    # A listener that outlived its client could read from the next client's socket.
    listener = Thread(target=listen, daemon=True)
    listener.start()
    for _attempt in range(60):  # It only hears of the runs that begin after it has connected.
        if listener.is_alive():
            cairn.start("status", {})
            listener.join(timeout=1)
    assert kinds == {State, Run}


def test_a_change_from_its_proposal_to_the_way_back(cairn: Cairn) -> None:
    change = cairn.propose(Edit(host="mail1", settings={"vm_memory": "12GiB"}))
    assert "-      vm_memory: 8GiB\n+      vm_memory: 12GiB" in change.diff
    assert cairn.vm("mail1").settings["vm_memory"] == "8GiB"
    cairn.wait(cairn.apply(change.id))
    assert cairn.vm("mail1").settings["vm_memory"] == "12GiB"
    back = cairn.revert(change.id)
    assert "-      vm_memory: 12GiB\n+      vm_memory: 8GiB" in back.diff
    cairn.discard(back.id)
    with pytest.raises(Conflict):
        cairn.apply(back.id)


def test_secrets_stay_on_the_server(cairn: Cairn) -> None:
    [bmc] = [setting.value for setting in cairn.settings("node2") if setting.name == "ha_bmc"]
    assert (bmc["user"], bmc["password"]) == ("fence", "secret")
    change = cairn.propose(Edit(host="node2", settings={"ha_failure_domain": "rack2"}))
    assert "ha_failure_domain: rack2" in change.diff
    assert "Power-of-node" not in change.diff


def test_errors_say_which_field(cairn: Cairn) -> None:
    with pytest.raises(Refused) as refused:
        cairn.start("migrate", {"vms": "web1", "migrate_timeout": "soon"})
    assert [problem.field for problem in refused.value.problems] == ["migrate_timeout"]
    with pytest.raises(Missing, match="no VM web9"):
        cairn.vm("web9")


def test_logins(cairn: Cairn, server: Server) -> None:
    token = cairn.login("audit1", "cairn", "report")
    with Cairn(server.url, token, server.authority.read_text()) as auditor:
        with pytest.raises(Forbidden):
            auditor.start("drain", {"node": "node1"})
        [login] = auditor.tokens()
        assert (login.program, login.this) == ("report", True)
        auditor.revoke(login.id)
        with pytest.raises(NotLoggedIn):
            auditor.me()
