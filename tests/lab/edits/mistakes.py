"""Mistakes in the inventory, on a node or in the call of a module, each with the sentence that reports it."""

from __future__ import annotations

import copy
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from tests.lab.harness import ROOT

Object = dict[str, Any]
Change = Callable[[Object], None]
WEB, NODES = "vms.hosts.web1", "nodes.vars"
DISK = "/dev/disk/by-id/nvme-LAB_node2_1"
SIZE = "is not a size; write a positive number with a unit, such as 20GiB or 512MiB"
NEEDED = "apt-get -qq update && apt-get -qq install -y e2fsprogs fdisk >/dev/null 2>&1"


def put(path: str, **values: Any) -> Change:
    """Set variables at a path of the inventory."""

    def change(inventory: Object) -> None:
        place = inventory
        for key in path.split("."):
            place = place.setdefault(key, {})
        place |= copy.deepcopy(values)

    return change


def vm(**values: Any) -> Change:
    """Add a VM."""
    return put("vms.hosts.badinput", **{"ansible_host": "10.121.0.150", **values})


def image(**values: Any) -> Change:
    """Add an image, and a VM that uses it."""
    return all_of(vm(vm_image="badinput"), put("all.vars.vm_images", badinput=values))


def without(path: str, *names: str) -> Change:
    """Remove keys at a path of the inventory."""

    def change(inventory: Object) -> None:
        place = inventory
        for key in path.split("."):
            place = place[key]
        for name in names:
            place.pop(name)

    return change


def all_of(*changes: Change) -> Change:
    """Combine changes."""

    def change(inventory: Object) -> None:
        for one in changes:
            one(inventory)

    return change


def same(inventory: Object) -> None:
    """Change nothing, because the mistake is not in the inventory."""


@dataclass(frozen=True)
class Case:
    """A bad input: the change of the inventory, and the expected sentence (a regex)."""

    name: str
    sentence: str
    change: Change = same
    # A replacement in the text of the inventory, for mistakes that a dictionary can't represent.
    text: tuple[str, str] = ("", "")
    arguments: tuple[str, ...] = ()
    # Commands that damage and repair node2 of a lab without a cluster.
    damage: str = "true"
    repair: str = "true"
    count: int = 1


@dataclass(frozen=True)
class Call:
    """A module that is called directly, in check mode."""

    name: str
    sentence: str
    module: str
    options: Object


def nic(**values: Any) -> list[Object]:
    """Return the interfaces of a VM: a single one, in the network lan."""
    return [{"network": "lan", **values}]


CASES = (
    Case("misspelled variable", r"web1: vm_memroy is unknown; did you mean vm_memory\?.*", put(WEB, vm_memroy="1GiB")),
    Case("misspelled prefix", r"web1: vn_memory is unknown; did you mean vm_memory\?.*", put(WEB, vn_memory="1GiB")),
    Case(
        "misspelled variable of nodes",
        r"node1, node2, node3: ceph_monitor .* did you mean .*",
        put(NODES, ceph_monitor=[]),
    ),
    Case(
        "misspelled option of a disk",
        r"web1: vm_disks\[0\]\.sise is unknown; did you mean size\?",
        put(WEB, vm_disks=[{"size": "4GiB", "sise": "4GiB"}]),
    ),
    Case(
        "misspelled variable of the role ha",
        r"node1, .*: ha_fencings is unknown; did you mean ha_fencing\?.*",
        put(NODES, ha_fencings=True),
    ),
    Case("size without a unit", rf"web1: vm_memory: '512' {SIZE}\.", put(WEB, vm_memory=512)),
    Case("negative size", rf"web1: vm_disks\[0\]\.size: '-4GiB' {SIZE}\.", put(WEB, vm_disks=[{"size": "-4GiB"}])),
    Case("size without a number", rf"web1: vm_memory: 'lots' {SIZE}\.", put(WEB, vm_memory="lots")),
    Case("zero vcpus", r"web1: vm_vcpus is 0; it must be from 1 to 4096\.", put(WEB, vm_vcpus=0)),
    Case("unknown power state", r"web1: vm_power is 'on'; choose one of running, .*", put(WEB, vm_power="on")),
    Case("YAML boolean instead of a word", r"web1: vm_power is .*; choose one of running, .*", put(WEB, vm_power=True)),
    Case(
        "string instead of a list",
        r"web1: vm_disks is '4GiB', which is not a list; write .*",
        put(WEB, vm_disks="4GiB"),
    ),
    Case(
        "string instead of a boolean",
        r".*preflight_allow_few_nodes.*'maybe'.*",
        put(NODES, preflight_allow_few_nodes="maybe"),
    ),
    Case("undefined template", r"web1: vm_memory can't be templated: .*", put(WEB, vm_memory="{{ memory_of_web }}")),
    Case(
        "two nodes with one name",
        r".*: node1 is defined twice under hosts .*; rename .*|node1: .* is node2 in the running cluster; .*",
        text=("node2:", "node1:"),
        count=2,
    ),
    Case("two VMs with one name", r".*: web1 is defined twice under hosts .*; rename .*", text=("web2:", "web1:")),
    Case("a VM with a node's name", r"node1: it is in the group nodes and .*; remove .*", put("vms.hosts", node1={})),
    Case(
        "two nodes with one address",
        r"node1 and node2 have the same address 10\.121\.0\.11; change one of them\.",
        put("nodes.hosts.node2", ansible_host="10.121.0.11"),
    ),
    Case(
        "two VMs with one MAC",
        r"web1 and web2 have the same MAC address 52:54:00:00:00:01; change one of them\.",
        all_of(*(put(f"vms.hosts.web{n}", vm_nics=nic(mac="52:54:00:00:00:01")) for n in (1, 2))),
    ),
    Case("half a MAC", r"web1: vm_nics\[0\]\.mac: '52:54' is not .*; use .*", put(WEB, vm_nics=nic(mac="52:54"))),
    Case(
        "VM address outside its network",
        r"web1: vm_nics\[0\]\.address: 10\.78\.0\.5 is not a host address of 10\.121\.0\.0/24; choose .*",
        put(WEB, ansible_host="10.78.0.5"),
    ),
    Case(
        "storage address outside its network",
        r"node2: network_storage_address: 10\.99\.0\.2 is not a host address of 10\.121\.1\.0/24; choose .*",
        put("nodes.hosts.node2", network_storage_address="10.99.0.2"),
    ),
    Case(
        "invalid address",
        r"web1: vm_nics\[0\]\.address: '10\.121\.0\.300' is not an address; write .*",
        put(WEB, vm_nics=nic(address="10.121.0.300")),
    ),
    Case(
        "network with host bits",
        r"node1, node2, node3: network_storage\.cidr: '10\.121\.1\.1/24' has host bits set; did you mean .*",
        put(f"{NODES}.network_storage", cidr="10.121.1.1/24"),
    ),
    Case(
        "unknown network",
        r"web1: vm_nics\[0\]\.network: no node has lna; did you mean lan\?",
        put(WEB, vm_nics=[{"network": "lna"}]),
    ),
    Case(
        "bridge on a link that no node has",
        r"node1, node2, node3: network_bridges\.dmz\.ports: there is no interface eno9; the node has .*eno1.*",
        put(f"{NODES}.network_bridges", dmz={"ports": ["eno9"]}),
    ),
    Case(
        "VLAN on a plain bridge",
        r"web1: vm_nics\[0\]\.vlan: lan is not VLAN-aware; set vlan_aware: true .*",
        put(WEB, vm_nics=nic(vlan=7, address="dhcp")),
    ),
    Case("undeclared image", r"badinput: vm_image: debian-31 is not in vm_images; did .*", vm(vm_image="debian-31")),
    Case(
        "missing image file",
        r"vm_images\.badinput\.path: there is no file /nowhere/image on the controller; correct it\.",
        image(path="/nowhere/image"),
    ),
    Case(
        "image with a wrong checksum",
        r"vm_images\.badinput\.checksum: \S+ has sha256:\w{64}, not sha256:0{64}; download .* correct the checksum\.",
        image(path=str(ROOT / "build/lab/guest-tiny.img"), checksum=f"sha256:{'0' * 64}"),
    ),
    Case(
        "file that is no image",
        r"vm_images\.badinput\.path: \S+ is a text file, .*",
        image(path=str(ROOT / "README.md")),
    ),
    Case("directory as an image", r"vm_images\.badinput\.path: there is no file \S+ .*", image(path=str(ROOT))),
    Case(
        "unreachable URL",
        r"vm_images\.badinput\.url: \S+ can't fetch http://127\.0\.0\.1:9/y \(\S.*\); correct it\.",
        image(url="http://127.0.0.1:9/y", checksum=f"sha256:{'0' * 64}"),
    ),
    Case("URL without a checksum", r"vm_images\.badinput: a url needs a checksum; set .*", image(url="http://x/y")),
    Case(
        "VM larger than any node",
        r"web1: it needs 4 TiB of memory \(with QEMU's own\) and 1 vcpus, but nodes have at most .*; make .*",
        put(WEB, vm_memory="4TiB"),
    ),
    Case(
        "all VMs larger than the cluster",
        r"All VMs together need .* vcpus, but the cluster has only .* for VMs; make .*",
        all_of(
            put(NODES, libvirt_cpu_overcommit=2),
            *(put(f"vms.hosts.big{n}", ansible_host=f"10.121.0.{200 + n}", vm_vcpus=3) for n in range(9)),
        ),
    ),
    Case("a missing node", r"node3 is a running node of this cluster, .*; add .*", without("nodes.hosts", "node3")),
    Case("no nodes", r".* no host in the group nodes; .*", without("nodes.hosts", "node1", "node2", "node3")),
    Case(
        "an even number of monitors",
        r"ceph_monitors has 2 monitors \(node1, node2\), .*; use an odd number\.",
        put(NODES, ceph_monitors=["node1", "node2"]),
    ),
    Case(
        "monitor on no node",
        r"ceph_monitors: node7 is not in the group nodes; did you mean node1\?",
        put(NODES, ceph_monitors=["node2", "node3", "node7"]),
    ),
    Case(
        "shrinking a disk",
        r"web1: vm_disks\[0\]\.size: the disk has 4GiB and can't be shrunk to 3GiB .*; set at least 4GiB\.",
        put(WEB, vm_disks=[{"size": "3GiB"}]),
    ),
    Case(
        "unknown pool",
        r"web1: vm_disks\[1\]\.pool: fast is not in .*",
        put(WEB, vm_disks=[{}, {"size": "1GiB", "pool": "fast"}]),
    ),
    Case(
        "removing a pool in use",
        r"ceph_pools\.vms: the pool is not empty \(base\.tiny\..*\); .*",
        put(f"{NODES}.ceph_pools.vms", state="absent"),
        arguments=("--check",),
    ),
    Case(
        "a single copy",
        r"ceph_pools\.vms\.size: 1 is a single copy, which Ceph refuses; set at least 2, or .*",
        put(f"{NODES}.ceph_pools.vms", size=1),
    ),
    Case("vm_node that there is not", r"web1: vm_node: node9 is not in .*; did you .*", put(WEB, vm_node="node9")),
    Case(
        "no OSD disk matches",
        r"node1, .*: /dev/sdz is not a block device on this node: correct ceph_osd_devices\.",
        put(NODES, ceph_osd_devices=["/dev/sdz"]),
    ),
    Case(
        "all nodes down",
        r"node\d \(10\.121\.0\.24\d\) does not answer over SSH: .*; start it or correct ansible_host, .*",
        all_of(*(put(f"nodes.hosts.node{n}", ansible_host=f"10.121.0.24{n}") for n in (1, 2, 3))),
        count=3,
    ),
    Case(
        "one node down",
        r"node3 \(10\.121\.0\.243\) does not answer over SSH: .*; start it or correct ansible_host, .*",
        put("nodes.hosts.node3", ansible_host="10.121.0.243"),
    ),
    Case(
        "BMC that does not answer",
        r"node2: ha_bmc: 10\.121\.0\.1 port 6299: does not answer.*; correct ha_bmc, or the settings of the BMC\.",
        put("nodes.hosts.node2.ha_bmc", port=6299),
    ),
    Case(
        "BMC that refuses the password",
        r"node2: ha_bmc: 10\.121\.0\.1 port 6232: .*password.*; correct ha_bmc, or the settings of the BMC\.",
        put("nodes.hosts.node2.ha_bmc", password="wrong"),
    ),
    Case(
        "nothing that fences",
        r"node2: nothing can fence it when it fails; set ha_bmc or .*",
        all_of(without("nodes.hosts.node2", "ha_bmc"), put(NODES, ha_storage_fencing="with")),
    ),
    Case("preferred node that there is not", r"web1: vm_prefer: node9 is not in .*", put(WEB, vm_prefer=["node9"])),
    Case(
        "apart on too few nodes",
        r"vm_apart web: 2 VMs \(web1, web2\) must run on different nodes, but only 1 can run them; .*",
        all_of(
            put(NODES, ha_spare=False),
            *(put(f"vms.hosts.web{n}", vm_apart=["web"], vm_affinity_strict=True, vm_nodes=["node1"]) for n in (1, 2)),
        ),
    ),
    Case(
        "no second node",
        r"web1: if node1 fails, no other node can run it .*; let a second node run it, .*",
        put(WEB, vm_nodes=["node1"]),
    ),
    Case(
        "network of one node only",
        r"web1: vm_nics\[0\]\.network: node2, set in vm_nodes, does not have dmz; .* node1\.",
        all_of(
            put("nodes.hosts.node1", network_bridges={"lan": {"ports": ["eno1"]}, "dmz": {}}),
            put(WEB, vm_nodes=["node1", "node2"], vm_nics=[{"network": "dmz", "address": "dhcp"}]),
        ),
    ),
)
# On stock servers. Wrong clocks are left to unit tests, because a container can't set its clock.
BARE = (
    Case(
        "mounted disk",
        rf"node2: {DISK} is mounted on /mnt; .*",
        damage=f"{NEEDED}; mkfs.ext4 -q {DISK} && mount {DISK} /mnt",
        repair=f"umount /mnt; wipefs -qa {DISK}",
    ),
    Case(
        "disk with a file system",
        rf"node2: {DISK} .*ext4.*; to erase it, add \S+@[0-9a-f]{{12}} to ceph_osd_wipe\.",
        damage=f"{NEEDED}; mkfs.ext4 -q {DISK}",
        repair=f"wipefs -qa {DISK}",
    ),
    Case(
        "disk with partitions",
        rf"node2: {DISK} .*partition.*; to erase it, add \S+@[0-9a-f]{{12}} to ceph_osd_wipe\.",
        damage=f"{NEEDED}; echo ,,L | sfdisk -q --no-reread {DISK}; partx -a {DISK}",
        repair=f"partx -d --nr 1 {DISK}; wipefs -qa {DISK}",
    ),
    Case(
        "disk of another Ceph cluster",
        r"node2: no node has a monitor store for osd\.\d+ of .* set ceph_osd_wipe: \[\S+@[0-9a-f]{12}\]\.",
        damage=f"echo LABEL | base64 -d | dd of={DISK} conv=notrunc,fsync status=none",
        repair=f"dd if=/dev/zero of={DISK} bs=4096 count=1 conv=notrunc,fsync status=none",
    ),
    Case(
        "unsupported distribution",
        r"node2: it runs Debian GNU/Linux 11 \(bullseye\), which is not supported; install Debian 13 or 12\.",
        damage="rm /etc/os-release; sed 's/13/11/; s/trixie/bullseye/' /usr/lib/os-release > /etc/os-release",
        repair="ln -sf ../usr/lib/os-release /etc/os-release",
    ),
    Case(
        "unreachable package source",
        r"node2: the package source http://apt\.invalid/debian trixie can't be reached \(.*\), .*; correct it .*",
        damage="echo deb http://apt.invalid/debian trixie main > /etc/apt/sources.list.d/badinput.list",
        repair="rm /etc/apt/sources.list.d/badinput.list",
    ),
    Case(
        "node without Python",
        r"node2 .* has no usable Python: .*; install python3 on it\.",
        damage="for f in /usr/bin/python3*; do mv $f /root/; done",
        repair="mv /root/python3* /usr/bin/",
    ),
    Case(
        "login as an unknown user",
        r"node2 \(10\.121\.0\.12\) refuses the login as nobody: .*; check ansible_user.*",
        put("nodes.hosts.node2", ansible_user="nobody"),
    ),
    Case(
        "node down",
        r"node2 \(10\.121\.0\.99\) does not answer over SSH: .*; start it or correct .*",
        put("nodes.hosts.node2", ansible_host="10.121.0.99"),
    ),
    Case(
        "wrong root password",
        r"node\d \(\S+\) refuses the login as root: .*; check ansible_user, and the password \(-k\) or the key\.",
        # Neither the lab's key nor an SSH connection of the case before may let root in.
        put(NODES, ansible_ssh_args="-o ControlPath=none -o PubkeyAuthentication=no"),
        arguments=("--connection-password-file", "PASSWORD"),
        count=3,
    ),
)

CALLS = (
    Call(
        "ceph_pool: removing a pool in use",
        r"Pool vms is not empty \(base\.tiny\..*\); remove its images first, or set force: true .*",
        "ceph_pool",
        {"name": "vms", "state": "absent"},
    ),
    Call(
        "rbd_image: removing a disk in use",
        r".*vms/db1\.disk1 is in use by client\.\d+ at .*: stop the VM .*",
        "rbd_image",
        {"pool": "vms", "name": "db1.disk1", "state": "absent"},
    ),
    Call(
        "rbd_image: shrinking a disk",
        r".*vms/db1\.disk1.*shr.*",
        "rbd_image",
        {"pool": "vms", "name": "db1.disk1", "size": "1GiB"},
    ),
)
