"""The trash is emptied by VM, by age or as a whole, and nothing else is deleted."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import WARNINGS, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.verbs import volumes
from ansible_collections.cairn.hci.plugins.module_utils.verbs.trash import emptying
from ansible_collections.cairn.hci.plugins.module_utils.verbs.verb import Context

from .test_resource import Ceph

ALL = {"a0", "a1", "b0", "new", "base"}


@pytest.fixture
def ceph(monkeypatch):
    own = Ceph(monkeypatch)
    monkeypatch.setattr(volumes, "Storage", lambda _options: own.pools.storage)
    for name, number in {"a.disk0": "a0", "a.seed": "a1", "ab.disk0": "b0", "base.a.0123abcd": "base"}.items():
        own.add(name, number, trashed=True).snapshots.append("monday")
    own.add("a.disk0", "used")
    own.add("c.disk0", "new", trashed=True)
    own.trash["id_new"] |= dict.fromkeys(("deletion_time", "deferment_end_time"), datetime.now(UTC))
    WARNINGS.clear()
    yield own
    WARNINGS.clear()


def empty(*, check=False, **answers):
    return volumes.empty_trash.perform(Context("alice", [], [], check), answers)


def deleted(answer):
    return [one["id"] for one in answer.data]


@pytest.mark.parametrize(
    ("answers", "gone"),
    [
        ({"vms": "a"}, {"a0", "a1"}),
        ({"vms": "a, c", "older_than": 1}, {"a0", "a1"}),
        ({"older_than": "1"}, ALL - {"new"}),
        ({"older_than": 10**12}, set()),
        ({"everything": "true"}, ALL),
        ({"everything": True, "up_to": "2026-03-01T00:00:02"}, {"a0", "a1"}),
    ],
)
def test_it_predicts_deletes_and_then_changes_nothing(ceph, answers, gone):
    assert (set(deleted(empty(check=True, **answers))), len(ceph.images)) == (gone, 6)
    assert (set(deleted(empty(**answers))), ceph.images.keys()) == (gone, ALL - gone | {"used"})
    assert not empty(**answers).changed


@pytest.mark.parametrize("answers", [{}, {"vms": ","}, {"vms": "a", "everything": True}, {"vms": "a", "up_to": "now"}])
def test_an_unclear_wish_is_refused(ceph, answers):
    with pytest.raises(ResourceError, match="give "):
        empty(**answers)
    assert len(ceph.images) == 6


def test_what_is_needed_stays_and_a_clone_goes_before_its_origin(ceph):
    ceph.images["new"].children = [{"pool": "vms", "image": "a.seed", "id": "a1", "trash": True}]
    ceph.images["base"].children = [{"pool": "vms", "image": "a.disk0", "id": "used", "trash": False}]
    ceph.images["b0"].watchers = [{"id": 7, "addr": "192.0.2.1:0/1"}]
    ceph.add("d.disk0", "kept", trashed=True, delay=10**9)
    assert deleted(empty(everything=True)) == ["a1", "a0", "new"]
    assert [text.partition("because ")[2][:12] for text in WARNINGS] == ["it is kept u", "its clones n", "it is in use"]


def test_what_is_restored_meanwhile_stays(ceph, monkeypatch):
    claim = emptying.claim

    def late(vms, by):
        ceph.trash_restore(None, "b0", "ab.disk0")
        return claim(vms, by=by)

    monkeypatch.setattr(emptying, "claim", late)
    assert (empty(vms="ab").changed, ceph.images["b0"].snapshots) == (False, ["monday"])


def test_one_failure_stops_no_other(ceph):
    def broken(_name):
        raise ResourceError("Image vms/a1: input/output error")

    ceph.images["a1"].remove_snap = broken
    answer = empty(vms="a")
    assert (deleted(answer), ["vms/a1" in one.text for one in answer.problems]) == (["a0"], [True])
