"""Our elements in a CIB that also has others."""

from __future__ import annotations

import copy
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any
from xml.etree import ElementTree
from xml.etree.ElementTree import Element

import pytest
from ansible_collections.cairn.hci.plugins.filter.ha import cib_elements
from ansible_collections.cairn.hci.plugins.module_utils.base.command import CommandFailed
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cib as pacemaker_cib
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cib_element, cli
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib_cluster import cluster_elements

from .conftest import Build
from .simulator import Cluster

UNIT = Path(__file__).parents[6] / "roles/ha/templates/pacemaker.service.j2"
FOREIGN = """
<configuration>
  <crm_config>
    <cluster_property_set id="x"><nvpair id="x-1" name="batch-limit" value="10"/></cluster_property_set>
  </crm_config>
  <resources><primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"/></resources>
  <constraints><rsc_location id="cli-ban-vip-on-node1" rsc="vip" node="node1" score="-INFINITY"/></constraints>
</configuration>
"""


def find(cib: Element, path: str) -> Element:
    """Return the only element at a path."""
    (found,) = cib.findall(path)
    return found


def text(element: Element) -> str:
    """Return an element as text."""
    return ElementTree.tostring(element, encoding="unicode")


@pytest.fixture
def cluster(build: Build) -> Cluster:
    """Three nodes, and elements that are not ours."""
    made = build()
    for section in ElementTree.fromstring(FOREIGN):
        find(made.cib, f"configuration/{section.tag}").extend(section)
    return made


def test_the_same_again_changes_nothing(cluster: Cluster) -> None:
    cib = cluster.cib
    ours = pacemaker_cib.cluster_ids(cib)
    wanted = cluster_elements(cluster.plan["ha"])
    assert ours == {element.get("id") for section, element in wanted if section != "nodes"}
    assert text(pacemaker_cib.merge(cib, wanted, ours)) == text(cib)


@pytest.mark.parametrize(("more", "changes"), [(3, False), (-16, False), (17, True), (-1024, True)])
def test_the_room_of_a_node_does_not_follow_a_few_mebibytes(cluster: Cluster, more: int, changes: bool) -> None:
    ha = copy.deepcopy(cluster.plan["ha"])
    ha["capacity"]["node1"]["memory"] += more
    assert (text(pacemaker_cib.merge(cluster.cib, cluster_elements(ha), ())) != text(cluster.cib)) == changes


def test_what_an_interrupted_destroy_has_left_is_ours(cluster: Cluster) -> None:
    cib = copy.deepcopy(cluster.cib)
    left = ElementTree.SubElement(find(cib, "configuration/crm_config"), "cluster_property_set", id="cairn-destroy")
    ElementTree.SubElement(left, "nvpair", id="cairn-destroy-1", name="maintenance-mode", value="true")
    ours = pacemaker_cib.cluster_ids(cib)
    wanted = cluster_elements(cluster.plan["ha"])
    assert "cairn-destroy" in ours
    assert text(pacemaker_cib.merge(cib, wanted, ours)) == text(cluster.cib)


def test_a_node_that_may_return_keeps_its_elements(
    cluster: Cluster, run_module: Callable[..., dict[str, Any]], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(cli, "wait_ready", lambda _seconds: None)
    monkeypatch.setattr(cli, "query", lambda: copy.deepcopy(cluster.cib))
    found = run_module("cib", elements=[], purge=True, keep=["node3"], check_mode=True)["elements"]
    ours = pacemaker_cib.cluster_ids(cluster.cib)
    assert {one["name"] for one in found} == {name for name in ours if not name.endswith("-node3")}
    assert {"fence-bmc-node3", "cairn-level.1-node3"} <= ours


def test_another_spelling_changes_nothing(cluster: Cluster) -> None:
    cib = copy.deepcopy(cluster.cib)
    for one in cib.iter():
        if one.tag != "resource_set":
            one[:] = reversed(one)
        pairs = list(one.attrib.items())
        one.attrib.clear()
        one.attrib.update(reversed(pairs))
    before = text(cib)
    wanted = cluster_elements(cluster.plan["ha"])
    assert text(pacemaker_cib.merge(cib, wanted, pacemaker_cib.cluster_ids(cib))) == before


def test_what_is_not_ours_survives(cluster: Cluster) -> None:
    made = pacemaker_cib.merge(cluster.cib, [], pacemaker_cib.cluster_ids(cluster.cib))
    left = {section.tag: [one.get("id") for one in section] for section in find(made, "configuration")}
    assert left.pop("nodes") == ["1", "2", "3"]
    assert left == {
        "crm_config": ["cib-bootstrap-options", "x"],
        "resources": ["vip"],
        "constraints": ["cli-ban-vip-on-node1"],
        "fencing-topology": [],
    }


def test_a_node_keeps_what_others_gave_it(cluster: Cluster) -> None:
    cluster.standby("node2", on=True)
    cluster.plan["ha"]["capacity"]["node2"]["memory"] = 1000
    made = pacemaker_cib.merge(
        cluster.cib, cluster_elements(cluster.plan["ha"]), pacemaker_cib.cluster_ids(cluster.cib)
    )
    node = find(made, "configuration/nodes/node[@uname='node2']")
    values = {one.get("name"): one.get("value") for one in node.iter("nvpair")}
    assert values == {"standby": "on", "cairn-domain": "node2", "memory": "1000", "vcpus": "256"}


def test_a_remote_node(cluster: Cluster) -> None:
    cluster.plan["ha"]["members"][2] |= {"remote": True, "id": None}
    find(cluster.cib, "configuration/nodes").remove(find(cluster.cib, "configuration/nodes/node[@uname='node3']"))
    cluster.cib = pacemaker_cib.merge(
        cluster.cib, cluster_elements(cluster.plan["ha"]), pacemaker_cib.cluster_ids(cluster.cib)
    )
    node = find(cluster.cib, "configuration/nodes/node[@uname='node3']")
    assert (node.get("id"), node.get("type")) == ("node3", "remote")
    connection = find(cluster.cib, "configuration/resources/primitive[@id='node3']")
    assert (connection.get("type"), find(connection, "instance_attributes/nvpair[@name='server']").get("value")) == (
        "remote",
        "10.10.0.3",
    )
    assert "node3" in pacemaker_cib.cluster_ids(cluster.cib)
    names = [element["name"] for element in cib_elements(cluster.plan["ha"])]
    assert len(names) == len(set(names)), "its entry and its resource are two elements"
    assert cluster.valid() == ""


def test_fencing(cluster: Cluster) -> None:
    levels = {
        (one.get("target"), one.get("index")): one.get("devices")
        for one in cluster.cib.iterfind("configuration/fencing-topology/fencing-level")
    }
    assert levels["node1", "1"] == "fence-storage,fence-bmc-node1"
    assert levels["node1", "2"] == "fence-storage,watchdog"
    properties = find(cluster.cib, "configuration/crm_config/cluster_property_set[@id='cairn-properties']")
    values = {one.get("name"): one.get("value") for one in properties}
    assert (values["stonith-enabled"], values["stonith-watchdog-timeout"]) == ("true", "24s")
    away = find(cluster.cib, "configuration/constraints/rsc_location[@rsc='fence-bmc-node1']")
    assert (away.get("node"), away.get("score")) == ("node1", "-INFINITY")


def test_systemd_waits_for_migrations_as_long_as_pacemaker_does(cluster: Cluster) -> None:
    ours = "configuration/crm_config/cluster_property_set[@id='cairn-properties']/nvpair[@name='shutdown-escalation']"
    minutes = int(find(cluster.cib, ours).get("value", "").removesuffix("min"))
    more = re.search(r"TimeoutStopSec={{ cairn_plan.ha.shutdown_minutes \+ (\d+) }}min", UNIT.read_text())
    assert more
    assert int(more[1]) > 0
    assert minutes == cluster.plan["ha"]["shutdown_minutes"] >= 30, "a single migration may take half an hour"


@pytest.mark.parametrize(
    ("changes", "gone"),
    [
        ({"watchdog_timeout": None}, {"stonith-watchdog-timeout"}),
        (
            {"fencing": False},
            {"stonith-watchdog-timeout", "stonith-timeout", "stonith-max-attempts", "concurrent-fencing"},
        ),
    ],
)
def test_properties_without(cluster: Cluster, changes: dict[str, Any], gone: set[str]) -> None:
    names = []
    for ha in (cluster.plan["ha"], cluster.plan["ha"] | changes):
        properties = next(one for section, one in cluster_elements(ha) if section == "crm_config")
        names.append({one.get("name") for one in properties})
    assert names[0] - names[1] == gone


def test_an_invalid_cib_is_refused() -> None:
    with pytest.raises(ResourceError, match="has no configuration"):
        pacemaker_cib.merge(Element("cib"), [], [])


@pytest.mark.parametrize("joins", [True, False])
def test_a_new_node_has_no_entry_before_it_joins(ha_cluster: Any, monkeypatch: pytest.MonkeyPatch, joins: bool) -> None:
    """Pacemaker would fence it, and a node that joins meanwhile would have two entries."""
    entry = '<node id="4" type="member" uname="node4"><utilization id="u4"/></node>'
    elements = cib_element.CibElements({"timeout": 1, "purge": False})
    item = {"name": "nodes/node4", "section": "nodes", "xml": entry, "state": "present"}
    asked, pacemaker = 0, ha_cluster.pacemaker

    def query() -> Element:
        nonlocal asked
        asked += 1
        if joins and asked == 3:
            pacemaker.cib.find("configuration/nodes").append(Element("node", id="4", uname="node4"))
        return copy.deepcopy(pacemaker.cib)

    monkeypatch.setattr(cli, "query", query)
    if joins:
        elements.apply_all([(None, item, [])])
    else:
        with pytest.raises(ResourceError, match="node4 has not joined the cluster"):
            elements.apply_all([(None, item, [])])
    found = pacemaker.cib.findall("configuration/nodes/node[@uname='node4']")
    assert [len(node) for node in found] == ([1] if joins else [])


def test_a_change_begins_again_if_somebody_has_come_in_between(ha_cluster: Any, monkeypatch: Any) -> None:
    def patch(_before: Element, _after: Element) -> None:
        ha_cluster.standby("node1")
        monkeypatch.setattr(cli, "patch", ha_cluster.pacemaker.patch)
        raise CommandFailed(("cibadmin",), "Update does not conform to the configured schema")

    monkeypatch.setattr(cli, "patch", patch)
    cli.amend(lambda cib: pacemaker_cib.merge(cib, [("resources", Element("primitive", id="vip"))], ()))
    assert {"vip", "nodes-1-standby"} <= {one.get("id") for one in cli.query().iter()}
