"""Servers that have booted the installer from the manager."""

from __future__ import annotations

import os
import re
import subprocess
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.modules.server_info import discover
from ansible_collections.cairn.hci.plugins.plugin_utils.bootstrap.wiring import NewServer
from cairn.errors import Conflict
from cairn.models import NodeState
from cairn.server.manager import Manager
from cairn.server.newcomers import next_name, offer
from fastapi.testclient import TestClient

from .conftest import Visit
from .demo import story
from .demo.manager import KEY

NEW, NODE1, NODE2, VM = "192.0.2.14", "192.0.2.11", "192.0.2.12", "192.0.2.101"


@pytest.fixture
def client(visit: Visit) -> TestClient:
    return visit("ops1")


def report(manager: Manager, address: str, key: str = KEY) -> str:
    """Let a server report, and return what its screen shows."""
    (manager.settings.waiting / address).write_text(key)
    shown = subprocess.run(
        ["ssh-keygen", "-lf", "-"], input=f"ssh-ed25519 {KEY}", capture_output=True, text=True, check=True
    )
    return shown.stdout.split()[1]


def offered(found: dict[str, Any], node1: dict[str, Any], *, replaced: bool = False) -> dict[str, Any]:
    """Return the settings for a server, in a cluster with one node."""
    old = {"ansible_host": NEW, **dict.fromkeys(("installer_disks", "ceph_osd_db_devices", "ceph_osd_filter"), ())}
    server = NewServer("127.0.0.1", "node1" if replaced else "node2", {"in_memory": True}, found)
    return offer(server, {"node1": {"ha_bmc": None, **old, **node1}}, {}, replaced=replaced).edit.settings


def lose(manager: Manager, name: str) -> None:
    next(node for node in manager.cluster.state().nodes if node.name == name).state = NodeState.LOST


@pytest.mark.parametrize(
    ("nodes", "name"),
    [
        (["node1", "node3", "node2"], "node4"),
        (["kvm09.example.com", "kvm08.example.com"], "kvm10.example.com"),
        (["r1-n1", "r1-n2"], "r1-n3"),
        (["alpha", "beta", "gamma"], "node4"),
    ],
)
def test_the_next_name(nodes: list[str], name: str) -> None:
    assert next_name(nodes) == name


@pytest.mark.parametrize(
    ("old", "disks", "system", "osds"),
    [
        (None, {"a": 240, "b": 240, "c": 960}, "a b", "c"),
        (None, {"a": 240, "b": (960, "is not empty (ceph_bluestore)"), "c": (960, "has partitions")}, "a", ""),
        ("x", {"a": 240, "b": (960, "is not empty (LVM2_member)"), "c": 960}, "a", "b c"),
        ("a", {"a": (240, "has partitions"), "b": 960}, "a", "b"),
    ],
    ids=["a mirror", "disks with data", "the old OSD in a new server", "an interrupted installation"],
)
def test_the_disks(old: str | None, disks: dict[str, Any], system: str, osds: str) -> None:
    found = offered(story.server(**disks), {"installer_disks": [f"/dev/disk/by-id/{old}"]}, replaced=bool(old))
    chosen = [" ".join(Path(disk).name for disk in found[name]) for name in ("installer_disks", "ceph_osd_devices")]
    assert chosen == [system, osds]


def test_the_small_disks_for_databases_get_no_system() -> None:
    found = offered(
        story.server(ata_a=480, nvme_b=240, ata_c=8000), {"ceph_osd_db_devices": ["/dev/disk/by-id/nvme-*"]}
    )
    assert found["installer_disks"] == ["/dev/disk/by-id/ata-a"]


def test_no_disks_for_ceph_means_none_despite_a_filter() -> None:
    assert offered(story.server(a=240), {"ceph_osd_filter": {"type": "ssd"}})["ceph_osd_filter"] == {}


def test_a_replacement_keeps_the_name_of_its_address_but_not_the_old_bmc() -> None:
    found = offered(story.server(a=240), {"ansible_host": "localhost", "ha_bmc": {"address": "bmc"}}, replaced=True)
    assert ("ansible_host" in found, found["ha_bmc"]) == (False, None)


def test_a_template_is_no_name_for_a_disk() -> None:
    with pytest.raises(Conflict, match="not a plain name"):
        offered(story.server(**{"{{ 1 }}": 240}), {})


def test_it_understands_what_the_module_says() -> None:
    assert offered(discover({"address": "127.0.0.1", "servers": [], "neighbors": False}), {})["ansible_host"]


def test_nobody_passes_for_a_node_that_answers_or_a_vm(manager: Manager, client: TestClient) -> None:
    shown = report(manager, NEW)
    for address in (NODE1, VM, "192.0.2.15", "-oProxyCommand=x"):
        report(manager, address)
    report(manager, "192.0.2.16", f"{KEY}\n* ssh-ed25519 {KEY}")
    os.utime(manager.settings.waiting / "192.0.2.15", (0, 0))
    assert client.get("/api/v1/newcomers").json() == [{"address": NEW, "host_key": shown, "node": ""}]
    assert client.post(f"/api/v1/newcomers/{NODE1}/accept", json={"host_key": shown}).status_code == 404


def test_only_the_key_that_somebody_has_compared_is_trusted(manager: Manager, client: TestClient, visit: Visit) -> None:
    shown, known = report(manager, NEW), manager.settings.home / ".ssh/known_hosts"
    assert client.get(f"/newcomers/{NEW}/node").status_code == 409
    for name in ("ops2", "shop1"):
        other = visit(name)
        assert other.post(f"/newcomers/{NEW}", data={"host_key": shown}).status_code == 403
        assert other.post(f"/api/v1/newcomers/{NEW}/accept", json={"host_key": shown}).status_code == 403
    report(manager, NEW, f"{KEY[:-1]}b")
    assert client.post(f"/newcomers/{NEW}", data={"host_key": shown}).status_code == 409
    assert not known.exists()
    known.parent.mkdir()
    known.write_text(f"{NEW} ssh-ed25519 {KEY[:-1]}c\n")
    client.post(f"/newcomers/{NEW}", data={"host_key": report(manager, NEW)})
    assert known.read_text() == f"{NEW} ssh-ed25519 {KEY}\n"


@pytest.mark.parametrize("address", [NEW, NODE2])
def test_a_server_is_confirmed(manager: Manager, client: TestClient, address: str) -> None:
    link, title, verb = {
        NEW: ("Make it a node", "node4: new node", "site"),
        NODE2: ("Replace node2", "node2: new server", "replace_node"),
    }[address]
    lose(manager, "node2")
    shown = report(manager, address)
    assert link in client.get("/").text
    assert shown in client.get(f"/newcomers/{address}").text
    form = client.post(f"/newcomers/{address}", data={"host_key": shown}, follow_redirects=True).text
    client.post(
        f"/newcomers/{address}/node", data=dict(re.findall(r'<input id="[^"]+" name="(\w+)" value="(.*?)"', form))
    )
    change = manager.changes.list()[0]
    assert (change.title, change.problems) == (title, [])
    assert "installer_disks: [/dev/disk/by-id/ata-A, /dev/disk/by-id/ata-B]" in change.diff
    assert "gets Debian on ata-A and ata-B" in change.effects[0].text
    client.post(f"/changes/{change.id}/apply")
    assert [(run.verb, run.check) for run in manager.runs.list(limit=2)] == [(verb, False), (verb, True)]


def test_a_vm_gets_no_new_server(visit: Visit) -> None:
    edit = {"host": "web1", "settings": {"vm_power": "stopped"}, "replaced": True}
    answer = visit("shop1").post("/api/v1/changes", json={"edits": [edit]})
    assert (answer.status_code, "can't get a new server" in answer.text) == (422, True)


def test_a_lost_node_is_replaced_by_name_at_another_address(manager: Manager, client: TestClient) -> None:
    lose(manager, "node3")
    edit = client.post(f"/api/v1/newcomers/{NEW}/accept", json={"host_key": report(manager, NEW), "name": "node3"})
    change = client.post("/api/v1/changes", json={"edits": [edit.json()["edit"]]}).json()
    assert (change["title"], change["problems"]) == ("node3: new server", [])
    assert [
        line for line in change["diff"].splitlines() if line.startswith("+ ") and NEW in line and "ha_bmc" not in line
    ]
    assert client.post("/api/v1/changes", json={"edits": [edit.json()["edit"]] * 2}).status_code == 422
