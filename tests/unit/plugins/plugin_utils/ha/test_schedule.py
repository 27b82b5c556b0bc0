"""A schedule that could never work is refused in one sentence."""

from __future__ import annotations

from typing import Any

import pytest

from ..conftest import Change, put


@pytest.mark.parametrize(
    ("change", "words"),
    [
        (put("nodes", "ha_balance", {"hours": ["Sun 04:00-05:00"]}), None),
        (put("nodes", "ha_balance", {"threshold": 15}), None),
        (put("nodes", "ha_balance", {"threshold": 5}), "a balance leaves up to 5"),
        (put("nodes", "ha_balance", {"most": 3}), "give it hours, a threshold, or both"),
        (put("nodes", "ha_balance", {"hours": ["Sunday"]}), "ha_balance.hours: 'Sunday' is not valid"),
        (put("nodes", "ha_balance", {"hours": [], "most": -1}), "can't be negative"),
        (put("hosts", "node4", "ha_sleep", ["22-6"]), "'22-6' is not valid"),
        (put("hosts", "node1", "ha_sleep", ["22:00-06:00"]), "it has OSDs"),
        (put("nodes", "ceph_monitors", ["node1", "node2", "node4"]), "it has a monitor"),
        (put("nodes", "ha_members_max", 4), "no quorum"),
        (put("nodes", "ha_fencing", False), "nothing could switch it on"),
        (put("hosts", "web1", "vm_node", "node4"), "web1 can't leave it"),
    ],
)
def test_sentences(world: Any, change: Change, words: str | None) -> None:
    world.add_node("node4")
    world.available()
    world.nodes["ha_members_max"] = 3
    world.hosts["node4"] |= {"ha_sleep": ["22:00-06:00"], "ceph_osd_devices": []}
    world.facts["node4"]["osd_devices"] = []
    change(world)
    sentences, _plan = world.judge()
    assert [str(words) in one for one in sentences] == ([True] if words else []), sentences
