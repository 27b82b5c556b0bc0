"""How rolling_reboot.yml and rolling_update.yml record which nodes are not done yet."""

from __future__ import annotations

from typing import Any

import pytest

from tests.unit.programs import ROOT

from .conftest import Play

NODES = ("node1", "node2", "node3")


def campaign(**variables: bool) -> list[Any]:
    """A playbook that begins like rolling_reboot.yml; with `campaign_all`, like rolling_update.yml."""
    begin = {"name": "Begin", "ansible.builtin.import_tasks": str(ROOT / "playbooks/rolling/campaign.yml")}
    ask = {"ansible.builtin.import_playbook": str(ROOT / "playbooks/steps/ask.yml"), "vars": {"_verb": "rolling"}}
    play = {"hosts": "nodes", "gather_facts": False, "vars": {"campaign": "cairn-reboot"} | variables, "tasks": [begin]}
    return [ask, play]


@pytest.mark.parametrize(
    ("left", "marked", "options"),
    [
        ({}, NODES, {}),
        ({"node2": "active"}, (), {}),
        ({"node2": "active"}, NODES, {"campaign_all": True}),
        ({"node2": "drained"}, (), {"campaign_all": True}),
    ],
)
def test_all_nodes_are_marked_at_once_unless_some_are_left(
    play: Play, left: dict[str, str], marked: tuple[str, ...], options: dict[str, bool]
) -> None:
    nodes = [
        {
            "name": name,
            "availability": left.get(name, "active"),
            "attributes": {"cairn-reboot": "an-earlier-boot"} if name in left else {},
        }
        for name in NODES
    ]
    done = play(campaign(**options), {"nodes": {"hosts": dict.fromkeys(NODES)}}, {"nodes": nodes})
    assert done.status == 0, done.text
    calls = [call[2]["nodes"] for call in done.calls if call[0] == "cluster_node" and "nodes" in call[2]]
    expected = [{"name": name, "attributes": {"cairn-reboot": f"boot-of-{name}"}} for name in marked]
    assert calls == ([expected] if expected else [])


@pytest.mark.parametrize(("heals_in", "says", "fails"), [(5, False, False), (600, True, False), (9999, True, True)])
def test_a_long_wait_for_ceph_is_explained(play: Play, heals_in: int, says: bool, fails: bool) -> None:
    tasks = [
        {"cairn.hci.node_info": None},
        {"ansible.builtin.import_tasks": str(ROOT / "playbooks/rolling/healthy.yml")},
    ]
    playbook = [{"hosts": "nodes", "gather_facts": False, "tasks": tasks}]
    checks = ["OSD_FLAGS: noout", "POOL_NO_REDUNDANCY: 1 pool", "OSD_NEARFULL: 1 nearfull osd(s)"]
    world = {"heals_in": heals_in, "checks": checks}
    done = play(playbook, {"nodes": {"hosts": {"node1": {"speaker": "node1"}}}}, world)
    assert ("for Ceph, which reports OSD_NEARFULL: 1 nearfull osd(s). " in done.words) == says
    assert (done.status != 0) == fails, done.text
    waits = [("ceph_info", 30), ("ceph_info", 3570), *([] if fails else [("storage_info", 30)])]
    assert [(call[0], call[2]["wait"]) for call in done.calls[1:]] == waits
