"""The configuration of Prometheus and Alertmanager, as the role writes it for a small cluster."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from tests.unit.roles.common import evaluate

ROOT = Path(__file__).resolve().parents[4]
ROLE = ROOT / "roles/monitoring"
NODES = {f"node{number}": {"address": f"192.0.2.1{number}"} for number in (1, 2, 3)}
HA = {"members": [{"name": name, "remote": name == "node3"} for name in NODES]}
PLAN = {"nodes": NODES, "addresses": NODES, "monitors": [{"name": "node1"}], "speaker": "node1", "ha": HA, "ceph": {}}
HOSTS = {
    "nodes": {"hosts": dict.fromkeys(NODES)},
    "vms": {"hosts": {"web1": {"vm_monitoring": True, "ansible_host": "2001:db8::1"}, "db1": {"vm_monitoring": False}}},
    "manager": {"hosts": {"console": None}},
}
Render = Callable[..., Path]


@pytest.fixture(scope="session")
def render(tmp_path_factory: pytest.TempPathFactory) -> Render:
    """Return a function that writes the files for some variables, and returns their folder."""

    def write(**variables: Any) -> Path:
        folder = tmp_path_factory.mktemp("server")
        given = {"cairn_plan": PLAN, "cairn_monitored": True, "cairn_external": False} | variables
        for file in evaluate(folder, "monitoring", "monitoring_server_files", given, "console", **HOSTS):
            text = file.get("content") or file["secret"]
            (folder / Path(file["path"]).name).write_text(text.replace("/etc/prometheus/", f"{folder}/"))
        return folder

    return write
