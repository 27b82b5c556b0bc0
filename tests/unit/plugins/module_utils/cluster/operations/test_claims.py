"""Who gets a VM, who waits, and when a claim ends."""

from __future__ import annotations

import os
import subprocess
from unittest import mock

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import resource
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import claims, stamps
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.claims import Busy, claim
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.conflicts import Operation

SNAPSHOT = {"web1": Operation.SNAPSHOT}
MIGRATION = {"web1": Operation.MIGRATE}


@pytest.fixture(autouse=True)
def _no_warnings():
    resource.WARNINGS.clear()
    yield
    resource.WARNINGS.clear()


def test_the_second_waits_and_says_for_what(cluster):
    cluster.other("a", MIGRATION, by="alice")
    seen = []

    def meanwhile():
        seen.extend(one.waits for one in claims.under_way(cluster.store) if one.waits)
        if cluster.now >= 1122:
            cluster.end("a")

    cluster.meanwhile = meanwhile
    with claim(SNAPSHOT):
        assert cluster.claimed() == [SNAPSHOT]
    assert set(seen) == {"the migration of web1 (alice, on node9)"}
    assert resource.WARNINGS == ["Waited 122 s for the migration of web1 (alice, on node9)."]
    assert cluster.claimed() == []


@pytest.mark.parametrize(
    ("first", "seconds", "text"),
    [
        (Operation.MIGRATE, 0, "The snapshot of web1 has to wait for the migration of web1"),
        (Operation.REMOVE, 100, "The snapshot of web1 is refused, because of the removal of web1"),
        ("operation of a newer release", 0, "has to wait"),
    ],
)
def test_postponed_and_refused(cluster, first, seconds, text):
    cluster.other("a", {"web1": first}, field_of_a_newer_release=1)
    with pytest.raises(Busy, match=text), claim(SNAPSHOT, seconds=seconds):
        pass
    assert (cluster.now, len(cluster.claimed())) == (1000, 1)


@pytest.mark.parametrize("other", [{"web2": Operation.ROLLBACK}, {"web1": Operation.BACKUP}])
def test_side_by_side(cluster, other):
    cluster.other("a", other)
    with claim(MIGRATION, seconds=0):
        assert cluster.claimed() == [other, MIGRATION]


@pytest.mark.parametrize(("age", "seconds", "limit"), [(0, 100, claims.LEASE_SECONDS), (50, 0, claims.GRACE_SECONDS)])
def test_a_claim_ends_with_its_node(cluster, age, seconds, limit):
    cluster.other("a", MIGRATION, alive=False, renewed=cluster.now - age)
    with claim(SNAPSHOT, seconds=seconds):
        assert limit < cluster.now - 1000 < limit + 1
        assert cluster.claimed() == [SNAPSHOT]


def test_a_claim_ends_with_its_process(cluster):
    with subprocess.Popen(["true"]) as ended:
        pass
    cluster.other("a", {"web1": Operation.ROLLBACK}, alive=False, node=os.uname().nodename, process=ended.pid)
    with claim(SNAPSHOT, seconds=0):
        assert cluster.now == 1000


def test_a_claim_outlasts_an_outage_of_ceph(cluster):
    cluster.other("a", MIGRATION, renewed=cluster.now - 300)
    with pytest.raises(Busy), claim(SNAPSHOT, seconds=0):
        pass


def test_those_who_wait_keep_their_order_unless_they_wait_for_another(cluster):
    cluster.other("b", {"web1": Operation.ROLLBACK}, waits="the backup")
    with pytest.raises(Busy, match="wait for the rollback"), claim(MIGRATION, seconds=0):
        pass
    cluster.other("a", {"web1": Operation.BACKUP})
    with claim(MIGRATION, seconds=0):
        assert MIGRATION in cluster.claimed()


def test_a_part_of_an_operation_needs_no_claim_of_its_own(cluster):
    with claim({"web1": Operation.ROLLBACK}), claim(SNAPSHOT), claim({"web1": Operation.STOP}):
        assert len(cluster.claimed()) == 1
    with claim({"web1": Operation.BACKUP}):
        cluster.other("a", {"web1": Operation.ROLLBACK}, waits="the backup", since=0)
        with claim(SNAPSHOT, seconds=0):
            assert SNAPSHOT in cluster.claimed()


def test_a_holder_that_stood_still_notices_who_has_its_vm(cluster):
    with claim(SNAPSHOT):
        claims.confirm("web1")
        cluster.other("a", MIGRATION)
        with pytest.raises(Busy, match="gave way to the migration"):
            claims.confirm("web1")


def test_a_holder_learns_of_a_rival_that_has_come_and_gone(cluster):
    with claim(SNAPSHOT):
        rival = claims.Claim(cluster.store, claims.Entry("b", MIGRATION, "", "node9", 1, cluster.now))
        with mock.patch.object(claims.HELD[0], "_write"):
            rival.take(100, str, queues=True, patient=True)
        rival.release()
        with pytest.raises(Busy, match="gave way to the migration"):
            claims.confirm("web1")


def test_a_dead_claim_is_only_waited_for_once(cluster):
    cluster.other("a", {"web1": Operation.STOP}, alive=False)
    with claim(MIGRATION):
        assert cluster.claimed() == [MIGRATION]


def test_a_timer_does_not_wait_for_ever_for_a_node_with_a_wrong_clock(cluster):
    cluster.meanwhile = lambda: cluster.other("a", MIGRATION, alive=False, renewed=cluster.now - 3600)
    cluster.meanwhile()
    with pytest.raises(Busy), claim(SNAPSHOT, seconds=0):
        pass


def test_of_two_that_wait_for_each_other_the_younger_gives_up(cluster):
    with claim({"web1": Operation.CHANGE}):
        cluster.other("a", {"web1": Operation.EXPORT}, process=7)
        cluster.other("b", SNAPSHOT, process=7, waits="the change")
        with pytest.raises(Busy, match="has to wait for the export"), claim({"web1": Operation.MOVE}):
            pass


@pytest.mark.parametrize(("offset", "run", "spared"), [(-5, "b", True), (5, "b", False), (-5, "a", False)])
def test_only_an_older_wish_of_another_run_gives_way(cluster, offset, run, spared):
    first = stamps.Wish("alice", run="a")
    assert stamps.stamp(cluster.store, first, stamps.POWER, ["web1"]) == {}
    second = stamps.Wish(as_of=first.as_of + offset, run=run)
    assert stamps.stamp(cluster.store, second, stamps.POWER, ["web1", "web2"]) == ({"web1": first} if spared else {})
    assert stamps.newer(cluster.store, second, stamps.SETTINGS, ["web1"]) == {}


def test_a_stamp_from_a_wrong_clock_keeps_nobody_away(cluster):
    now = stamps.Wish()
    stamps.stamp(cluster.store, stamps.Wish(as_of=now.as_of + 86400), stamps.SETTINGS, ["web1"])
    assert stamps.newer(cluster.store, now, stamps.SETTINGS, ["web1"]) == {}
