"""remove_node.yml and replace_node.yml as Ansible runs them, up to the roles."""

from __future__ import annotations

from typing import Any

import pytest

from .conftest import Play

pytestmark = pytest.mark.slow

NODES: dict[str, Any] = {"nodes": {"hosts": {f"node{n}": {} for n in (1, 2, 3)}}}
PLANNED = {"valid": True, "plan": {"ceph": {"seed": "node3"}, "ha": None, "ha_vms": []}}


def test_all_refusals_of_a_removal_come_at_once(play: Play) -> None:
    world = PLANNED | {"silent": ["node1"], "osds": {"1": {"id": 1, "host": "node1", "up": False}}, "last_copy": True}
    done = play("playbooks/remove_node.yml", NODES, world, "-e", "node=node1")
    assert "add -e powered_off=true. It has the last copy." in done.words
    assert {(call[1], *call[3:]) for call in done.calls if call[0] == "ceph_osd_map"} == {("node3", "check")}


def test_only_the_given_node_is_erased_whatever_groups_the_inventory_has(play: Play) -> None:
    """The run ends at the first task of the erasure that the fake lacks."""
    groups = {name: {"hosts": {"node1": None}} for name in ("departing", "staying_speaker", "speakers")}
    done = play("playbooks/remove_node.yml", NODES | groups, PLANNED, "-e", "node=node2", "--check")
    assert [call[:2] for call in done.calls[-2:]] == [["tls_certificate", "node3"], ["node_info", "node2"]], done.text


def test_only_osds_that_have_gone_with_the_old_server_are_removed(play: Play) -> None:
    """osd.1 is on a disk that the new server has, osd.3 runs on another node."""
    osd = {"host": "node2", "up": False, "destroyed": False}
    osds: dict[str, Any] = {str(ident): osd | {"id": ident, "uuid": f"new-{ident}"} for ident in (1, 2)}
    osds["3"] = osd | {"id": 3, "uuid": "new-3", "host": "node3", "up": True}
    world = {"osds": osds, "daemons": {"node2": {"1": {}}}, "valid": True}
    done = play("playbooks/replace_node.yml", NODES, world, "-e", "node=node2")
    changes = [call[2]["osds"] for call in done.calls if call[0] == "ceph_osd_map"]
    assert changes == [[{"id": 2, "state": "destroyed"}], [{"id": 2, "state": "absent"}]], done.text


def test_no_osd_is_removed_while_the_inventory_has_a_mistake(play: Play) -> None:
    osd = {"id": 2, "uuid": "old", "host": "node2", "up": False, "destroyed": False}
    done = play("playbooks/replace_node.yml", NODES, {"osds": {"2": osd}, "valid": False}, "-e", "node=node2")
    assert {call[0] for call in done.calls} == {"node_info", "preflight"}, done.text


def test_every_bmc_but_that_of_the_removed_node_is_tested(play: Play) -> None:
    """Without the test, the plan would guess its cipher suite, and fencing could fail."""
    hosts = {f"node{n}": {"ha_bmc": {"address": f"192.0.2.{n}", "user": "admin", "password": "x"}} for n in (1, 2, 3)}
    done = play("playbooks/remove_node.yml", {"nodes": {"hosts": hosts}}, {}, "-e", "node=node2")
    tests = {(host, options["bmc"]["name"]) for _name, host, options, *_more in done.calls if "bmc" in options}
    assert tests == {("node1", "node3"), ("node3", "node1")}, done.text


def test_no_server_of_a_lost_room_may_change_its_address(play: Play) -> None:
    done = play("playbooks/replace_node.yml", NODES, {}, "-e", "node=node2,node3")
    assert [call[2]["moving"] for call in done.calls if call[0] == "preflight"] == [[]], done.text
