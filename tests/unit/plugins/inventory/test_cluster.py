"""The inventory of the living cluster, as ansible-inventory reads it from a manager."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Callable, Iterator
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread
from typing import Any

import pytest
from cairn.models import Nic, Node, NodeState, State, Vm, VmState

from tests.unit.programs import ansible

GIB = 2**30
NODES = [
    Node(name="node1", state=NodeState.ONLINE, address="192.0.2.11"),
    Node(name="node2", state=NodeState.DRAINED, address="192.0.2.12"),
]
VMS = [
    Vm(name="web1", state=VmState.RUNNING, node="node1", address="192.0.2.101", memory=2 * GIB, groups=["web-servers"]),
    Vm(name="db1", state=VmState.RUNNING, node="node1", memory=16 * GIB, nics=[Nic(network="lan")]),
    Vm(name="old1", state=VmState.STOPPED, tags=["env:test", "running"], notes="{{ 6 * 7 }}"),
    Vm(name="inner1", state=VmState.STOPPED, address="10.1.0.2", isolated=True),
]
STATE = State(at=datetime.now(UTC), nodes=NODES, vms=VMS)
Read = Callable[..., subprocess.CompletedProcess[str]]


def parsed(output: str) -> Any:
    """The output of ansible-inventory, without its marks for text that is never a template."""
    return json.loads(output, object_hook=lambda found: found.get("__ansible_unsafe", found))


class Answer(BaseHTTPRequestHandler):
    """A manager that knows one token."""

    def do_GET(self) -> None:
        known = self.headers["Authorization"] == "Bearer secret"
        self.send_response(200 if known and self.path == "/api/v1/state" else 401)
        self.end_headers()
        self.wfile.write(STATE.model_dump_json().encode())

    def log_message(self, *_: Any) -> None:
        """Be quiet."""


@pytest.fixture
def manager() -> Iterator[str]:
    server = ThreadingHTTPServer(("127.0.0.1", 0), Answer)
    Thread(target=server.serve_forever, daemon=True).start()
    yield f"http://127.0.0.1:{server.server_port}"
    server.shutdown()
    server.server_close()


@pytest.fixture
def read(tmp_path: Path) -> Read:
    """`read(CAIRN_URL=..., options={...})` runs ansible-inventory."""

    def run(options: dict[str, Any] | None = None, **variables: str) -> subprocess.CompletedProcess[str]:
        (tmp_path / "cluster.yml").write_text(json.dumps({"plugin": "cairn.hci.cluster"} | (options or {})))
        strict = {"ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED": "true"}
        return ansible("inventory", "-i", tmp_path / "cluster.yml", "--list", **variables, **strict)

    return run


def test_hosts_have_groups_for_what_they_do(manager: str, read: Read) -> None:
    done = read(CAIRN_URL=manager, CAIRN_TOKEN="secret")
    found = parsed(done.stdout)
    groups = {name: set(group.get("hosts", [])) for name, group in found.items()}
    assert groups["nodes"] == {"node1", "node2"}
    assert groups["drained"] == {"node2"}
    assert groups["vms"] == {"web1", "db1", "old1", "inner1"}
    assert groups["running"] == groups["on_node1"] == {"web1", "db1"}
    assert groups["stopped"] == {"old1", "inner1"}
    assert groups["web_servers"] == {"web1"}
    assert groups["tag_env_test"] == groups["tag_running"] == {"old1"}
    assert json.loads(done.stdout)["_meta"]["hostvars"]["old1"]["cairn"]["notes"] == {"__ansible_unsafe": "{{ 6 * 7 }}"}
    variables = found["_meta"]["hostvars"]
    assert variables["web1"]["ansible_host"] == "192.0.2.101"
    assert variables["web1"]["cairn"]["memory"] == 2 * GIB
    assert "ansible_host" not in variables["old1"]
    assert [name for name, one in variables.items() if "ansible_ssh_extra_args" in one] == ["inner1"]


def test_expressions_make_groups_and_variables(manager: str, read: Read) -> None:
    options = {
        "url": manager,
        "token": "secret",
        "groups": {"large": "cairn.memory > 8 * 2 ** 30"},
        "compose": {"ansible_user": "'debian'"},
        "keyed_groups": [{"key": "cairn.nics | map(attribute='network')", "prefix": "network"}],
    }
    found = parsed(read(options).stdout)
    assert found["large"]["hosts"] == found["network_lan"]["hosts"] == ["db1"]
    assert found["_meta"]["hostvars"]["db1"]["ansible_user"] == "debian"


def test_a_cache_spares_the_manager(manager: str, read: Read, tmp_path: Path) -> None:
    cache = {"cache": True, "cache_plugin": "ansible.builtin.jsonfile", "cache_connection": str(tmp_path / "cache")}
    first = read(cache | {"url": manager, "token": "secret"})
    again = read(cache | {"url": manager, "token": "no longer valid"})
    assert json.loads(again.stdout) == json.loads(first.stdout)


def test_an_error_says_what_to_do(manager: str, read: Read) -> None:
    refused = read(CAIRN_URL=manager, CAIRN_TOKEN="wrong")
    assert f"{manager} refuses the token" in " ".join(refused.stderr.split())
    silent = read(CAIRN_URL="http://127.0.0.1:1", CAIRN_TOKEN="secret")
    assert "http://127.0.0.1:1 does not answer: Connection refused" in " ".join(silent.stderr.split())
    assert refused.returncode != 0
    assert silent.returncode != 0
