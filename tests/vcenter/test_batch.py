"""The module vsphere_import, with real servers for the disks."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.pool import Status
from ansible_collections.cairn.hci.plugins.module_utils.engines.vsphere import datastore
from ansible_collections.cairn.hci.plugins.module_utils.engines.vsphere.vms import look_up
from ansible_collections.cairn.hci.plugins.module_utils.verbs.imports import virtio
from ansible_collections.cairn.hci.plugins.module_utils.verbs.imports.vsphere import SOURCE, arrive

from tests.vcenter.node import Filling
from tests.vcenter.stand_in import Vcenter, old_vm

OFF, ON = "poweredOff", "poweredOn"


@pytest.fixture(autouse=True)
def no_pauses(monkeypatch):
    monkeypatch.setattr(datastore, "RETRY_PAUSE_SECONDS", 0)


def run(server, *, pool="vms", check=False, copied=False, **each):
    """Call the module for all VMs."""
    vms = [
        {"name": one["name"], "id": one["id"], "exists": False, "virtio": False, **each}
        | {"images": [{"name": f"{one['name']}.disk{at}", "pool": pool} for at in range(len(one["disks"]))]}
        for one in look_up({"vsphere": server.login, "machines": [], "folder": ""})
    ]
    return arrive({"vsphere": server.login, "vms": vms, "copied": copied, "shutdown_timeout": 1}, check)


def interrupt(monkeypatch, owner, name, after):
    """End the module at a call, once."""
    calls, real = iter(range(after + 1)), getattr(owner, name)

    def call(*values, **options):
        if next(calls, None) == after:
            raise KeyboardInterrupt
        return real(*values, **options)

    monkeypatch.setattr(owner, name, call)
    return pytest.raises(KeyboardInterrupt)


def test_twenty_vms_arrive_after_interruptions(disk, node, monkeypatch):
    files = {f"vm{at:02}": [disk(f"{at}-{one}", 1 + 8 * (at == 3)) for one in range(1 + at % 2)] for at in range(20)}
    with Vcenter(*(old_vm(name, *own, autostart=name == "vm07") for name, own in files.items())) as server:
        assert run(server, check=True) == {"changed": True, "ready": list(files), "left": {}}
        assert (set(server()["power"].values()), server()["starting"], node["vms"].volumes()) == ({ON}, ["vm07"], {})
        with interrupt(monkeypatch, Filling, "begin", 8):
            run(server)
        assert run(server)["ready"] == node.files() == list(files)
        assert (set(server()["power"].values()), server()["starting"]) == ({OFF}, [])
        assert server()["bytes"] < 1 << 20, "the VMs can start before their disks are read"
        with interrupt(monkeypatch, Filling, "free_zeros", 10):
            run(server, copied=True, exists=True)
        # The node restarts.
        node.stop(*node.units)
        assert run(server, exists=True)["left"] == {}
        server(cuts=9, expire=True)
        assert run(server, copied=True, exists=True) == {"changed": True, "ready": list(files), "left": {}}
        assert [run(server, copied=one, exists=True)["changed"] for one in (False, True)] == [False, False]
    assert (node.files(), node.units) == ([], {})
    for name, own in files.items():
        assert [node.content(f"vms/{name}.disk{at}") for at in range(len(own))] == [one.read_bytes() for one in own]


def test_a_pool_outside_ceph_gets_whole_disks(disk, node):
    with Vcenter(old_vm("web1", file := disk("a", 21))) as server:
        server(cuts=3)
        assert run(server, pool="near")["ready"] == ["web1"]
        assert node.content("near/web1.disk0") == file.read_bytes()
        assert not run(server, pool="near", copied=True)["changed"]


def test_one_failure_leaves_the_others_alone(disk, node):
    vms = {name: old_vm(name, disk(name)) for name in ("deaf", "good", "saved", "short", "taken")}
    vms["deaf"]["deaf"] = vms["saved"]["snapshot"] = vms["short"]["off"] = vms["deaf"]["autostart"] = True
    node["vms"].create("taken.disk0", 512)
    with Vcenter(*vms.values()) as server:
        (node.folder / "short.raw").write_bytes(bytes(512))
        found = run(server)
        assert server()["power"] == {"deaf": ON, "good": OFF, "saved": ON, "short": OFF, "taken": ON}
    assert found["ready"] == node.files() == ["good"]
    said = {"deaf": "did not shut down within 1 s", "saved": "has snapshots", "short": "416", "taken": "does not come"}
    assert [name for name, text in said.items() if text not in found["left"][name]] == []
    assert [name for name, text in found["left"].items() if "no longer starts with its host" in text] == ["deaf"]


def test_nothing_is_shut_down_unless_all_fit(disk, node, monkeypatch):
    monkeypatch.setattr(node["vms"], "status", lambda: Status(3 << 20, 3 << 20))
    with Vcenter(old_vm("a", disk("a", 2)), old_vm("b", disk("b", 2))) as server:
        with pytest.raises(ResourceError, match="Importing these VMs takes 4"):
            run(server)
        assert set(server()["power"].values()) == {ON}


def test_a_vm_of_the_cluster_gets_no_new_disks(disk, node):
    with Vcenter(old_vm("web1", disk("a"))) as server:
        assert "has a VM web1 with other disks" in run(server, exists=True)["left"]["web1"]
        assert (server()["power"], node["vms"].volumes()) == ({"web1": ON}, {})


def test_an_old_vm_that_has_run_again_is_neither_stopped_nor_copied(disk, node):
    with Vcenter(old_vm("web1", disk("a"))) as server:
        run(server)
        server(start="web1")
        assert "lacks what it has written" in run(server)["left"]["web1"]
        assert server()["power"] == {"web1": ON}
        server(stop="web1")
        assert "lacks what it has written" in run(server, copied=True)["left"]["web1"]
    assert node["vms"].filling.describe("web1.disk0").url


def test_a_volume_without_its_notes_is_made_again(disk, node):
    with Vcenter(old_vm("web1", disk("a"))) as server:
        run(server)
        with node.volume("vms/web1.disk0") as volume:
            volume.remove_note(SOURCE)
        assert "does not come from it" in run(server, exists=True)["left"]["web1"]
        assert run(server)["ready"] == ["web1"]
    assert SOURCE in node["vms"].filling.describe("web1.disk0").notes


def test_a_failed_copy_names_no_secret_address(disk, node):
    with Vcenter(old_vm("a", disk("a")), old_vm("b", disk("b"))) as server:
        run(server)
        word = node["vms"].filling.describe("a.disk0").url.split("/")[3]
        node.stop("cairn-import-a.service")
        found = run(server, copied=True)
    assert (found["ready"], "journalctl -u cairn-import-a" in found["left"]["a"]) == (["b"], True)
    assert word not in found["left"]["a"]


def test_virtio_begins_again_with_the_old_disks(disk, node, monkeypatch):
    endings = [KeyboardInterrupt, ResourceError("no system"), None]

    def convert(images, *, uefi):
        assert (len(images), uefi, node.content("near/web1.disk0")[:4]) == (2, False, file.read_bytes()[:4])
        with node.volume("near/web1.disk0") as volume:
            volume.write(0, b"half")
            volume.flush()
        if ending := endings.pop(0):
            raise ending

    monkeypatch.setattr(virtio, "convert", convert)
    monkeypatch.setattr(virtio, "PROGRAMS", ("not-installed",))
    with Vcenter(old_vm("web1", file := disk("a"), disk("b"))) as server:
        with pytest.raises(ResourceError, match="apt install"):
            run(server, pool="near", virtio=True)
        assert server()["power"] == {"web1": ON}
        monkeypatch.setattr(virtio, "PROGRAMS", ())
        with pytest.raises(KeyboardInterrupt):
            run(server, pool="near", virtio=True)
        assert (run(server, pool="near", virtio=True)["left"], node["near"].volumes()) == ({"web1": "no system"}, {})
        assert [run(server, pool="near", virtio=True)["changed"] for _time in range(2)] == [True, False]
        assert "began with virtio=true" in run(server, pool="near")["left"]["web1"]
