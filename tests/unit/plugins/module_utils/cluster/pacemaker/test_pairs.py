"""VMs with a pair of nodes, as Pacemaker's own scheduler decides: failover, bans, migration, drain and balance."""

from __future__ import annotations

from contextlib import nullcontext
from types import SimpleNamespace
from xml.etree import ElementTree as ET

import pytest
from ansible_collections.cairn.hci.plugins.filter.status import balance_table
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError, converge
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import copies as ha_copies
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import (
    cli,
    migration,
    moves,
    node,
    pairs,
    placement,
)
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib import merge
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib_vms import vm_elements
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.load import NodeLoad
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.pool import Copies

from .simulator import gib
from .test_balance import carry_out, plan

__all__ = ["plan"]
GIB = 1 << 30
PAIR = ("node2", "node3")
WHOLE, ALONE = Copies(PAIR, "node2", PAIR), Copies(PAIR, "node2", ("node2",))
DISKLESS = Copies(PAIR, "node2", ("node3",))


def with_pairs(cluster, wanted):
    """Give VMs their pairs, and start them on the first nodes."""
    specs = [one | {"pair": wanted.get(one["name"])} for one in cluster.plan["ha_vms"]]
    cluster.cib = merge(cluster.cib, vm_elements(specs), ())
    cluster.place({vm: pair[0] for vm, pair in wanted.items()})
    assert (cluster.decide(), cluster.valid()) == ({}, "")
    return cluster


def follow(cluster, copies):
    cluster.cib = pairs.following(cluster.cib, {"db1": copies}, {vm: at for vm, at in cluster.at.items() if at})
    assert cluster.valid() == ""
    cluster.then()


@pytest.fixture
def cluster(build, monkeypatch):
    monkeypatch.setattr(node.ClusterNodes, "storage_blockers", lambda _self, _down: iter(()))
    monkeypatch.setattr(pairs, "recorded_copies", lambda _storage: {"db1": WHOLE})
    for module in (node, migration):
        monkeypatch.setattr(module, "silent_nodes", lambda _nodes: {})
        monkeypatch.setattr(module, "failing_moves", lambda _moving: {})
    return with_pairs(build({"db1": {}, "web1": {}}), {"db1": PAIR})


def migrate(to):
    requests = migration.Migrations({})
    requests.open = lambda: None
    return converge(requests, [{"name": "db1", "to": to, "state": "present"}], True)["diff"]["after"]["db1"]["to"]


def drain(name):
    nodes = node.ClusterNodes({"leave_domains": True})
    nodes.open = lambda: None
    converge(nodes, [{"name": name, "availability": "drained", "attributes": None, "state": "present"}], True)
    return nodes.targets


def test_it_fails_over_to_its_second_node(cluster):
    follow(cluster, WHOLE)
    cluster.lose("node2")
    assert cluster.at["db1"] == "node3"


def test_it_does_not_start_on_a_stale_copy_until_that_has_caught_up(cluster):
    follow(cluster, ALONE)
    cluster.lose("node2")
    assert cluster.stopped() == {"db1"}
    follow(cluster, WHOLE)
    assert cluster.at["db1"] == "node3"


@pytest.mark.parametrize(
    "copies", [ALONE, DISKLESS, Copies(PAIR, "node3", ("node3",)), Copies(("node1", "node3"), "node3", ("node3",))]
)
def test_no_record_moves_or_stops_a_running_vm(cluster, copies):
    follow(cluster, copies)
    assert cluster.moves == {}


@pytest.mark.parametrize("owner", PAIR)
def test_it_starts_again_where_it_ran(cluster, owner):
    cluster.place({"db1": None})
    follow(cluster, Copies(PAIR, owner, PAIR))
    assert cluster.at["db1"] == owner


def test_its_pair_follows_the_record(cluster):
    follow(cluster, Copies(("node2", "node1"), "node2", ("node1", "node2")))
    cluster.lose("node2")
    assert cluster.at["db1"] == "node1"


def test_constraints_that_match_are_not_written_again(cluster):
    follow(cluster, ALONE)
    assert pairs.following(cluster.cib, {"db1": ALONE, "web1": WHOLE}, {}) is cluster.cib
    # This node lacks its pool.
    assert pairs.following(cluster.cib, {}, {}) is cluster.cib


def test_a_node_writes_what_the_records_say_under_the_lock(cluster, monkeypatch, tmp_path):
    locks, answers = [], [ALONE, WHOLE, WHOLE]
    store = SimpleNamespace(lock=lambda name, _seconds: locks.append(name) or nullcontext())
    monkeypatch.setattr(ha_copies, "open_store", lambda: nullcontext(store))
    monkeypatch.setattr(ha_copies, "recorded_copies", lambda _storage: {"db1": answers.pop(0)})
    monkeypatch.setattr(cli, "patch", lambda _before, after: ET.ElementTree(after).write(cluster.file))
    monkeypatch.setattr(cli, "SETTINGS", str(tmp_path))
    monkeypatch.setenv("CIB_file", str(cluster.file))
    ET.ElementTree(cluster.cib).write(cluster.file)
    ha_copies.follow_copies()
    ha_copies.follow_copies()
    assert (locks, moves.stale_copies(cli.query())) == (["constraints"], {})
    assert moves.pulls(cli.query(), moves.OWNER) == [("cairn-owner-db1", "db1", "node2")]


def test_the_constraints_go_with_the_pair_and_with_the_vm(cluster):
    follow(cluster, ALONE)
    moved = pairs.following(merge(cluster.cib, [], ["cairn-pair-db1"]), {"db1": ALONE}, {})
    removed = merge(cluster.cib, [], ["cairn-pair-db1", "vm-db1"])
    assert [cib.findall("configuration/constraints/*[@rsc='vm-db1']") for cib in (moved, removed)] == [[], []]


def test_a_new_one_starts_on_its_first_node(cluster):
    cluster.place({"db1": None, "web1": "node3"})
    loads = {name: NodeLoad(4, {}) for name in ("node1", *PAIR)}
    shown = cluster.ask("--run").find("cluster_status")
    assert placement.place_new(cluster.cib, shown, loads, {"db1"}, {"db1": "node3"})["db1"].node == "node3"


def test_it_migrates_and_drains_only_within_its_pair(cluster, show):
    show(cluster)
    assert migrate(None) == drain("node2")["db1"] == "node3"
    with pytest.raises(ResourceError, match="db1 can't move to node1: only node2 and node3 have copies of its disks"):
        migrate("node1")


def test_it_stays_while_its_second_copy_is_stale(cluster, show):
    follow(cluster, ALONE)
    show(cluster)
    for attempt in (lambda: migrate("node3"), lambda: migrate(None), lambda: drain("node2")):
        with pytest.raises(ResourceError, match="its copy on node3 is not current"):
            attempt()
    assert "db1" not in drain("node3")


def test_the_node_with_the_only_current_copy_is_not_drained(cluster, show, monkeypatch):
    monkeypatch.setattr(pairs, "recorded_copies", lambda _storage: {"db1": DISKLESS})
    show(cluster)
    with pytest.raises(ResourceError, match="db1, on node2, has its only current copy on node3"):
        drain("node3")


def reports(wanted, nodes=("node1", *PAIR), size=200):
    """The fact `pools` of nodes whose VMs have 10 GiB each."""
    found = {}
    for name in nodes:
        volumes = {f"{vm}.disk0": 10 * GIB for vm, pair in wanted.items() if name in pair}
        room = {"size": size * GIB, "free": size * GIB - sum(volumes.values())}
        found[name] = {"twin": {**room, "volumes": volumes, "pairs": {}}}
    return found


def carry_out_all(cluster, found):
    """Do what balance.yml does. The pool's service makes the constraints follow each copy."""
    carry_out(cluster, found)
    for one in found["copies"]:
        assert cluster.at[one["name"]] == one["pair"][0]
        assert {one["pair"][0], found["former"][one["name"]]} == moves.pairs(cluster.cib)[one["name"]]
    records = {one["name"]: Copies(tuple(one["pair"]), one["pair"][0], tuple(one["pair"])) for one in found["copies"]}
    cluster.cib = pairs.following(cluster.cib, records, {})
    carry_out(cluster, {"batches": found["later_batches"], "sources": {vm: one.owner for vm, one in records.items()}})


TWO_NODES = {f"vm{number}": ("node1", "node2") for number in range(12)}


@pytest.fixture
def grown(build):
    """All VMs run on node1, and node3 is new."""
    return with_pairs(build({vm: {} for vm in TWO_NODES}, room=16), TWO_NODES)


def test_without_the_pools_a_balance_stays_within_the_pairs(grown, plan):
    found = plan(grown)
    carry_out_all(grown, found)
    assert (found["copies"], len(grown.on("node1")), len(grown.on("node2"))) == ([], 6, 6)


def test_a_new_node_gets_its_share_of_the_vms_and_of_the_copies(grown, plan):
    found = plan(grown, pools=reports(TWO_NODES))
    carry_out_all(grown, found)
    assert [len(grown.on(name)) for name in ("node1", *PAIR)] == [4, 4, 4]
    assert [one["disk"] for one in found["after"]["nodes"].values()] == [40, 40, 40]
    lines = balance_table(found)
    assert lines[0].split() == ["NODE", "VMS", "MEMORY", "RESERVE", "VCPUS", "LOAD", "DISK"]
    assert sum(line.startswith("copy ") for line in lines) == len(found["copies"]) == 8
    again = plan(grown, pools=reports(moves.pairs(grown.cib)))
    assert (again["batches"], again["copies"]) == ([], [])


def test_a_balance_keeps_its_limit_and_the_room_of_the_pools(grown, plan):
    found = plan(grown, pools=reports(TWO_NODES), most=3)
    assert 0 < len(found["copies"]) + sum(map(len, found["batches"] + found["later_batches"])) <= 3
    assert len(plan(grown, pools=reports(TWO_NODES) | reports({}, ["node3"], size=25))["copies"]) <= 2


def test_a_named_pair_and_a_stale_copy_stay(grown, plan):
    named, stale = list(TWO_NODES)[:6], list(TWO_NODES)[6:]
    alone = Copies(("node1", "node2"), "node1", ("node1",))
    grown.cib = pairs.following(grown.cib, dict.fromkeys(stale, alone), {})
    found = plan(grown, pools=reports(TWO_NODES), named_pairs=named)
    assert found["copies"] == []
    assert {one["name"] for batch in found["batches"] for one in batch} == set(named)
    assert found["after"]["nodes"]["node1"]["stranded"] == sorted(stale)


def test_a_balance_makes_room_for_each_failover(build, plan):
    wanted = {"a": ("node1", "node2"), "b": ("node1", "node2"), "c": ("node2", "node3")}
    cluster = with_pairs(build({vm: {"vm_memory": gib(4)} for vm in wanted}, room=9), wanted)
    found = plan(cluster, pools=reports(wanted), tolerance=100)
    assert len(found["before"]["nodes"]["node1"]["stranded"]) == 1
    carry_out_all(cluster, found)
    assert sum(len(one["stranded"]) for one in found["after"]["nodes"].values()) == 0


def test_vms_without_a_pair_are_balanced_beside_them(build, plan):
    wanted = {"a": ("node1", "node2"), "b": ("node1", "node2")}
    cluster = build({vm: {} for vm in "abcdef"}, room=8)
    cluster.place(dict.fromkeys("abcdef", "node1"))
    carry_out_all(with_pairs(cluster, wanted), plan(cluster))
    assert [len(cluster.on(name)) for name in ("node1", *PAIR)] == [2, 2, 2]
