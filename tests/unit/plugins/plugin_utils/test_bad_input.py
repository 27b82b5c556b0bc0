"""Every kind of bad input results in one sentence that names the host, the variable and the remedy."""

from __future__ import annotations

import copy
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.options import derive_mac

from .conftest import GIB, Change, both, device, domain, put

OTHER = "11111111-1111-4111-8111-111111111111"


FAST = device("fast", path="/dev/fast", kernel="fast", aliases=["/dev/fast"], size=GIB)
WEB1 = domain("web1", uuid=OTHER, memory=2 * GIB)


def add(group: str, name: str, **variables: Any) -> Change:
    """Add a host."""

    def change(world: Any) -> None:
        world.groups[group].append(name)
        world.hosts[name] = variables
        if group == "nodes":
            world.facts[name] = copy.deepcopy(world.facts["node1"]) | {"interfaces": []}

    return change


def disk(**changes: Any) -> Change:
    """Change the only disk of node2."""

    def change(world: Any) -> None:
        world.facts["node2"]["osd_devices"][0] |= changes

    return change


WEB = ("hosts", "web1")
MODELS = both(*(put("facts", f"node{n}", "cpu_models", ["qemu64", "EPYC-Rome"]) for n in (1, 2, 3)))
DISK2 = "/dev/disk/by-id/nvme-disk2"
CASES = {
    # Names of variables.
    "misspelled": (
        put(*WEB, "vm_memroy", "2GiB"),
        "web1: vm_memroy is unknown; did you mean vm_memory? Rename it if it is your own.",
    ),
    "misspelled switch": (
        put("nodes", "preflight_all_role", "true"),
        "node1, node2, node3: preflight_all_role is unknown; did you mean preflight_all_roles? Rename it if it is "
        "your own.",
    ),
    "switch that is neither on nor off": (
        put("nodes", "preflight_all_roles", "ture"),
        "node1, node2, node3: preflight_all_roles is 'ture', which is not true or false.",
    ),
    "misspelled prefix": (
        put(*WEB, "vn_memory", "2GiB"),
        "web1: vn_memory is unknown; did you mean vm_memory? Rename it if it is your own.",
    ),
    "availability": (
        put("nodes", "ha_fencings", True),
        "node1, node2, node3: ha_fencings is unknown; did you mean ha_fencing? Rename it if it is your own.",
    ),
    "misspelled for a group": (
        put("vms", "vm_pwoer", "running"),
        "web1, db1: vm_pwoer is unknown; did you mean vm_power? Rename it if it is your own.",
    ),
    "misspelled on a node": (
        put("nodes", "ceph_monitor", []),
        "node1, node2, node3: ceph_monitor is unknown; did you mean ceph_monitors? Rename it if it is your own.",
    ),
    "misspelled in a disk": (
        put(*WEB, "vm_disks", [{"sise": "20GiB", "size": "20GiB"}]),
        "web1: vm_disks[0].sise is unknown; did you mean size?",
    ),
    "misspelled in a nic": (
        put(*WEB, "vm_nics", [{"network": "lan", "vlna": 3}]),
        "web1: vm_nics[0].vlna is unknown; did you mean vlan?",
    ),
    "misspelled in a bridge": (
        put("nodes", "network_bridges", {"lan": {"port": ["eno1"]}}),
        "node1, node2, node3: network_bridges.lan.port is unknown; did you mean ports?",
    ),
    "misspelled in a pool": (
        put("nodes", "ceph_pools", {"vms": {"sizze": 3}}),
        "node1, node2, node3: ceph_pools.vms.sizze is unknown; did you mean size?",
    ),
    "missing": (put(*WEB, "vm_nics", [{}]), "web1: vm_nics[0].network is missing."),
    # Types and values.
    "no unit": (
        put(*WEB, "vm_memory", 2048),
        "web1: vm_memory: '2048' is not a size; write a positive number with a unit, such as 20GiB or 512MiB.",
    ),
    "negative": (
        put(*WEB, "vm_disks", [{"size": "-20GiB"}]),
        "web1: vm_disks[0].size: '-20GiB' is not a size; write a positive number with a unit, such as 20GiB or 512MiB.",
    ),
    "no number": (put(*WEB, "vm_vcpus", "many"), "web1: vm_vcpus is 'many', which is not a whole number."),
    "out of range": (put(*WEB, "vm_vcpus", 0), "web1: vm_vcpus is 0; it must be from 1 to 4096."),
    "no choice": (put(*WEB, "vm_power", "up"), "web1: vm_power is 'up'; choose one of running, stopped, paused."),
    "no list": (
        put("nodes", "ceph_osd_devices", "/dev/sdb"),
        "node1, node2, node3: ceph_osd_devices is '/dev/sdb', which is not a list; write it in brackets, such as "
        "[this, that].",
    ),
    "maximum below": (
        put(*WEB, "vm_memory_max", "1GiB"),
        "web1: vm_memory_max 1GiB is less than vm_memory 2GiB; raise it or remove it.",
    ),
    # Duplicates.
    "node and VM of one name": (
        add("vms", "node1", ansible_host="192.0.2.11"),
        "node1: it is in the group nodes and in the group vms; remove it from one.",
    ),
    "two nodes with one address": (
        put("hosts", "node2", "ansible_host", "192.0.2.11"),
        "node1 and node2 have the same address 192.0.2.11; change one of them.",
    ),
    "two VMs with one address": (
        put("hosts", "db1", "ansible_host", "192.0.2.101"),
        "web1 and db1 have the same address 192.0.2.101; change one of them.",
    ),
    "a VM with a node's address": (
        put(*WEB, "ansible_host", "192.0.2.12"),
        "node2 and web1 have the same address 192.0.2.12; change one of them.",
    ),
    "a VM with the gateway's address": (
        put(*WEB, "ansible_host", "192.0.2.1"),
        "the gateway of lan and web1 have the same address 192.0.2.1; change one of them.",
    ),
    "two storage addresses": (
        both(*(put("hosts", name, "network_storage_address", "10.10.0.1") for name in ("node1", "node2"))),
        "node1 and node2 have the same address 10.10.0.1; change one of them.",
    ),
    "two VMs with one MAC": (
        both(
            put(*WEB, "vm_nics", [{"network": "lan", "mac": "52:54:00:AA:00:01"}]),
            put("hosts", "db1", "vm_nics", [{"network": "lan", "mac": "52-54-00-aa-00-01"}]),
        ),
        "web1 and db1 have the same MAC address 52:54:00:aa:00:01; change one of them.",
    ),
    "an export imported next to its original": (
        put("hosts", "db1", "vm_nics", [{"network": "lan", "mac": derive_mac("web1", "lan")}]),
        f"web1 and db1 have the same MAC address {derive_mac('web1', 'lan')}; change one of them.",
    ),
    "two nodes with one MAC": (
        put("facts", "node2", "interfaces", 0, "mac", "52:54:00:00:01:01"),
        "node1 and node2 have the same MAC address 52:54:00:00:01:01; change one of them.",
    ),
    "multicast MAC": (
        put(*WEB, "vm_nics", [{"network": "lan", "mac": "01:00:00:00:00:01"}]),
        "web1: vm_nics[0].mac: '01:00:00:00:00:01' is not a unicast MAC address; use one such as 52:54:00:12:34:56, "
        "or remove it.",
    ),
    # Addresses and networks.
    "outside the network": (
        put(*WEB, "ansible_host", "198.51.100.5"),
        "web1: vm_nics[0].address: 198.51.100.5 is not a host address of 192.0.2.0/24; choose one in that network.",
    ),
    "wrong prefix": (
        put(*WEB, "vm_nics", [{"network": "lan", "address": "192.0.2.101/16"}]),
        "web1: vm_nics[0].address: 192.0.2.101/16 does not have the prefix of its network 192.0.2.0/24; write "
        "192.0.2.101/24.",
    ),
    "no address": (
        put(*WEB, "vm_nics", [{"network": "lan", "address": "192.0.2.300"}]),
        "web1: vm_nics[0].address: '192.0.2.300' is not an address; write one such as 192.0.2.11/24.",
    ),
    "storage address outside": (
        put("hosts", "node2", "network_storage_address", "10.11.0.2"),
        "node2: network_storage_address: 10.11.0.2 is not a host address of 10.10.0.0/24; choose one in that network.",
    ),
    "storage network with host bits": (
        put("nodes", "network_storage", {"interface": "eno2", "cidr": "10.10.0.1/24"}),
        "node1, node2, node3: network_storage.cidr: '10.10.0.1/24' has host bits set; did you mean 10.10.0.0/24?",
    ),
    "storage network too small": (
        put("nodes", "network_storage", {"interface": "eno2", "cidr": "10.10.0.0/30"}),
        "node3: network_storage.cidr: 10.10.0.0/30 has no free address left; use a larger network.",
    ),
    "storage on a port": (
        put("nodes", "network_storage", {"interface": "eno1", "cidr": "10.10.0.0/24"}),
        "node1, node2, node3: network_storage.interface eno1 is a port of the bridge lan; use the bridge instead.",
    ),
    "no such link": (
        put("nodes", "network_bridges", {"lan": {"ports": ["eth9"]}}),
        "node1, node2, node3: network_bridges.lan.ports: there is no interface eth9; the node has eno1, eno2.",
    ),
    "a port of two bridges": (
        put("nodes", "network_bridges", {"lan": {"ports": ["eno1"]}, "dmz": {"ports": ["eno1"]}}),
        "node1, node2, node3: network_bridges: eno1 is a port of lan and of dmz; remove it from one.",
    ),
    "MTU": (
        put("nodes", "network_bridges", {"lan": {"ports": ["eno1"], "mtu": 9500}}),
        "node1, node2, node3: network_bridges.lan.ports: eno1 does not support an MTU of 9500; set mtu to at most "
        "9216.",
    ),
    "MTU of a nic": (
        put(*WEB, "vm_nics", [{"network": "lan", "mtu": 9000}]),
        "web1: vm_nics[0].mtu 9000 is too large: lan supports at most 1500 (eno1 of node1); lower it, or raise the "
        "mtu of the network.",
    ),
    "no virtualization": (
        both(put("nodes", "libvirt_domain_type", "kvm"), put("facts", "node2", "domain_type", "qemu")),
        "node2: libvirt_domain_type is kvm, but the node has no hardware virtualization (vmx or svm, and /dev/kvm); "
        "enable it in the firmware, or use auto.",
    ),
    "CPU model that a node lacks": (
        both(MODELS, put("facts", "node3", "cpu_models", ["qemu64"]), put(*WEB, "vm_cpu_model", "EPYC-Rome")),
        "web1: vm_cpu_model: node3 can't provide EPYC-Rome; remove it (the default suits all nodes), or choose other "
        "nodes with vm_node.",
    ),
    "CPU model on a node that has none": (
        both(MODELS, put("facts", "node3", "cpu_models", []), put(*WEB, "vm_cpu_model", "EPYC-Rome")),
        "web1: vm_cpu_model: node3 can't provide EPYC-Rome; remove it (the default suits all nodes), or choose other "
        "nodes with vm_node.",
    ),
    "CPU model that the VM's node lacks": (
        both(MODELS, put(*WEB, "vm_cpu_model", "EPYC-Roma"), put(*WEB, "vm_node", "node2")),
        "web1: vm_cpu_model: node2 can't provide EPYC-Roma; did you mean EPYC-Rome?",
    ),
    "overlay MTU": (
        put("nodes", "network_overlays", {"tenant": {"vni": 5, "mtu": 1500}}),
        "node1, node2, node3: network_overlays.tenant.mtu 1500 is too large: the storage network has room for 1450 "
        "bytes beside VXLAN's own; lower it, or raise network_storage.mtu.",
    ),
    "no node has the network": (
        put(*WEB, "vm_nics", [{"network": "lna"}]),
        "web1: vm_nics[0].network: no node has lna; did you mean lan?",
    ),
    "the VM's node lacks the network": (
        both(
            put("hosts", "node1", "network_bridges", {"lan": {"ports": ["eno1"]}, "dmz": {}}),
            put(*WEB, "vm_nics", [{"network": "dmz", "address": "dhcp"}]),
            put(*WEB, "vm_node", "node2"),
        ),
        "web1: vm_nics[0].network: node2, set in vm_node, does not have dmz; add it there, or choose from node1.",
    ),
    "VLAN on a plain bridge": (
        put(*WEB, "vm_nics", [{"network": "lan", "vlan": 20, "address": "dhcp"}]),
        "web1: vm_nics[0].vlan: lan is not VLAN-aware; set vlan_aware: true for it in network_bridges.",
    ),
    "VLAN on a kernel without": (
        both(
            put("nodes", "network_bridges", {"lan": {"ports": ["eno1"], "vlan_aware": True}}),
            put("facts", "node2", "vlan_filtering", False),
        ),
        "node2: network_bridges.lan.vlan_aware: this kernel does not support VLAN filtering; use another kernel.",
    ),
    # Images.
    "unknown image": (
        put(*WEB, "vm_image", "debian-31"),
        "web1: vm_image: debian-31 is not in vm_images; did you mean debian-13?",
    ),
    "URL without checksum": (
        put("vms", "vm_images", {"debian-13": {"url": "https://images.invalid/d.qcow2"}}),
        "vm_images.debian-13: a url needs a checksum; set checksum: sha256:..., as published with the image.",
    ),
    "URL that no node can fetch": (
        put(
            *("vms", "vm_images"),
            {"debian-13": {"url": "https://images.invalid/d.qcow2", "checksum": f"sha256:{'0' * 64}"}},
        ),
        "vm_images.debian-13.url: node1 can't fetch https://images.invalid/d.qcow2 (404 Not Found); correct it.",
    ),
    "disk smaller than image": (
        put(*WEB, "vm_disks", [{"size": "512KiB"}]),
        "web1: vm_disks[0].size: 512KiB is smaller than the image debian-13 (1MiB); set at least 1MiB.",
    ),
    "a disk like another VM's": (
        put(*WEB, "vm_disks", [{"name": "example.com.disk0", "size": "20GiB"}]),
        "web1: vm_disks[0].name: 'example.com.disk0' is not a valid name; use letters, digits, '-' and '_'. If the "
        "image exists, stop the VM, and rename the image with 'rbd rename' first.",
    ),
    "a VM in place of the controller": (
        add("vms", "localhost"),
        "localhost: this name means the machine that runs Ansible; rename it.",
    ),
    "a VM whose disks the next test of a backup would delete": (
        add("vms", "cairn-proof-web1"),
        "cairn-proof-web1: cairn-proof- stands for tests of backups, whose disks are deleted afterwards; rename it.",
    ),
    "no size": (
        put(*WEB, "vm_disks", [{}, {}]),
        "web1: vm_disks[1].size is missing; set it, or create the disk from an image.",
    ),
    "unknown pool": (
        put(*WEB, "vm_disks", [{"size": "20GiB", "pool": "vm"}]),
        "web1: vm_disks[0].pool: vm is not in ceph_pools; did you mean vms?",
    ),
    "a removed pool": (
        both(
            put("nodes", "ceph_pools", {"vms": {}, "old": {"state": "absent"}}),
            put(*WEB, "vm_disks", [{"size": "20GiB", "pool": "old"}]),
        ),
        "web1: vm_disks[0].pool: old is not in ceph_pools; available: vms.",
    ),
    "removing a pool with images": (
        both(
            put("nodes", "ceph_pools", {"vms": {"state": "absent"}}),
            put("facts", "node1", "images", {"vms/web1.disk0": 20 * 1024**3}),
        ),
        "ceph_pools.vms: the pool is not empty (web1.disk0); remove its images first, or set force: true to destroy "
        "them.",
    ),
    "removing the only pool": (
        put("nodes", "ceph_pools", {"vms": {"state": "absent"}}),
        "ceph_pools has no pool for the disks of VMs; add one, such as vms: {}.",
    ),
    "shrink": (
        put("facts", "node1", "images", {"vms/web1.disk0": 30 * 1024**3}),
        "web1: vm_disks[0].size: the disk has 30GiB and can't be shrunk to 20GiB without losing data; set at least "
        "30GiB.",
    ),
    "nobody could log in": (
        put("vms", "vm_ssh_keys", []),
        "web1, db1: vm_ssh_keys is empty and the controller has no ~/.ssh/id_*.pub, so nobody could log in; add a "
        "public key.",
    ),
    # Room.
    "larger than any node": (
        put(*WEB, "vm_memory", "64GiB"),
        "web1: it needs 64.1 GiB of memory (with QEMU's own) and 2 vcpus, but nodes have at most 26 GiB and 32 vcpus "
        "for VMs; make the VM smaller.",
    ),
    "larger than the cluster": (
        both(*(add("vms", f"big{n}", ansible_host=f"192.0.2.{200 + n}", vm_memory="24GiB") for n in range(4))),
        "All VMs together need 99.8 GiB of memory, but the cluster has only 78 GiB for VMs; make VMs smaller, add "
        "a node, or raise libvirt_memory_overcommit.",
    ),
    "more than its node": (
        both(
            put(*WEB, "vm_node", "node1"),
            put("hosts", "db1", "vm_node", "node1"),
            put("hosts", "db1", "vm_memory", "25GiB"),
        ),
        "web1: it needs 2.12 GiB of memory and 2 vcpus, but node1 (vm_node) has only 864 MiB and 31 left; make VMs "
        "smaller, raise libvirt_memory_overcommit, or stop it and set another vm_node.",
    ),
    "unknown node": (
        put(*WEB, "vm_node", "node4"),
        "web1: vm_node: node4 is not in the group nodes; did you mean node1?",
    ),
    "runs elsewhere": (
        both(put(*WEB, "vm_node", "node1"), put("facts", "node2", "domains", [WEB1])),
        "web1: it runs on node2, but vm_node is node1; stop it, and the next run moves it.",
    ),
    # Disks of the nodes.
    "mounted": (
        disk(mounts=["/srv"]),
        f"node2: {DISK2} is mounted on /srv; unmount it, or leave it out of ceph_osd_devices, where '!{DISK2}' "
        "excludes it from a pattern.",
    ),
    "partitions": (
        disk(partitions=["nvme0n1p1"]),
        f"node2: {DISK2} has partitions (nvme0n1p1); to erase it, add nvme-disk2@c0ffee to ceph_osd_wipe.",
    ),
    "another cluster's": (
        disk(label={"ceph_fsid": OTHER, "osd_uuid": OTHER, "id": 7, "ready": True}),
        f"node2: {DISK2} holds osd.7 of another Ceph cluster ({OTHER}); to erase it, add nvme-disk2@c0ffee to "
        "ceph_osd_wipe.",
    ),
    "no such disk": (
        put("facts", "node2", "osd_devices", []),
        "node2: ceph_osd_devices: no disk matches /dev/disk/by-id/nvme-*; correct it.",
    ),
    "no device-mapper": (
        both(
            put("nodes", "ceph_osd_encrypted", True),
            put("facts", "node2", "ceph", "device_mapper", False),
        ),
        "node2: ceph_osd_encrypted needs device-mapper, which this node's kernel does not support; use another "
        "kernel, or unset it.",
    ),
    "no such disk for databases": (
        put("hosts", "node2", "ceph_osd_db_devices", ["/dev/disk/by-id/nvme-FAST*"]),
        "node2: ceph_osd_db_devices: no disk matches /dev/disk/by-id/nvme-FAST*; correct it.",
    ),
    "databases too large": (
        both(
            put("hosts", "node2", "ceph_osd_db_devices", [DISK2]),
            put("hosts", "node2", "ceph_osd_db_size", "1TiB"),
            put("facts", "node2", "osd_db_devices", [FAST]),
        ),
        "node2: ceph_osd_db_devices (/dev/fast): no device has more than 1020MiB free, but each new OSD needs 1TiB for "
        "its database; add a device, or lower ceph_osd_db_size.",
    ),
    "databases on a used disk": (
        both(
            put("hosts", "node2", "ceph_osd_db_devices", [DISK2]),
            put("facts", "node2", "osd_db_devices", [FAST | {"mounts": ["/srv"]}]),
        ),
        "node2: /dev/fast is mounted on /srv; unmount it, or leave it out of ceph_osd_db_devices, where '!/dev/fast' "
        "excludes it from a pattern.",
    ),
    "no size of databases": (
        put("nodes", "ceph_osd_db_size", "60"),
        "node1, node2, node3: ceph_osd_db_size: '60' is not a size; write a positive number with a unit, such as 20GiB "
        "or 512MiB.",
    ),
    "no OSDs per device": (
        put("nodes", "ceph_osds_per_device", 0),
        "node1, node2, node3: ceph_osds_per_device is 0; it must be from 1 to 32.",
    ),
    "too few replicas": (
        put("nodes", "ceph_pools", {"vms": {"size": 4}}),
        "ceph_pools.vms: 4 replicas need OSDs on 4 nodes, but only 3 have disks for them; add disks to "
        "ceph_osd_devices, or set a smaller ceph_pools.vms.size.",
    ),
    "a single copy": (
        put("nodes", "ceph_pools", {"vms": {"size": 1}}),
        "ceph_pools.vms.size: 1 is a single copy, which Ceph refuses; set at least 2, or accept the risk of losing "
        "data with min_size: 1 and ceph_config.global.mon_allow_pool_size_one: true.",
    ),
    "min_size above size": (
        put("nodes", "ceph_pools", {"vms": {"size": 2, "min_size": 3}}),
        "ceph_pools.vms.min_size: 3 is more than size 2; correct one of them.",
    ),
    # Nodes.
    "two nodes": (
        put("groups", "nodes", ["node1", "node2"]),
        "The group nodes has 2 of the three nodes that a cluster needs to survive the loss of one; add nodes, or "
        "accept the risk with preflight_allow_few_nodes: true.",
    ),
    "even monitors": (
        put("nodes", "ceph_monitors", ["node1", "node2"]),
        "ceph_monitors has 2 monitors (node1, node2), which tolerate no more failures than 1; use an odd number.",
    ),
    "unknown monitor": (
        put("nodes", "ceph_monitors", ["node7"]),
        "ceph_monitors: node7 is not in the group nodes; did you mean node1?",
    ),
    "differs": (
        put("hosts", "node2", "ceph_monitors", ["node2"]),
        "ceph_monitors differs between node1 and node2; set it once, for the group nodes.",
    ),
    "distribution": (
        both(
            put("facts", "node2", "distribution", "ubuntu"),
            put("facts", "node2", "version", "24.04"),
            put("facts", "node2", "distribution_name", "Ubuntu 24.04 LTS"),
        ),
        "node2: it runs Ubuntu 24.04 LTS, which is not supported; install Debian 13 or 12.",
    ),
    "libvirt hangs": (
        put("facts", "node2", "libvirt_hangs", True),
        "node2: libvirtd hangs; run 'systemctl restart libvirtd', which keeps its guests running.",
    ),
    "system disk full": (
        put("facts", "node2", "free_percent", 0),
        "node2: its system disk has 0 % left; free some space, see docs/handbook/recovery/full.md.",
    ),
    "in memory": (
        put("facts", "node2", "in_memory", True),
        "node2: it runs the installer from memory; name the disk for its system in installer_disks.",
    ),
    "in memory, and not installed by this run": (
        both(put("facts", "node2", "in_memory", True), put("hosts", "node2", "installer_disks", ["/dev/sda"])),
        "node2: it runs the installer from memory; run all of site.yml, which installs it.",
    ),
    "between two releases": (
        put("facts", "node2", "upgrading", True),
        "node2: its upgrade to Debian 13 is unfinished; run playbooks/upgrade.yml again.",
    ),
    "not root": (
        put("facts", "node2", "user", 1000),
        "node2: Ansible has no root privileges; set ansible_user: root, or ansible_become: true.",
    ),
    "down": (
        put(
            "answers", "node3", {"unreachable": True, "msg": "Failed to connect to the host via ssh: No route to host"}
        ),
        "node3 (192.0.2.13) does not answer over SSH: No route to host; start it or correct ansible_host, or remove "
        "it from the group nodes while it is dead.",
    ),
    "silent": (
        put(
            "answers",
            "node3",
            {
                "failed": True,
                "msg": "Failed to connect to the host via ssh: mux_client_request_session: read from master failed: "
                "Broken pipe\nssh: connect to host 192.0.2.13 port 22: Connection timed out",
            },
        ),
        "node3 (192.0.2.13) does not answer over SSH: connect to host 192.0.2.13 port 22: Connection timed out; "
        "start it or correct ansible_host, or remove it from the group nodes while it is dead.",
    ),
    "password": (
        put(
            "answers",
            "node3",
            {"unreachable": True, "msg": "Invalid/incorrect password: Permission denied, please try again."},
        ),
        "node3 (192.0.2.13) refuses the login as root: Invalid/incorrect password: Permission "
        "denied, please try again; "
        "check ansible_user, and the password (-k) or the key.",
    ),
    "clocks": (
        put("facts", "node2", "clock_offset", -3.2),
        "The clocks of node1 and node2 are 3.2 s apart, but preflight_max_clock_skew allows 0.5 s; set the time on "
        "both, and make sure that they can reach a time server.",
    ),
    "package source": (
        put(
            "facts",
            "node2",
            "unreachable_sources",
            [{"uri": "http://apt.invalid/debian", "suite": "trixie", "reason": "timed out"}],
        ),
        "node2: the package source http://apt.invalid/debian trixie can't be reached (timed out), but packages must "
        "be installed; correct it in /etc/apt, or give the node access to it.",
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_one_sentence(world: Any, case: str) -> None:
    change, sentence = CASES[case]
    change(world)
    assert world.errors() == [sentence]


def test_two_names_for_one_node(world: Any) -> None:
    world.hosts["node2"]["ansible_host"] = "192.0.2.11"
    world.facts["node1"]["domains"] = [WEB1]
    world.facts["node2"] = world.facts["node1"]
    assert world.errors() == ["node1 and node2 have the same address 192.0.2.11; change one of them."]


@pytest.mark.parametrize(("paused", "sentences"), [(False, 1), (True, 0)])
def test_only_a_vm_that_moves_may_be_on_two_nodes(world: Any, paused: bool, sentences: int) -> None:
    world.facts["node1"]["domains"] = [WEB1 | {"paused": False}]
    world.facts["node2"]["domains"] = [WEB1 | {"paused": paused}]
    found, _plan = world.judge()
    assert [one for one in found if "web1: it runs on node1, node2 at once" in one] == found
    assert len(found) == sentences


def test_a_node_that_is_also_a_vm_is_one_error(world: Any) -> None:
    world.groups["vms"].append("node1")
    world.answers["node1"] = {"msg": "debian@192.0.2.11: Permission denied (publickey,password)."}
    assert world.errors() == ["node1: it is in the group nodes and in the group vms; remove it from one."]


def test_a_node_that_is_written_twice_is_not_counted(world: Any, tmp_path: Path) -> None:
    file = tmp_path / "hosts"
    file.write_text("nodes:\n  hosts: {node1: {}, node1: {}, node3: {}}\n")
    world.groups["nodes"] = ["node1", "node3"]
    world.hosts["node1"]["inventory_file"] = str(file)
    world.nodes["ceph_pools"] = {"vms": {"size": 2}}
    (sentence,) = world.errors()
    assert "node1 is defined twice" in sentence


def test_nothing_is_concluded_from_silence(world: Any) -> None:
    """A node that does not answer may have networks and images that no other node has."""
    for node in world.groups["nodes"]:
        world.answers[node] = {"msg": "Failed to connect to the host via ssh: No route to host"}
    world.hosts["web1"]["vm_nics"] = [{"network": "lan"}, {"network": "made-by-hand"}]
    world.hosts["db1"]["vm_image"] = "taken-out-of-the-inventory"
    sentences, _plan = world.judge()
    assert [sentence.partition(" ")[0] for sentence in sentences] == world.groups["nodes"]


def test_a_pool_that_is_to_go_is_not_the_first(world: Any) -> None:
    world.nodes["ceph_pools"] = {"old": {"state": "absent"}, "vms": {}}
    assert world.plan()["vm_pool"] == "vms"


def test_all_errors_at_once(world: Any) -> None:
    for case in ("misspelled", "two VMs with one address", "even monitors", "clocks", "down"):
        CASES[case][0](world)
    sentences, _plan = world.judge()
    assert len(sentences) >= 4


@pytest.mark.parametrize(
    "name", ["vm_name", "vm_owner", "vm_status", "vm_memory_mb", "base_url", "ha_vip", "network_domain", "ceph_cluster"]
)
def test_variables_of_others_may_begin_as_ours(world: Any, name: str) -> None:
    """Nor do they need valid values."""
    world.nodes[name] = world.vms[name] = "someone's"
    assert world.plan()


@pytest.mark.parametrize(
    ("content", "entry", "sentence"),
    [
        (None, {}, "vm_images.debian-13.path: there is no file {path} on the controller; correct it."),
        (b"hello\n", {}, "vm_images.debian-13.path: {path} is a text file, not a disk image."),
        (b"", {}, "vm_images.debian-13.path: {path} is empty."),
        (b"\0" * 1024, {"format": "qcow2"}, "vm_images.debian-13.path: {path} is not a qcow2 image."),
        (
            b"",
            {"checksum": "md5:12"},
            "vm_images.debian-13.checksum: 'md5:12' is not a SHA-256 checksum; write sha256: and 64 hexadecimal "
            "digits.",
        ),
        (b"", {"url": "http://x.invalid"}, "vm_images.debian-13: set either url or path."),
    ],
)
def test_images(world: Any, tmp_path: Path, content: bytes | None, entry: dict[str, str], sentence: str) -> None:
    path = tmp_path / "image"
    if content is not None:
        path.write_bytes(content)
    world.vms["vm_images"] = {"debian-13": {"path": str(path), **entry}}
    assert world.errors() == [sentence.format(path=path)]


def test_wrong_checksum(world: Any, image: Path) -> None:
    world.vms["vm_images"]["debian-13"]["checksum"] = f"sha256:{'0' * 64}"
    (sentence,) = world.errors()
    assert f"vm_images.debian-13.checksum: {image} has sha256:" in sentence
    assert f"not sha256:{'0' * 64}; download the image again, or correct the checksum." in sentence


def test_a_host_that_is_written_twice(world: Any, tmp_path: Path) -> None:
    file = tmp_path / "hosts"
    file.write_text("vms:\n  hosts:\n    web1: {vm_vcpus: 1}\n    web1: {vm_vcpus: 2}\n")
    world.hosts["web1"]["inventory_file"] = str(file)
    (sentence,) = world.errors()
    assert sentence.endswith("web1 is defined twice under hosts (lines 3 and 4); rename or remove one.")


def test_keys_are_only_removed_on_purpose(world: Any) -> None:
    world.facts["node1"]["ssh"] = {"declared_keys": ["ssh-ed25519 AAAA alice"], "manager_keys": [], "host_keys": []}
    assert "could lock you out" in "".join(world.judge()[0])
    world.nodes["base_ssh_keys"] = []
    assert world.judge()[0] == []
