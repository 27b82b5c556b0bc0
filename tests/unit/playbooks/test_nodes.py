"""remove_node.yml and replace_node.yml as Ansible runs them, up to the roles."""

from __future__ import annotations

from typing import Any

import pytest

from .conftest import Play

NODES: dict[str, Any] = {"nodes": {"hosts": {f"node{n}": {} for n in (1, 2, 3)}}}


@pytest.mark.parametrize("node", ["", "node9", "node1,node2"])
def test_what_can_not_be_removed(play: Play, node: str) -> None:
    done = play("playbooks/remove_node.yml", NODES, {}, "-e", f"node={node}")
    assert done.status != 0
    assert "one at a time, such as -e node=node4. This cluster has node1, node2, node3;" in done.words
    assert {call[0] for call in done.calls} == {"node_info"}


def test_only_osds_that_have_gone_with_the_old_server_are_removed(play: Play) -> None:
    """osd.1 is on a disk that the new server has, osd.3 runs on another node."""
    osd = {"host": "node2", "up": False, "destroyed": False}
    osds: dict[str, Any] = {str(ident): osd | {"id": ident, "uuid": f"new-{ident}"} for ident in (1, 2)}
    osds["3"] = osd | {"id": 3, "uuid": "new-3", "host": "node3", "up": True}
    world = {"osds": osds, "daemons": {"node2": {"1": {}}}, "valid": True}
    done = play("playbooks/replace_node.yml", NODES, world, "-e", "node=node2")
    changes = [call[2]["osds"] for call in done.calls if call[0] == "ceph_osd_map"]
    assert changes == [[{"id": 2, "state": "destroyed"}], [{"id": 2, "state": "absent"}]], done.text


def test_the_servers_of_a_lost_room_are_replaced_together(play: Play) -> None:
    """osd.4 is on a disk that was saved."""
    hosts = {1: "node1", 2: "node2", 3: "node3", 4: "node3"}
    osds = {str(n): {"id": n, "uuid": f"new-{n}", "host": host, "up": False} for n, host in hosts.items()}
    world = {"osds": osds, "daemons": {"node3": {"4": {}}}, "valid": True}
    done = play("playbooks/replace_node.yml", NODES, world, "-e", "node=node2,node3")
    assert [osd["id"] for osd in done.osds.values() if osd.get("destroyed")] == [2, 3], done.text
    assert not any(call[2]["moving"] for call in done.calls if call[0] == "preflight")


def test_no_osd_is_removed_while_the_inventory_has_a_mistake(play: Play) -> None:
    osd = {"id": 2, "uuid": "old", "host": "node2", "up": False, "destroyed": False}
    done = play("playbooks/replace_node.yml", NODES, {"osds": {"2": osd}, "valid": False}, "-e", "node=node2")
    assert {call[0] for call in done.calls} == {"node_info", "preflight"}, done.text


@pytest.mark.parametrize("node", ["node2", "node1,node2"])
def test_another_node_at_the_address_of_the_new_server_is_left_alone(play: Play, node: str) -> None:
    osd = {"id": 2, "uuid": "old", "host": "node2", "up": False, "destroyed": False}
    world = {"osds": {"2": osd}, "names": {"node2": "node3"}}
    done = play("playbooks/replace_node.yml", NODES, world, "-e", f"node={node}")
    assert done.status != 0
    assert "as soon as its new server answers at its address" in done.words
    assert {call[0] for call in done.calls} == {"node_info"}


def test_every_bmc_but_that_of_the_removed_node_is_tested(play: Play) -> None:
    """Without the test, the plan would guess its cipher suite, and fencing could fail."""
    hosts = {f"node{n}": {"ha_bmc": {"address": f"192.0.2.{n}", "user": "admin", "password": "x"}} for n in (1, 2, 3)}
    done = play("playbooks/remove_node.yml", {"nodes": {"hosts": hosts}}, {}, "-e", "node=node2")
    tests = {(host, options["bmc"]["name"]) for _name, host, options, *_more in done.calls if "bmc" in options}
    assert tests == {("node1", "node3"), ("node3", "node1")}, done.text


@pytest.mark.parametrize(("verb", "group"), [("remove", "departing"), ("replace", "replaced")])
def test_a_group_of_the_inventory_adds_no_node(play: Play, verb: str, group: str) -> None:
    done = play(f"playbooks/{verb}_node.yml", NODES | {group: {"hosts": {"node3": {}}}}, {}, "-e", "node=node2")
    assert f"the group {group} has other hosts" in done.words
    assert {call[0] for call in done.calls} == {"node_info"}
