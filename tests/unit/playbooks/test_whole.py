"""What AWX does to a run must not be taken for a success, or for a smaller cluster."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.unit.programs import ROOT, ansible

from .conftest import AWAY, PLAYBOOKS, Play
from .test_lock import first_steps

HOSTS = {"nodes": {"hosts": {"node1": None, "node2": None}}, "vms": {"hosts": {"web1": None}}}


# support.yml goes on, and names the nodes that it has left out.
@pytest.mark.parametrize("name", sorted({*PLAYBOOKS} - {"awx.yml", "bootstrap.yml", "support.yml", "xcp.yml"}))
def test_no_playbook_skips_all_nodes_silently(name: str) -> None:
    assert "whole.yml" in first_steps(ROOT / "playbooks" / name)


def test_a_limit_without_nodes_is_no_success(play: Play) -> None:
    done = play("playbooks/drain.yml", HOSTS, {}, "-e", "node=node1", "--limit", "web1")
    assert done.status != 0
    assert "the limit web1 leaves out all nodes" in done.text
    assert done.calls == []


@pytest.mark.parametrize(("name", "given"), [("cluster_stop", "emergency=true"), ("vm/backup", "vms=web1")])
def test_a_run_that_reaches_no_node_is_no_success(tmp_path: Path, name: str, given: str) -> None:
    (tmp_path / "hosts").write_text(json.dumps(HOSTS | {"all": {"vars": AWAY}}))
    done = ansible("playbook", "-i", tmp_path / "hosts", ROOT / f"playbooks/{name}.yml", "-e", given)
    assert done.returncode != 0
    assert "None of node1, node2 answers" in done.stdout


@pytest.mark.parametrize("silent", [[], ["node2"]])
def test_an_emergency_stop_names_the_nodes_that_it_missed(play: Play, silent: list[str]) -> None:
    done = play("playbooks/cluster_stop.yml", HOSTS, {"silent": silent}, "-e", "emergency=true", "--check")
    assert bool(done.status) == ("node2 may still be running" in done.words) == bool(silent)


def test_a_job_of_a_workflow_and_a_limit_with_nodes_are_fine(play: Play) -> None:
    workflow = {"awx_job_template_name": "Drain a node", "awx_workflow_job_name": "Maintenance", "node": ""}
    done = play("playbooks/drain.yml", HOSTS, {}, "-e", json.dumps(workflow), "--limit", "node1")
    assert "No node is given" in done.text


def test_the_name_of_the_inventory_is_no_consent(play: Play) -> None:
    """In AWX, every inventory is in a folder `inventory`. Without Ceph, the ID belongs to the running servers."""
    world: dict[str, Any] = {"fsid": None, "nodes": []}
    done = play("playbooks/destroy.yml", HOSTS, world, "-e", "destroy_cluster=inventory")
    assert done.status != 0
    assert {call[0] for call in done.calls} == {"node_info"}
    assert "the cluster's ID is f3d15034, and you typed inventory" in done.words


def test_only_what_was_checked_is_applied(play: Play) -> None:
    """Between the check and its approval in AWX, somebody else may have pushed another change."""
    play_vars = {"checked_revision": "a" * 40, "awx_project_revision": "b" * 40}
    done = play("playbooks/steps/preflight.yml", HOSTS, {}, "-e", json.dumps(play_vars))
    assert done.status != 0
    assert "the check was of commit aaaaaaaa, but the project is now at bbbbbbbb" in done.words


@pytest.mark.parametrize("given", ["vm=web1", "vm= vms=web1", '{"vm": "web1", "vms": ["web1"]}'])
def test_one_vm_never_means_all(play: Play, given: str) -> None:
    done = play("playbooks/vm/snapshots.yml", HOSTS, {}, "-e", given)
    assert done.calls[-1][2] == {"name": ["web1"]}, done.text


def test_a_node_or_a_vm_never_means_the_whole_cluster(play: Play) -> None:
    for name in ("cluster_stop", "rolling_reboot", "rolling_update", "upgrade", "destroy"):
        first = yaml.safe_load((ROOT / f"playbooks/{name}.yml").read_text())[0]
        assert first["ansible.builtin.import_playbook"] == "steps/everything.yml"
    done = play("playbooks/cluster_stop.yml", HOSTS, {}, "-e", "node=node2 poweroff=true")
    assert "works on the whole cluster, and takes no node or VM; use drain.yml" in done.words
    assert done.calls == []
