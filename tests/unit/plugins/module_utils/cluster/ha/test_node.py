"""Draining nodes: what blocks a drain, and what it changes."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Any
from xml.etree import ElementTree as ET

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import drain
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cli

from .conftest import amend

Run = Callable[..., dict[str, Any]]
REMEDY = "shut it down first, or let it go down with the node."
ONE_LEFT = "so only 1 of 3 nodes would be left, and 2 are needed."
OLDER = (
    "when site.yml last ran, it used CPU features that node3 can't provide; if it has restarted since, run site.yml "
    "again, or else shut it down first"
)


def test_a_drain_remembers_the_vms_and_ends_in_standby(three: Any, run_module: Run) -> None:
    result = run_module("cluster_node", name="node2", availability="drained")
    assert result["changed"]
    assert result["nodes"][0]["returning_vms"] == ["db1", "web2"]
    assert (three.requests, three.nodes["node2"].standby) == ({"db1": "node3", "web2": "node1"}, False)
    three.run()
    assert (three.on("node2"), three.nodes["node2"].standby, three.starts) == (set(), True, [])


def test_a_drain_knows_the_cpu_of_a_vm_that_started_after_site_yml(three: Any, run_module: Run) -> None:
    three.older = {"node3"}
    message = run_module("cluster_node", name="node2", availability="drained")["msg"]
    assert (message, three.requests) == ("db1 can't go from node2 to node3.", {})


def test_a_drained_node_is_left_alone(three: Any, run_module: Run) -> None:
    run_module("cluster_node", name="node2", availability="drained")
    assert not run_module("cluster_node", name="node2", availability="drained")["changed"]
    three.run()
    assert not run_module("cluster_node", name="node2", availability="drained")["changed"]


def test_check_mode_predicts_and_changes_nothing(three: Any, run_module: Run) -> None:
    result = run_module("cluster_node", name="node2", availability="drained", check_mode=True)
    assert (result["changed"], three.requests) == (True, {})
    assert result["diff"]["after"] == {"node2": {"availability": "drained"}}


def test_a_node_gets_its_vms_back_then_forgets_them(three: Any, run_module: Run) -> None:
    run_module("cluster_node", name="node2", availability="drained")
    three.run()
    returning = run_module("cluster_node", name="node2", availability="returning")["nodes"][0]
    assert (returning["availability"], returning["standby"]) == ("returning", False)
    three.run()
    assert (three.on("node2"), three.starts) == ({"db1", "web2"}, [])
    active = run_module("cluster_node", name="node2", availability="active")["nodes"][0]
    assert (active["availability"], active["returning_vms"]) == ("active", [])
    assert not run_module("cluster_node", name="node2", availability="returning")["changed"]


def test_attributes_are_set_and_taken_away(three: Any, run_module: Run) -> None:
    assert run_module("cluster_node", name="node1", attributes={"cairn-reboot": "b1"})["changed"]
    assert not run_module("cluster_node", name="node1", attributes={"cairn-reboot": "b1"})["changed"]
    info = run_module("cluster_node_info", name=["node1"])["nodes"]
    assert info[0]["attributes"] == {"cairn-reboot": "b1"}
    assert run_module("cluster_node", name="node1", attributes={"cairn-reboot": ""})["nodes"][0]["attributes"] == {}


def test_a_guest_of_another_drained_node_is_not_remembered(three: Any, run_module: Run) -> None:
    amend(three, "web2", home="node3")
    assert run_module("cluster_node", name="node2", availability="drained")["nodes"][0]["returning_vms"] == ["db1"]


def test_all_obstacles_are_reported_at_once(three: Any, run_module: Run) -> None:
    three.domains = {"storage2": ["0000:03:00.0"], "appliance": []}
    amend(three, "db1", nodes=("node2",))
    assert run_module("cluster_node", name="node2", availability="drained")["msg"].splitlines() == [
        "db1 can't leave node2: only node2 may run it (because of vm_nodes, its networks or its pools).",
        f"appliance can't leave node2: it has vm_node or vm_ha: false; {REMEDY}",
        f"storage2 can't leave node2: it uses the node's device 0000:03:00.0; {REMEDY}",
    ]
    assert three.requests == {}


def test_domains_may_go_down_with_the_node(three: Any, run_module: Run) -> None:
    three.domains = {"appliance": []}
    assert run_module("cluster_node", name="node3", availability="drained", leave_domains=True)["changed"]


def test_only_a_node_that_is_off_is_forgotten(three: Any, run_module: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    commands: list[tuple[str, ...]] = []

    def forget(*words: str) -> str:
        commands.append(words)
        three.pacemaker.nodes.remove(three.nodes[words[-1]])
        return ""

    monkeypatch.setattr(cli, "ask_pacemaker", forget)
    run_module("cluster_node", name="node2", availability="drained")
    message = run_module("cluster_node", name="node2", state="absent")["msg"]
    assert message == "node2 is online in Pacemaker; stop Pacemaker and Corosync on it first."
    three.run()
    three.lose("node2")
    assert run_module("cluster_node", name="node2", state="absent", check_mode=True)["changed"]
    assert run_module("cluster_node", name="node2", state="absent")["changed"]
    assert not run_module("cluster_node", name="node2", state="absent")["changed"]
    assert commands == [("crm_node", "--force", "--remove", "node2")]
    assert "node2" not in {*three.table.nodes, *(vm.home for vm in three.table.vms.values())}


def test_an_unknown_node(three: Any, run_module: Run) -> None:
    message = run_module("cluster_node", name="node9", availability="drained")["msg"]
    assert message == "node9 is not a node of this cluster, which has node1, node2, node3."


@pytest.mark.parametrize(
    ("state", "leaving", "sentences"),
    [
        ({}, set(), []),
        ({"node1": {"online": False}}, set(), ["node1 is offline; there is nothing to drain."]),
        (
            {"node2": {"standby": True}, "node3": {"online": False}},
            set(),
            ["node1 is the last node that could take the load: node2 is drained, node3 is offline."],
        ),
        (
            {"node2": {"standby": True}},
            set(),
            ["Without node1 there would be no quorum: node2 is drained, " + ONE_LEFT],
        ),
        (
            {},
            {"node3"},
            ["Without node1 there would be no quorum: node3 is drained, " + ONE_LEFT],
        ),
    ],
)
def test_what_of_the_nodes_blocks(three: Any, state: dict[str, Any], leaving: set[str], sentences: list[str]) -> None:
    for name, own in state.items():
        vars(three.nodes[name]).update(own)
    assert list(drain.node_blockers(three.view(), "node1", leaving)) == sentences


def test_a_remote_node_has_no_vote(three: Any) -> None:
    view = three.view()
    view = replace(view, members=replace(view.members, voters=frozenset({"node1", "node2"})))
    assert list(drain.node_blockers(view, "node3", {"node1"})) == []


@pytest.mark.parametrize(
    ("web1", "why"),
    [
        ({"closed": ("node3",)}, None),
        ({"memory": 3 << 30, "nodes": ("node1", "node2")}, "it needs 3072 MiB and 1 vcpus, but node2 has 2048 MiB and"),
        ({"apart": ("db",), "nodes": ("node1", "node2"), "affinity_strict": True}, "there is no place for it next to"),
        ({"closed": ("node3",), "nodes": ("node1", "node3")}, OLDER),
    ],
)
def test_what_of_the_vms_blocks(three: Any, run_module: Run, web1: dict[str, Any], why: str | None) -> None:
    amend(three, "db1", apart=("db",))
    amend(three, "web1", **web1)
    message = run_module("cluster_node", name="node1", availability="drained").get("msg")
    assert message.startswith(f"web1 can't leave node1: {why}") if why else three.requests == {"web1": "node2"}


def test_devices_are_named_by_their_address() -> None:
    text = (
        "<domain><devices><hostdev type='pci'><source><address domain='0x0000' bus='0x03' slot='0x00' function='0x1'/>"
        "</source></hostdev></devices></domain>"
    )
    assert drain.passed_through(ET.fromstring(text)) == ["0000:03:00.1"]


def test_a_node_that_would_take_vms_must_answer(three: Any, run_module: Run) -> None:
    three.silent = "libvirt does not answer"
    assert run_module("cluster_node", name="node1", availability="drained")["msg"] == "libvirt does not answer"
    assert run_module("cluster_node", name="node3", availability="drained")["changed"]
