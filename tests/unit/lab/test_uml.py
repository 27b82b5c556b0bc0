"""The nodes of the driver uml, and which driver a lab has."""

from __future__ import annotations

import ipaddress
import json
import os

import host
import monitor
import network
import plan
import pytest
import uml
import yaml

import lab

LISTED = {
    "nodes": {"hosts": ["a"]},
    "manager": {"hosts": ["m"]},
    "_meta": {"hostvars": {"a": {"ansible_host": "192.0.2.11"}, "m": {"ansible_host": "192.0.2.10"}}},
}
# These test the CPU that a cluster chooses by itself, or have nodes with KVM.
WITHOUT_MODEL = {"nodes", "kernel", "vlans", "ovn", "passthrough", "passthrough_smoke", "ceph_ansible"}


def driver(tmp_path, **own):
    listed = {"nodes": {"hosts": ["a"]}, "_meta": {"hostvars": {"a": {"ansible_host": "192.0.2.11", **own}}}}
    return uml.UmlDriver(plan.build(listed, "x"), tmp_path, "trixie", "8G")


def test_each_disk_has_the_name_of_the_inventory(tmp_path):
    made = driver(tmp_path, ceph_osd_devices=["/dev/disk/by-id/nvme-*", "/dev/sdb"])
    (node,) = made.plan.nodes
    disks = [word for word in made._command(node, tmp_path) if word.startswith("ubd")]
    assert disks == ["ubda=/mnt/system.img", "ubdb=/mnt/disks/0", "ubdc=/mnt/disks/1"]
    rules = made._files(node)["etc/udev/rules.d/90-lab-disks.rules"]
    assert 'KERNEL=="ubdb", SYMLINK+="disk/by-id/nvme-LAB_a_1"' in rules
    assert 'KERNEL=="ubdc", SYMLINK+="sdb"' in rules


@pytest.mark.parametrize(
    ("own", "message"),
    [({"lab_ipmi": "open"}, "no IPMI driver"), ({"ceph_osd_devices": [f"/dev/d{n}" for n in range(16)]}, "15 disks")],
)
def test_what_this_kernel_lacks_is_refused_before_anything_is_made(tmp_path, own, message):
    made = driver(tmp_path, **own)
    with pytest.raises(plan.LabError, match=message):
        made.create(made.plan.nodes, ipaddress.IPv4Address("192.0.2.1"))
    assert list(tmp_path.iterdir()) == []


def test_a_node_hears_of_cables_and_its_button_only_while_it_is_on(tmp_path):
    os.mkfifo(tmp_path / "serial")
    spec = {"serial": str(tmp_path / "serial")}
    monitor.set_link(spec, {"name": "eno1"}, up=True)
    with open(tmp_path / "serial", "r+b", buffering=0) as line:
        monitor.set_link(spec, {"name": "eno2"}, up=False)
        assert monitor.press_power_button(spec)
        assert line.read(100) == b"down eno2\npoweroff\n"


@pytest.fixture
def existing(tmp_path, monkeypatch):
    """Return a function that opens a lab which was created with the driver uml."""
    monkeypatch.setattr(host, "CACHE", tmp_path)
    monkeypatch.setattr(host, "require", lambda: None)
    monkeypatch.setattr(host, "read_inventory", lambda _path: LISTED)
    monkeypatch.setattr(network, "links", lambda _lab: ["a link"])
    monkeypatch.delenv("LAB_DRIVER", raising=False)
    state = lab.Lab(tmp_path).state
    state.mkdir(parents=True)
    (state / "lab.json").write_text(json.dumps({"driver": "uml"}))
    return lambda: lab.Lab(tmp_path)


def test_a_lab_keeps_its_driver_and_its_manager_is_a_container(existing):
    found = existing()
    assert [type(found.driver_of(one)).__name__ for one in found.plan.machines] == ["UmlDriver", "ContainerDriver"]


def test_another_driver_needs_a_new_lab(existing, monkeypatch):
    monkeypatch.setenv("LAB_DRIVER", "container")
    with pytest.raises(plan.LabError, match="the lab has the driver uml"):
        existing().up()


def test_a_snapshot_of_another_driver_is_refused(existing):
    found = existing()
    for name in ("a", "m"):
        (found.snapshots / "old" / name).mkdir(parents=True)
    (found.snapshots / "old/.driver").write_text("qemu")
    with pytest.raises(plan.LabError, match="LAB_DRIVER=qemu"):
        found.restore("old")


def test_the_guests_of_a_lab_have_a_cpu_model_that_libvirt_checks():
    root = host.REPOSITORY
    paths = [
        *root.glob("inventories/lab*/hosts"),
        *root.glob("molecule/*/hosts"),
        *root.glob("tests/lab/inventories/*.yml"),
    ]
    groups = {
        path.parent.name if path.name == "hosts" else path.stem: yaml.safe_load(path.read_text()) for path in paths
    }
    with_vms = {name: tree["vms"] for name, tree in groups.items() if any(tree.get("vms", {}).values())}
    assert {name for name, vms in with_vms.items() if "vm_cpu_model" not in vms.get("vars", {})} <= WITHOUT_MODEL
