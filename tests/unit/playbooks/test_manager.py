"""What a manager must not do to its cluster."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from .conftest import ROOT, Play

HOSTS = {
    "nodes": {"hosts": {"node1": None, "node2": None}},
    "vms": {"hosts": {"console": None}},
    "manager": {"hosts": {"console": None}},
}


def test_a_manager_in_a_vm_does_not_stop_the_cluster_halfway(play: Play) -> None:
    """It would be off before the nodes are."""
    done = play("playbooks/cluster_stop.yml", HOSTS, {}, "-e", "_manager_is_here=true", "-e", "poweroff=true")
    assert done.status != 0
    assert "the manager console is a VM, which would stop before the nodes" in " ".join(done.text.split())
    assert {call[0] for call in done.calls} == {"node_info"}


def test_a_manager_in_a_vm_does_not_destroy_the_cluster_halfway(play: Play) -> None:
    done = play("playbooks/destroy.yml", HOSTS, {}, "-e", "_manager_is_here=true")
    assert done.status != 0
    assert "Run destroy.yml from a machine outside the cluster" in " ".join(done.text.split())
    assert done.calls == []


@pytest.mark.parametrize("group", ["manager", "nodes"])
def test_a_host_that_does_not_answer_does_not_end_the_run_here(play: Play, group: str) -> None:
    """The manager may be a VM that this run creates, and preflight has a sentence for a node."""
    away = {"ansible_connection": "ssh", "ansible_host": "127.0.0.1", "ansible_port": 1}
    hosts = {"nodes": {"hosts": {"node1": None}}}
    assert play("playbooks/steps/inventory.yml", hosts | {group: {"hosts": {"away": away}}}, {}).status == 0


def test_two_managers_are_refused(play: Play) -> None:
    """Each has an inventory of its own, and would undo what people change on the other."""
    two = HOSTS | {"manager": {"hosts": {"console": None, "other": None}}}
    done = play("playbooks/steps/inventory.yml", two, {})
    assert done.status != 0
    assert "console and other are managers" in " ".join(done.text.split())


def test_an_inventory_from_before_the_manager_undoes_nothing(
    play: Play, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It lacks the group `manager`, but the nodes still have that manager's key."""
    keys = tmp_path / "root/.ssh/authorized_keys"
    keys.parent.mkdir(parents=True)
    ours, other = "ssh-ed25519 AAAA cairn-manager@console\n", "ssh-ed25519 BBBB alice@laptop\n"
    keys.write_text(ours + other)
    monkeypatch.setenv("HOME", str(tmp_path / "root"))
    old = {"nodes": {"hosts": {"node1": None}}, "vms": HOSTS["vms"]}
    done = play("playbooks/steps/inventory.yml", old, {})
    assert done.status != 0
    assert "This cluster has the manager console, which isn't in this inventory" in " ".join(done.text.split())
    assert keys.read_text() == ours + other
    assert play("playbooks/steps/inventory.yml", old, {}, "-e", "manager_ignored=true").status == 0
    assert keys.read_text() == other
    assert play("playbooks/steps/inventory.yml", old, {}).status == 0


def test_a_removed_node_locks_the_manager_out_at_the_end() -> None:
    """Not earlier: if the manager runs this, it must be able to run it again."""
    last = yaml.safe_load((ROOT / "playbooks/remove_node.yml").read_text())[-1]
    assert last["hosts"] == "departing"
    assert [task["ansible.builtin.import_tasks"] for task in last["tasks"]] == ["node/lock_out.yml"]
