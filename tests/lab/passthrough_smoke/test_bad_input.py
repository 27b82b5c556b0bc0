"""Check that site.yml refuses bad input with one clear sentence before it changes anything."""

from __future__ import annotations

import json
import re
from typing import Any

import pytest

from tests.lab.harness.basics import extra_inventory

pytestmark = [pytest.mark.lab("passthrough_smoke"), pytest.mark.timeout(4 * 3600)]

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
    return {"vms": {"hosts": {"app": {"ansible_host": "10.122.0.101", **variables}}}}


@pytest.fixture
def addresses(host):
    """The PCI addresses of the storage VM's NVMe disk and of the interface that Ansible uses."""
    paths = {"DISK": "/sys/bus/pci/drivers/vfio-pci/0000:*", "NIC": "$(readlink -f /sys/class/net/eno1/device/..)"}
    return {name: host("solo").check_output(f"basename {path}") for name, path in paths.items()}


CASES = {
    "device_absent": (vm("store", vm_pci_devices=["0000:77:00.0"]), r"the node has no PCI device 0000:77:00\.0"),
    "two_match": (vm("store", vm_pci_devices=[NETWORK]), r"2 match \(.*choose one by its address"),
    "given_to_another_vm": (guest(vm_node="solo", vm_pci_devices=["DISK"]), r"has DISK of solo, too"),
    "ansible_interface": (vm("store", vm_pci_devices=["NIC"]), r"free it first or choose another device"),
    "root_disk": (vm("store", vm_pci_devices=["class=0100"]), r"free it first or choose another device"),
    "too_little_memory_for_its_osd": (
        nodes(ceph_osd_memory="6GiB"),
        r"vm_memory 1600MiB is too little for 1 OSD with ceph_osd_memory 6GiB",
    ),
    "more_memory_than_the_node_has": (
        vm("store", vm_memory="64GiB"),
        r"store: it needs 64\.1 GiB of memory \(with QEMU's own\) and 1 vcpus, but nodes have at most",
    ),
    "bond_with_a_missing_slave": (
        nodes(network_bonds={"bond0": {"ports": ["eno9"]}}),
        r"network_bonds\.bond0\.ports: there is no interface eno9; the node has eno1",
    ),
    "vlan_out_of_range": (
        guest(vm_nics=[{"network": "lan", "vlan": 5000}]),
        r"vm_nics\[0\]\.vlan is 5000; it must be from 1 to 4094",
    ),
    "mtu_too_large": (
        nodes(network_storage={"interface": "storage", "cidr": "10.122.1.0/24", "mtu": 9000000}),
        r"network_storage\.mtu is 9000000; it must be from 576 to 65535",
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_bad_input(site, addresses, case):
    change, sentence = CASES[case]
    text = json.dumps(change)
    for word, address in addresses.items():
        text, sentence = text.replace(word, address), sentence.replace(word, re.escape(address))
    with extra_inventory(json.loads(text), site.path.parent) as wrong:
        site.refuse(sentence, "site", "-i", wrong)
    assert "Nothing was changed." in " ".join(site.shown.split())
    assert "Traceback" not in site.shown
