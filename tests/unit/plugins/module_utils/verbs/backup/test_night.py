"""The queue of a night."""

from __future__ import annotations

from collections.abc import Callable
from datetime import timedelta
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import night, records
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.restic import FULL, RepositoryFault
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.settings import Settings

from ...engines.pools.fake import Pools
from .pool import finder_of


@pytest.mark.parametrize(("reason", "tried"), [(FULL, [records.REPOSITORY]), ("it is unreachable", [])])
def test_a_full_repository_is_cleared_before_the_next_backup(
    monkeypatch: pytest.MonkeyPatch, reason: str, tried: list[str]
) -> None:
    vms: dict[str, Any] = {f"web{number}": {"backup": "daily"} for number in range(30)}
    settings = Settings("vms", [], "/srv", "secret", {}, False, "00:00-00:00", 0, vms)
    there: dict[str, Any] = {}
    done: list[str] = []

    class Night(night.Night):
        """A repository that takes nothing."""

        def action(self, name: str) -> Callable[[str, Any], Any]:
            def act(_name: str, _record: Any) -> Any:
                done.append(name)
                if name != records.REPOSITORY:
                    raise RepositoryFault("/srv", reason)
                return {}

            return act

    monkeypatch.setattr(records, "read_backups", lambda _ioctx: dict(there))
    monkeypatch.setattr(records, "being_restored", lambda _ioctx: {"web0"})
    monkeypatch.setattr(records, "read_requests", lambda _ioctx: {})
    monkeypatch.setattr(records, "write_backup", lambda _ioctx, name, record: there.update({name: record}))
    finder = finder_of(Pools(vms={}))
    assert Night(settings, finder).run() == 1
    assert done == ["web1", *tried]


@pytest.mark.parametrize(("running", "found"), [(None, (records.REPOSITORY, "")), ({"node": "node2"}, None)])
def test_the_repository_is_checked_after_the_last_backup(
    monkeypatch: pytest.MonkeyPatch, running: Any, found: Any
) -> None:
    settings = Settings("vms", [], "/srv", "secret", {}, False, "00:00-00:00", 0, {"web1": {"backup": "daily"}})
    monkeypatch.setattr(records, "read_backups", lambda _ioctx: {"web1": {"running": running}})
    monkeypatch.setattr(records, "being_restored", lambda _ioctx: set())
    monkeypatch.setattr(records, "read_requests", lambda _ioctx: {})
    finder = finder_of(Pools(vms={}))
    own = night.Night(settings, finder)
    own.seen = {"web1", records.CLUSTER}
    assert own.next() == found


def test_a_request_during_the_night_is_served_although_the_vm_has_had_its_turn(site, monkeypatch):
    """The service can't be started while it runs, and no other node may be able to read the disks."""
    attempt, served = night.Night.attempt, []

    def then_ask(own, name, wanted):
        done = attempt(own, name, wanted)
        served.append(name)
        if served == ["web1"]:
            records.request_backups(site.store, ["web1"])
            site.now += timedelta(minutes=1)
        return done

    monkeypatch.setattr(night.Night, "attempt", then_ask)
    assert site.run(2) == 0
    assert (served.count("web1"), records.read_requests(site.store)) == (2, {})
