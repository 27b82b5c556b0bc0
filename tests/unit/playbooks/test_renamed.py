"""Old names in playbooks and roles, and playbooks that people have written for an earlier release."""

from __future__ import annotations

from typing import Any

import pytest
import yaml

from tests.unit.programs import ROOT

from .conftest import Play
from .test_campaign import campaign

HOSTS = {"nodes": {"hosts": {"node1": None}}}


@pytest.mark.parametrize(
    ("given", "left"),
    [("leave_vms=", False), ("leave_vms=true", True), ("leave_domains=true", True), ('{"leave_vms": false}', False)],
)
def test_a_playbook_takes_either_name(play: Play, given: str, left: bool) -> None:
    done = play(campaign(), HOSTS, {}, "-e", given)
    assert [call[2]["leave_domains"] for call in done.calls if "leave_domains" in call[2]] == [left]
    assert ("leave_domains is now called leave_vms" in done.text) == ("leave_domains" in given)


def test_names_that_disagree_change_nothing(play: Play) -> None:
    done = play(campaign(), HOSTS, {}, "-e", "leave_domains=true leave_vms=false")
    assert done.status != 0
    assert "leave_vms and its old name leave_domains have different values" in done.words
    assert "cluster_node" not in [call[0] for call in done.calls]


@pytest.mark.parametrize("name", ["network_groups", "network_security_groups", "something_else"])
def test_a_role_takes_either_name(play: Play, name: str) -> None:
    hosts = {"nodes": {"hosts": {"node1": {name: "{{ mine }}", "mine": {"web": {"allow": []}}, "ha_enabled": False}}}}
    done = play("playbooks/steps/preflight.yml", hosts, {})
    assert ("nftables" in done.calls[0][2]["packages"]) == name.startswith("network_")


def test_a_change_of_the_network_leaves_vms_whatever_the_old_name_says(play: Play) -> None:
    [change] = yaml.safe_load((ROOT / "playbooks/steps/network.yml").read_text())
    tasks = [{"cairn.hci.node_info": None}, {"ansible.builtin.import_tasks": str(ROOT / "playbooks/rolling/leave.yml")}]
    playbook = [change | {"hosts": "nodes", "tasks": tasks}]
    done = play(playbook, HOSTS, {"heals_in": 0, "checks": []}, "-e", "speaker=node1 leave_domains=false")
    assert [call[2]["leave_domains"] for call in done.calls if call[0] == "cluster_node"] == [True], done.text


def output(play: Play, task: dict[str, Any], **variables: Any) -> str:
    """Run one task on a node."""
    playbook = [{"hosts": "nodes", "gather_facts": False, "tasks": [task]}]
    return play(playbook, {"nodes": {"hosts": {"node1": variables}}}, {}).words


def test_the_role_network_says_what_it_leaves_undone(play: Play) -> None:
    links: dict[str, Any] = {kind: [] for kind in ("interfaces", "bonds", "vlans", "bridges", "overlays", "absent")}
    plan = {"nodes": {"node1": links | {"in_use": True, "left_out": False}}, "evpn": None}
    role = {"ansible.builtin.import_role": {"name": "cairn.hci.network"}}
    text = output(play, role, cairn_plan=plan, cairn_node={})
    assert "The network of node1 is in use, and has not changed yet." in text
