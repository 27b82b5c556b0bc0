"""Which node power.yml asks."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.calls import failure
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError

from .conftest import Play

NODES = {"nodes": {"hosts": {"node1": None, "node2": None, "node3": None}}}
SILENT = {"unreachable": True, "msg": "no route to host"}
ALONE = failure(ResourceError("Pacemaker is alone.", code="quorum"))
REFUSED = failure(ResourceError("web1: no node that answers has this VM."))
STOP = ("-e", "vms=web1,web2", "-e", "power=stopped")


@pytest.mark.parametrize(
    ("trouble", "asked", "text"),
    [
        ({}, ["node1"], "changed"),
        ({"node1": SILENT, "node2": ALONE}, ["node1", "node2", "node3"], "changed"),
        ({"node1": REFUSED}, ["node1"], "no node that answers has this VM"),
        ({"node1": ALONE, "node2": ALONE, "node3": SILENT}, ["node1", "node2", "node3"], "no node with a quorum"),
    ],
)
def test_one_node_that_can_speak_for_the_cluster(
    play: Play, trouble: dict[str, object], asked: list[str], text: str
) -> None:
    done = play("playbooks/vm/power.yml", NODES, {"trouble": trouble}, *STOP)
    assert [call[1] for call in done.calls if call[0] == "run_verb"] == asked
    assert text in done.words
    assert (done.status == 0) == (text == "changed")
    assert done.calls[-1][2]["answers"] == {"vms": ["web1", "web2"], "power": "stopped", "shutdown_timeout": 120}


@pytest.mark.parametrize("said", [[], ["No migration is under way for web1."]])
def test_a_cancel_names_the_vms_that_were_not_migrating(play: Play, said: list[str]) -> None:
    world = {"trouble": {"node1": {"moved": said}}} if said else {}
    done = play("playbooks/vm/cancel_migration.yml", NODES, world, "-e", "vms=web1")
    assert (done.status, "No migration is under way for web1." in done.words) == (0, bool(said)), done.text
    assert done.calls[-1][2]["answers"] == {"vms": "web1"}


def test_the_cluster_is_not_stopped_under_a_node_that_runs(play: Play) -> None:
    world = {"silent": ["node2"], "peers": {"node2": {"online": True}}}
    done = play("playbooks/cluster_stop.yml", {"nodes": {"hosts": {"node1": None, "node2": None}}}, world)
    assert "node2 is online in Pacemaker, but does not answer" in done.words
    assert {call[0] for call in done.calls} == {"node_info"}
