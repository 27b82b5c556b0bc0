"""VMs whose disks are mirrored on a pair of nodes."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.filter.status import balance_table
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import copies as ha_copies
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import new_vms, orders
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.capacity import unmeasured
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.pool import Copies

from .test_balance import carry_out, plan

__all__ = ["plan"]
GIB = 1 << 30
PAIR = ("node2", "node3")
WHOLE, ALONE = Copies(PAIR, "node2", PAIR), Copies(PAIR, "node2", ("node2",))
DISKLESS = Copies(PAIR, "node2", ("node3",))


def with_pairs(build, wanted, others=(), gib=1, **options):
    """Return a cluster whose VMs run on the first nodes of their pairs, and the `others` on node1."""
    at = {vm: pair[0] for vm, pair in wanted.items()} | dict.fromkeys(others, "node1")
    return build({vm: {"pair": wanted.get(vm, ()), "gib": gib} for vm in at}, at, **options)


def pairs_of(cluster):
    return {name: set(vm.pair) for name, vm in cluster.table.vms.items() if vm.pair}


def record(cluster, copies):
    cluster.change(lambda table: ha_copies.follow(table, copies))


def follow(cluster, copies):
    record(cluster, {"db1": copies})
    cluster.run()


@pytest.fixture
def cluster(build, monkeypatch):
    monkeypatch.setattr(ha_copies, "recorded_copies", lambda _storage: {"db1": WHOLE})
    return with_pairs(build, {"db1": PAIR}, ["web1"])


@pytest.fixture
def migrate(run_module):
    """Return where db1 would go, or why it can't."""

    def run(to):
        found = run_module("migration", name="db1", to=to, check_mode=True)
        return found.get("msg") or found["diff"]["after"]["db1"]["to"]

    return run


@pytest.fixture
def drain(run_module):
    """Return why a node can't be drained, if it can't."""
    return lambda name: run_module("cluster_node", name=name, availability="drained").get("msg")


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
    assert (cluster.at["db1"], cluster.stops) == ("node2", [])


@pytest.mark.parametrize("owner", PAIR)
def test_it_starts_again_where_it_ran(cluster, owner):
    orders.want("db1", running=False)
    follow(cluster, Copies(PAIR, owner, PAIR))
    orders.want("db1", running=True)
    cluster.run()
    assert cluster.at["db1"] == owner


def test_its_pair_follows_the_record(cluster):
    follow(cluster, Copies(("node2", "node1"), "node2", ("node1", "node2")))
    cluster.lose("node2")
    assert cluster.at["db1"] == "node1"


def test_a_node_writes_what_the_records_say_but_only_once(cluster, monkeypatch):
    monkeypatch.setattr(ha_copies, "recorded_copies", lambda _storage: {"db1": ALONE, "web1": WHOLE})
    revision = cluster.table.revision
    ha_copies.follow_copies()
    ha_copies.follow_copies()
    table = cluster.table
    assert (table.revision, table.vms["db1"].stale, table.vms["web1"].pair) == (revision + 1, "node3", ())


def test_a_new_one_starts_on_its_first_node(cluster):
    cluster.add("new", pair=PAIR)
    view = cluster.view()
    assert new_vms.place_new(view.table, view.members, unmeasured(cluster.nodes), {"new"})["new"].node == "node2"


def test_it_migrates_and_drains_only_within_its_pair(cluster, migrate, drain):
    assert migrate(None) == "node3"
    assert migrate("node1").startswith("db1 can't move to node1: only node2 and node3 have copies of its disks")
    assert (drain("node2"), cluster.requests) == (None, {"db1": "node3"})


def test_it_stays_while_its_second_copy_is_stale(cluster, migrate, drain):
    follow(cluster, ALONE)
    for message in (migrate("node3"), migrate(None), drain("node2")):
        assert "its copy on node3 is not current" in message
    assert (drain("node3"), cluster.requests) == (None, {})


@pytest.mark.usefixtures("cluster")
def test_the_node_with_the_only_current_copy_is_not_drained(drain, monkeypatch):
    monkeypatch.setattr(ha_copies, "recorded_copies", lambda _storage: {"db1": DISKLESS})
    assert "db1, on node2, has its only current copy on node3" in drain("node3")


def reports(wanted, nodes=("node1", *PAIR), size=200):
    """The fact `pools` of nodes whose VMs have 10 GiB each."""
    found = {}
    for name in nodes:
        volumes = {f"{vm}.disk0": 10 * GIB for vm, pair in wanted.items() if name in pair}
        room = {"size": size * GIB, "free": size * GIB - sum(volumes.values())}
        found[name] = {"twin": {**room, "volumes": volumes, "pairs": {}}}
    return found


def carry_out_all(cluster, found):
    """Do what balance.yml does. The pool's service makes the table follow each copy."""
    carry_out(cluster, found)
    for one in found["copies"]:
        assert cluster.at[one["name"]] == one["pair"][0]
        assert {one["pair"][0], found["former"][one["name"]]} == pairs_of(cluster)[one["name"]]
    records = {one["name"]: Copies(tuple(one["pair"]), one["pair"][0], tuple(one["pair"])) for one in found["copies"]}
    record(cluster, records)
    carry_out(cluster, {"batches": found["later_batches"], "sources": {vm: one.owner for vm, one in records.items()}})


TWO_NODES = {f"vm{number}": ("node1", "node2") for number in range(12)}


@pytest.fixture
def grown(build):
    """All VMs run on node1, and node3 is new."""
    return with_pairs(build, TWO_NODES, room=16)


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
    again = plan(grown, pools=reports(pairs_of(grown)))
    assert (again["batches"], again["copies"]) == ([], [])


def test_a_balance_keeps_its_limit_and_the_room_of_the_pools(grown, plan):
    found = plan(grown, pools=reports(TWO_NODES), most=3)
    assert 0 < len(found["copies"]) + sum(map(len, found["batches"] + found["later_batches"])) <= 3
    assert len(plan(grown, pools=reports(TWO_NODES) | reports({}, ["node3"], size=25))["copies"]) <= 2


def test_a_named_pair_and_a_stale_copy_stay(grown, plan):
    named, stale = list(TWO_NODES)[:6], list(TWO_NODES)[6:]
    alone = Copies(("node1", "node2"), "node1", ("node1",))
    record(grown, dict.fromkeys(stale, alone))
    found = plan(grown, pools=reports(TWO_NODES), named_pairs=named)
    assert found["copies"] == []
    assert {one["name"] for batch in found["batches"] for one in batch} == set(named)
    assert found["after"]["nodes"]["node1"]["stranded"] == sorted(stale)


def test_a_balance_makes_room_for_each_failover(build, plan):
    wanted = {"a": ("node1", "node2"), "b": ("node1", "node2"), "c": ("node2", "node3")}
    cluster = with_pairs(build, wanted, gib=4, room=9)
    found = plan(cluster, pools=reports(wanted), tolerance=100)
    assert len(found["before"]["nodes"]["node1"]["stranded"]) == 1
    carry_out_all(cluster, found)
    assert sum(len(one["stranded"]) for one in found["after"]["nodes"].values()) == 0


def test_vms_without_a_pair_are_balanced_beside_them(build, plan):
    wanted = {"a": ("node1", "node2"), "b": ("node1", "node2")}
    cluster = with_pairs(build, wanted, "cdef", room=8)
    carry_out_all(cluster, plan(cluster))
    assert [len(cluster.on(name)) for name in ("node1", *PAIR)] == [2, 2, 2]
