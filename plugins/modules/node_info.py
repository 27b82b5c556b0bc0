#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module node_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_info
short_description: Return information about a server
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Returns all information that the roles need about a server, before anything is installed on it.
  - Requires only Python and the packages that every Debian server has.
  - If Ceph's monitors are holding an election, the module waits up to 10 seconds for the result.
  - The action plugin of the same name runs the module, and measures the clock difference to the controller over the
    open connection.
  - A server has a minute to answer. For a slow one, raise C(ansible_ssh_timeout); it gets six times that long.
extends_documentation_fragment: cairn.hci._attributes.info
options:
  packages:
    description: Debian packages to check. Missing packages are returned in RV(node.missing_packages).
    type: list
    elements: str
    default: []
  release_packages:
    description: Additional packages to check, by code name of the Debian release.
    type: dict
    default: {}
  repositories:
    description:
      - Package sources that will be added later, each with C(uris) and C(suites) as in a C(.sources) file of apt.
      - If a package is missing, the module tests whether apt can use these sources and those of the server.
        It runs C(apt-get update) on a temporary copy of the package lists.
    type: list
    elements: dict
    default: []
  osd_devices:
    description:
      - Paths and patterns of devices, as in O(cairn.hci.ceph_osd#module:device).
      - Matching devices and their content are returned in C(osd_devices).
    type: list
    elements: str
    default: []
  osd_db_devices:
    description: Paths and patterns of devices for OSD databases. They are returned in C(osd_db_devices).
    type: list
    elements: str
    default: []
  pool_devices:
    description:
      - Paths and patterns of the devices of local and mirrored pools, as a list for each pool's name.
      - C(pool_devices) then has the matching C(devices) of each pool, or an C(error).
    type: dict
    default: {}
    version_added: 1.2.0
  urls:
    description: URLs that the server must be able to download. Only the first byte is requested.
    type: list
    elements: str
    default: []
  bmc:
    description:
      - BMC of another server to test. C(ha.bmc) shows whether the fence agent could use it.
      - Use a different server for the test, because many BMCs can't be reached from their own server.
    type: dict
    suboptions:
      name: {description: Name of the server that the BMC belongs to., type: str, required: true}
      type: {description: Protocol of the BMC., type: str, choices: [ipmi, redfish], default: ipmi}
      address: {description: Address of the BMC., type: str, required: true}
      port: {description: "Port of the BMC. The default is 623 for IPMI and 443 for Redfish.", type: int}
      user: {description: User to log in with., type: str, required: true}
      password: {description: Password of the user., type: str, required: true}
      privilege:
        description: Privilege level to ask for with IPMI.
        type: str
        choices: [operator, administrator]
        default: operator
      verify: {description: Whether the server must trust the certificate of the BMC., type: bool, default: false}
      fingerprint:
        description:
          - SHA-256 of the only certificate that gets the password, as C(ha.bmc.certificate) shows it.
          - Without this or O(bmc.verify), the module doesn't log in to Redfish, and only returns that.
        type: str
        version_added: 2.0.0
      system:
        description: ID of the server's system, if Redfish lists several.
        type: str
        version_added: 1.1.0
      timeout:
        description: Seconds that the BMC may take, 20 by default. The module waits between 4 and 30 seconds.
        type: int
        version_added: 1.1.0
  mirror:
    description: The clusters that mirror VMs for each other. C(mirror) contains the disks that each of them has.
    type: dict
    suboptions:
      sites: {description: The addresses of the monitors of each cluster., type: dict}
      secret: {description: The secret that both clusters share., type: str}
      pool: {description: The pool with the disks of the VMs., type: str, default: vms}
  images:
    description: Whether to return the sizes of all RBD images, if the server can access its Ceph cluster.
    type: bool
    default: false
  only_bmc:
    description: Whether to return only the result for O(bmc). That takes no lock.
    type: bool
    default: false
    version_added: 2.0.0
  only_vms:
    description: Whether to return only the domains, C(protected) and what O(images) adds. It takes no lock.
    type: bool
    default: false
    version_added: 1.2.0
  updates:
    description: Whether to look for updates that wait for an administrator. C(updates) is null without it.
    type: bool
    default: false
  lock:
    description:
      - Whether this run of Ansible must be the only one that changes the cluster. It then has the server's lock until
        C(ansible-playbook) ends or is killed.
      - If another run has the lock, the module waits until it is clear whether that run is alive, and fails if it is.
      - Check mode ignores the lock, and so do Pacemaker's remote nodes, unless the cluster has a schedule.
    type: bool
    default: false
  run:
    description: Describes this run of Ansible to others. Set by the action plugin.
    type: dict
  digest_key:
    description:
      - Random text that is part of the digests in C(files), so that nobody can guess a password from them.
      - Without it, C(files), C(links) and C(objects) are null.
    type: str
"""

EXAMPLES = r"""
- name: Get information about a server
  cairn.hci.node_info:
  register: server

- name: Check which packages are missing on a server
  cairn.hci.node_info:
    packages: [chrony, python3-libvirt]
    release_packages: {trixie: [ceph-volume]}
  register: server
"""

RETURN = r"""
holder:
  description: The run of Ansible that has the server's lock.
  returned: if another run has the lock
  type: dict
  sample:
    id: ansible-local-4711k3v9
    user: alice
    host: laptop
    process: 4711
    playbook: playbooks/site.yml
    since: 1763683200.25
node:
  description:
    - Information about the server. Sizes are in bytes.
    - C(domain_type) is V(kvm), or V(qemu) if the server can only emulate guests. C(vlan_filtering) is null if it can't
      be determined.
    - C(boot) contains the vendor of the CPU, the kernel options of the running system and of the next boot, and whether
      GRUB is installed.
    - C(has_ceph) is false on a node whose cluster keeps its records in etcd.
    - C(board_uuid) is the UUID in the firmware's SMBIOS tables, or empty.
    - C(free_percent) is what is left of the file system of C(/var/lib).
    - C(pci_devices) has the fields that M(cairn.hci.pci_device_info) returns.
    - C(libvirt_error) is the reason why libvirt does not respond. C(libvirt_hangs) is true if it still accepts
      connections. In both cases, C(domains) contains the domains that have files on the node. Those that are connected
      to an isolated network are C(isolated). With C(depends_on_qemu), one can't migrate between Debian 12 and 13.
      C(next_size) has the C(vcpus) and C(memory) with which a running one starts next, unless it is transient.
      C(volumes) and C(pci_devices) are those with which it starts next.
    - C(cpu_models) contains the CPU models that guests can have, or null if libvirt does not respond.
    - C(osd_error) describes what is wrong with O(osd_devices) or O(osd_db_devices). C(images) is null unless O(images)
      is set. So is C(isolated_vms), the names of the cluster's VMs in isolated networks, whether they run or not,
      and C(bridge_vms), their names by bridge, and C(vm_sizes), their C(vcpus) and C(memory),
      and C(vm_volumes), the volumes that they need, and C(vm_records), the record of each VM,
      and C(vm_relocations), the C(stage) of each VM that moves from or to another cluster,
      and C(vm_macs) and C(vm_hardware), the MAC addresses and the hardware version of each of the cluster's VMs, and
      C(image_hardware), the hardware version for which an image was made, if that is noted.
    - In C(osd_devices) and C(osd_db_devices), a device with a C(doubt) is used only if it is C(named) in full.
      C(other_paths) has the kernel's names of the same disk.
    - C(files) and C(services) describe the configuration files and services that the collection manages. A service is
      C(ready) if it is enabled and running, systemd has read its current unit files, and no package is missing.
    - C(library) is the digest of the code that C(playbooks/site.yml) has installed, as it is now; null without any.
    - C(links) describes the network in detail. C(objects) contains the configuration, managers and pools of the
      Ceph cluster, without secrets, by module and name; it is null if C(images) is. The modules that manage all these
      don't run if they would change nothing.
    - C(updates) contains the packages with an update that unattended-upgrades leaves out, according to the package
      lists on the server, and the fields that M(cairn.hci.outdated_info) returns.
    - C(uploads) is true if an interrupted run has left images behind. C(ovn_databases) is true if the server has the
      databases of the guest networks, and C(ovn_left) if it still has their files although it has left their clusters.
    - C(protected) contains the interfaces of VMs that have security groups on bridges.
    - C(rules) says whether the kernel has the nftables rules that are installed for the firewall
      (C(firewall)) and for security groups (C(protection)). Each is V(loaded), V(missing) or V(altered).
    - C(sysctl_unapplied) contains the collection's sysctl settings that have another value in the kernel.
    - C(ovn_switch) has the C(southbound) databases that Open vSwitch names, and the C(uplinks) that it links to OVN. It
      is null without isolated networks, or if Open vSwitch does not respond.
    - C(seed_addresses) contains the addresses from pools that each cloud-init seed records; it is null if C(images) is.
      C(pool_addresses) is the node's copy of them, by VM.
    - C(image_files) contains the images that a node of a cluster without Ceph has. Other nodes lack this key.
    - C(pool_room) has the C(bytes) that each pool can hold, what is C(stored), its C(quota), and whether its OSDs are
      C(nearly_full); it is null if C(images) is.
    - C(pools) has the node's pools outside Ceph, each with C(kind), C(size), C(free) and the sizes of its C(volumes),
      or with an C(error) if it doesn't answer. It is null without O(images) and O(only_vms).
    - C(unreachable_sources) is empty unless packages are missing.
    - C(unreachable_urls) contains the reason for each of O(urls) that can't be downloaded.
    - C(clock_offset) is the server's clock minus the controller's, in seconds. C(clock_error) is the uncertainty of
      this value.
  returned: success
  type: dict
  contains:
    missing_packages:
      description: Packages in O(packages) and O(release_packages) that are not installed.
      returned: always
      type: list
      elements: str
    packages_interrupted:
      description: Whether an installation of packages was interrupted or is still running.
      returned: always
      type: bool
  sample:
    hostname: node1
    distribution: debian
    distribution_name: Debian GNU/Linux 13 (trixie)
    version: "13"
    release: trixie
    kernel: 6.12.48+deb13-amd64
    boot_id: 0b8f6a52-3c1d-4c8e-9a07-5d0f2f4d7e11
    architecture: x86_64
    container: false
    in_memory: false
    upgrading: false
    user: 0
    cpus: 16
    boot: {vendor: GenuineIntel, options: [ro, quiet], next_options: [ro, quiet, intel_iommu=on], grub: true}
    memory: 67420618752
    free_percent: 82
    domain_type: kvm
    name_servers: [192.0.2.1]
    ssh:
      host_keys: [ssh-ed25519 AAAAC3Nz...]
      declared_keys: [ssh-ed25519 AAAAC3Nz... alice@laptop]
      manager_keys: [ssh-ed25519 AAAAC3Nz... cairn-manager@console]
    hosts: {node1: 10.10.0.1, node2: 10.10.0.2, node3: 10.10.0.3}
    hosts_block: "10.10.0.1 node1\n10.10.0.2 node2\n10.10.0.3 node3"
    cloud_init_hosts_block: null
    interfaces:
      - name: eno1
        kind: ether
        mac: 52:54:00:12:34:56
        permanent_mac: 52:54:00:12:34:56
        mtu: 1500
        max_mtu: 9216
        up: true
        carrier: true
        master: null
        vlan_aware: false
        addresses: [192.0.2.11/24]
    bridges: []
    routes:
      - {to: default, via: 192.0.2.1, interface: eno1, metric: 0}
    vlan_filtering: true
    disks:
      - path: /dev/nvme0n1
        links: [/dev/disk/by-id/nvme-example_0001]
        type: nvme
        size: 960197124096
        read_only: false
        model: EXAMPLE
        serial: "0001"
        wwn: eui.0025385b71b07e2f
        signature: null
        partitions: []
        holders: []
        mounts: []
    pci_devices: []
    has_ceph: true
    ceph:
      fsid: null
      ours: false
      monitors: []
      external: null
      adoption: null
      cluster_network: null
      mon_store: null
      mon_running: false
      mon_fsid: null
      mon_state: null
      mon_names: []
      mon_quorum: []
      osds: []
      device_mapper: true
      declared_keys: []
      s3_users: []
      crash_directory: true
      osds_run: true
    osd_devices: []
    osd_db_devices: []
    osd_error: null
    pool_devices: {}
    images: null
    isolated_vms: null
    vm_macs: null
    vm_hardware: null
    vm_sizes: null
    vm_volumes: null
    vm_records: null
    vm_relocations: null
    image_hardware: null
    seed_addresses: null
    pool_room: null
    pools: {}
    pool_addresses: {web1: {lan: 192.0.2.137}}
    mirror: null
    libvirt_version: 11.3.0
    libvirt_error: null
    libvirt_hangs: false
    libvirt_secrets: {5f4c...: 9b1e...}
    libvirt_vhost_allowed: true
    cpu_models: [qemu64, Haswell-noTSX-IBRS, Broadwell-noTSX-IBRS]
    domains:
      - {name: web1, uuid: 6b4e1c1e-3b0c-5d3e-8a43-111111111111, memory: 2147483648, vcpus: 2, active: true,
         transient: true, paused: false, isolated: false}
    ha:
      nodes: {node1: 1, node2: 2, node3: 3}
      links: {node1: [10.10.0.1, 192.0.2.11]}
      settings: {node1: {storage: 10.10.0.1, osds: [10.10.0.1], migration: 10.10.0.1}}
      peers: {node1: {online: true, attributes: {cairn-domain: node1}}}
      running: true
      watchdogs: [/dev/watchdog0]
      softdog: null
      bmc: {name: node2, error: null, cipher: 17}
    files:
      /etc/ceph/ceph.conf:
        {digest: 0f6e..., mode: "0644", owner: root, group: root, changed_at: 1763680000}
    library: 5c1f0e7d9a3b2c48
    links: {host: node1, links: {}, routes: [], files: {}}
    objects:
      ceph_pool:
        vms: {name: vms, size: 3, min_size: 2, crush_rule: replicated_rule, application: rbd}
    updates: {packages: [corosync, pacemaker], reboot: [], services: [ceph-osd@0.service]}
    uploads: false
    ovn_databases: false
    ovn_left: false
    protected: []
    rules: {protection: loaded}
    sysctl_unapplied: []
    ovn_switch: null
    services:
      libvirtd.service: {enabled: true, running: true, ready: true, since: 1763680000}
    missing_packages: []
    packages_interrupted: false
    unreachable_sources: []
    unreachable_urls: {}
    clock: 1763683200.25
    clock_offset: 0.002
    clock_error: 0.01
"""

from ..module_utils.base.module import acting, run
from ..module_utils.base.resource import Object
from ..module_utils.cluster.state.node import look

BMC: Object = {
    "name": {"type": "str", "required": True},
    "type": {"type": "str", "choices": ["ipmi", "redfish"], "default": "ipmi"},
    "address": {"type": "str", "required": True},
    "port": {"type": "int"},
    "user": {"type": "str", "required": True},
    "password": {"type": "str", "required": True, "no_log": True},
    "privilege": {"type": "str", "choices": ["operator", "administrator"], "default": "operator"},
    "verify": {"type": "bool", "default": False},
    "fingerprint": {"type": "str"},
    "system": {"type": "str"},
    "timeout": {"type": "int"},
}
MIRROR: Object = {
    "sites": {"type": "dict"},
    "secret": {"type": "str", "no_log": True},
    "pool": {"type": "str", "default": "vms"},
}
OPTIONS: Object = {
    "packages": {"type": "list", "elements": "str", "default": []},
    "release_packages": {"type": "dict", "default": {}},
    "repositories": {"type": "list", "elements": "dict", "default": []},
    "osd_devices": {"type": "list", "elements": "str", "default": []},
    "osd_db_devices": {"type": "list", "elements": "str", "default": []},
    "pool_devices": {"type": "dict", "default": {}},
    "urls": {"type": "list", "elements": "str", "default": []},
    "bmc": {"type": "dict", "options": BMC},
    "mirror": {"type": "dict", "options": MIRROR},
    "images": {"type": "bool", "default": False},
    "only_bmc": {"type": "bool", "default": False},
    "only_vms": {"type": "bool", "default": False},
    "updates": {"type": "bool", "default": False},
    "lock": {"type": "bool", "default": False},
    "run": {"type": "dict"},
    "digest_key": {"type": "str", "no_log": True},
}
ENTRY = acting(look, OPTIONS)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
