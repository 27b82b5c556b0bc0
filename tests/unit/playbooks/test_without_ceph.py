"""The playbooks on a cluster whose records are in etcd."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.unit.programs import ROOT

from .conftest import Play

NAMES = ["node1", "node2", "node3"]
NODES: dict[str, Any] = {"nodes": {"hosts": dict.fromkeys(NAMES)}}
WORLD: dict[str, Any] = {
    "etcd": {"fsid": "f", "running": True, "members": NAMES, "quorum": NAMES},
    "nodes": [{"name": name, "online": True} for name in NAMES],
}
LACKING = WORLD | {"missing": ["The pool twice lacks a current copy of web1.disk0."]}
MAINTENANCE = (
    *("cluster_start", "cluster_stop", "destroy", "drain", "reboot", "remove_node", "replace_node", "report"),
    *("rolling_reboot", "rolling_update", "rotate_secrets", "status", "support", "undrain", "upgrade", "steps/network"),
)
USES_CEPH = re.compile(r"cairn\.hci\.(ceph|rbd)|ceph-(mon|mgr|osd|\*)")
# A condition that is false without Ceph.
ASKS = re.compile(r"has_ceph|cairn_plan\.ceph is not none|cairn_node\.ceph\.\w+ is not none|osds? \| length > 0")


def ceph_tasks(entries: list[Any], folder: Path) -> Iterator[str]:
    """Yield the names of the tasks that would use Ceph in a cluster without it."""
    for entry in entries:
        # Ansible evaluates this even in a task that it skips.
        assert not re.match(r"{{ cairn_plan\.(ceph|etcd)\.", entry.get("delegate_to", "")), entry["name"]
        if ASKS.search(str(entry.get("when"))) or "storage_vm" in str([entry.get("when"), entry.get("hosts")]):
            if entry.get("ansible.builtin.meta") == "end_play":
                return
            continue
        yield from (role for role in map(str, entry.get("roles", ())) if re.search(r"\.(ceph|etcd)\b", role))
        inner = [one for key in ("pre_tasks", "tasks", "block", "rescue", "always") for one in entry.get(key, ())]
        yield from ceph_tasks(inner, folder)
        file = entry.get("ansible.builtin.import_tasks") or entry.get("ansible.builtin.include_tasks")
        file = file or entry.get("ansible.builtin.import_playbook")
        if isinstance(file, str) and file.endswith("store/part.yml"):
            own = ROOT / f"playbooks/store/etcd/{entry['vars']['store_part']}.yml"
            yield from ceph_tasks(yaml.safe_load(own.read_text()) if own.exists() else [], own.parent)
        elif isinstance(file, str) and file != "site.yml":
            path = next(one / file for one in (folder, ROOT / "playbooks") if (one / file).exists())
            yield from ceph_tasks(yaml.safe_load(path.read_text()), path.parent)
        elif not inner and USES_CEPH.search(str({key: one for key, one in entry.items() if key != "vars"})):
            yield entry["name"]


@pytest.mark.parametrize("name", MAINTENANCE)
def test_each_task_for_ceph_asks_whether_there_is_one(name: str) -> None:
    path = ROOT / f"playbooks/{name}.yml"
    assert list(ceph_tasks(yaml.safe_load(path.read_text()), path.parent)) == []


def test_each_part_of_a_store_is_run() -> None:
    """A part that store/part.yml doesn't list for etcd would be left out in silence."""
    folder = ROOT / "playbooks/store"
    ceph, etcd = ({path.stem for path in (folder / name).iterdir()} for name in ("ceph", "etcd"))
    texts = "".join(path.read_text() for path in ROOT.glob("playbooks/**/*.yml"))
    assert set(re.findall(r"store_part: (\w+)", texts)) == ceph >= etcd - {"nothing"}
    assert set(re.findall(r"'(\w+)'", (folder / "part.yml").read_text())) == etcd


def out_and_back(play: Play, world: dict[str, Any], *options: str) -> tuple[list[str], str]:
    """Take node2 out of service and return it, as a rolling playbook does. Return its availabilities and the output."""
    steps = [
        {"ansible.builtin.import_tasks": str(ROOT / f"playbooks/rolling/{one}.yml")} for one in ("leave", "rejoin")
    ]
    own = {"hosts": "node2", "gather_facts": False, "vars": {"speaker": "node1", "campaign": "test"}}
    done = play([own | {"tasks": [{"cairn.hci.node_info": {}}, *steps]}], NODES, world, *options)
    given = [call[2].get("nodes", [call[2]])[0] for call in done.calls if call[0] == "cluster_node"]
    return [one["availability"] for one in given], done.words


@pytest.mark.slow
def test_a_node_leaves_once_its_copies_are_current(play: Play) -> None:
    steps, words = out_and_back(play, LACKING | {"heals_in": 100})
    assert steps == ["drained", "returning", "active"], words
    assert "node2 waits up to 3600 s: The pool twice lacks" in words


@pytest.mark.slow
def test_a_node_stays_while_a_copy_is_missing(play: Play) -> None:
    steps, words = out_and_back(play, LACKING | {"heals_in": 100}, "-e", "rolling_timeout=60")
    assert (steps, "a current copy of web1.disk0. Fix that and run this again" in words) == ([], True), words


@pytest.mark.slow
def test_a_node_leaves_etcd_before_it_is_erased(play: Play) -> None:
    """The run ends at the first task of the erasure that the fake lacks."""
    world = WORLD | {"valid": True, "plan": {"ceph": None, "speaker": "node3", "ha": None, "ha_vms": []}}
    done = play("playbooks/remove_node.yml", NODES, world, "-e", "node=node2", "--check")
    last = [["etcd_member", "node3"], ["tls_certificate", "node3"], ["node_info", "node2"]]
    assert [call[:2] for call in done.calls[-3:]] == last, done.text
