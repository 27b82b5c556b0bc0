"""Inventories and clusters of 0.1."""

from __future__ import annotations

from typing import Any

import pytest
from ansible.utils.display import Display
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import Problems
from ansible_collections.cairn.hci.plugins.plugin_utils.planning import inherited

FSID = "6f0f6c3e-0000-4000-8000-000000000000"
GIB = 1024**3


@pytest.fixture
def warnings(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """What preflight warns of."""
    found: list[str] = []
    monkeypatch.setattr(Display(), "warning", found.append)
    return found


def set_up(world: Any, by: str, count: int = 3) -> None:
    """Make it a cluster with three monitors that a release has configured."""
    world.grow(count)
    world.available()
    del world.nodes["ha_storage_fencing"]
    monitors = ["node1", "node2", "node3"]
    for name, facts in world.facts.items():
        facts["ceph"] |= {"fsid": FSID, "ours": True, "mon_names": monitors}
        facts["ceph"] |= {"mon_store": name, "mon_fsid": FSID} if name in monitors else {}
        later = [] if by == "0.1" else ["/etc/apt/apt.conf.d/60cairn"]
        facts["files"] = {path: {} for path in ["/etc/ceph/ceph.conf", *later]}


def watchdogs(world: Any) -> None:
    for facts in world.facts.values():
        facts["ha"]["watchdog_timeout"] = 30


def manager(world: Any) -> None:
    world.groups["manager"] = ["web1"]


def backups(world: Any) -> None:
    world.nodes |= {"backup_repository": "/srv/mine", "backup_password": "mine"}


QUESTIONS = [
    (3, watchdogs, {}, "to keep it, set ha_storage_fencing: with."),
    (3, manager, {}, "would give web1 the manager, and root's access"),
    (3, backups, {}, "backup_repository would start nightly backups"),
    (4, id, {}, "set ceph_out_after."),
    (5, id, {"ceph_out_after": 600}, "set ceph_monitors: [node1, node2, node3]."),
]


@pytest.mark.parametrize(("count", "change", "given", "words"), QUESTIONS)
def test_only_a_cluster_of_the_first_release_is_asked(
    world: Any, count: int, change: Any, given: Any, words: str
) -> None:
    set_up(world, "0.1", count)
    change(world)
    world.nodes |= given
    [question] = world.errors()
    assert words in question
    world.nodes["preflight_new_defaults"] = True
    assert world.judge()[0] == []
    del world.nodes["preflight_new_defaults"]
    world.facts["node2"]["files"]["/etc/apt/apt.conf.d/60cairn"] = {}
    assert world.judge()[0] == []


def test_the_answers_keep_watchdogs_and_monitors(world: Any) -> None:
    set_up(world, "0.1", 5)
    watchdogs(world)
    world.nodes |= {"ha_storage_fencing": "with", "ceph_monitors": ["node1", "node2", "node3"], "ceph_out_after": 0}
    plan = world.plan()
    assert len(plan["monitors"]) == 3
    assert "watchdog" in plan["ha"]["levels"]["node1"][-1]


@pytest.mark.parametrize(("by", "told"), [("0.1", True), ("1.0.0", False)])
def test_other_differences_get_a_warning(world: Any, warnings: list[str], by: str, told: bool) -> None:
    set_up(world, by)
    world.plan()
    warnings += inherited.check(world.inventory(), Problems())
    for words in ("vm_vnc: false", "ha_storage_fencing: with", "rolling_update.yml"):
        assert (words in " ".join(warnings)) == told


def test_a_host_that_is_only_in_the_group_manager_gets_a_warning(world: Any, warnings: list[str]) -> None:
    manager(world)
    world.plan()
    assert [one for one in warnings if one.startswith("web1 is in the group manager")]
    warnings.clear()
    world.hosts["web1"]["manager_users"] = []
    world.plan()
    assert not [one for one in warnings if "group manager" in one]


@pytest.mark.parametrize(
    ("apart", "limit", "outcome"),
    [(0.4, None, ""), (0.7, None, "warning"), (0.9, None, "error"), (0.7, 0.5, "error")],
)
def test_clocks(world: Any, warnings: list[str], apart: float, limit: float | None, outcome: str) -> None:
    world.facts["node2"]["clock_offset"] += apart
    world.nodes |= {"preflight_max_clock_skew": limit} if limit else {}
    assert ("allows 0.5 s" in " ".join(world.judge()[0]), "clocks" in " ".join(warnings)) == (
        outcome == "error",
        outcome == "warning",
    )


@pytest.mark.parametrize(
    ("exists", "other", "kept"), [(True, "db2", True), (False, "db2", False), (True, "db1.log", False)]
)
def test_a_disk_keeps_its_dot(world: Any, warnings: list[str], exists: bool, other: str, kept: bool) -> None:
    set_up(world, "1.0.0")
    world.hosts["db1"]["vm_disks"][1]["name"] = "log.old"
    world.groups["vms"].append(other)
    world.hosts[other] = {"ansible_host": "192.0.2.103", "vm_disks": [{"size": "20GiB"}]}
    world.facts["node1"]["images"] = {"vms/db1.disk0": 20 * GIB} | ({"vms/db1.log.old": 50 * GIB} if exists else {})
    sentences, plan = world.judge()
    assert ("'log.old' is not a valid name" in " ".join(sentences), "has a dot" in " ".join(warnings)) == (
        not kept,
        kept,
    )
    assert not kept or "db1.log.old" in [disk["name"] for disk in plan["disks"]]


def test_a_pattern_that_erases_nothing_gets_a_warning(world: Any, warnings: list[str]) -> None:
    world.nodes["ceph_osd_wipe"] = ["/dev/sd*"]
    world.plan()
    assert "ceph_osd_wipe: /dev/sd* is ignored, because it names no content; remove it." in warnings
