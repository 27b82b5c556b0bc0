"""Check that site.yml refuses bad input with one clear sentence before it changes anything."""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any

import pytest
from testinfra.host import Host

from tests.lab.harness.basics import extra_inventory, play

# Network interfaces are the only class with more than one device.
NETWORK = "class=0200"


def vm(name: str, **variables: Any) -> dict[str, Any]:
    """Return an inventory with variables of one host."""
    return {"all": {"hosts": {name: variables}}}


def nodes(**variables: Any) -> dict[str, Any]:
    """Return an inventory with variables of the nodes."""
    return {"nodes": {"vars": variables}}


def guest(**variables: Any) -> dict[str, Any]:
    """Return an inventory with another VM."""
    return {"vms": {"hosts": {"app": {"ansible_host": "10.92.0.101", **variables}}}}


@pytest.fixture(scope="module")
def addresses(inventory: Path) -> dict[str, str]:
    """Return the PCI addresses of the storage VM's NVMe disk and of the interface that Ansible uses."""
    node = Host.get_host("ansible://solo", ansible_inventory=str(inventory), force_ansible=True)
    paths = {"DISK": "/sys/bus/pci/drivers/vfio-pci/0000:*", "NIC": "$(readlink -f /sys/class/net/eno1/device/..)"}
    return {name: str(node.check_output(f"basename {path}")).strip() for name, path in paths.items()}


@pytest.mark.parametrize(
    ("name", "change", "sentence"),
    [
        ("device absent", vm("store", vm_pci_devices=["0000:77:00.0"]), r"the node has no PCI device 0000:77:00\.0"),
        ("two match", vm("store", vm_pci_devices=[NETWORK]), r"2 match \(.*choose one by its address"),
        ("given to another VM", guest(vm_node="solo", vm_pci_devices=["DISK"]), r"has DISK of solo, too"),
        ("Ansible's interface", vm("store", vm_pci_devices=["NIC"]), r"free it first or choose another device"),
        ("root disk", vm("store", vm_pci_devices=["class=0100"]), r"free it first or choose another device"),
        (
            "too little memory for its OSD",
            nodes(ceph_osd_memory="6GiB"),
            r"vm_memory 1600MiB is too little for 1 OSD with ceph_osd_memory 6GiB",
        ),
        (
            "more memory than the node has",
            vm("store", vm_memory="64GiB"),
            r"store: it needs 64\.1 GiB of memory \(with QEMU's own\) and 1 vcpus, but nodes have at most",
        ),
        (
            "bond with a missing slave",
            nodes(network_bonds={"bond0": {"ports": ["eno9"]}}),
            r"network_bonds\.bond0\.ports: there is no interface eno9; the node has eno1",
        ),
        (
            "VLAN out of range",
            guest(vm_nics=[{"network": "lan", "vlan": 5000}]),
            r"vm_nics\[0\]\.vlan is 5000; it must be from 1 to 4094",
        ),
        (
            "MTU too large",
            nodes(network_storage={"interface": "storage", "cidr": "10.92.1.0/24", "mtu": 9000000}),
            r"network_storage\.mtu is 9000000; it must be from 576 to 65535",
        ),
    ],
)
def test_bad_input(
    inventory: Path, addresses: dict[str, str], name: str, change: dict[str, Any], sentence: str
) -> None:
    text = json.dumps(change)
    for word, address in addresses.items():
        text, sentence = text.replace(word, address), sentence.replace(word, re.escape(address))
    with extra_inventory(json.loads(text), inventory.parent) as wrong:
        done = play(inventory, "site", "-i", wrong)
    assert done.status, name
    said = re.sub(r"\s+", " ", done.stdout)
    assert re.search(sentence, said), said[-2000:]
    assert "Nothing was changed." in said
    assert not re.search(r"changed=[1-9]|Traceback", said)
