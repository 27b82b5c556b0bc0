"""Variables that have two names, and roles in the playbooks of users."""

from __future__ import annotations

from typing import Any

import pytest
import yaml

from tests.unit.programs import ROOT

from .conftest import Play
from .test_campaign import campaign

HOSTS = {"nodes": {"hosts": {"node1": None}}}


@pytest.mark.parametrize(("given", "left"), [("leave_vms=", False), ("leave_vms=true", True)])
def test_leave_vms_reaches_the_module_as_leave_domains(play: Play, given: str, left: bool) -> None:
    done = play(campaign(), HOSTS, {}, "-e", given)
    assert [call[2]["leave_domains"] for call in done.calls if "leave_domains" in call[2]] == [left]


def test_a_change_of_the_network_leaves_vms_whatever_leave_vms_says(play: Play) -> None:
    [change] = yaml.safe_load((ROOT / "playbooks/steps/network.yml").read_text())
    tasks = [{"cairn.hci.node_info": None}, {"ansible.builtin.import_tasks": str(ROOT / "playbooks/rolling/leave.yml")}]
    playbook = [change | {"hosts": "nodes", "tasks": tasks}]
    done = play(playbook, HOSTS, {"heals_in": 0, "checks": []}, "-e", "speaker=node1 leave_vms=false")
    assert [call[2]["leave_domains"] for call in done.calls if call[0] == "cluster_node"] == [True], done.text


def output(play: Play, task: dict[str, Any], **variables: Any) -> str:
    """Run one task on a node."""
    playbook = [{"hosts": "nodes", "gather_facts": False, "tasks": [task]}]
    return play(playbook, {"nodes": {"hosts": {"node1": variables}}}, {}).words


def test_the_role_network_says_what_it_leaves_undone(play: Play) -> None:
    links: dict[str, Any] = {kind: [] for kind in ("interfaces", "bonds", "vlans", "bridges", "overlays", "absent")}
    plan = {"nodes": {"node1": links | {"in_use": True, "left_out": False}}, "evpn": None}
    plan |= {"speaker": "node1", "firewall": {"nodes": []}, "protection": {"reserved": {}}}
    node = {"rules": {"firewall": "loaded"}, "services": {"cairn-protection.service": {"ready": True}}}
    role = {"ansible.builtin.import_role": {"name": "cairn.hci.network"}}
    text = output(play, role, cairn_plan=plan, cairn_node=node)
    assert "The network of node1 is in use, and has not changed yet." in text
