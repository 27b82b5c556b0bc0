"""Run a playbook on this machine, with a small Ceph cluster in a file behind the modules of the collection."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from tests.unit.programs import LOCAL, ROOT, STEPS, ansible

# What people run. Other folders have parts of these.
PLAYBOOKS = sorted(
    str(path.relative_to(ROOT / "playbooks"))
    for kind in ("playbooks/*.yml", "playbooks/vm/*.yml")
    for path in ROOT.glob(kind)
)
AWAY = {"ansible_connection": "ssh", "ansible_host": "127.0.0.1", "ansible_port": 1}
# Only after a first play does the keyword hosts have hostvars.
WAITING = [{"hosts": "nodes", "gather_facts": False}, {"import_playbook": str(ROOT / "playbooks/steps/wait.yml")}]
FAKE = Path(__file__).with_name("fake_module.py")


@dataclass
class Run:
    """A playbook's output, the modules that it called on each host, and the cluster after it."""

    status: int
    text: str
    calls: list[Any]
    osds: dict[str, Any]

    @property
    def words(self) -> str:
        """The output on one line, because Ansible wraps long messages."""
        return " ".join(self.text.split())


Play = Callable[..., Run]


@pytest.fixture
def play(tmp_path: Path) -> Play:
    """`play(playbook, inventory, world, "-e", "osd=3")`; the playbook is a path, or a list of plays."""
    plugins = tmp_path / "ansible_collections/cairn/hci/plugins"
    (plugins / "action").mkdir(parents=True)
    for name in ("meta", "playbooks", "roles"):
        (plugins.parent / name).symlink_to(ROOT / name)
    for path in (ROOT / "plugins").iterdir():
        if path.name != "action":
            (plugins / path.name).symlink_to(path)
    actions = dict.fromkeys([*STEPS, *(path.stem for path in ROOT.glob("plugins/modules/*.py"))], FAKE)
    actions |= {name: ROOT / f"plugins/action/{name}.py" for name in ("verb", "cluster_move", "awx_job")}
    for name, path in (actions | {"step": FAKE.with_name("fake_step.py")}).items():
        (plugins / f"action/{name}.py").symlink_to(path)

    def run(playbook: str | list[Any], inventory: dict[str, Any], world: dict[str, Any], *options: str) -> Run:
        local = LOCAL | {"ansible_become": False}
        (tmp_path / "hosts").write_text(json.dumps(inventory | {"all": {"vars": local}}))
        if isinstance(playbook, list):
            (tmp_path / "own.yml").write_text(json.dumps(playbook))
            playbook = str(tmp_path / "own.yml")
        file = tmp_path / "world"
        empty: dict[str, Any] = {"osds": {}, "daemons": {}, "empty": {}, "judged": {}, "nodes": [], "calls": []}
        empty["names"] = {}
        file.write_text(json.dumps(empty | world))
        environment = {"ANSIBLE_COLLECTIONS_PATH": str(tmp_path), "CAIRN_WORLD": str(file)}
        environment["ANSIBLE_INJECT_FACT_VARS"] = "false"
        done = ansible("playbook", "-i", tmp_path / "hosts", ROOT / playbook, *options, **environment)
        after = json.loads(file.read_text())
        return Run(done.returncode, done.stdout + done.stderr, after["calls"], after["osds"])

    return run
