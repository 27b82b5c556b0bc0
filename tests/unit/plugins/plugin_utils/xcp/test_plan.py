"""From the facts of a pool to an inventory, which preflight accepts."""

from __future__ import annotations

import subprocess
from ipaddress import IPv4Interface
from pathlib import Path

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import Problems
from ansible_collections.cairn.hci.plugins.plugin_utils.xcp import dom0, inventory, plan
from ansible_collections.cairn.hci.plugins.plugin_utils.xcp.facts import Controller, Guest, Host, Lan, Pool, Repository

from tests.xcp.dom0 import SPARE, SYSTEM, Drive, listings, usual_drives

GIB, OTHER = 1024**3, "0000:05:00.0"


def equip(host, drives):
    host.disks = dom0.parse("".join(listings(drives).values()))
    host.controllers = {address: Controller("", address, "Example") for address in drives}


class Desk:
    """Three hosts with a spare controller each, and what is known about them."""

    def __init__(self):
        self.pool, self.old, self.answering, self.named = Pool("", "pool", {}), plan.Cluster(), set(), {}
        self.first, self.second, self.third = (self.join(number) for number in (1, 2, 3))

    def join(self, number):
        address = f"192.0.2.{10 + number}"
        lan = Lan("", IPv4Interface(f"{address}/24"), "192.0.2.1", ["192.0.2.53"])
        host = Host(f"ref{number}", f"h{number}", f"xcp{number}", address, lan, 16, 128 * GIB, 100 * GIB)
        host.repositories = [Repository("", f"sr{number}", "Local storage", 400 * GIB, ["/dev/sda3"])]
        equip(host, usual_drives(number))
        self.pool.hosts[host.uuid] = host
        return host

    def judge(self):
        wishes = plan.Wishes(**{"servers": [host.address for host in self.pool.hosts.values()]} | self.named)
        if early := list(plan.check_wishes(self.pool, self.old, wishes)):
            return self.old, early
        problems = Problems()
        return plan.propose(self.pool, self.old, wishes, self.answering, problems), problems.sentences()

    def cluster(self):
        found, sentences = self.judge()
        assert sentences == []
        return found

    def built(self):
        """Carry the plan out, and return the text of its inventory."""
        self.old = self.cluster()
        for vm in self.old.vms:
            host = self.pool.hosts[vm["host"]]
            self.pool.guests.append(Guest("", "", vm["name"], vm["name"], host=host.reference))
            host.controllers[SPARE].access, host.disks = "disabled", None
            host.stuck.append(vm["name"])
        self.pool.autostart = True
        return inventory.compose(self.old)


@pytest.fixture
def desk():
    return Desk()


def groups_of(text):
    tree = yaml.safe_load(text)
    return {group: {name: one["vars"] | own for name, own in one["hosts"].items()} for group, one in tree.items()}


def test_three_hosts(desk):
    desk.answering = {"192.0.2.15"}
    desk.third.free += GIB
    desk.pool.guests.append(Guest("", "", "router", autostart=True))
    cluster = desk.cluster()
    assert cluster.nodes["cairn-xcp2"] == {
        "ansible_host": "192.0.2.16",
        "ceph_osd_devices": ["/dev/disk/by-id/nvme-eui.0002"],
        "ceph_osd_memory": "4GiB",
        "xcp_vm": {"host": "h2", "sr": "sr2", "controllers": [SPARE], "disk": "32GiB", "memory": "11GiB", "vcpus": 4},
    }
    assert cluster.addresses == [f"192.0.2.{one}" for one in (14, 16, 17, 18, 19)]
    assert (cluster.managers["cairn-console"]["xcp_vm"]["host"], cluster.quota) == ("h3", "698GiB")
    said = "\n".join(plan.consequences(desk.pool, cluster))
    assert f"xcp2 gives up {SPARE} (Example). Ceph overwrites nvme0n1 (931 GiB)." in said
    assert "REBOOTED, one at a time: xcp1, xcp2, xcp3." in said
    assert "That includes router." in said


def test_preflight_accepts_the_inventory_in_vms_of_that_size_and_refuses_guests(desk, world):
    groups = groups_of(desk.built())
    world.groups = {"nodes": list(groups["nodes"]), "vms": [], "manager": list(groups["manager"])}
    world.hosts, world.nodes, world.others = groups["nodes"], {}, groups["manager"]
    world.facts = dict(zip(groups["nodes"], world.facts.values(), strict=True))
    for name, facts in world.facts.items():
        node = groups["nodes"][name]
        facts |= {"hostname": name, "memory": int(10.6 * GIB), "cpus": 4, "domain_type": "qemu"}
        facts["interfaces"] = [facts["interfaces"][0] | {"addresses": [f"{node['ansible_host']}/24"]}]
    made = world.plan()
    assert (made["services"]["address"], len(made["services"]["servers"])) == ("192.0.2.18", 3)
    assert made["services"]["exports"]["xcp"]["access"] == [[f"192.0.2.{one}/32", "RW"] for one in (11, 12, 13)]
    # With these, the role ha sets noout when a node shuts down.
    assert None not in (made["ha"], made["ceph"])
    world.groups["vms"], world.vms = ["web1"], world.vms | {"vm_nics": []}
    assert "web1: libvirt_guests is false, so this cluster runs no VMs; remove the VM." in world.errors()


@pytest.mark.parametrize(
    ("gib", "disks", "target", "size"),
    [((256, 200), 8, "4GiB", "45GiB"), ((64, 60), 6, "3GiB", "28GiB"), ((128, 12), 2, "2GiB", "11GiB")],
)
def test_the_memory_follows_the_disks_and_the_host(desk, gib, disks, target, size):
    desk.first.memory, desk.first.free = (one * GIB for one in gib)
    desk.second.free = 300 * GIB
    equip(desk.first, usual_drives(1) | {SPARE: [Drive(f"sd{one}", f"wwn-{one}") for one in "bcdefghi"[:disks]]})
    node = desk.cluster().nodes["cairn-xcp1"]
    assert (node["ceph_osd_memory"], node["xcp_vm"]["memory"], len(node["ceph_osd_devices"])) == (target, size, disks)


@pytest.mark.parametrize(("sizes", "room"), [([4, 4, 4], 4), ([9, 4, 2], 2), ([3, 3, 3, 3], 4), ([90, 2, 2, 2], 3)])
def test_usable_space(sizes, room):
    assert plan.usable(sizes) == room


def test_all_spare_controllers_are_taken_unless_some_are_named(desk):
    for number, host in ((1, desk.first), (2, desk.second)):
        equip(host, usual_drives(number) | {OTHER: [Drive("nvme1n1", f"nvme-more{number}")]})
    desk.named["controllers"] = [f"xcp2/{OTHER}"]
    assert [vm["controllers"] for vm in desk.cluster().vms] == [[SPARE, OTHER], [OTHER], [SPARE], []]


def test_hosts_with_odd_or_equal_names(desk):
    desk.first.name = desk.second.name = "XCP ng_{{ 1 }}.example.com"
    desk.third.name = "console"
    assert list(desk.cluster().nodes) == ["cairn-xcp-ng-1", "cairn-192-0-2-12", "cairn-192-0-2-13"]


def host(**fields):
    return lambda desk: vars(desk.second).update(fields)


def drives(**changes):
    return lambda desk: equip(desk.second, usual_drives(2) | {SPARE: [Drive("sdb", **{"name": "wwn-b"} | changes)]})


def named(**wishes):
    return lambda desk: desk.named.update(wishes)


def guest(**fields):
    return lambda desk: desk.pool.guests.append(Guest("", "", **fields))


def hidden_before(desk):
    equip(desk.second, {SYSTEM: usual_drives(2)[SYSTEM]})
    desk.second.controllers[SPARE] = Controller("", SPARE, "Example", "disabled")


FIVE = [f"192.0.2.{one}" for one in range(20, 25)]


@pytest.mark.parametrize(
    ("change", "words"),
    [
        (host(iommu=False), "xcp2: it has no IOMMU"),
        (host(live=False), "xcp2 is off or reboots"),
        (host(enabled=False), "xcp2 is disabled"),
        (host(stuck=["db"]), "xcp2: it must be rebooted, but db can't migrate"),
        (host(free=8 * GIB), "cairn-xcp2: it needs 9.09 GiB of memory, and xcp2 has 8 GiB"),
        (host(repositories=[]), "xcp2: it has no local storage repository"),
        (host(repositories=[Repository("", "sr2", "Small", GIB, [])]), "cairn-xcp2: it needs 32 GiB in Small of xcp2"),
        (host(repositories=[Repository("", "{{ 1 }}", "", GIB, [])]), "xcp2: it reports '{{ 1 }}'"),
        (host(lan=Lan("", IPv4Interface("198.51.100.2/24"), "", [])), "are in different networks"),
        (lambda desk: equip(desk.second, {SPARE: [Drive("sdb", "wwn-b")]}), "xcp2: the controller of its system disk"),
        (lambda desk: setattr(desk.pool, "ha", True), "xcp1, xcp2, xcp3: it must be rebooted, but the pool has high"),
        (drives(signature="zfs_member"), f"({SYSTEM} has the host's system; {SPARE} has the disk sdb with zfs_member)"),
        (drives(partitions=[("", "")]), f"{SPARE} has the disk sdb with partitions"),
        (drives(size=0), f"{SPARE} has no disk that the host can see"),
        (hidden_before, "until you run 'xe pci-enable-dom0-access' and reboot"),
        (drives(name="wwn-{{x}}"), "xcp2: the disk sdb has no name in /dev/disk/by-id"),
        (drives(name="nvme-eui.0001"), "nvme-eui.0001 is attached more than once"),
        (named(servers=["192.0.2.11", "192.0.2.12"]), "name at least 3 hosts"),
        (named(servers=["192.0.2.11", "192.0.2.12", "192.0.2.99"]), "192.0.2.99 is not a host of this pool"),
        (named(controllers=[SPARE]), "names no host and controller"),
        (named(controllers=[f"192.0.2.12/{SYSTEM}"]), f"xcp2: the controller {SYSTEM} has the host's system"),
        (named(controllers=[f"xcp2/{OTHER}"]), f"xcp2: it has no disk controller {OTHER}"),
        (named(addresses=FIVE[:4]), "name 5 free ones"),
        (named(addresses=[*FIVE[:4], "192.0.2.53"]), "192.0.2.53 is in use"),
        (named(addresses=[*FIVE[:4], FIVE[0]]), "192.0.2.20 is in use"),
        (named(addresses=[*FIVE[:4], "192.0.2.255"]), "192.0.2.255 is not an address in the hosts' network"),
        (guest(name="cairn-xcp2"), "cairn-xcp2: the pool has another VM with this name"),
        (guest(name="old", mark="cairn-xcp1"), "The pool already has old; pass the inventory"),
    ],
)
def test_refusals(desk, change, words):
    change(desk)
    (sentence,) = desk.judge()[1]
    assert words in sentence


def test_a_second_run_proposes_nothing(desk):
    desk.old = inventory.declared(groups_of(desk.built()))
    assert (desk.cluster(), plan.rebooted(desk.pool, desk.old)) == (desk.old, [])
    assert len(list(plan.consequences(desk.pool, desk.old))) == 2


@pytest.mark.parametrize(
    ("wishes", "words"),
    [
        ({"controllers": [f"192.0.2.12/{SPARE}"], "addresses": ["192.0.2.14", "192.0.2.18"]}, ""),
        ({"controllers": [f"192.0.2.12/{OTHER}"]}, f"controllers: the inventory already gives {SPARE} to cairn-xcp2"),
        ({"addresses": FIVE}, "addresses: the inventory already has 192.0.2.14"),
    ],
)
def test_a_later_wish_that_the_inventory_contradicts_is_not_ignored(desk, wishes, words):
    desk.old, desk.named = desk.cluster(), wishes
    assert [words in one for one in desk.judge()[1]] == [True] * bool(words)


def as_blocks(text):
    return "# Mine.\n" + yaml.safe_dump(yaml.safe_load(text), indent=4).rstrip()


@pytest.mark.parametrize("edit", [str, as_blocks, lambda text: text.replace("  vars:", "  # Mine.\n  vars:")])
def test_a_fourth_host_only_adds_lines_and_only_it_is_rebooted(desk, edit):
    text = edit(desk.built())
    desk.old, fourth = inventory.declared(groups_of(text)), desk.join(9)
    cluster = desk.cluster()
    assert plan.rebooted(desk.pool, cluster) == [fourth]
    longer = inventory.extended(text, desk.old, cluster)
    after = inventory.declared(groups_of(longer))
    assert list(after.nodes) == ["cairn-xcp1", "cairn-xcp2", "cairn-xcp3", "cairn-xcp9"]
    assert (after.nodes["cairn-xcp9"]["ansible_host"], after.clients[3:]) == ("192.0.2.20", ["192.0.2.19"])
    assert [line for line in text.splitlines() if line not in longer and "xcpng" not in line] == []


def test_a_host_without_a_storage_vm_may_mount(desk):
    desk.built()
    desk.named["servers"] = [desk.first.address]
    desk.join(9).iommu = False
    assert (len(desk.cluster().nodes), desk.cluster().clients[3:]) == (3, ["192.0.2.19"])


@pytest.mark.parametrize(
    ("old", "new", "words"),
    [("type: xcpng", "type: s3", "no client xcp"), ("vcpus: 4", "cpus: 4", "cairn-xcp1: xcp_vm is wrong")],
)
def test_a_mistake_in_the_inventory(desk, old, new, words):
    with pytest.raises(ResourceError, match=words):
        inventory.declared(groups_of(desk.built().replace(old, new)))


def test_a_mirrored_system_and_nvme_multipath_are_traced_to_their_controllers():
    row = 'KNAME="{}" PKNAME="{}" TYPE="{}" SIZE="9" FSTYPE="" MOUNTPOINT="{}"'
    subsystem = "/devices/virtual/nvme-subsystem/nvme-subsys1"
    lines = [
        *(
            row.format(*one)
            for disk in ("sda", "nvme1n1")
            for one in [(disk, "", "disk", ""), ("md127", disk, "raid1", "")]
        ),
        row.format("md127p1", "md127", "md", "/"),
        row.format("sr0", "", "rom", ""),
        f"/sys/block/sda ../devices/pci0000:00/{SYSTEM}/ata1/host0/target0:0:0/0:0:0:0/block/sda",
        f"/sys/block/nvme1n1 ..{subsystem}/nvme1n1",
        f"/sys{subsystem}/nvme1 ../../../pci0000:00/{SPARE}/nvme/nvme1",
        f"/sys{subsystem}0/nvme9 ../../../pci0000:00/{OTHER}/nvme/nvme9",
        *(f"/dev/disk/by-id/{name} ../../sda" for name in ("ata-DISK_1", "wwn-0x51")),
    ]
    found = [(disk.name, disk.behind, disk.system) for disk in dom0.parse("\n".join(lines))]
    assert found == [("/dev/disk/by-id/wwn-0x51", {SYSTEM}, True), ("", {SPARE}, True)]


def test_the_survey_works_with_the_real_programs():
    text = subprocess.run(("sh", "-c", dom0.SURVEY), capture_output=True, text=True, check=True).stdout
    drives = {path.name for path in Path("/sys/block").glob("[nsvx]*") if int((path / "size").read_text())}
    assert {disk.kernel for disk in dom0.parse(text)} >= {name for name in drives if not name.startswith("sr")}
