"""Nobody changes an image while the owner of its lock may be on its way back."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.ceph import read
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.ceph.lock import owner_answers

rados = pytest.importorskip("rados")
rbd = pytest.importorskip("rbd")
QEMU = "10.0.1.2:0/4711"


class Disk:
    """An image and its pool. `looks` says what becomes of each notification."""

    def __init__(self, *looks, owner=QEMU):
        self.looks, self.now = list(looks), ""
        self.lock_get_owners = lambda: [{"owner": owner}] if owner else []
        self.watchers_list = lambda: [{"addr": QEMU}] if self.now != "expired" else []
        self.id = lambda: "abc"

    def notify(self, *_message):
        self.now = self.looks.pop(0)
        if self.now == "silent":
            raise rados.TimedOut("notify")


@pytest.mark.parametrize(("look", "answers"), [("here", True), ("silent", False), ("expired", False)])
def test_an_owner_must_watch_and_confirm(look, answers):
    disk = Disk(look)
    assert owner_answers(disk, disk) == answers
    assert owner_answers(None, Disk(owner=None))


def test_a_change_waits_for_the_owner_but_only_once_for_dead_ones(monkeypatch):
    monkeypatch.setattr(read, "wait", lambda condition, _seconds: any(condition() for _look in range(3)))
    disk = Disk("silent", "expired", "here", *["expired"] * 3, "never asked")
    pools = read.Pools(SimpleNamespace(pool_names=list))
    pools._open["vms"] = disk
    for left in (4, 1, 1):
        pools.await_owner("vms", disk)
        assert len(disk.looks) == left


def test_an_image_that_can_not_be_locked_has_no_owner_to_wait_for():
    """librbd answers so for the copy of a mirrored disk, and for an image without the feature exclusive-lock."""

    def refuse():
        raise rbd.InvalidArgument("error listing lock owners", errno=22)

    assert owner_answers(None, SimpleNamespace(lock_get_owners=refuse))
