# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the parts of the plan are. `Plan`, at the end, is the whole; plan.py builds it.

Private to the collection.
"""

from __future__ import annotations

from typing import NotRequired, TypedDict, final

from ...module_utils.base.resource import Object


class KernelPlan(TypedDict):
    """The kernel options of a node."""

    options: list[str]  # those that it needs
    missing: list[str]  # those that the running kernel lacks
    stale: bool  # the next boot would lack some, too
    reboot: bool  # this run reboots the node for them
    sentence: str | None  # what the administrator has to do


class NetworkPlan(TypedDict):
    """The links of a node, as options of the module bridge."""

    interfaces: list[Object]  # network cards that carry Ceph or a VLAN
    bonds: list[Object]  # of network_bonds
    vlans: list[Object]  # of network_vlans
    bridges: list[Object]  # of network_bridges
    overlays: list[Object]  # of network_overlays
    absent: list[Object]  # of network_absent


class NodePlan(NetworkPlan):
    """A node."""

    address: str  # in the management network
    storage_address: str  # in the storage network, with its prefix
    storage_ip: str  # the same without the prefix
    cluster_ip: str  # for the traffic between OSDs
    moved: bool  # it returns with other addresses than Corosync knows
    in_use: bool  # the others notice when its links go down
    member: bool  # Pacemaker manages it already
    left_out: bool  # an interrupted change of its network keeps it out of service
    domain_type: str  # kvm or qemu
    vm_domain_type: str  # the same for the modules, which may be auto
    witness: bool  # it only votes
    vendor: str  # of its processor
    osds: list[Object]  # its disks for Ceph: `path`, `size`, `plan`, the number of `osds`, and how many are `new`
    kernel: KernelPlan  # its kernel options
    storage_vm: str | None  # the VM that runs its OSDs
    pci_devices: list[Object]  # those that it keeps for VMs, as options of pci_device
    ceph: Object  # what node_info has reported about Ceph
    pools: dict[str, Object]  # the settings of the pools outside Ceph, without secrets; some are only `elsewhere`


class CephCluster(TypedDict):
    """The Ceph cluster that the nodes belong to or will form."""

    fsid: str  # its ID
    exists: bool  # a monitor has a store
    seed: str  # the node whose monitor provides the key and the map for the others
    new_monitors: list[str]  # the nodes that get a monitor
    old_monitors: list[str]  # the nodes that lose theirs
    external: NotRequired[Object]  # how the nodes use the cluster of ceph_external, without its keys


class CephSettings(TypedDict):
    """What the role ceph sets up in the cluster."""

    pools: list[Object]  # options of ceph_pool
    rbd_pools: list[str]  # the pools that VMs may use
    locations: list[Object]  # the failure domain of each node, as options of ceph_location
    config: Object  # Ceph's options by section
    encrypted: bool  # the traffic of the OSDs is encrypted
    replaces_nodes: bool  # the other nodes can take over the copies of a lost one
    notes: list[str]  # sentences about copies and placement groups


class CephPlan(CephCluster, CephSettings):
    """Ceph."""


@final
class EtcdCluster(TypedDict):
    """The etcd that the nodes of a cluster without Ceph belong to or will form."""

    fsid: str  # the ID of the cluster
    exists: bool  # a member has data
    seed: str  # a node with the newest certificate authority of etcd; the speaker, if that is one
    new_members: list[str]  # the nodes that become members
    old_members: list[str]  # the nodes that stop being members
    election_ms: int  # how long a member waits for its leader


class AdoptionPlan(TypedDict):
    """The adoption of a Ceph that ceph-ansible has installed, or will install."""

    checkout: str  # the folder of ceph-ansible if that runs first, or else empty
    disks: dict[str, Object]  # by node, the `data` and `db` disks that it gets
    nodes: list[str]  # those that are still to be adopted
    new: list[str]  # those of them that ceph-ansible has just set up
    in_use: list[str]  # the others
    consented: bool  # an earlier run has marked all of them


class StorageParts(TypedDict):
    """The parts of the plan that are about Ceph or etcd, and their networks."""

    ceph: CephPlan | None  # the cluster and its settings; None without Ceph
    etcd: EtcdCluster | None  # None with Ceph
    adoption: AdoptionPlan  # what is taken over from ceph-ansible
    disk_notes: list[str]  # sentences about the nodes' disks
    storage_cidr: str  # the storage network
    cluster_cidr: str | None  # the network between OSDs, if they have their own


class FencingPlan(TypedDict):
    """When a node is lost, and how it is fenced. Times are in seconds."""

    remote_timeout: int  # how long a remote node may take to answer
    token: int  # Corosync's token timeout, in milliseconds
    silence: int  # how long a node may be silent
    patience: float  # how long fencing waits for a node that Corosync has dropped
    fencing: bool  # whether nodes are fenced at all
    levels: dict[str, list[list[str]]]  # by node, its fence devices in order
    devices: list[Object]  # all fence devices
    ups: dict[str, list[Object] | None]  # by node, its UPSs
    watchdog: dict[str, str | None]  # by node, its watchdog device
    watchdog_seconds: int  # the timeout that watchdogs get
    watchdog_timeout: int | None  # the longest one that any has; None if none is fed


class HaPlan(FencingPlan):
    """High availability."""

    members: list[Object]  # all nodes, with `name`, `id`, `addresses` and `remote`
    remotes: list[str]  # the nodes without a vote
    capacity: dict[str, dict[str, int]]  # by node, the `memory` in MiB and the `vcpus` for Pacemaker's VMs
    domains: dict[str, str]  # the failure domain of each node
    survive: str  # ha_survive
    witnesses: list[str]  # the nodes that only vote
    migration_network: str  # ha_migration_network
    migrations: int  # how many run at once
    balance: Object | None  # ha_balance
    sleep: dict[str, list[str]]  # by node, when it may be off
    ipc_limit: int  # Pacemaker's cluster-ipc-limit
    shutdown_minutes: int  # how long a node may take to give its VMs away


class BackupPlan(TypedDict):
    """Backups and scheduled snapshots."""

    vms: dict[str, Object]  # by VM, its schedules and its part of the inventory
    memory: int  # the bytes that each node keeps for restic


class ServicesPlan(TypedDict):
    """Storage for others."""

    address: str | None  # the floating address of the gateways
    servers: list[str]  # the nodes that may run daemons
    nodes: dict[str, Object]  # by node, its `daemons`, the `old` ones, and their `ceph_keys`
    units: dict[str, str]  # by daemon, the file that a node has as long as it has the daemon
    daemons: list[str]  # those that should run
    gateways: list[str]  # those of them that use the address
    pools: list[str]  # the names of the pools
    file_system: Object  # options of ceph_fs
    shares: list[Object]  # options of ceph_share
    exports: dict[str, Object]  # the shares that NFS serves
    clients: dict[str, Object]  # services_clients, each with its `ceph_keys`
    users: list[Object]  # options of s3_user
    s3_names: list[str]  # the users that the inventory has, or had
    deleted_keys: list[str]  # those of clients that the inventory no longer has
    old_keys: list[str]  # those of metadata servers that are gone


class MirrorSites(TypedDict):
    """This cluster and the second one."""

    site: str  # the name of this one
    peer: str  # the name of the other
    monitors: list[str]  # the addresses of its monitors


class MirrorPlan(MirrorSites):
    """Mirroring."""

    vms: dict[str, Object | None]  # the part of the inventory of each mirrored VM; None if it is at the peer
    not_mirrored: list[str]  # the other VMs


class OvnPlan(TypedDict):
    """The isolated networks. guest_networks/plan.py describes their options."""

    central: list[str]  # the nodes with OVN's databases
    mtu: int  # the largest of an isolated network
    domain: str  # the DNS domain of the VMs
    networks: dict[str, Object]  # by name
    routers: dict[str, Object]  # by name
    groups: dict[str, list[Object]]  # by security group, the rules for what reaches its VMs
    sends: dict[str, list[Object]]  # the same for what they send, if that is limited
    balancers: dict[str, Object]  # by name
    ports: list[Object]  # the VMs' interfaces
    hosts: list[str]  # the nodes' addresses on the uplinks
    undeclared: list[str]  # VMs that keep their ports although the inventory doesn't have them


class LeasePlan(TypedDict):
    """Addresses from the pools of bridges."""

    vms: dict[str, dict[str, str]]  # by VM and interface
    seeds: dict[str, dict[str, str]]  # what the seed of each VM records, with addresses that it has given up
    waiting: list[str]  # the VMs that may get one once Ceph answers


class GroupsPlan(TypedDict):
    """Security groups on bridges, for nftables."""

    interfaces: list[Object]  # the protected ones, which the nodes report to the next run
    members: list[str]  # their MAC addresses
    addresses: list[str]  # matches for their IP addresses
    groups: dict[str, Object]  # by name, its `members` and `rules`
    bound: Object | None  # the sets for interfaces that can only use their own addresses
    limited: Object | None  # the interfaces that can't send everything, and their rules


class ReservedPlan(TypedDict):
    """What no guest may claim."""

    hosts: list[str]  # the addresses or names of the nodes, BMCs, storage servers and the manager
    networks: list[str]  # those of the nodes
    own_macs: list[str]  # the interfaces of those hosts that are VMs


class ProtectionPlan(GroupsPlan):
    """The rules for the frames of guests on bridges."""

    reserved: ReservedPlan  # the same for all guests


class FirewallPlan(TypedDict):
    """The services that not everybody may reach, as options of the module firewall."""

    nodes: list[Object]  # on each node
    manager: list[Object]  # on the manager
    new_macs: list[str]  # those of ReservedPlan.own_macs that no VM has yet


class EvpnPlan(TypedDict):
    """EVPN for overlays. Its neighbors are not here, because they have passwords."""

    asn: int
    origin: str  # the site of origin of the cluster's routes
    reflectors: list[str]
    shared: list[Object]  # the `vni` and the route `target` of each overlay with EVPN
    private: list[int]  # the VNIs of the other overlays


class DnsPlan(TypedDict):
    """The zone with the names of nodes and VMs."""

    zone: str  # its name
    servers: list[str]  # the labels of the nodes
    secondaries: list[str]  # the addresses of other servers that copy it
    records: dict[str, list[str]]  # the addresses of each label
    leased: dict[str, str]  # the label of each VM whose address only OVN or DHCP knows


class SecureBootPlan(TypedDict):
    """New certificates for Secure Boot."""

    node: str | None  # one that has them
    images: list[Object]  # those with the UEFI variables to change
    notes: list[str]  # sentences about VMs that don't get them


class StorageVmPlan(TypedDict):
    """A VM that runs the OSDs of its node."""

    node: str  # that node
    address: str | None  # of its OSDs
    devices: list[str]  # the disks that it gets
    shutdown_timeout: int  # in seconds
    image: Object  # options of image_file for its own disk
    upload: Object | None  # the file that the node needs from the controller
    seed: Object  # options of cloud_init_seed
    domain: Object  # options of domain


class VmSummary(TypedDict):
    """What the status, the role verify and conditions in roles need to know about a VM."""

    node: str | None  # the one that it is bound to
    ha: bool  # Pacemaker places it
    nodes: list[str]  # those that can run it
    state: str  # vm_state
    power: str  # vm_power
    memory: str  # vm_memory
    vcpus: int  # vm_vcpus
    address: str | None  # ansible_host, if that is an address
    exists: bool  # it has a definition, in the store or on a node
    defined_on: list[str]  # the nodes that have its domain now
    runs: bool  # it runs or is paused now
    unplugged: bool  # it is a copy without cloud-init, and the inventory doesn't plug its cables in
    away: str | None  # the second cluster, if the VM belongs to that now
    changes: list[str]  # memory and vcpus, if they differ from its domain's
    lost: list[str]  # the volumes that it has had, and that no pool has any more


class ProtectedParts(TypedDict):
    """The parts of the plan that are about the VMs that Pacemaker places."""

    ha_vms: list[Object]  # options of vm
    ha_disks: dict[str, str]  # the VM of each of their images in the first pool
    ha_released: list[str]  # all other VMs


class VmParts(ProtectedParts):
    """The parts of the plan that are about VMs."""

    images: list[Object]  # the base images that are needed: options of rbd_image, or without Ceph of node_image
    uploads: list[Object]  # the files among them that a node needs from the controller
    restores: list[Object]  # options of restored_vm for VMs that come from a backup
    clones: list[Object]  # options of vm_clone for VMs that come from another one
    moves: list[Object]  # VMs with disks that may be in another pool, or in files
    disks: list[Object]  # options of rbd_image for disks, UEFI variables and TPMs
    seeds: list[Object]  # options of cloud_init_seed, without what may be secret
    secure_boot: SecureBootPlan | None  # None if there is nothing to do or to say
    domains: dict[str, list[Object]]  # by node, options of domain for the VMs that are bound to it or leave it
    hardware: dict[str, int]  # the hardware version of each VM
    disks_absent: list[Object]  # options of rbd_image for what goes to the trash
    disks_in_use: list[Object]  # those of them whose VM still runs
    seeds_absent: list[Object]  # options of cloud_init_seed for VMs that are removed
    holders: dict[str, str]  # the node that works on the disks of a VM, if only one can reach them
    pairs: dict[str, list[str]]  # the two nodes of each VM with disks in a mirrored pool, its holder first
    new_pairs: list[Object]  # options of vm_pair for those that have no volumes in such a pool yet
    records: list[Object]  # options of vm_record
    labels: list[Object]  # options of vm_labels
    out_of_reach: list[str]  # VMs that are left alone, such as those whose disks may be in a silent pool
    moved_away: list[str]  # VMs that have moved to another cluster, and have left the inventory since
    storage_vms: dict[str, StorageVmPlan]  # by name
    vms: dict[str, VmSummary]  # all VMs by name, also absent ones


class IdentityParts(TypedDict):
    """The options of vm_identity."""

    identities: list[Object]  # before the disks are made
    identities_absent: list[Object]  # after VMs are removed, and before their disks go to the trash


class NetworkParts(TypedDict):
    """The parts of the plan that are about the networks of guests, and who reaches what."""

    ovn: OvnPlan | None  # None without isolated networks
    evpn: EvpnPlan | None  # None if no overlay uses it
    leases: LeasePlan | None  # None if no VM has or awaits an address from a pool
    unused_groups: list[str]  # the security groups that no VM has
    protection: ProtectionPlan  # what guests on bridges can send and receive
    firewall: FirewallPlan  # who reaches our ports
    dns: DnsPlan | None  # None without network_dns


class Plan(StorageParts, NetworkParts, VmParts, IdentityParts):
    """The variable cairn_plan."""

    fsid: str  # the ID of the cluster; with Ceph, it is Ceph's
    secret_uuid: str  # of libvirt's secret with the guests' key
    domain_notes: list[str]  # sentences about failure domains whose loss the cluster wouldn't survive
    nodes: dict[str, NodePlan]  # the nodes of the inventory
    absent: dict[str, Object]  # the members that it leaves out, see `members.absent`
    in_memory: list[str]  # the nodes that are not installed yet
    expected_checks: list[str]  # Ceph's health checks that fail because of what the inventory says
    addresses: dict[str, dict[str, str]]  # `address` and `storage_ip` of each member, also of absent ones
    monitors: list[dict[str, str]]  # `name` and `address` of each node with a monitor, or each member of etcd
    speaker: str  # the node that acts for the cluster
    monitor_addresses: list[str]  # also those of absent members
    certificates: list[Object]  # options of tls_certificate for the nodes and the manager
    vm_pool: str  # the home of the records; with Ceph, also the pool for the VMs' disks
    ssh_keys: list[str]  # the public keys of the controller
    logins: dict[str, Object]  # options of vm_logins, for the manager and each storage VM
    ha: HaPlan | None  # None without ha_enabled
    backup: BackupPlan | None  # None if the nodes need no program for backups or snapshots
    services: ServicesPlan | None  # None if there is nothing to set up or to remove
    mirror: MirrorPlan | None  # None without a second cluster
