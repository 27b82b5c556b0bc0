"""What replace_disk.yml does with each OSD in every situation."""

from __future__ import annotations

import re
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.plugin_utils.storage.disk_replacement import Host, Request, plan

UP = {"up": True, "destroyed": False, "new": False, "replacing": False}
DOWN = UP | {"up": False}
DESTROYED = DOWN | {"destroyed": True, "replacing": True}
RECREATED = UP | {"replacing": True}
FALLEN = DOWN | {"replacing": True}
BEGUN = FALLEN | {"new": True}
FREE = {"obstacle": None, "stoppable": True}
FULL = {"obstacle": "The other OSDs have no room.", "stoppable": True}
NEEDED = {"obstacle": "The other OSDs have no room.", "stoppable": False}


def found(states: dict[int, Any], judged: Any = None, node: str | None = "node1") -> list[dict[str, Any]]:
    """OSDs as ceph_osd_map_info returns them."""
    return [
        {"id": ident, "uuid": f"uuid-{ident}", "host": node} | state | (judged or FREE)
        for ident, state in states.items()
    ]


def host(disks: dict[int, str], device: str = "", name: str = "node1") -> Host:
    """The host with the disk of each OSD; empty if the disk is gone."""
    daemons = [{"id": ident, "data": [disk] if disk else []} for ident, disk in disks.items()]
    return Host(name, "node1", daemons, ["/dev/sd*"], device)


def steps(made: dict[str, Any]) -> dict[str, Any]:
    """The steps with their OSDs, and what is required of the disks."""
    found = {step: made[step] for step in ("drain", "destroy", "clean", "create", "done") if made[step]}
    return found | {"empty disk": made["needs_empty_disk"], "wipe": made["wipe"]}


NEW = {"empty disk": True, "wipe": "db"}
NONE = {"empty disk": False, "wipe": "db"}
OLD = {"empty disk": False, "wipe": "all"}
ALL = {"drain": [3], "destroy": [3], "clean": [3], "create": [3]}
STAYS = {"destroy": [3], "clean": [3], "create": [3]}
SAME = {"device": "/dev/sda", "wipe": True}
OTHER = {"device": "/dev/sdb"}


@pytest.mark.parametrize(
    ("state", "judged", "options", "expected"),
    [
        pytest.param(UP, FREE, {}, ALL | NEW, id="works"),
        pytest.param(UP, FULL, {}, STAYS | NEW, id="works, no room elsewhere"),
        pytest.param(DOWN, FREE, {}, STAYS | NEW, id="dead"),
        pytest.param(DOWN, NEEDED, {}, STAYS | NEW, id="dead, no room elsewhere"),
        pytest.param(UP, FREE, {"later": True}, ALL | NONE, id="no new disk yet"),
        pytest.param(DESTROYED, FREE, {}, {"clean": [3], "create": [3]} | NEW, id="disks swapped"),
        pytest.param(UP, FREE, SAME, ALL | OLD, id="the same disk again"),
        pytest.param(UP, FREE, {"wipe": True}, ALL | OLD, id="the same disk, not named"),
        pytest.param(UP, FREE, {"device": "/dev/sda"}, ALL | NEW, id="the same disk without consent"),
        pytest.param(UP, FREE, OTHER, ALL | NEW, id="a certain disk"),
        pytest.param(UP, FREE, OTHER | {"wipe": True}, ALL | NEW, id="consent to another disk"),
        pytest.param(RECREATED, FREE, {}, {"done": [3]} | NONE, id="interrupted while it was filled"),
        pytest.param(RECREATED, FREE, SAME, {"done": [3]} | OLD, id="interrupted, the same disk"),
        pytest.param(RECREATED, FREE, OTHER, ALL | NEW, id="recreated, now on another disk"),
        pytest.param(RECREATED, FREE, {"later": True}, ALL | NONE, id="recreated, and given up again"),
        pytest.param(FALLEN, FREE, {"later": True}, STAYS | NONE, id="recreated, dead, and given up"),
        pytest.param(BEGUN, FREE, {}, {"create": [3]} | NEW, id="interrupted while it was created"),
    ],
)
def test_each_osd_gets_what_it_needs(state: Any, judged: Any, options: Any, expected: Any) -> None:
    made = plan(Request([3], **options), found({3: state}, judged), [host({3: "/dev/sda"}, options.get("device", ""))])
    assert made["problems"] == []
    assert steps(made) == expected


def test_an_interrupted_run_goes_on_with_the_other_osds_of_the_disk() -> None:
    made = plan(Request([3, 4]), found({3: RECREATED, 4: DESTROYED}), [host({3: "/dev/sdb"})])
    assert steps(made) == {"clean": [4], "create": [4], "done": [3]} | NONE


@pytest.mark.parametrize(
    ("ids", "osds", "disks", "problem"),
    [
        ([3], found({3: UP}), {3: "/dev/sda", 4: "/dev/sda"}, "The disk also has osd.4; .* -e osd=3,4."),
        (
            [3],
            found({3: FALLEN}),
            {3: "/dev/sda"},
            "Recreated .* down: osd.3. Run '.* ceph-osd@3' on node1",
        ),
        ([3], found({3: UP}, NEEDED), {3: "/dev/sda"}, "The data of osd.3 can't be moved, .* have no room."),
        ([3, 5], found({3: UP}), {3: "/dev/sda"}, "Not in the cluster any more: osd.5. .* remove_osd.yml -e osd=5."),
        ([3, 1], found({3: UP}) + found({1: UP}, node="node2"), {}, r"osd.3, osd.1 are on .* \(node1, node2\)"),
        ([1], found({1: UP}, node="node2"), {}, "osd.1 can't be reached on node2; see playbooks/status.yml."),
        ([1], found({1: DOWN}, node=None), {}, "No node has osd.1; see 'ceph osd tree'."),
    ],
)
def test_nothing_changes_if(ids: list[int], osds: Any, disks: Any, problem: str) -> None:
    (sentence,) = plan(Request(ids), osds, [host(disks)])["problems"]
    assert re.match(problem, sentence)


@pytest.mark.parametrize("disks", [{3: "/dev/sda", 4: "/dev/sdb"}, {3: "", 4: ""}, {3: "", 4: "/dev/sdb"}])
def test_the_osds_of_other_disks_may_stay(disks: dict[int, str]) -> None:
    assert plan(Request([3]), found({3: UP}), [host(disks)])["problems"] == []


def test_a_storage_vm_has_the_disks_of_its_node() -> None:
    other = Host("node2", "node2", [], [])
    assert plan(Request([3]), found({3: UP}), [other, host({3: "/dev/sda"}, name="storage1")])["host"] == "storage1"
