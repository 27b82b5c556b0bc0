"""PCI devices for VMs: the plan, and the errors about devices that can't be passed through."""

from __future__ import annotations

from typing import Any

import pytest

from .conftest import pci_device

ID = "/dev/disk/by-id/nvme-x"


@pytest.fixture
def node1(world: Any) -> Any:
    """The world with db1 on node1, with a PCI device."""
    facts = world.facts["node1"]
    facts["pci_devices"] = [
        pci_device("0000:03:00.0", disks=["nvme0n1"]),
        pci_device("0000:04:00.0"),
        pci_device("0000:05:00.0", id="8086:1533", uses=["eno1 has the address 192.0.2.11"], driver="igb"),
        pci_device("0000:06:00.0", id="10de:1b80", group_devices=["0000:06:00.1"], driver="nouveau"),
        pci_device("0000:06:00.1", id="10de:10f0", group_devices=["0000:06:00.0"], driver="snd_hda_intel"),
    ]
    facts["disks"] = [{"path": "/dev/nvme0n1", "links": [ID]}]
    world.hosts["db1"] |= {"vm_node": "node1", "vm_pci_devices": ["0000:03:00.0"]}
    return world


@pytest.mark.parametrize("selector", ["0000:03:00.0", "03:00.0", ID, "/dev/nvme0n1"])
def test_the_plan(node1: Any, selector: str) -> None:
    node1.hosts["db1"]["vm_pci_devices"] = [selector]
    made = node1.plan()
    assert made["nodes"]["node1"]["pci_devices"] == [{"device": selector}]
    assert made["nodes"]["node2"]["pci_devices"] == []
    (domain,) = made["domains"]["node1"]
    assert domain["pci_devices"] == ["0000:03:00.0"]


def test_a_device_that_is_kept_is_known_without_its_disk(node1: Any) -> None:
    node1.hosts["db1"]["vm_pci_devices"] = [ID]
    node1.facts["node1"]["disks"] = []
    node1.facts["node1"]["pci_devices"][0] |= {"kept": True, "kept_for": ID, "driver": "vfio-pci", "disks": []}
    assert node1.plan()["domains"]["node1"][0]["pci_devices"] == ["0000:03:00.0"]


def test_a_group_is_given_as_a_whole(node1: Any) -> None:
    node1.hosts["db1"]["vm_pci_devices"] = ["0000:06:00.0", "0000:06:00.1"]
    assert node1.plan()["domains"]["node1"][0]["pci_devices"] == ["0000:06:00.0", "0000:06:00.1"]


@pytest.mark.parametrize(
    ("selectors", "sentence"),
    [
        (
            ["0000:09:00.0"],
            "node1: the node has no PCI device 0000:09:00.0; 'lspci -nn' on the node shows what it has.",
        ),
        (
            ["144d:a80a"],
            "node1: PCI device 144d:a80a: 2 match (0000:03:00.0, 0000:04:00.0); choose one by its address.",
        ),
        (
            ["nvme"],
            "node1: PCI device 'nvme': not a valid selector; use an address (0000:03:00.0), vendor:device (144d:a80a), "
            "class=0108, or a disk behind the device (/dev/disk/by-id/...).",
        ),
        (
            ["8086:1533"],
            "0000:05:00.0 of node1: eno1 has the address 192.0.2.11; free it first or choose another device.",
        ),
        (
            ["10de:1b80"],
            "0000:06:00.0 of node1: its IOMMU group 6 also contains 0000:06:00.1 (snd_hda_intel); pass all of them "
            "through, or move the device to another slot.",
        ),
        ([ID, "03:00.0"], "03:00.0 is 0000:03:00.0, which is already in the list; remove it."),
    ],
)
def test_one_sentence(node1: Any, selectors: list[str], sentence: str) -> None:
    node1.hosts["db1"]["vm_pci_devices"] = selectors
    assert node1.errors() == [f"db1: vm_pci_devices: {sentence}"]


def test_a_device_binds_its_vm(node1: Any) -> None:
    del node1.hosts["db1"]["vm_node"]
    assert node1.errors() == ["db1: vm_pci_devices binds the VM to one node; set vm_node."]


def test_a_node_without_iommu(node1: Any) -> None:
    for one in node1.facts["node1"]["pci_devices"]:
        one["iommu_group"] = None
    assert node1.errors() == [
        "db1: vm_pci_devices: 0000:03:00.0 of node1: the node has no IOMMU, or it is disabled; enable AMD-Vi in the "
        "firmware."
    ]


def test_a_device_has_one_owner(node1: Any) -> None:
    node1.hosts["web1"] |= {"vm_node": "node1", "vm_pci_devices": ["03:00.0"]}
    assert node1.errors() == ["db1: vm_pci_devices: web1 has 0000:03:00.0 of node1, too; remove it from one of them."]


def test_a_group_has_one_owner(node1: Any) -> None:
    node1.hosts["db1"]["vm_pci_devices"] = ["0000:06:00.0"]
    node1.hosts["web1"] |= {"vm_node": "node1", "vm_pci_devices": ["0000:06:00.1"]}
    sentences, _plan = node1.judge()
    assert sorted(sentence.partition(";")[0] for sentence in sentences) == [
        "db1: vm_pci_devices: 0000:06:00.0 of node1: its IOMMU group 6 also contains 0000:06:00.1 (snd_hda_intel)",
        "web1: vm_pci_devices: 0000:06:00.1 of node1: its IOMMU group 6 also contains 0000:06:00.0 (nouveau)",
    ]
