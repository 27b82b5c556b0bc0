"""The keys that rotate_secrets.yml replaces, and the VMs that it migrates for that."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.filter.maintenance import started_before_key

from tests.unit.programs import ROOT

from .conftest import Play

Run = Callable[..., str]
PLAYS = yaml.safe_load((ROOT / "playbooks/rotate_secrets.yml").read_text())
HA = {"members": [{"name": "remote1", "remote": True}, {"name": "node2", "remote": False}]}
CEPH = {"ceph": {"exists": True}}
SECRET = {"path": "/etc/libvirt/secrets/487af6ef-ff1c-5c0c-aebc-af4bdfa5e901.base64", "mtime": 1000.5}


def found(run_plays: Run, directory: Path, ha: dict[str, Any] | None, files: list[dict[str, Any]], wanted: str) -> Any:
    """The value of one of the playbook's variables, for such a cluster and such files on a node."""
    plan = {
        "ha": ha,
        "ha_vms": [{"name": name} for name in ("web1", "web2", "db1")],
        "monitors": [{"name": "node1"}],
    } | CEPH
    play = {
        "hosts": "localhost",
        "gather_facts": False,
        "vars": {"cairn_plan": plan, "rotate_files": files},
        "vars_files": [str(ROOT / "playbooks/rotate/vars.yml")],
        "tasks": [
            {"ansible.builtin.copy": {"content": f"{{{{ {wanted} | to_json }}}}", "dest": str(directory / "out")}}
        ],
    }
    run_plays([play])
    return json.loads((directory / "out").read_text())


def test_what_was_started_before_libvirt_had_the_new_key_moves() -> None:
    started = {"web1": 900.0, "web2": 1001.0, "db1": 1100.0, "pinned": 1.0, "driver": 1.0}
    files = [{"path": f"/run/libvirt/qemu/{name}.pid", "mtime": mtime} for name, mtime in started.items()]
    assert started_before_key([*files, SECRET]) == ["pinned", "web1", "web2"]
    assert started_before_key([SECRET]) == []


@pytest.mark.parametrize(("ha", "speaker", "fence"), [(HA, "node2", True), (None, "node1", False)])
def test_a_cluster_without_pacemaker_has_keys_too(
    run_plays: Run, tmp_path: Path, ha: dict[str, Any] | None, speaker: str, fence: bool
) -> None:
    told = found(run_plays, tmp_path, ha, [], "[rotate_speaker, rotate_clients]")
    assert told[0] == speaker
    assert ("client.fence" in told[1]) == fence
    assert "client.libvirt" in told[1]


@pytest.mark.parametrize("busy", [False, True])
def test_the_vms_of_the_next_node_only_move_after_those_of_the_first(play: Play, tmp_path: Path, busy: bool) -> None:
    for name in ("rotate", "steps"):
        (tmp_path / name).symlink_to(ROOT / "playbooks" / name)
    renew = next(one for one in PLAYS if one["name"] == "Renew the keys on all nodes")
    move = [task for task in renew["tasks"] if task["name"] == "Move the VMs that were started with the old key"]
    vms = {"node1": "web1", "node2": "db1"}
    pids = {node: {"path": f"/run/libvirt/qemu/{vm}.pid", "mtime": 1} for node, vm in vms.items()}
    hosts = {node: {"rotate_started": {"files": [SECRET, pid]}} for node, pid in pids.items()}
    plan = {"ha": HA, "ha_vms": [{"name": vm} for vm in vms.values()], "monitors": [{"name": "node1"}]} | CEPH
    done = play([renew | {"tasks": move}], {"nodes": {"hosts": hosts, "vars": {"cairn_plan": plan}}}, {"busy": busy})
    asked = [one for call in done.calls if call[0] == "migration" for one in call[2]["migrations"]]
    whole = [{"name": vm} for vm in vms.values()]
    assert (asked, done.status != 0) == (whole[:1] if busy else whole, busy), done.text
    assert {call[1] for call in done.calls} == {"node2"}, "a full member speaks for the cluster"


def test_a_second_run_waits_for_migrations_and_cancels_none(play: Play, tmp_path: Path) -> None:
    for name in ("rotate", "steps"):
        (tmp_path / name).symlink_to(ROOT / "playbooks" / name)
    find = next(one for one in PLAYS if one["name"] == "Find the VMs that use an old key")
    plan = {"ha": HA, "ha_vms": [{"name": "web1"}], "monitors": [{"name": "node1"}]} | CEPH
    nodes = {"hosts": {"node1": None, "node2": None}, "vars": {"cairn_plan": plan}}
    look = {"hosts": "nodes", "gather_facts": False, "tasks": [{"cairn.hci.node_info": None}]}
    done = play([look, find], {"nodes": nodes}, {"vms": {"web1": {}}})
    asked = [(*call[:2], bool(call[2].get("timeout"))) for call in done.calls if call[0] in ("migration", "settle")]
    assert asked == [("settle", "node2", False), ("settle", "node2", True)], done.text
