"""No two playbooks change the cluster at once."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from tests.unit.programs import ROOT

from .conftest import PLAYBOOKS, Play

NODES = {"nodes": {"hosts": {"node1": None, "node2": None}}}
# power.yml is one step of one node, which can wait for no other run. Backups have locks of their own.
# bootstrap.yml and xcp.yml run site.yml, and move_to_cluster.yml runs send.yml and receive.yml.
OTHERS = {
    "awx.yml",
    "bootstrap.yml",
    "xcp.yml",
    "vm/backup.yml",
    "vm/move_to_cluster.yml",
    "vm/power.yml",
    "status.yml",
    "support.yml",
    "verify.yml",
}


def first_steps(path: Path) -> str:
    """The text of a playbook and of those that it imports."""
    text = path.read_text()
    imported = re.findall(r"import_playbook: (\S+\.yml)", text)
    return text + "".join(first_steps(path.parent / name) for name in imported if name != "status.yml")


@pytest.mark.parametrize("name", [name for name in PLAYBOOKS if name not in OTHERS])
def test_a_playbook_takes_the_lock(name: str) -> None:
    """By importing ask.yml, or with the role preflight."""
    assert re.search(r"lock: .*cluster_lock|cairn\.hci\.preflight", first_steps(ROOT / "playbooks" / name))


@pytest.mark.parametrize("name", ["snapshot", "remove_snapshot", "rollback", "export"])
def test_what_only_claims_its_vm_takes_no_lock(name: str) -> None:
    assert "need_lock: false" in (ROOT / f"playbooks/vm/{name}.yml").read_text()


def test_a_snapshot_beside_another_run_and_a_node_that_is_away(play: Play) -> None:
    nodes = {"nodes": {"hosts": {"node1": None, "node2": None}}}
    answers = ("-e", "vms=web1", "-e", "cluster_lock=true")
    done = play("playbooks/vm/snapshot.yml", nodes, {"holder": {"user": "alice"}, "silent": ["node1"]}, *answers)
    assert done.status == 0, done.text
    assert done.calls[-1][:2] == ["run_verb", "node2"]


def test_a_second_run_changes_nothing(play: Play) -> None:
    done = play("playbooks/drain.yml", NODES, {"holder": {"user": "alice"}}, "-e", "node=node1")
    assert done.status != 0
    assert "Another run has the lock. Nothing was changed." in done.text
    assert {call[0] for call in done.calls} == {"node_info"}


@pytest.mark.slow
def test_a_migration_takes_no_lock_and_only_waits_for_its_vms(play: Play) -> None:
    done = play("playbooks/vm/migrate.yml", NODES, {}, "-e", "vms=web1,db1", "-e", "cluster_lock=true")
    assert done.status == 0, done.text
    assert {call[2]["lock"] for call in done.calls if call[0] == "node_info"} == {False}
    assert [call[2].get("vms") for call in done.calls if call[0] == "settle"] == [None, ["web1", "db1"]]
