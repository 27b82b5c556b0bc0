"""The module balance_info, with Pacemaker's own tools on a CIB in a file."""

from __future__ import annotations

import random
from collections.abc import Callable
from pathlib import Path
from typing import Any
from xml.etree import ElementTree as ET

import pytest
from ansible_collections.cairn.hci.plugins.filter.status import balance_table
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import balance, cli, moves
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib import merge
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib_vms import closed
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import load
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.connection import connect

from .conftest import Build
from .simulator import ROOMS, Cluster, gib

Plan = Callable[..., dict[str, Any]]


@pytest.fixture
def plan(run_module: Plan, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Plan:
    """Run the module on a cluster; `busy` has the load of domains by node."""

    def run(cluster: Cluster, busy: dict[str, dict[str, float]] | None = None, **options: Any) -> dict[str, Any]:
        def measure(nodes: list[str], _seconds: float) -> dict[str, load.NodeLoad]:
            return {node: load.NodeLoad(4, (busy or {}).get(node, {})) for node in nodes}

        # Each of the planner's many questions would spend half of its time on compiling the schema.
        live = ET.Element("cib", cluster.cib.attrib | {"validate-with": "none"})
        live.extend(cluster.cib)
        ET.ElementTree(live).write(tmp_path / "live.xml")
        with monkeypatch.context() as patch:
            patch.setenv("CIB_file", str(tmp_path / "live.xml"))
            patch.setattr(cli, "SETTINGS", str(tmp_path))
            patch.setattr(balance, "measure_load", measure)
            result = run_module("balance_info", **options)
        return dict(result.get("balance", result))

    return run


def crowded(build: Build, vms: dict[str, dict[str, Any]], **options: Any) -> Cluster:
    """A cluster whose VMs are all on node1, unless a rule moves them."""
    cluster = build(vms, **{"room": 16, **options})
    cluster.place(dict.fromkeys(vms, "node1"))
    cluster.then()
    return cluster


def constrain(cluster: Cluster, *constraints: ET.Element) -> None:
    """Add constraints."""
    cluster.cib = merge(cluster.cib, [("constraints", one) for one in constraints], ())


def migrations(found: dict[str, Any]) -> list[dict[str, str]]:
    """The migrations of all batches."""
    return [one for batch in found["batches"] for one in batch]


def carry_out(cluster: Cluster, found: dict[str, Any]) -> None:
    """Do what balance.yml does. Pacemaker must migrate exactly these VMs, live, and leave them there."""
    pulls = [moves.pull(moves.MOVED + one["name"], one["name"], one["to"]) for one in migrations(found)]
    constrain(cluster, *pulls)
    cluster.then()
    expected = {one["name"]: ("migrate", found["sources"][one["name"]], one["to"]) for one in migrations(found)}
    assert cluster.moves == expected
    cluster.cib = merge(cluster.cib, [], [one.get("id", "") for one in pulls])
    assert cluster.decide() == {}


def six(**variables: Any) -> dict[str, dict[str, Any]]:
    """Six VMs of 1 GiB."""
    return {f"vm{number}": dict(variables) for number in range(1, 7)}


def targets(found: dict[str, Any]) -> list[str]:
    """Where the migrations lead."""
    return sorted(one["to"] for one in migrations(found))


def test_a_node_that_is_back_gets_its_share(build: Build, plan: Plan) -> None:
    cluster = build(six(), room=16)
    cluster.lose("node3")
    cluster.back("node3")
    found = plan(cluster)
    assert balance_table(found)[:4] == [
        "NODE   VMS     MEMORY      VCPUS     LOAD",
        "node1  3 -> 2  19 -> 12 %  1 %       0 %",
        "node2  3 -> 2  19 -> 12 %  1 %       0 %",
        "node3  0 -> 2  0 -> 12 %   0 -> 1 %  0 %",
    ]
    carry_out(cluster, found)
    assert balance_table(plan(cluster))[-1] == "No migration is worthwhile; the imbalance is 0.0 points."


def test_a_drained_node_gets_none(build: Build, plan: Plan) -> None:
    cluster = crowded(build, six())
    cluster.standby("node3", on=True)
    assert targets(plan(cluster)) == ["node2"] * 3


def test_a_domain_outside_pacemaker_counts_as_load(build: Build, plan: Plan) -> None:
    busy = {"node1": dict.fromkeys(six(), 0.5), "node3": {"storage3": 4.0}}
    assert targets(plan(crowded(build, six(), room=64), busy)) == ["node2"] * 3


@pytest.mark.parametrize(
    ("variables", "expected"),
    [
        ({"vm_nodes": ["node1", "node3"]}, ["node3"] * 3),
        ({"vm_prefer": ["node1"]}, []),
        ({"vm_prefer": ["node2", "node1"]}, ["node2"] * 3),
        ({"vm_together": ["all"]}, []),
    ],
)
def test_rules_of_the_inventory(build: Build, plan: Plan, variables: dict[str, Any], expected: list[str]) -> None:
    assert targets(plan(crowded(build, six(**variables)))) == expected


@pytest.mark.parametrize(
    "constraint",
    [
        pytest.param(next(closed([{"name": name, "closed": {"node2"}} for name in six()])), id="an older processor"),
        pytest.param(
            ET.Element("rsc_location", {"id": "own", "rsc-pattern": "vm-", "node": "node2", "score": "-INFINITY"}),
            id="added by hand",
        ),
    ],
)
def test_other_constraints(build: Build, plan: Plan, constraint: ET.Element) -> None:
    cluster = crowded(build, six())
    constrain(cluster, constraint)
    found = plan(cluster)
    assert targets(found) == ["node3"] * 3
    carry_out(cluster, found)


def test_a_vm_that_is_about_to_move_anyway_is_named(build: Build, plan: Plan) -> None:
    cluster = crowded(build, {"vm1": {}, "vm2": {"vm_prefer": ["node1"]}})
    constrain(cluster, moves.pull("own", "vm2", "node1", -1_000_000))
    assert plan(cluster, tolerance=0)["msg"].startswith("Pacemaker would also start, stop or move vm2;")


def test_each_node_is_tried_out_with_one_vm(build: Build, plan: Plan) -> None:
    batches = plan(crowded(build, six()))["batches"]
    assert [sorted(one["to"] for one in batch) for batch in batches] == [["node2", "node3"]] * 2


@pytest.mark.parametrize("attribute", ["allow-migrate", "is-managed"])
def test_a_vm_that_cannot_migrate_stays(build: Build, plan: Plan, attribute: str) -> None:
    cluster = crowded(build, six() | {"large": {"vm_memory": gib(3)}})
    meta = cluster.cib.findall(".//primitive[@id='vm-large']/meta_attributes")[0]
    ET.SubElement(meta, "nvpair", id="own", name=attribute, value="false")
    found = plan(cluster)
    assert found["sources"].keys() == six().keys()
    carry_out(cluster, found)


def test_maintenance_mode(build: Build, plan: Plan) -> None:
    cluster = crowded(build, six())
    ET.SubElement(
        next(cluster.cib.iter("cluster_property_set")), "nvpair", id="own", name="maintenance-mode", value="1"
    )
    assert plan(cluster)["msg"].startswith("Pacemaker is in maintenance mode")


def test_the_only_node_for_a_failover_keeps_its_room(build: Build, plan: Plan) -> None:
    cluster = build(six(vm_memory=gib(3)) | {"large": {"vm_memory": gib(8)}}, nodes=4, room=24)
    cluster.place(dict.fromkeys(six(), "node2") | {"large": "node1"})
    (memory,) = cluster.cib.iterfind(".//node[@uname='node3']/utilization/nvpair[@name='memory']")
    memory.set("value", "10240")
    constrain(cluster, *(moves.pull(f"own-{node}", "large", node, -1_000_000) for node in ("node2", "node4")))
    found = plan(cluster)
    assert set(targets(found)) == {"node4"}
    carry_out(cluster, found)
    assert fatal_losses(cluster) == set()


def test_missing_room_for_a_failover_is_reported(build: Build, plan: Plan) -> None:
    cluster = build({f"vm{number}": {"vm_memory": gib(3)} for number in (1, 2, 3)}, room=4)
    assert f"If {cluster.at['vm1']} fails, no other node can take vm1." in balance_table(plan(cluster))


@pytest.mark.parametrize(("survive", "used"), [("node", True), ("domain", False)])
def test_the_room_for_a_lost_domain_is_kept(build: Build, plan: Plan, survive: str, used: bool) -> None:
    small = {name: {"vm_memory": gib(2), "vm_nodes": ["node3", "node4"]} for name in "ab"}
    cluster = build(small | {"large": {"vm_memory": gib(8)}}, nodes=4, room=16, racks=ROOMS)
    cluster.survive(survive)
    cluster.place({"a": "node3", "b": "node3", "large": "node1"})
    (memory,) = cluster.cib.iterfind(".//node[@uname='node4']/utilization/nvpair[@name='memory']")
    memory.set("value", "9216")
    constrain(cluster, moves.pull("own", "large", "node3", -1_000_000))
    assert ("node4" in targets(plan(cluster))) == used


def test_vms_that_a_lost_domain_would_strand_are_reported(build: Build, plan: Plan) -> None:
    cluster = build({name: {"vm_apart": ["x"], "vm_affinity_strict": True} for name in "abc"}, nodes=4, racks=ROOMS)
    cluster.survive("domain")
    cluster.place({"a": "node1", "b": "node2", "c": "node3"})
    assert balance_table(plan(cluster))[-2].startswith("If all of east fails, no other node can take ")


def fatal_losses(cluster: Cluster) -> set[str]:
    """The nodes whose loss would stop a VM."""
    nodes = [member["name"] for member in cluster.plan["ha"]["members"]]
    return {node for node in nodes if ("stop", None, None) in cluster.loss(node).values()}


@pytest.mark.parametrize("seed", range(2))
def test_pacemaker_agrees_about_migrations_and_failovers(build: Build, plan: Plan, seed: int) -> None:
    dice = random.Random(seed)
    vms: dict[str, dict[str, Any]] = {f"vm{n}": {"vm_memory": gib(dice.choice([1, 1, 2, 5]))} for n in range(16)}
    for first in (0, 1):
        vms[f"vm{first}"] |= {"vm_apart": ["racks"], "vm_apart_by": "domain"}
        vms[f"vm{first + 2}"] |= {"vm_apart": ["nodes"], "vm_affinity_strict": True}
        vms[f"vm{first + 4}"] |= {"vm_together": ["pair"], "vm_affinity_strict": bool(seed % 2)}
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
