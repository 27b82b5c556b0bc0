"""Nodes whose disks belong to a storage VM: the plan, how such disks are recognized, and what is refused."""

from __future__ import annotations

import copy
import importlib
from typing import Any

import pytest
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible_collections.cairn.hci.plugins.plugin_utils.reports import plan_text

from ..conftest import GIB, REPORT, Change, both, device, domain, put
from ..conftest import pci_device as controller

DISK1 = "/dev/disk/by-id/nvme-disk1"
FSID = "5d3b7e8e-0f5c-4f3a-9a52-0f1a1d5ec9f5"
STORE = ("hosts", "store1")
CONTROLLER = ("facts", "node1", "pci_devices", 0)


@pytest.fixture
def storage(world: Any) -> Any:
    """The world with a storage VM for each node."""
    world.nodes |= {
        "ceph_osd_placement": "vm",
        "network_bridges": {"lan": {"ports": ["eno1"]}, "storage": {"ports": ["eno2"], "addresses": []}},
        "network_storage": {"interface": "storage", "cidr": "10.10.0.0/24"},
    }
    world.groups["storage_vms"] = []
    for place in (1, 2, 3):
        node, vm, facts = f"node{place}", f"store{place}", world.facts[f"node{place}"]
        world.groups["vms"].append(vm)
        world.groups["storage_vms"].append(vm)
        nics = [{"network": "lan"}, {"network": "storage"}]
        world.hosts[vm] = {"ansible_host": f"192.0.2.6{place}", "vm_node": node, "vm_nics": nics}
        facts["disks"] = [{"path": "/dev/nvme0n1", "links": facts["osd_devices"][0]["aliases"][:1]}]
        facts["pci_devices"] = [controller("0000:03:00.0", disks=["nvme0n1"])]
    return world


def give_away(world: Any, place: int = 1) -> None:
    """Change a node's facts to those after its storage VM got its disks; by then there are monitors."""
    facts = world.facts[f"node{place}"]
    facts["ceph"] |= {"fsid": FSID, "ours": True, "mon_store": f"node{place}", "mon_running": True, "mon_fsid": FSID}
    (disk,) = facts["osd_devices"]
    noted = [{key: disk[key] for key in ("aliases", "size", "type")}]
    facts["pci_devices"][0] |= {"kept": True, "kept_for": disk["path"], "kept_disks": noted, "driver": "vfio-pci"}
    facts["pci_devices"][0]["disks"] = []
    facts |= {"osd_devices": [], "disks": []}


def test_the_storage_vm_of_a_node_that_is_being_removed_goes_with_it(storage: Any) -> None:
    storage.nodes |= {"preflight_allow_few_nodes": True, "ceph_pools": {"vms": {"size": 2}}}
    storage.leaving = ["node3"]
    assert list(storage.plan()["storage_vms"]) == ["store1", "store2"]


def test_the_plan(storage: Any) -> None:
    made = storage.plan()
    assert made["nodes"]["node1"]["storage_vm"] == "store1"
    assert made["nodes"]["node1"]["pci_devices"] == [{"device": DISK1}]
    store = made["storage_vms"]["store1"]
    assert (store["node"], store["address"], store["devices"]) == ("node1", "10.10.0.101", [DISK1])
    domain = store["domain"]
    assert (domain["vcpus"], domain["memory"], domain["pci_devices"]) == (2, "5952MiB", ["0000:03:00.0"])
    assert domain["disks"] == [{"name": "disk0", "file": "/var/lib/libvirt/images/store1.qcow2"}]
    assert domain["cloud_init"] == {"file": "/var/lib/libvirt/images/store1.seed.iso"}
    assert (domain["autostart"], domain["restart"]) == (False, "later")
    assert store["upload"]["path"] == store["image"]["source"]
    assert store["seed"]["network_config"]["ethernets"]["nic1"]["addresses"] == ["10.10.0.101/24"]


def test_what_the_cluster_keeps_is_not_for_a_storage_vm(storage: Any) -> None:
    made = storage.plan()
    for kind in ("disks", "seeds", "ha_vms"):
        assert not [item for item in made[kind] if item["name"].startswith("store")]
    assert not [item for items in made["domains"].values() for item in items if item["name"].startswith("store")]
    assert made["vms"]["store1"]["node"] == "node1", "status and verify know it"
    assert "nvme-disk1 100 GiB new in store1" in "\n".join(plan_text.plan_lines(made))


def test_what_the_modules_are_given_is_what_they_take(storage: Any) -> None:
    for store in storage.plan()["storage_vms"].values():
        for module, item in (("domain", "domain"), ("cloud_init_seed", "seed"), ("image_file", "image")):
            options = importlib.import_module(f"ansible_collections.cairn.hci.plugins.modules.{module}").OPTIONS
            assert ArgumentSpecValidator(options).validate(store[item]).error_messages == [], module


@pytest.mark.parametrize("patterns", [["/dev/disk/by-id/nvme-*"], [DISK1], ["/dev/nvme*"], []])
def test_a_disk_of_a_storage_vm_is_recognized(storage: Any, patterns: list[str]) -> None:
    storage.nodes["ceph_osd_filter"] = {"type": "nvme", "count": 1}
    storage.hosts["node1"]["ceph_osd_devices"] = patterns
    before = storage.plan()["storage_vms"]["store1"]
    give_away(storage)
    made = storage.plan()
    assert made["storage_vms"]["store1"] == before
    assert made["nodes"]["node1"]["osds"] == [{"path": DISK1, "size": 100 * GIB, "plan": "keep", "osds": 1, "new": 0}]
    assert made["nodes"]["node1"]["pci_devices"] == [{"device": DISK1}]


def test_a_disk_that_is_excluded_is_not_taken(storage: Any) -> None:
    storage.facts["node1"]["osd_devices"].append(device("spare", kernel="nvme1n1"))
    storage.facts["node1"]["pci_devices"].append(controller("0000:04:00.0", disks=["nvme1n1"]))
    give = storage.facts["node1"]["osd_devices"].pop()
    give_away(storage)
    noted = [{key: give[key] for key in ("aliases", "size", "type")}]
    storage.facts["node1"]["pci_devices"][1] |= {"kept": True, "kept_for": give["path"], "kept_disks": noted}
    storage.hosts["node1"]["ceph_osd_devices"] = ["/dev/disk/by-id/nvme-*", "!/dev/disk/by-id/nvme-spare"]
    assert storage.plan()["storage_vms"]["store1"]["devices"] == [DISK1]


def test_two_disks_behind_one_controller(storage: Any) -> None:
    names = ["/dev/disk/by-id/nvme-other", "/dev/nvme0n2"]
    storage.facts["node1"]["osd_devices"].append(device("other", kernel="nvme0n2", aliases=names))
    storage.facts["node1"]["pci_devices"][0]["disks"].append("nvme0n2")
    store = storage.plan()["storage_vms"]["store1"]
    assert store["devices"] == [DISK1, "/dev/disk/by-id/nvme-other"]
    assert (store["domain"]["pci_devices"], store["domain"]["vcpus"]) == (["0000:03:00.0"], 3)


def test_no_cluster_is_created_over_the_disks_of_a_storage_vm(storage: Any) -> None:
    give_away(storage)
    storage.facts["node1"]["ceph"] = copy.deepcopy(REPORT)
    (sentence,) = storage.errors()
    assert sentence.startswith("node1: a storage VM has the disks, but no node has a monitor store")


def test_sizes_that_are_given(storage: Any) -> None:
    storage.vms["vm_memory"] = "384MiB"
    storage.hosts["store1"] |= {"vm_memory": "6GiB", "vm_vcpus": 4}
    storage.hosts["store2"]["vm_memory"] = storage.hosts["store3"]["vm_memory"] = None
    made = storage.plan()["storage_vms"]
    assert [made[name]["domain"]["memory"] for name in ("store1", "store2")] == ["6GiB", "5952MiB"]


def test_the_memory_of_the_osds_is_counted_once(storage: Any) -> None:
    storage.available()
    made = storage.plan()
    # 32 GiB less 2 for the node, 5952 MiB for the storage VM and 128 MiB for its QEMU.
    assert made["ha"]["capacity"]["node1"]["memory"] == (32 - 2) * 1024 - 2703 - 5952 - 128


def test_a_storage_vm_that_is_there(storage: Any) -> None:
    storage.hosts["store1"]["vm_disks"] = [{"size": "10GiB"}]
    assert storage.plan()["storage_vms"]["store1"]["image"]["size"] == "10GiB"
    give_away(storage)
    running = {"name": "store1", "uuid": "1", "memory": 5952 * 1024**2, "vcpus": 2, "active": True}
    storage.facts["node1"]["domains"] = [running]
    store = storage.plan()["storage_vms"]["store1"]
    assert store["upload"] is None
    assert "size" not in store["image"]
    assert store["domain"]["disks"][0]["size"] == "10GiB", "a running one is enlarged through its domain"


def test_one_network_for_all(storage: Any) -> None:
    del storage.nodes["network_storage"]
    storage.nodes["network_bridges"] = {"lan": {"ports": ["eno1"]}}
    for name in ("store1", "store2", "store3"):
        del storage.hosts[name]["vm_nics"]
    assert storage.plan()["storage_vms"]["store1"]["address"] == "192.0.2.61"


def test_without_storage_vms_nothing_is_different(world: Any) -> None:
    made = world.plan()
    assert made["storage_vms"] == {}
    assert made["nodes"]["node1"]["storage_vm"] is None


def second(world: Any) -> None:
    world.groups["vms"].append("store4")
    world.groups["storage_vms"].append("store4")
    world.hosts["store4"] = copy.deepcopy(world.hosts["store1"]) | {"ansible_host": "192.0.2.64"}


def undeclared(world: Any) -> None:
    for group in ("vms", "storage_vms"):
        world.groups[group].remove("store1")


def shared(world: Any) -> None:
    other = controller("0000:03:00.1", driver="ahci", id="8086:a102")
    world.facts["node1"]["pci_devices"][0]["group_devices"] = ["0000:03:00.1"]
    world.facts["node1"]["pci_devices"].append(other)


def no_link(world: Any) -> None:
    world.nodes["network_storage"]["interface"] = "eno3"
    link = {"name": "eno3", "mac": "", "mtu": 1500, "max_mtu": 1500, "kind": "ether", "addresses": []}
    for place in (1, 2, 3):
        world.facts[f"node{place}"]["interfaces"].append(link | {"vlan_aware": False})


def nameless(world: Any) -> None:
    world.facts["node1"]["osd_devices"][0] |= {"path": "/dev/nvme0n1", "aliases": ["/dev/nvme0n1"]}


CASES: dict[str, tuple[Change, str]] = {
    "none declared": (
        undeclared,
        "node1: ceph_osd_placement is vm, but the node has no storage VM; add a line such as 'store-node1: "
        "{ansible_host: ADDRESS, vm_node: node1}' to the group storage_vms, or set ceph_osd_placement: host.",
    ),
    "two for one node": (
        second,
        "store4: vm_node: node1 already has the storage VM store1, and can have only one; remove one of the two.",
    ),
    "no child of vms": (
        both(lambda world: world.groups["vms"].remove("store1"), put("hosts", "node1", "ceph_osd_placement", "host")),
        "store1: it is in the group storage_vms, but not in vms; make storage_vms a child group of vms.",
    ),
    "placement host": (
        put("hosts", "node1", "ceph_osd_placement", "host"),
        "store1: node1 has ceph_osd_placement: host; set it to vm, or remove store1 from storage_vms.",
    ),
    "no node": (
        both(put(*STORE, "vm_node", None), put("hosts", "node1", "ceph_osd_placement", "host")),
        "store1: vm_node is missing; set it to the node whose disks the VM gets, one of node1, node2, node3.",
    ),
    "no disks": (
        both(put("hosts", "node1", "ceph_osd_devices", []), put("nodes", "ceph_pools", {"vms": {"size": 2}})),
        "store1: node1 has no ceph_osd_devices, so this VM has nothing to do; add some, or remove the VM.",
    ),
    "no bridge": (
        no_link,
        "node1, node2, node3: network_storage.interface: eno3 is not a bridge, but the storage VM needs one to that "
        "network; set network_bridges: {storage: {ports: [eno3], addresses: []}} and interface: storage.",
    ),
    "no nic": (
        put(*STORE, "vm_nics", [{"network": "lan"}]),
        "store1: vm_nics: the VM has no interface in storage, which leads to Ceph's network; add {network: storage}.",
    ),
    "dhcp": (
        put(*STORE, "vm_nics", [{"network": "lan"}, {"network": "storage", "address": "dhcp"}]),
        "store1: vm_nics: the address in storage, Ceph's network, must not change; set a fixed one.",
    ),
    "another network": (
        put(*STORE, "vm_nics", [{"network": "lan"}, {"network": "storage", "address": "10.11.0.9"}]),
        "store1: vm_nics[1].address: 10.11.0.9 is not a host address of 10.10.0.0/24; choose one in that network.",
    ),
    "no image": (
        put(*STORE, "vm_image", None),
        "store1: vm_image is missing; set it, because a storage VM's disk is created from an image.",
    ),
    "unknown image": (
        put(*STORE, "vm_image", "debian-14"),
        "store1: vm_image: debian-14 is not in vm_images; did you mean debian-13?",
    ),
    "two disks": (
        put(*STORE, "vm_disks", [{"size": "8GiB"}, {"size": "8GiB"}]),
        "store1: vm_disks: a storage VM has one disk, on its node, and only its size can be set; ceph_osd_devices of "
        "the node selects the disks for OSDs.",
    ),
    "stopped": (
        put(*STORE, "vm_power", "stopped"),
        "store1: vm_power is stopped, but without this VM the node has no OSDs; remove vm_power.",
    ),
    "too little memory": (
        put(*STORE, "vm_memory", "2GiB"),
        "store1: vm_memory 2GiB is too little for 1 OSD with ceph_osd_memory 4GiB; set at least 4608MiB, or leave it "
        "empty (vm_memory: ) for 5952MiB.",
    ),
    "a small node": (
        put("facts", "node1", "memory", 7 * GIB),
        "store1: it needs 5.94 GiB of memory and 2 vcpus, but node1 (vm_node) has only 5 GiB and 32 left; make VMs "
        "smaller, raise libvirt_memory_overcommit, or stop it and set another vm_node.",
    ),
    "no iommu": (
        put(*CONTROLLER, "iommu_group", None),
        "store1: ceph_osd_placement: vm: 0000:03:00.0 of node1: the node has no IOMMU, or it is disabled; enable "
        "AMD-Vi in the firmware.",
    ),
    "a shared group": (
        shared,
        "store1: ceph_osd_placement: vm: 0000:03:00.0 of node1: its IOMMU group 3 also contains 0000:03:00.1 (ahci); "
        "pass all of them through, or move the device to another slot.",
    ),
    "in use": (
        put(*CONTROLLER, "uses", ["nvme0n1p1 is mounted on /"]),
        "store1: ceph_osd_placement: vm: 0000:03:00.0 of node1: nvme0n1p1 is mounted on /; free it first or choose "
        "another device.",
    ),
    "no controller": (
        put("facts", "node1", "pci_devices", []),
        f"store1: ceph_osd_placement: vm: node1: the node has no PCI device {DISK1}; 'lspci -nn' on the node shows "
        "what it has.",
    ),
    "no lasting name": (
        nameless,
        "node1: ceph_osd_placement: /dev/nvme0n1 has no name in /dev/disk/by-id/, so the storage VM could not "
        "identify it; remove it from ceph_osd_devices, or set ceph_osd_placement: host.",
    ),
    "no such disk": (
        both(put("facts", "node1", "osd_devices", []), put("facts", "node1", "disks", [])),
        "node1: ceph_osd_devices: no disk matches /dev/disk/by-id/nvme-*; correct it.",
    ),
    "data on the disk": (
        put("facts", "node1", "osd_devices", 0, "signatures", ["ext4"]),
        f"node1: {DISK1} is not empty (ext4); to erase it, add nvme-disk1@c0ffee to ceph_osd_wipe.",
    ),
}


@pytest.mark.parametrize(("change", "sentence"), CASES.values(), ids=CASES)
def test_one_sentence(storage: Any, change: Change, sentence: str) -> None:
    change(storage)
    assert storage.errors() == [sentence]


def test_no_security_group_cuts_off_the_osds(storage: Any) -> None:
    storage.nodes["network_security_groups"] = {"managed": {"allow": ["tcp/22"]}}
    storage.hosts["store1"]["vm_nics"][1]["groups"] = ["managed"]
    assert "could cut off its OSDs" in "".join(storage.judge()[0])


def second_disk(world: Any) -> str:
    """Give the storage VM of node1 another controller, and return the name of its disk."""
    give_away(world)
    second = device("other", kernel="nvme1n1")
    noted = [{key: second[key] for key in ("aliases", "size", "type")}]
    kept = controller("0000:04:00.0", kept=True, kept_for=second["path"], kept_disks=noted, driver="vfio-pci")
    world.facts["node1"]["pci_devices"].append(kept)
    return str(second["path"])


def test_a_disk_that_is_no_longer_chosen_stays_but_gets_no_new_osd(storage: Any) -> None:
    second_disk(storage)
    before = storage.plan()["storage_vms"]["store1"]
    storage.nodes["ceph_osd_devices"] = ["/dev/disk/by-id/nvme-disk*"]
    after = storage.plan()["storage_vms"]["store1"]
    assert (after["domain"], after["devices"]) == (before["domain"], [DISK1])


def test_a_storage_vm_does_not_get_the_disk_of_another_vm(storage: Any) -> None:
    storage.hosts["web1"] |= {"vm_node": "node1", "vm_pci_devices": [second_disk(storage)]}
    storage.nodes["ceph_osd_devices"] = ["/dev/disk/by-id/nvme-disk*"]
    assert storage.plan()["storage_vms"]["store1"]["domain"]["pci_devices"] == ["0000:03:00.0"]
    del storage.hosts["web1"]["vm_pci_devices"]
    storage.facts["node1"]["domains"] = [domain("store1", pci_devices=["0000:03:00.0"])]
    assert storage.plan()["storage_vms"]["store1"]["domain"]["pci_devices"] == ["0000:03:00.0"]


def test_a_storage_vm_with_disks_is_not_removed(storage: Any) -> None:
    give_away(storage)
    storage.facts["node1"]["domains"] = [domain("store1", pci_devices=["0000:03:00.0"])]
    storage.hosts["node1"]["ceph_osd_placement"] = "host"
    storage.hosts["store1"]["vm_state"] = "absent"
    assert any("still has the disks behind 0000:03:00.0" in one for one in storage.errors())
