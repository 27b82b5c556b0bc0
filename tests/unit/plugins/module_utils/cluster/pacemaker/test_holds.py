"""What Pacemaker's own scheduler makes of requests, holds and overrides."""

from __future__ import annotations

import copy
import time
from types import SimpleNamespace
from xml.etree import ElementTree as ET

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cib_migrations, cli, drain, moves
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib import ALWAYS, merge
from ansible_collections.cairn.hci.plugins.module_utils.verbs.migrate import holds, service

from .simulator import simulated, tool

MIGRATES = {"web1": ("migrate", "node1", "node2")}


@pytest.fixture(scope="module")
def built(tmp_path_factory):
    cluster = simulated(tmp_path_factory.mktemp("holds"), {"web1": {"vm_prefer": ["node2"]}, "db1": {}})
    cluster.place({"web1": "node1", "db1": "node3"})
    return cluster


@pytest.fixture
def cluster(built):
    """web1 runs on node1, and db1 on node3."""
    return copy.deepcopy(built)


@pytest.fixture
def held(cluster):
    """node1 is in standby, and the agent has declined the move of web1 to node2."""
    moves.set_attribute(cluster.cib, "node1", "standby", "on")
    history = cluster.state("node1").find("lrm/lrm_resources/lrm_resource[@id='vm-web1']")
    key = "1:1:0:7a0035c6-aefc-46ce-973b-b54d4d7289c7"
    declined = {"id": "vm-web1_migrate_to_0", "operation_key": "vm-web1_migrate_to_0", "operation": "migrate_to"}
    declined |= {"call-id": "99", "rc-code": "1", "transition-key": key, "transition-magic": f"0:1;{key}"}
    declined |= {"migrate_source": "node1", "migrate_target": "node2", "last-rc-change": f"{time.time() - 5:.0f}"}
    ET.SubElement(history, "lrm_rsc_op", history[0].attrib | declined)
    return cluster


def actions(cluster, *events):
    """The operations on VMs that Pacemaker would run, and the nodes that it would let go."""
    answer = cluster.ask("--simulate", *events)
    found = [(one.get("resource"), one.get("op"), one.get("node")) for one in answer.iterfind("transition/rsc_action")]
    done = [(name[3:], op, node) for name, op, node in found if name.startswith("vm-") and op != "monitor"]
    return done + [
        ("", "shutdown", one.get("node")) for one in answer.iter("cluster_action") if "shutdown" in one.get("task")
    ]


def shut_down(cluster, node):
    attributes = cluster.state(node).find("transient_attributes/instance_attributes")
    ET.SubElement(attributes, "nvpair", id="shutdown", name="shutdown", value="1790000000")


def connect(cluster, monkeypatch):
    """Let Pacemaker's tools work on the cluster's file."""
    ET.ElementTree(cluster.cib).write(cluster.file)
    ask = cli.ask_pacemaker
    monkeypatch.setenv("CIB_file", str(cluster.file))
    monkeypatch.setattr(cli, "ask_pacemaker", lambda name, *words, **options: ask(tool(name), *words, **options))


def tidy(cluster, node, monkeypatch):
    """Let the service of a node clean its history."""
    connect(cluster, monkeypatch)
    assert service.has_work(node)
    assert holds.forget_migrations(SimpleNamespace(cib=cluster.cib, idle=True), node)
    cluster.cib = ET.parse(cluster.file).getroot()
    assert not service.has_work(node)


def test_a_request_moves_nothing_until_it_is_binding(cluster):
    cluster.cib = cib_migrations.requested(cluster.cib, {"web1": "node2"})
    assert cluster.decide() == {}
    cluster.cib = cib_migrations.requested(cluster.cib, {"web1": "node2"}, ALWAYS)
    assert cluster.decide() == MIGRATES


@pytest.mark.parametrize(
    ("change", "concerned"),
    [
        (lambda cib: cib_migrations.requested(cib, {"web1": "node2"}), ["node1", "node2"]),
        (lambda cib: cib_migrations.overridden(cib, ["db1"], cib_migrations.SEARCH, "node3"), ["node3"]),
    ],
)
def test_a_remote_node_leaves_the_migrations_of_others_to_the_members(cluster, change, concerned, monkeypatch):
    cluster.cib, nodes = change(cluster.cib), ["node1", "node2", "node3"]
    connect(cluster, monkeypatch)
    assert [node for node in nodes if service.has_work(node, anywhere=False)] == concerned
    assert all(map(service.has_work, nodes))


def test_a_vm_whose_source_is_lost_starts_on_its_target(cluster):
    cluster.cib = cib_migrations.requested(cluster.cib, {"web1": "node3"})
    assert cluster.loss("node1")["web1"][2] == "node3"


def test_a_vm_can_be_removed_while_it_migrates_or_its_node_is_drained(cluster):
    made = drain.drained(cluster.cib, {"node3"}, {"db1": {"role": "Started", "nodes": ["node3"]}})
    made = cib_migrations.requested(made, {"db1": "node2"}, owner="vms.1")
    cluster.cib = merge(made, [], ["vm-db1"])
    cluster.place({})
    assert cluster.valid() == ""
    cluster.cib = drain.drained(cluster.cib, {"node3"}, {"db1": {"role": "Started", "nodes": ["node3"]}})
    cluster.cib = cib_migrations.requested(cluster.cib, {"db1": "node2"}, owner="vms.1")
    assert cluster.valid() == ""


def test_a_drain_leaves_nothing_to_pacemaker(cluster):
    running = {"web1": {"role": "Started", "nodes": ["node1"]}}
    standby = drain.drained(cluster.cib, {"node1"}, running)
    cluster.cib = drain.by_requests(cluster.cib, standby, {"node1"}, {"web1": "node2"}, "nodes.1")
    assert (cluster.valid(), cib_migrations.owners(cluster.cib)) == ("", {"web1": "nodes.1"})
    assert (cluster.decide(), drain.availability(cluster.cib, "node1")) == ({}, "drained")
    cluster.cib = cib_migrations.binding_for_simulation(cluster.cib)
    assert cluster.decide() == MIGRATES


def test_a_held_vm_is_left_alone_and_shown_where_it_runs(held, show):
    assert actions(held) == []
    shown = show(held)
    assert (cli.held_vms(shown), cli.latest_failures(shown)) == ({"web1": "node1"}, {})
    assert moves.running_on(cli.resources(shown)["vm-web1"]) == "node1"
    assert cib_migrations.hold_targets(held.cib, "node1") == {"web1": "node2"}


def test_a_held_vm_counts_on_a_target_that_it_has_been_on_before(held, monkeypatch):
    history = held.state("node2").find("lrm/lrm_resources/lrm_resource[@id='vm-web1']")
    key = "1:1:0:7a0035c6-aefc-46ce-973b-b54d4d7289c7"
    history[0].attrib |= {"rc-code": "0", "transition-key": key, "transition-magic": f"0:0;{key}"}
    history[0].attrib |= {"operation": "stop", "call-id": "51", "last-rc-change": f"{time.time() - 60:.0f}"}
    arrival = {"id": "vm-web1_migrate_from_0", "operation": "migrate_from", "migrate_source": "node1"}
    arrival |= {"migrate_target": "node2", "call-id": "50", "last-rc-change": f"{time.time() - 90:.0f}"}
    ET.SubElement(history, "lrm_rsc_op", history[0].attrib | arrival)
    tidy(held, "node2", monkeypatch)
    assert held.ask("--run", "--show-utilization").find(".//utilization[@resource='vm-web1']").get("node") == "node2"


def test_a_vm_that_has_once_migrated_is_not_restarted_after_its_hold(cluster, monkeypatch):
    """Since the hold was released, node1 only has a probe that found the VM."""
    moves.set_attribute(cluster.cib, "node1", "standby", "on")
    path, key = "lrm/lrm_resources/lrm_resource[@id='vm-web1']", "1:1:{}:7a0035c6-aefc-46ce-973b-b54d4d7289c7"
    here, there = cluster.state("node1").find(path), cluster.state("node2").find(path)
    for history, operation, expected, age in ((here, "monitor", 7, 1), (there, "stop", 0, 60)):
        del history[1:]
        history[0].attrib |= {"operation": operation, "operation_key": f"vm-web1_{operation}_0", "call-id": "51"}
        history[0].attrib |= {"transition-key": key.format(expected), "transition-magic": f"0:0;{key.format(expected)}"}
        history[0].attrib |= {"rc-code": "0", "last-rc-change": f"{time.time() - age:.0f}"}
    departure = {"id": "vm-web1_migrate_to_0", "operation": "migrate_to", "call-id": "50"}
    ET.SubElement(there, "lrm_rsc_op", there[0].attrib | departure, migrate_source="node2", migrate_target="node1")
    assert ("web1", "start", "node2") in actions(cluster)
    tidy(cluster, "node2", monkeypatch)
    assert cluster.decide() == MIGRATES


@pytest.mark.parametrize(("last", "call", "second"), [("start", 6, 20), ("stop", 4, 5), ("stop", 6, 10)])
def test_an_arrival_stays_in_the_history_while_pacemaker_needs_it(last, call, second):
    cib = ET.fromstring(
        f"""<cib><status><node_state uname="node2"><lrm><lrm_resources><lrm_resource>
        <lrm_rsc_op operation="migrate_from" rc-code="0" call-id="5" last-rc-change="10"/>
        <lrm_rsc_op operation="{last}" rc-code="0" call-id="{call}" last-rc-change="{second}"/>
        </lrm_resource></lrm_resources></lrm></node_state></status></cib>"""
    )
    assert cib_migrations.old_migrations(cib, "node2") == []


def test_a_held_vm_outlives_its_target(held):
    held.forget("node2")
    assert actions(held, "--node-fail=node2") == []
    held.lose("node2")
    assert actions(held) == []


def test_a_hold_delays_no_failover(held):
    held.forget("node3")
    assert actions(held, "--node-fail=node3") == [("db1", "start", "node2")]


def test_a_held_vm_is_failed_over_after_its_copy_is_ended(held):
    held.forget("node1")
    assert actions(held, "--node-fail=node1") == [("web1", "stop", "node2"), ("web1", "start", "node2")]


@pytest.mark.parametrize(
    ("meta", "expected"),
    [
        (None, []),
        (cib_migrations.FOLLOW, [("migrate_to", "node1"), ("migrate_from", "node2"), ("stop", "node1")]),
        (cib_migrations.RESTART, [("stop", "node1"), ("start", "node2")]),
    ],
)
def test_a_node_shuts_down_only_when_its_hold_is_overridden(held, meta, expected):
    shut_down(held, "node1")
    held.cib = cib_migrations.overridden(held.cib, ["web1"], meta, "node1")
    assert held.valid() == "" or meta is None
    leaves = [("", "shutdown", "node1")] if meta else []
    assert actions(held) == [("web1", *one) for one in expected] + leaves


def test_a_vm_that_is_searched_for_is_not_stopped_for_being_on_two_nodes(cluster):
    cluster.cib = cib_migrations.overridden(cluster.cib, ["web1"], cib_migrations.SEARCH, "node1")
    assert actions(cluster, "--op-inject=vm-web1_monitor_0@node2=0") == []
    assert cib_migrations.overrides(cib_migrations.overridden(cluster.cib, ["web1"])) == {}


def test_a_drained_node_asks_its_vms_back_and_again_after_a_failure(cluster, show, run_module, monkeypatch):
    cluster.cib = drain.drained(cluster.cib, {"node2"}, {"db1": {"role": "Started", "nodes": ["node2"]}})
    monkeypatch.setattr(cli, "patch", lambda _before, after: (setattr(cluster, "cib", after), show(cluster)))
    for changed in (True, False):
        show(cluster)
        assert run_module("cluster_node", name="node2", availability="returning")["changed"] is changed
        assert (cib_migrations.requests(cluster.cib), cluster.decide()) == ({"db1": "node2"}, {})
    cluster.cib = cib_migrations.withdrawn(cluster.cib, ["db1"])
    show(cluster)
    assert run_module("cluster_node", name="node2", availability="returning")["changed"]


def test_the_strict_partner_of_a_held_vm_follows_it(held):
    """Pacemaker only counts a held VM on a target where it has probed it; otherwise, it would stop the partner."""
    together = {"id": "together", "rsc": "vm-db1", "with-rsc": "vm-web1", "score": ALWAYS}
    ET.SubElement(held.cib.find("configuration/constraints"), "rsc_colocation", together)
    assert held.decide() == {"db1": ("migrate", "node3", "node2")}
