"""The module balance_info, on a simulated cluster."""

from __future__ import annotations

import random
from collections.abc import Callable
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.filter.status import balance_table
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import balance
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import load
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.connection import connect

from .conftest import ROOMS, resize
from .test_placer import loss

Plan = Callable[..., dict[str, Any]]


@pytest.fixture
def plan(run_module: Plan, monkeypatch: pytest.MonkeyPatch) -> Plan:
    """Run the module on a cluster; `busy` has the load of domains by node."""

    def run(_cluster: Any, busy: dict[str, dict[str, float]] | None = None, **options: Any) -> dict[str, Any]:
        def measure(nodes: list[str], _seconds: float) -> dict[str, load.NodeLoad]:
            return {node: load.NodeLoad(4, (busy or {}).get(node, {})) for node in nodes}

        monkeypatch.setattr(balance, "measure_load", measure)
        result = run_module("balance_info", **options)
        return dict(result.get("balance", result))

    return run


def crowded(build: Any, vms: dict[str, dict[str, Any]], **options: Any) -> Any:
    """A cluster whose VMs are all on node1, unless a rule moves them."""
    return build(vms, dict.fromkeys(vms, "node1"), **{"room": 16, **options})


def migrations(found: dict[str, Any]) -> list[dict[str, str]]:
    """The migrations of all batches."""
    return [one for batch in found["batches"] for one in batch]


def carry_out(cluster: Any, found: dict[str, Any]) -> None:
    """Do what balance.yml does. Exactly these VMs must migrate, live, and stay there."""
    before, targets = cluster.at, {one["name"]: one["to"] for one in migrations(found)}
    assert {name: before[name] for name in targets} == {name: found["sources"][name] for name in targets}
    cluster.starts.clear()
    cluster.ask(**targets)
    cluster.run(200)
    assert (cluster.at, cluster.starts) == (before | targets, [])


def six(**variables: Any) -> dict[str, dict[str, Any]]:
    """Six VMs of 1 GiB."""
    return {f"vm{number}": dict(variables) for number in range(1, 7)}


def targets(found: dict[str, Any]) -> list[str]:
    """Where the migrations lead."""
    return sorted(one["to"] for one in migrations(found))


def test_a_node_that_is_back_gets_its_share(build: Any, plan: Plan) -> None:
    cluster = build(six(), room=16)
    cluster.lose("node3")
    cluster.back("node3")
    found = plan(cluster)
    assert balance_table(found)[:4] == [
        "NODE   VMS     MEMORY      VCPUS     LOAD",
        "node1  3 -> 2  19 -> 12 %  5 -> 3 %  0 %",
        "node2  3 -> 2  19 -> 12 %  5 -> 3 %  0 %",
        "node3  0 -> 2  0 -> 12 %   0 -> 3 %  0 %",
    ]
    carry_out(cluster, found)
    assert balance_table(plan(cluster))[-1] == "No migration is worthwhile; the imbalance is 0.0 points."


def test_a_drained_node_gets_none(build: Any, plan: Plan) -> None:
    cluster = crowded(build, six())
    cluster.standby("node3", on=True)
    assert targets(plan(cluster)) == ["node2"] * 3


def test_a_domain_that_is_not_highly_available_counts_as_load(build: Any, plan: Plan) -> None:
    busy = {"node1": dict.fromkeys(six(), 0.5), "node3": {"storage3": 4.0}}
    assert targets(plan(crowded(build, six(), room=64), busy)) == ["node2"] * 3


@pytest.mark.parametrize(
    ("variables", "expected"),
    [
        ({"nodes": ["node1", "node3"]}, ["node3"] * 3),
        ({"prefer": ["node1"]}, []),
        ({"prefer": ["node2", "node1"]}, ["node2"] * 3),
        ({"together": ["all"]}, []),
    ],
)
def test_rules_of_the_inventory(build: Any, plan: Plan, variables: dict[str, Any], expected: list[str]) -> None:
    assert targets(plan(crowded(build, six(**variables)))) == expected


def test_an_older_processor_gets_none(build: Any, plan: Plan) -> None:
    cluster = crowded(build, six(closed=["node2"]))
    found = plan(cluster)
    assert targets(found) == ["node3"] * 3
    carry_out(cluster, found)


def test_each_node_is_tried_out_with_one_vm(build: Any, plan: Plan) -> None:
    batches = plan(crowded(build, six()))["batches"]
    assert [sorted(one["to"] for one in batch) for batch in batches] == [["node2", "node3"]] * 2


def test_a_vm_that_cannot_migrate_stays(build: Any, plan: Plan) -> None:
    cluster = crowded(build, six() | {"large": {"gib": 3, "pin": "node1"}})
    found = plan(cluster)
    assert found["sources"].keys() == six().keys()
    carry_out(cluster, found)


def test_maintenance_mode(build: Any, plan: Plan) -> None:
    cluster = crowded(build, six())
    cluster.pacemaker.maintenance = True
    assert plan(cluster)["msg"].startswith("Pacemaker is in maintenance mode")


def test_the_only_node_for_a_failover_keeps_its_room(build: Any, plan: Plan) -> None:
    vms = six(gib=3) | {"large": {"gib": 8, "nodes": ["node1", "node3"]}}
    cluster = build(vms, dict.fromkeys(six(), "node2") | {"large": "node1"}, nodes=4, room=24)
    resize(cluster, "node3", 10)
    found = plan(cluster)
    assert set(targets(found)) == {"node4"}
    carry_out(cluster, found)
    assert fatal_losses(cluster) == set()


def test_missing_room_for_a_failover_is_reported(build: Any, plan: Plan) -> None:
    cluster = build({f"vm{number}": {"gib": 3} for number in (1, 2, 3)}, room=4)
    assert f"If {cluster.at['vm1']} fails, no other node can take vm1." in balance_table(plan(cluster))


@pytest.mark.parametrize(("survive", "used"), [("node", True), ("domain", False)])
def test_the_room_for_a_lost_domain_is_kept(build: Any, plan: Plan, survive: str, used: bool) -> None:
    small = {name: {"gib": 2, "nodes": ["node3", "node4"]} for name in "ab"}
    vms = small | {"large": {"gib": 8}}
    cluster = build(vms, {"a": "node3", "b": "node3", "large": "node1"}, 4, 16, racks=ROOMS, survive=survive)
    resize(cluster, "node4", 9)
    # The planner doesn't know that the self-test keeps a node, so the placer has to object.
    cluster.change(lambda table: table.set_node("node3", only=("a", "b"), until=cluster.now() + 3600))
    assert ("node4" in targets(plan(cluster))) == used


def test_vms_that_a_lost_domain_would_strand_are_reported(build: Any, plan: Plan) -> None:
    at = {"a": "node1", "b": "node2", "c": "node3"}
    cluster = build(
        {name: {"apart": ["x"], "affinity_strict": True} for name in at}, at, 4, 64, racks=ROOMS, survive="domain"
    )
    assert balance_table(plan(cluster))[-2].startswith("If all of east fails, no other node can take ")


def fatal_losses(cluster: Any) -> set[str]:
    """The nodes whose loss would stop a VM."""
    return {node for node in cluster.nodes if not all(loss(cluster, node).values())}


@pytest.mark.parametrize("seed", range(2))
def test_the_cluster_agrees_about_migrations_and_failovers(build: Any, plan: Plan, seed: int) -> None:
    dice = random.Random(seed)
    vms: dict[str, dict[str, Any]] = {f"vm{n}": {"gib": dice.choice([1, 1, 2, 5])} for n in range(16)}
    for first in (0, 1):
        vms[f"vm{first}"] |= {"apart": ["racks"], "apart_by": "domain"}
        vms[f"vm{first + 2}"] |= {"apart": ["nodes"], "affinity_strict": True}
        vms[f"vm{first + 4}"] |= {"together": ["pair"], "affinity_strict": bool(seed % 2)}
    cluster = build(vms, nodes=4, room=20, racks={"node1": "a", "node2": "a", "node3": "b", "node4": "b"})
    cluster.lose("node4")
    cluster.back("node4")
    found, before = plan(cluster), fatal_losses(cluster)
    assert found["after"]["imbalance"] < found["before"]["imbalance"] / 2
    carry_out(cluster, found)
    assert fatal_losses(cluster) <= before
    assert fatal_losses(cluster) == {node for node, usage in found["after"]["nodes"].items() if usage["stranded"]}


def test_a_negative_number(run_module: Plan) -> None:
    assert run_module("balance_info", most=-1)["msg"] == "most is -1, but can't be negative."


def test_the_load_is_measured(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(load, "connect_to", lambda _node: connect("test:///default"))
    found = load.measure_load(["node1"], 0.2)["node1"]
    # The CPU time of the test driver's domain is the time of day.
    assert found.cpus == 16
    assert 0.5 < found.domains["test"] < 1.5
