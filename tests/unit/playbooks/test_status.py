"""status.yml and the role verify ask one node about the cluster, and others only if they must."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from tests.unit.programs import ROOT

from .conftest import Play, Run

NODES = {"nodes": {"hosts": {"node1": None, "node2": None, "node3": None}}}
CEPH = {name: [] for name in ("checks", "notes", "monitors", "quorum", "osds", "fenced", "pools")}
CLUSTER = {"ceph": CEPH | {"health": "HEALTH_OK", "healthy": True}, "certificates": [], "complete": True}
PLAN: dict[str, Any] = {
    "nodes": {name: {"storage_ip": name} for name in NODES["nodes"]["hosts"]},
    "speaker": "node1",
    "vm_pool": "vms",
    "expected_checks": [],
    "ceph": {"exists": True},
    "ha": None,
    "ovn": None,
    "vms": {},
    "absent": {},
    "storage_vms": {},
}


@pytest.fixture(autouse=True)
def _real_actions(play: Play, tmp_path: Path) -> None:
    for name in ("status", "verification"):
        link = tmp_path / f"ansible_collections/cairn/hci/plugins/action/{name}.py"
        link.unlink()
        link.symlink_to(ROOT / f"plugins/action/{name}.py")


def speakers(done: Run) -> list[str]:
    return sorted(call[1] for call in done.calls if call[0] == "health_info" and "cluster" in call[2])


@pytest.mark.parametrize(
    ("silent", "options", "asked"),
    [([], (), ["node1"]), (["node1"], ("--limit", "node1,node2"), ["node1", "node2"])],
)
def test_the_status(play: Play, silent: list[str], options: tuple[str, ...], asked: list[str]) -> None:
    done = play("playbooks/status.yml", NODES, {"cluster": CLUSTER, "silent": silent}, *options)
    assert (done.status, speakers(done)) == (0, asked), done.text
    assert "Ceph HEALTH_OK" in done.words
    assert "node3 up 2 1 KiB" in done.words
    assert ("node1 DOES NOT ANSWER" in done.words) == ("No route to host" in done.words) == bool(silent)


def test_the_verification(play: Play) -> None:
    """At rest; then without the speaker, and with a VM that is missing."""
    missing = PLAN | {"vms": {"web1": {"node": "node2", "state": "present", "power": "running"}}}
    facts = {"ansible.builtin.set_fact": {"cairn_node": {"cpus": 2, "memory": 1024}}, "changed_when": True}
    plays = [
        {"hosts": "nodes", "gather_facts": False, "tasks": [facts]},
        {"hosts": "nodes", "gather_facts": False, "vars": {"cairn_plan": PLAN}, "roles": ["cairn.hci.verify"]},
        {"hosts": "node2", "gather_facts": False, "vars": {"cairn_plan": missing}, "roles": ["cairn.hci.verify"]},
    ]
    done = play(plays, NODES, {"cluster": CLUSTER | {"waited": False}})
    assert speakers(done) == ["node1", "node1"], done.text
    assert done.text.count("3 nodes, 0 OSDs, 0 VMs: the cluster matches the inventory.") == 1
    assert "node3 up 2 1 KiB" in done.words
    assert done.status
    assert "web1 is not defined on node2, but should be running." in done.words
    assert "level" not in done.text


def test_rules_that_are_not_in_effect_fail_the_verification(play: Play) -> None:
    plan = PLAN | {"protection": {"members": ["52:54:00:00:00:01"]}}
    variables = {"cairn_plan": plan, "_verify_backups": True}
    rules = {"node1": {"protection": "loaded"}, "node2": {"protection": "altered"}}
    ceph = CLUSTER["ceph"] | {"backups": {"faults": [], "vms": []}}
    plays = [{"hosts": "nodes", "gather_facts": False, "vars": variables, "roles": ["cairn.hci.verify"]}]
    done = play(plays, NODES, {"cluster": CLUSTER | {"ceph": ceph, "waited": False}, "rules": rules})
    assert done.status
    said = "{}: the nftables rules for security groups are {}"
    assert said.format("node2", "altered") in done.words
    assert said.format("node3", "missing") in done.words
    assert "node1: the nftables" not in done.words
