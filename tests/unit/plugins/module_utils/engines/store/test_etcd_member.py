"""The life of etcd's members, with the real etcd: each step keeps the records, and can be repeated."""

from __future__ import annotations

import shutil
import signal
import time
from contextlib import closing

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines import etcd
from ansible_collections.cairn.hci.plugins.module_utils.engines.store import etcd_member, etcd_report, opener

from tests.unit.etcd import FSID, Node, needs_etcd

pytestmark = needs_etcd
THREE = ["node1", "node2", "node3"]


@pytest.fixture(autouse=True)
def impatient(monkeypatch):
    monkeypatch.setattr(etcd_report, "ANSWER_SECONDS", 3)


def write(node: Node) -> None:
    node.enter()
    with opener.open_store(30) as store:
        assert store
        store.put("t", {"a": "kept"})


def kept_by(node: Node) -> bool:
    """Whether this very member has the record."""
    node.enter()
    with closing(etcd.Client(30, [node.address])) as client:
        return client.entry("/cairn/homes/vms/t/records/a").value == b"kept"


def voters(node: Node) -> list[str]:
    node.enter()
    with closing(etcd.Client(30, [node.address])) as client:
        return sorted(one.name + " (learner)" * one.learner for one in etcd_report.members(client))


def test_a_cluster_is_founded_grows_and_shrinks(make_cluster):
    cluster = make_cluster(3, 0)
    one, two, three = cluster.nodes
    assert one.member(found=True, check=True)["changed"]
    assert not one.runs
    assert one.member(found=True)["members"][0]["votes"]
    cluster.tell([one])
    write(one)
    for node in (two, three):
        assert node.member(check=True)["changed"]
        assert not node.runs
        assert node.member()["changed"]
    assert (voters(one), kept_by(three)) == (THREE, True)
    assert [node.member(found=node is one)["changed"] for node in cluster.nodes] == [False] * 3
    assert [node.starts for node in cluster.nodes] == [1, 1, 1]

    two.enter()
    assert etcd_report.report() | {"size": 0} == {
        "fsid": FSID,
        "authority": 1,
        "settings": True,
        "member": "node2",
        "running": True,
        "members": THREE,
        "quorum": THREE,
        "alarms": [],
        "size": 0,
    }, "it finds the members that its settings lack"

    assert one.remove(one, check=True)["changed"]
    assert voters(two) == THREE
    assert one.remove(one)["changed"]
    assert (one.runs, etcd_report.has_data(), etcd_report.ENVIRONMENT.exists()) == (False, False, False)
    assert (voters(two), kept_by(two)) == (THREE[1:], True)
    assert not one.remove(one)["changed"]


def test_a_founder_that_lost_its_data_founds_nothing_by_itself(make_cluster):
    cluster = make_cluster(2, 0)
    one, two = cluster.nodes
    one.member(found=True)
    one.kill()
    shutil.rmtree(one.folder / "data")
    one.restart()
    assert one.process.wait(60) != 0, "systemd has started a second, empty store"
    with pytest.raises(ResourceError, match="members of etcd can't change: no majority"):
        two.member(timeout=1)


def test_a_replaced_node_and_one_with_another_address_join_again(make_cluster):
    cluster = make_cluster(4, 3)
    one, two, three, spare = cluster.nodes
    write(one)
    three.kill()
    shutil.rmtree(three.folder / "data")
    assert three.member()["changed"]
    assert (voters(one), kept_by(three)) == (THREE, True)

    two.address = spare.address
    cluster.issue()
    assert two.member()["members"][0]["address"] == spare.address
    assert (voters(one), kept_by(two)) == (THREE, True)


def test_two_of_five_are_replaced_together(make_cluster):
    cluster = make_cluster(5, 5)
    first, *lost = cluster.nodes[:3]
    write(first)
    for node in lost:
        node.kill()
        shutil.rmtree(node.folder / "data")
    assert [node.member()["changed"] for node in lost] == [True, True]
    assert (voters(first), all(map(kept_by, lost))) == ([*THREE, "node4", "node5"], True)


def test_the_last_member_goes_on_alone_as_the_handbook_says(make_cluster):
    cluster = make_cluster(3, 3)
    one, two, three = cluster.nodes
    # A member only notes with its next write that the last one counts, and drops that when it goes on alone.
    for _write in range(2):
        write(one)
        assert kept_by(one)
    for node in cluster.nodes:
        node.kill()
    shutil.rmtree(two.folder / "data")
    with (one.folder / "environment").open("a") as file:
        file.write("ETCD_FORCE_NEW_CLUSTER=true\n")
    one.restart()
    assert (kept_by(one), voters(one)) == (True, ["node1"])
    assert one.member()["changed"]
    assert "FORCE" not in (one.folder / "environment").read_text(), "its next start would throw the others out"
    assert [node.member()["changed"] for node in (two, three)] == [True, True]
    assert (voters(one), kept_by(three)) == (THREE, True)


def test_a_join_that_was_interrupted_is_finished(make_cluster, monkeypatch):
    cluster = make_cluster(3, 1)
    one, two, three = cluster.nodes

    def interrupted(*_arguments):
        raise KeyboardInterrupt

    monkeypatch.setattr(three, "restart", interrupted)
    with pytest.raises(KeyboardInterrupt):
        three.member()
    assert voters(one) == [" (learner)", "node1"], "the founder has lost its majority"
    write(one)
    with closing(etcd.Client(30)) as client, pytest.raises(etcd.Refused, match="in sync with leader"):
        client.call(
            "cluster/member/promote", {"ID": next(one.id for one in etcd_report.members(client) if one.learner)}
        )
    assert two.member()["changed"]
    assert (voters(one), kept_by(two)) == (THREE[:2], True)


def test_what_would_cost_the_majority_is_refused(make_cluster):
    cluster = make_cluster(4, 3)
    one, two, three, four = cluster.nodes
    three.kill()
    with pytest.raises(ResourceError, match=r"node2 can't leave etcd.*start etcd on node3 first"):
        one.remove(two)
    with pytest.raises(ResourceError, match=r"node2 can't leave etcd.*start etcd on node3 first"):
        two.member({"name": "node2", "address": four.address, "state": "present"})
    assert voters(one) == THREE

    assert four.member()["changed"], "a member that is down keeps no other out"
    assert one.remove(three)["changed"]
    with pytest.raises(ResourceError, match="it is the last member"):
        one.remove(one, two, four)
    assert voters(one) == ["node1", "node2", "node4"]


def test_without_a_majority_a_member_only_starts(make_cluster):
    cluster = make_cluster(3, 3)
    one, two, three = cluster.nodes
    write(one)
    for node in cluster.nodes:
        node.stop()
    with pytest.raises(ResourceError, match="no majority"):
        three.remove(three, timeout=1)
    assert one.member(timeout=1)["changed"]
    found = etcd_report.report()
    assert (found["member"], found["running"], found["members"], found["quorum"]) == ("node1", True, THREE, [])
    assert three.member(timeout=1)["changed"]
    assert (kept_by(three), two.runs) == (True, False)


def test_the_authority_is_replaced_while_the_store_serves(make_cluster):
    cluster = make_cluster(4, 3)
    *members, away = cluster.nodes
    cluster.nodes.remove(away)
    write(members[0])
    for step in ("announce", "sign", "finish"):
        secret = members[0].authority(replace=step, replace_before=int(time.time()) + 60)["secret"]
        for node in members:
            node.certificate(secret)
            assert all(map(kept_by, members))
        for node in members:
            assert node.member()["changed"]
    assert [node.starts for node in members] == [4, 4, 4]

    away.enter()
    with closing(etcd.Client(3)) as client, pytest.raises(PermissionError, match="don't trust each other"):
        client.entry("/cairn")
    away.certificate(secret)
    write(away)


@pytest.mark.parametrize(
    ("item", "options", "words"),
    [
        ({"address": None}, {}, "give the node's address"),
        ({"address": "node1"}, {}, "give the node's address"),
        ({}, {"election_ms": 5}, "election_ms must be between"),
    ],
)
def test_bad_options_change_nothing(make_cluster, item, options, words):
    (node,) = make_cluster(1, 0).nodes
    with pytest.raises(ResourceError, match=words):
        node.member({"name": node.name, "address": node.address, "state": "present"} | item, found=True, **options)
    assert not node.starts


def test_an_address_of_ipv6_has_brackets():
    assert etcd_member.configuration("a", "fd00::1", 1000)["ETCD_LISTEN_PEER_URLS"] == "https://[fd00::1]:2380"


def test_a_member_whose_data_differs_raises_an_alarm(make_cluster, monkeypatch):
    checks = {
        name.removeprefix("ETCD_EXPERIMENTAL_"): one for name, one in etcd_member.FIXED.items() if "CHECK" in name
    }
    assert [checks[one] for one in ("INITIAL_CORRUPT_CHECK", "COMPACT_HASH_CHECK_ENABLED")] == ["true", "true"]
    assert checks["CORRUPT_CHECK_TIME"] == "1h"
    monkeypatch.setitem(etcd_member.FIXED, "ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME", "300ms")
    one, _two, three = make_cluster(3, 3).nodes
    write(one)
    assert kept_by(three)
    three.signal(signal.SIGTERM)
    three.process.wait(60)
    database = three.folder / "data/member/snap/db"
    database.write_bytes(database.read_bytes().replace(b"kept", b"lost"))
    three.restart()
    one.enter()
    assert wait(lambda: "CORRUPT" in str(etcd_report.report()["alarms"]), 60)
