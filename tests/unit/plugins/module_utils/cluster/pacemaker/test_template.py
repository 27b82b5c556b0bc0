"""VMs have a copy of the template, where those of earlier releases refer to it. Pacemaker must treat both alike."""

from __future__ import annotations

import copy
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import moves
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib import merge
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib_cluster import cluster_elements
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib_vms import fill_in, vm_elements

from .simulator import Cluster, simulated


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    """Two VMs on node1; one has its own timeout for a stop."""
    made = simulated(tmp_path, {"web1": {}, "db1": {"vm_shutdown_timeout": 900}})
    made.place({"web1": "node1", "db1": "node1"})
    return made


def update(cluster: Cluster) -> None:
    """Write the VMs' resources, as the module vm does."""
    cluster.cib = merge(cluster.cib, fill_in(cluster.cib, vm_elements(cluster.plan["ha_vms"])), ())


def operations(cluster: Cluster, *events: str) -> list[tuple[str | None, str | None, dict[str, str]]]:
    """Return each operation that Pacemaker would run, with its node and all that the agent is told."""
    graph = cluster.file.with_name("graph")
    cluster.ask("--run", f"--save-graph={graph}", *events)
    found = ET.parse(graph).getroot().iterfind("synapse/action_set/rsc_op")
    return [(one.get("operation_key"), one.get("on_node"), one.findall("attributes")[0].attrib) for one in found]


@pytest.mark.parametrize("event", ["loss", "standby", "crash"])
def test_a_copy_means_the_same_as_a_reference(cluster: Cluster, event: str) -> None:
    events = {"loss": ["--node-fail=node1"], "crash": ["--op-inject=vm-db1_monitor_10000@node1=7"]}.get(event, [])
    if event == "standby":
        moves.set_attribute(cluster.cib, "node1", "standby", "on")
    older = copy.deepcopy(cluster)
    older.cib = merge(older.cib, vm_elements(older.plan["ha_vms"]), ())
    assert cluster.cib.find(".//primitive[@template]") is None
    assert "db1" in cluster.decide(*events)
    assert operations(cluster, *events) == operations(older, *events)


def test_the_upgrade_runs_no_operation(cluster: Cluster) -> None:
    cluster.cib = merge(cluster.cib, vm_elements(cluster.plan["ha_vms"]), ())
    ops = cluster.cib.findall("configuration/resources/template/operations")[0]
    ops[:] = [one for one in ops if not one.get("record-pending")]
    cluster.then()
    cluster.cib = merge(cluster.cib, cluster_elements(cluster.plan["ha"]), ())
    assert operations(cluster) == []
    update(cluster)
    assert operations(cluster) == []


def test_a_change_of_the_template_reaches_the_vms(cluster: Cluster) -> None:
    cluster.cib = merge(cluster.cib, cluster_elements(cluster.plan["ha"] | {"start_timeout": 300}), ())
    update(cluster)
    starts = [told for key, _node, told in operations(cluster, "--node-fail=node1") if key == "vm-db1_start_0"]
    assert [told["CRM_meta_timeout"] for told in starts] == ["300000"]


def test_a_constraint_on_the_template_still_applies_to_all_vms(cluster: Cluster) -> None:
    ban = ET.Element("rsc_location", id="own", rsc="cairn-vm", node="node2", score="-INFINITY")
    cluster.cib = merge(cluster.cib, [("constraints", ban)], ())
    update(cluster)
    assert {to for _action, _from, to in cluster.loss("node1").values()} == {"node3"}


def test_a_probe_changes_the_cib_only_once(cluster: Cluster) -> None:
    cluster.state("node2").findall("lrm/lrm_resources")[0].clear()
    (told,) = (told for key, _node, told in operations(cluster) if key == "vm-db1_monitor_0")
    assert (told["CRM_meta_record_pending"], told["CRM_meta_timeout"]) == ("false", "60000")
