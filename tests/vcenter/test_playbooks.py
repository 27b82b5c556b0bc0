"""The playbooks, with the real preflight and the role vm, up to the steps that this gives to the nodes."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.unit.playbooks.conftest import play
from tests.unit.plugins.plugin_utils.conftest import World, domain
from tests.unit.programs import ROOT
from tests.vcenter.node import Node
from tests.vcenter.stand_in import PASSWORD, Vcenter, old_vm

__all__ = ["play"]


@pytest.fixture
def run(play, tmp_path):
    """Run a playbook on three nodes that have web1. The inventory also has db1, which is to be imported later."""
    actions = tmp_path / "ansible_collections/cairn/hci/plugins/action"
    for name in ("vsphere_info", "preflight", "node_info", "vsphere_import"):
        (actions / f"{name}.py").unlink()
    (actions / "preflight.py").symlink_to(ROOT / "plugins/action/preflight.py")
    for name in ("node_info", "vsphere_import"):
        (actions / f"{name}.py").symlink_to(Path(__file__).with_name("fake_node.py"))
    (image := tmp_path / "debian.raw").write_bytes((bytes(510) + b"\x55\xaa").ljust(1 << 20, b"\0"))
    world = World(image)
    world.available()
    world.vms["vm_image"] = ""
    for facts in world.facts.values():
        facts["ceph"] |= {"mon_state": "peon", "external": None}
        facts["ha"]["running"] = True
        facts |= {"images": {}, "uploads": False, "files": {}}
    world.facts["node1"]["domains"] = [domain("web1")]
    (tmp_path / "facts").write_text(json.dumps(world.facts))
    inventory = {
        group: {"hosts": {name: world.hosts[name] for name in names}, "vars": getattr(world, group)}
        for group, names in world.groups.items()
    }

    def playbook(name, server, *options, status=0, **answers):
        login = {"source": server.source, "url_password": PASSWORD, "fingerprint": server.fingerprint}
        (tmp_path / "answers").write_text(json.dumps(login | answers))
        done = play(f"playbooks/vm/{name}_vmware.yml", inventory, {}, "-e", f"@{tmp_path / 'answers'}", *options)
        assert done.status == status, done.text
        assert "<pass>" not in done.text
        return done

    return playbook


@pytest.fixture
def server(disk):
    vms = [old_vm("App Server", disk("a", 3), disk("b"), folder="Apps"), old_vm("app2", disk("c"), number=2)]
    vms += [old_vm("deaf", disk("d"), number=3, deaf=True), old_vm("{{ 6 * 7 }}", disk("e"), number=4, snapshot=True)]
    with Vcenter(*vms) as found:
        yield found


def defined(done):
    """Return the VMs that the role defines."""
    steps = [step for name, _host, options, *_check in done.calls if name == "vm_steps" for step in options["steps"]]
    return {vm["name"]: vm for step in steps for vm in step["params"].get("vms", ())}


def test_the_list(run, server):
    words = run("list", server, "-vvv").words
    assert "App Server DC0/Apps on 1 128" in words
    assert "{{ 6 * 7 }}: It has snapshots" in words
    assert "3 of 4 VMs can be imported" in words


def test_a_check_shows_all_and_changes_nothing(run, server):
    words = run("import", server, "--check", machines="*").words
    assert ("App Server app-server 1 128" in words, "The VMs in the table fit" in words) == (True, True)
    assert "Not imported: {{ 6 * 7 }}: It has snapshots" in words
    assert set(server()["power"].values()) == {"poweredOn"}


def test_a_space_does_not_drop_the_vm_to_leave_out(run, server):
    assert "ends at a space" in run("import", server, "-e", "machines=app*, !app2", status=2).words
    assert set(server()["power"].values()) == {"poweredOn"}


def test_vms_that_do_not_fit_are_not_shut_down(run, disk):
    with Vcenter(*(old_vm(f"big{at}", disk("a"), number=at, memory=30 << 10) for at in range(1, 5))) as server:
        assert "Nothing was changed" in run("import", server, machines="*", status=2).words
        assert set(server()["power"].values()) == {"poweredOn"}


def test_only_the_vms_with_disks_start(run, server, tmp_path, monkeypatch):
    done = run("import", server, status=2, machines="*", shutdown_timeout=1)
    vms = defined(done)
    assert sorted(vms) == ["app-server", "app2", "web1"]
    assert "00:50:56:00:00:02" in json.dumps(vms["app2"])
    node = Node(tmp_path, monkeypatch, instant=False)
    assert node.content("vms/app-server.disk1") == (tmp_path / "b.raw").read_bytes()
    assert "deaf: It did not shut down within 1 s" in done.words
    assert [name in done.text.partition("To keep the VMs")[2] for name in ("app2:\n", "deaf:\n")] == [True, False]
    server(stop="deaf")
    assert "deaf" in defined(run("import", server, machines="app*,deaf"))
