"""The offer of storage VMs: from the sysfs of real servers to an inventory that preflight accepts."""

from __future__ import annotations

import subprocess
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.action import proposal as action
from ansible_collections.cairn.hci.plugins.action import recovery
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.node import pci_sysfs
from ansible_collections.cairn.hci.plugins.plugin_utils.bootstrap import inventory_folder, laptop, login, proposal
from ansible_collections.cairn.hci.plugins.plugin_utils.bootstrap.passthrough import Offer
from ansible_collections.cairn.hci.plugins.plugin_utils.bootstrap.wiring import NewServer

from ..conftest import device, pci_device, write_files
from .test_proposal import BY_ID, GIB, Room, disk, port

USUAL = "{{ inventory_dir }}/debian-13-genericcloud-amd64.qcow2"
# Places below /sys/devices, each with its class and driver.
AHCI = ("pci0000:00/0000:00:17.0", "0106", "ahci")
SMBUS = ("pci0000:00/0000:00:1f.4", "0c05", "i801_smbus")
XHCI = ("pci0000:00/0000:00:14.0", "0c03", "xhci_hcd")
ROOT_PORT = ("pci0000:00/0000:00:01.0", "0604", "pcieport")
HBA = (f"{ROOT_PORT[0]}/0000:01:00.0", "0107", "mpt3sas")
NIC = ("pci0000:00/0000:00:01.1/0000:02:00.0", "0200", "ixgbe")
NVME = ("pci0000:00/0000:00:03.0/0000:03:00.0", "0108", "nvme")
NVME2 = ("pci0000:00/0000:00:03.1/0000:04:00.0", "0108", "nvme")
VMD = ("pci0000:00/0000:00:0e.0", "0104", "vmd")
IN_VMD = (f"{VMD[0]}/pci10000:00/10000:00:02.0/10000:01:00.0", "0108", "nvme")
SYSTEM = "is the system disk"


def sata(name: str, number: int) -> str:
    return f"{AHCI[0]}/ata{number + 1}/host{number}/target{number}:0:0/{number}:0:0:0/block/{name}"


def sas(name: str, number: int) -> str:
    """A disk behind an expander."""
    way = f"host6/port-6:0/expander-6:0/port-6:0:{number}/end_device-6:0:{number}/target6:0:{number}/6:0:{number}:0"
    return f"{HBA[0]}/{way}/block/{name}"


def nvme(controller: tuple[str, ...], name: str = "nvme0n1") -> str:
    return f"{controller[0]}/nvme/{name[:5]}/{name}"


def case(groups: list[list[tuple[str, ...]]], disks: dict[str, str | None], **more: Any) -> dict[str, Any]:
    """A server: its IOMMU groups, and its disks by place, each with its use. By default, Debian is on SATA."""
    system = {} if SYSTEM in disks.values() else {sata("sda", 0): SYSTEM}
    return {
        "groups": [*groups, *([] if any(AHCI in one for one in groups) else [[AHCI]])],
        "disks": system | disks,
    } | more


def multipath(*controllers: str) -> dict[str, str]:
    """The subsystem that has the disk nvme0n1 for its controllers."""
    return {f"sys/class/nvme-subsystem/nvme-subsys0/{name}/dev": "" for name in controllers}


SHARED_NVME = "../class/nvme-subsystem/nvme-subsys0/nvme0n1"
REGIONS = "sys/kernel/iommu_groups/0/reserved_regions"
MSI = "0x00000000fee00000 0x00000000feefffff msi\n"
ONE_NVME = case([[NVME]], {nvme(NVME): None})
SHELF = case([[ROOT_PORT, HBA]], {sas("sdb", 0): None, sas("sdc", 1): None})
SERVERS = {
    "an NVMe disk": (ONE_NVME, None),
    "an HBA with an expander, in a group with its bridge": (SHELF, None),
    "two NVMe disks in one group": (case([[NVME, NVME2]], {nvme(NVME): None, nvme(NVME2, "nvme1n1"): None}), None),
    "SATA disks, with Debian on NVMe": (case([[NVME]], {nvme(NVME): SYSTEM, sata("sda", 0): None}), None),
    "native multipath": (
        case(
            [[NVME]],
            {SHARED_NVME: None},
            files=multipath("nvme0") | {f"sys/devices/{nvme(NVME, 'nvme0c0n1')}/size": ""},
        ),
        None,
    ),
    "a region that the kernel can do without": (
        ONE_NVME | {"files": {REGIONS: f"0x0 0xffffff direct-relaxable\n{MSI}"}},
        None,
    ),
    "RMRR": (
        SHELF | {"files": {REGIONS: f"0x791ec000 0x791effff direct\n{MSI}"}},
        "the controller 0000:01:00.0 can't be passed through: the firmware reserves memory for",
    ),
    "AHCI with the system disk": (
        case([], {sata("sdb", 1): None}),
        "the controller 0000:00:17.0 also has the disk disk-sda, which is the system disk.",
    ),
    "the same without an IOMMU": (
        case([], {sata("sdb", 1): None}, iommu=False),
        "the controller 0000:00:17.0 also has",
    ),
    "half of the system's RAID or LVM on the HBA": (
        case([[HBA]], {sata("sda", 0): SYSTEM, sas("sdb", 0): SYSTEM, sas("sdc", 1): None}),
        "the controller 0000:01:00.0 also has the disk disk-sdb, which is the system disk.",
    ),
    "a disk of ZFS on the HBA, which shows no mount": (
        case([[HBA]], {sas("sdb", 0): "has partitions", sas("sdc", 1): None}),
        "the controller 0000:01:00.0 also has the disk disk-sdb, which has partitions.",
    ),
    "a network card in the group": (
        case([[ROOT_PORT, HBA, NIC]], {sas("sdb", 0): None}),
        "the controller 0000:01:00.0 can't be passed through: its IOMMU group 0 also contains 0000:02:00.0 (ixgbe).",
    ),
    "the chipset in the group": (
        case([[AHCI, SMBUS], [NVME]], {nvme(NVME): SYSTEM, sata("sda", 0): None}),
        "the controller 0000:00:17.0 can't be passed through: its IOMMU group 0 also contains 0000:00:1f.4",
    ),
    "the system's NVMe disk in the group": (
        case([[NVME, NVME2]], {nvme(NVME): None, nvme(NVME2, "nvme1n1"): SYSTEM}),
        "the controller 0000:03:00.0 can't be passed through: its IOMMU group 0 also contains 0000:04:00.0 (nvme).",
    ),
    "VMD": (case([[VMD, IN_VMD]], {nvme(IN_VMD): None}), "the disk disk-nvme0n1 is behind Intel's VMD; disable"),
    "both ports of a disk": (
        case(
            [[NVME], [NVME2]],
            {SHARED_NVME: None},
            files=multipath("nvme0", "nvme1")
            | {f"sys/devices/{nvme(NVME, 'nvme0c0n1')}/size": "", f"sys/devices/{nvme(NVME2, 'nvme1c1n1')}/size": ""},
        ),
        "the disk disk-nvme0n1 is attached to 2 controllers.",
    ),
    "USB": (
        case([[XHCI]], {f"{XHCI[0]}/usb2/2-1/2-1:1.0/host7/target7:0:0/7:0:0:0/block/sdb": None}),
        "the disk disk-sdb is not attached to a PCI storage controller.",
    ),
    "no IOMMU": (
        ONE_NVME | {"iommu": False},
        "the node has no IOMMU, or it is disabled; enable AMD-Vi in the firmware.",
    ),
    "a kernel option": (
        ONE_NVME | {"iommu": False, "facts": {"boot": {"options": ["ro", "amd_iommu=off"]}}},
        "the kernel option amd_iommu=off disables its IOMMU",
    ),
    "little memory": (ONE_NVME | {"facts": {"memory": 8 * GIB}}, "the server has 8 GiB of memory, and would need 9."),
    "a small /var": (ONE_NVME | {"found": {"free": 9 * GIB}}, "the system disk has 9 GiB free, and would need 24 GiB."),
    "no KVM": (ONE_NVME | {"facts": {"domain_type": "qemu"}}, "the server has no hardware virtualization"),
    "Debian 12": (ONE_NVME | {"facts": {"version": "12"}}, "it would need an image of Debian 12"),
    "Debian is still to be installed on the HBA": (
        SHELF | {"disks": {sas("sdb", 0): None, sas("sdc", 1): None}, "facts": {"in_memory": True}},
        "the controller 0000:01:00.0 also has the disk disk-sdb, which gets Debian.",
    ),
}


def build(root: Path, layout: dict[str, Any]) -> list[dict[str, Any]]:
    """Write the sysfs of a server, and return what node_info finds there."""
    (root / "sys/bus/pci/devices").mkdir(parents=True)
    for number, members in enumerate(layout["groups"]):
        group = root / f"sys/kernel/iommu_groups/{number}/devices"
        group.mkdir(parents=True)
        for place, kind, driver in members:
            entry = root / "sys/devices" / place
            write_files(entry, {"class": f"0x{kind}00\n", "vendor": "0x8086\n", "device": "0x0001\n"})
            (entry / "driver").symlink_to(root / "sys/bus/pci/drivers" / driver)
            for folder in (root / "sys/bus/pci/devices", group):
                (folder / entry.name).symlink_to(entry)
            if layout.get("iommu", True):
                (entry / "iommu_group").symlink_to(group.parent)
    write_files(root, {f"sys/devices/{place}/size": "1024\n" for place in layout["disks"]} | layout.get("files", {}))
    return pci_sysfs.report([], root)


def equip(server: NewServer, uses: dict[str, str | None], controllers: list[dict[str, Any]]) -> None:
    """Give a server these disks, by the kernel's names, as server_info and node_info see them."""
    names = {kernel: [f"{BY_ID}disk-{kernel}", f"/dev/{kernel}"] for kernel in uses}
    server.found["disks"] = [disk(f"disk-{kernel}", use=use, aliases=names[kernel]) for kernel, use in uses.items()]
    server.found["free"] = 200 * GIB
    server.facts["pci_devices"] = [{"identity_mapped": False} | one for one in controllers]
    server.facts["disks"] = [{"path": path, "links": [link]} for link, path in names.values()]
    free = [kernel for kernel, use in uses.items() if not use]
    server.facts["osd_devices"] = [device(one, path=names[one][0], kernel=one, aliases=names[one]) for one in free]
    server.facts["ssh"] = {"host_keys": []}


def offer(room: Room, image: str = USUAL) -> Offer:
    nodes = {one.name: proposal.node_variables(one, room.listen(), [], bmc=True) for one in room.servers}
    return Offer(room.servers, nodes, image)


@pytest.fixture
def room(world: Any) -> Room:
    """Three servers with an NVMe disk each."""
    found = Room(world)
    for server in found.servers:
        equip(server, {"nvme0n1": None}, [pci_device("0000:03:00.0", disks=["nvme0n1"])])
    return found


def install(room: Room, root: Path, layout: dict[str, Any]) -> None:
    """Make the first server one of these."""
    server = room.servers[0]
    equip(server, {Path(place).name: use for place, use in layout["disks"].items()}, build(root, layout))
    server.facts.update(layout.get("facts", {}))
    server.found.update(layout.get("found", {}))


@pytest.mark.parametrize("name", SERVERS)
def test_who_can_have_a_storage_vm(room: Room, tmp_path: Path, name: str) -> None:
    layout, sentence = SERVERS[name]
    install(room, tmp_path, layout)
    found = offer(room)
    assert found.able == ["node1", "node2", "node3"][bool(sentence) :]
    assert found.lines()[0].startswith(
        f"node1: no storage VM, because {sentence}" if sentence else "node1, node2, node3"
    )


def test_an_hba_needs_the_image_with_all_drivers(room: Room, tmp_path: Path) -> None:
    install(room, tmp_path, SHELF)
    assert [offer(room).image_for(chosen) for chosen in (False, True)] == [
        USUAL,
        USUAL.replace("genericcloud", "generic"),
    ]
    assert offer(room, "/srv/debian-13-genericcloud-amd64.qcow2").able == ["node2", "node3"]


class Person:
    """Somebody who answers the questions of the action proposal."""

    def __init__(self, room: Room, monkeypatch: pytest.MonkeyPatch) -> None:
        self.room, self.answers, self.asked, self.written = room, [], [], []
        monkeypatch.setattr(action, "tell", lambda *_lines: None)
        monkeypatch.setattr(action, "prompt", lambda text, _instead: self.asked.append(text) or self.answers.pop(0))
        monkeypatch.setattr(inventory_folder, "create_folder", lambda _to, text, *_, **__: self.written.append(text))

    def run(self, *answers: str, **options: Any) -> dict[str, Any]:
        """Return the inventory that is written."""
        self.answers += answers
        plugin = action.ActionModule.__new__(action.ActionModule)
        plugin._task, plugin.folder = SimpleNamespace(check_mode=False), Path("mine")
        plugin.options = dict.fromkeys(plugin._VALID_ARGS) | {"image": USUAL} | options
        plugin.servers, plugin.bmc = self.room.listen(), "none"
        plugin.propose()
        return dict(yaml.safe_load(self.written[-1]))


@pytest.fixture
def person(room: Room, monkeypatch: pytest.MonkeyPatch) -> Person:
    return Person(room, monkeypatch)


UNATTENDED = {"confirm": True, "manager": "192.0.2.10"}


@pytest.mark.parametrize(
    ("answers", "options", "stores"),
    [
        (["yes"], {}, {}),
        ([], UNATTENDED, {}),
        ([], UNATTENDED | {"storage_vms": ["False"]}, {}),
        (["vm", "host", "yes"], {}, {}),
        (["vm", "yes"], {}, {"node1": 34, "node2": 35, "node3": 36}),
        (["vm", "192.0.2.35", "yes"], {}, {"node1": 10, "node2": 34, "node3": 36}),
        (["192.0.2.50", "yes"], {"storage_vms": ["node2"], "storage_addresses": ["192.0.2.50"]}, {"node2": 50}),
        ([], UNATTENDED | {"storage_vms": ["192.0.2.13"], "storage_addresses": ["192.0.2.50"]}, {"node3": 50}),
    ],
)
def test_the_answers(person: Person, answers: list[str], options: dict[str, Any], stores: dict[str, int]) -> None:
    tree = person.run(*answers, **options)
    vms = tree.get("storage_vms", {"hosts": {}})["hosts"].values()
    assert {vm["vm_node"]: vm["ansible_host"] for vm in vms} == {name: f"192.0.2.{one}" for name, one in stores.items()}
    assert [name for name, node in tree["nodes"]["hosts"].items() if "ceph_osd_placement" in node] == list(stores)
    assert tree["vms"]["hosts"]["console"]["ansible_host"] not in [vm["ansible_host"] for vm in vms]
    assert ("genericcloud" in person.written[0]) == (not stores)


def test_the_question_only_offers_what_is_possible(person: Person) -> None:
    person.room.servers[0].facts["domain_type"] = "qemu"
    assert list(person.run("vm", "yes")["storage_vms"]["hosts"]) == ["store-node2", "store-node3"]
    assert 'Type "vm" to see the plan with storage VMs on node2, node3.' in person.asked[0]
    for server in person.room.servers:
        server.facts["pci_devices"] = []
    with pytest.raises(ResourceError, match='not "yes"'):
        person.run("vm")
    assert "vm" not in person.asked[-1]


@pytest.mark.parametrize(
    ("vms", "addresses", "sentence"),
    [
        (["true"], [], "node1: storage_vms: no storage VM, because the server has no hardware virtualization"),
        (["node22"], [], "storage_vms: there is no server node22; did you mean node2?"),
        (["node2"], [], "Choose free addresses for the storage VMs, as in -e storage_addresses=192.0.2.34."),
        (["node2", "node3"], ["192.0.2.50"], "storage_addresses has 1 for 2 storage VMs; name one for each of node2"),
        ([], ["192.0.2.50"], "storage_addresses has 1 for 0 storage VMs; add -e storage_vms=true"),
        (["node2"], ["192.0.2.10"], "storage_addresses: 192.0.2.10 is in use"),
        (["node2"], ["store"], "storage_addresses: store is not an address in the servers' network"),
    ],
)
def test_bad_input(person: Person, vms: list[str], addresses: list[str], sentence: str) -> None:
    person.room.servers[0].facts["domain_type"] = "qemu"
    with pytest.raises(ResourceError) as error:
        person.run(**UNATTENDED, storage_vms=vms, storage_addresses=addresses)
    assert str(error.value).startswith(sentence)
    assert person.written == []


def one_network(server: NewServer, _number: int) -> None:
    server.ports["eno2"]["switch"] = None


def bonded_jumbo(server: NewServer, _number: int) -> None:
    server.found["ports"][1:] = [port(name, "san", jumbo=True) for name in ("eno2", "eno3")]
    server.facts["interfaces"].append(server.facts["interfaces"][1] | {"name": "eno3"})


def high_addresses(server: NewServer, number: int) -> None:
    own = [f"198.51.100.{200 + number}/24", f"2001:db8::{number}/64"]
    server.ports["eno2"]["addresses"] = server.facts["interfaces"][1]["addresses"] = own


def full_shelf(server: NewServer, _number: int) -> None:
    kernels = [f"sd{letter}" for letter in "bcdefghi"]
    equip(server, dict.fromkeys(kernels), [pci_device("0000:01:00.0", disks=kernels, **{"class": "0107"})])
    server.facts["memory"] = 40 * GIB


def only_two(server: NewServer, number: int) -> None:
    server.facts["pci_devices"][0]["iommu_group"] = 3 if number < 3 else None


@pytest.mark.parametrize(
    ("change", "address", "count"),
    [
        (lambda *_: None, ".101", 3),
        (one_network, "192.0.2.34", 3),
        (bonded_jumbo, ".101", 3),
        (high_addresses, "198.51.100.254", 3),
        (full_shelf, ".101", 3),
        (only_two, ".101", 2),
    ],
)
def test_preflight_accepts_the_inventory(person: Person, world: Any, change: Any, address: str, count: int) -> None:
    for number, server in enumerate(person.room.servers, 1):
        change(server, number)
    tree = person.run("vm", "yes", image=world.vms["vm_images"]["debian-13"]["path"])
    stores = {name: tree["storage_vms"]["vars"] | own for name, own in tree["storage_vms"]["hosts"].items()}
    assert list(tree["vms"]["children"]) == ["storage_vms"]
    world.groups = {group: list(tree[group]["hosts"]) for group in ("nodes", "manager", "storage_vms")}
    world.groups["vms"] = ["console", *stores]
    world.hosts = tree["nodes"]["hosts"] | tree["vms"]["hosts"] | stores
    world.nodes, world.vms = tree["nodes"]["vars"], tree["vms"]["vars"] | {"vm_ssh_keys": ["ssh-ed25519 AAAA me"]}
    planned = world.plan()["storage_vms"]
    assert len(planned) == count
    assert planned["store-node1"]["address"].endswith(address)
    assert planned["store-node1"]["devices"] == tree["nodes"]["hosts"]["node1"]["ceph_osd_devices"]
    assert planned["store-node1"]["domain"]["vcpus"] <= 8


def test_a_restore_lets_a_new_machine_into_the_storage_vms(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def over_ssh(target: str, command: str, *_options: str, text: str, **_more: Any) -> Any:
        assert target == "debian@192.0.2.34"
        return subprocess.run(["sh", "-c", command], input=text.encode(), cwd=tmp_path, check=True)

    write_files(tmp_path, {".ssh/authorized_keys": "ssh-ed25519 OLD lost"})
    monkeypatch.setattr(login, "over_ssh", over_ssh)
    monkeypatch.setattr(laptop, "ensure_own_key", lambda: "ssh-ed25519 NEW it's me")
    plugin = recovery.ActionModule.__new__(recovery.ActionModule)
    for _run in range(2):
        plugin.enter_storage_vms({"store": {"ansible_host": "192.0.2.34", "ansible_user": "debian"}})
    assert (tmp_path / ".ssh/authorized_keys").read_text() == "ssh-ed25519 OLD lost\nssh-ed25519 NEW it's me\n"
