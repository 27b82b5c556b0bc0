"""The output of Pacemaker's tools."""

from __future__ import annotations

from xml.etree import ElementTree as ET

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cli

SHOWN = ET.fromstring("""
<pacemaker-result api-version="2.38" request="crm_mon --output-as=xml">
  <nodes>
    <node name="node1" id="1" online="true" standby="false" unclean="false" resources_running="1" type="member"/>
    <node name="node2" id="2" online="false" standby="false" unclean="true" resources_running="0" type="member"/>
  </nodes>
  <resources>
    <resource id="fence-storage" role="Started" active="true" blocked="false">
      <node name="node1" id="1" cached="true"/>
    </resource>
    <resource id="vm-web1" resource_agent="ocf:cairn:vm" role="Started" active="true" blocked="false">
      <node name="node1" id="1" cached="true"/>
    </resource>
    <resource id="vm-web2" role="Stopped" active="false" blocked="false" pending="Starting"/>
    <resource id="vm-db1" role="Stopped" active="false" blocked="false"/>
  </resources>
  <failures>
    <failure op_key="vm-db1_start_0" node="node1" exitstatus="Error occurred" exitreason="no such image" task="start"/>
    <failure op_key="vm-a_b_monitor_10000" node="node1" exitstatus="Not running" exitreason="" task="monitor"/>
  </failures>
  <fence_history>
    <fence_event action="reboot" target="node2" status="pending"/>
    <fence_event action="reboot" target="node2" status="failed" completed="2026-12-28 01:40:00Z"/>
    <fence_event action="on" target="node1" status="success" completed="2026-12-28 01:35:00Z"/>
    <fence_event action="reboot" target="node1" status="success" completed="2026-12-28 01:34:10.695051Z"/>
    <fence_event action="off" target="node1" status="success" completed="2026-12-27 09:00:00Z"/>
  </fence_history>
</pacemaker-result>""")


def test_only_the_latest_fencing_that_worked_counts() -> None:
    assert cli.last_fenced(SHOWN) == {"node1": "2026-12-28 01:34:10Z"}


def test_nodes_resources_and_failures() -> None:
    assert cli.nodes(SHOWN)["node2"] == {"online": False, "standby": False, "unclean": True}
    assert cli.resources(SHOWN)["vm-web1"] == {
        "agent": "ocf:cairn:vm",
        "role": "Started",
        "target_role": "Started",
        "nodes": ["node1"],
        "blocked": False,
        "failed": False,
        "pending": None,
    }
    assert cli.latest_failures(SHOWN) == {
        "vm-db1": "start on node1: no such image",
        "vm-a_b": "monitor on node1: Not running",
    }


@pytest.mark.parametrize(
    ("attributes", "ready"),
    [
        ({"have-quorum": "1", "dc-uuid": "2"}, True),
        ({"have-quorum": "0", "dc-uuid": "2"}, False),
        ({"have-quorum": "1"}, False),
    ],
)
def test_a_cluster_is_ready_with_a_quorum_and_a_coordinator(attributes: dict[str, str], ready: bool) -> None:
    assert cli.is_ready(ET.Element("cib", attributes)) is ready
