"""Compute the machines of a lab from an inventory. Pure: no processes, files or network.

The input is the output of ``ansible-inventory --list``. Templates aren't rendered, so the lab needs plain addresses and
names.
"""

from __future__ import annotations

import hashlib
import ipaddress
import re
from collections.abc import Iterable
from dataclasses import KW_ONLY, dataclass
from typing import Any

MANAGEMENT = "mgmt"
STORAGE = "storage"
CLUSTER = "cluster"
DEFAULT_NIC = "eno1"
DEFAULT_DISK = "/dev/disk/by-id/nvme-*"
# The port of a node's BMC is this plus the node's number in the inventory, from 1.
BMC_PORT = 6230
IPMI_PORT = 623
# Managers are numbered from here, so that a running lab can get more nodes.
FIRST_MANAGER = 100
STORAGE_SERVER = "storage-server"
STORAGE_SERVER_NUMBER = 250


class LabError(Exception):
    """An error of the lab: one sentence that says what is wrong and what to do."""


@dataclass(frozen=True)
class Nic:
    """A network interface of a machine, and the isolated segment that it is connected to."""

    name: str
    segment: str


@dataclass(frozen=True)
class Bmc:
    """A node's BMC. The default ``address`` is the gateway's."""

    port: int
    user: str
    password: str
    address: str | None = None


@dataclass(frozen=True)
class Empty:
    """What a server without an operating system has instead: firmware, the installer's medium, and system disks."""

    firmware: str
    medium: str
    disks: tuple[str, ...]


@dataclass(frozen=True)
class Machine:
    """A machine. ``nics[0]`` has its address; ``disks`` are device paths inside the machine.

    ``cpu`` has changes of its processor's features, such as ``avx2=off``. ``login``, ``dhcp``, ``ipmi`` and ``empty``
    make it a stock server; README.md explains them.
    """

    name: str
    address: str
    nics: tuple[Nic, ...]
    disks: tuple[str, ...]
    _: KW_ONLY
    cpu: str = ""
    login: str = "root"
    dhcp: bool = False
    ipmi: str = ""
    empty: Empty | None = None


@dataclass(frozen=True)
class Node(Machine):
    """A server of the cluster."""

    bmc: Bmc


@dataclass(frozen=True)
class Target:
    """An iSCSI target. Without a ``user``, it asks for no CHAP."""

    name: str
    wwids: tuple[str, ...]
    user: str = ""
    password: str = ""


@dataclass(frozen=True)
class StorageServer(Machine):
    """The NAS and SAN of a lab. It has a disk for each share and LUN; ``storage_addresses`` are on ``nics[1]``."""

    storage_addresses: tuple[str, ...]
    shares: tuple[str, ...]
    targets: tuple[Target, ...]


def share_disk(number: int) -> str:
    """Return the disk of a share in the storage server."""
    return f"/dev/lab/share{number}"


def lun_disk(wwid: str) -> str:
    """Return the disk of a LUN in the storage server."""
    return f"/dev/lab/{wwid}"


@dataclass(frozen=True)
class Plan:
    """All machines of a lab. ``addresses`` contains those of all hosts of the inventory in the management subnet.

    ``managers`` are the hosts of the group ``manager`` that are neither nodes nor VMs.
    """

    lab_id: str
    subnet: ipaddress.IPv4Network
    addresses: frozenset[ipaddress.IPv4Address]
    nodes: tuple[Node, ...]
    managers: tuple[Machine, ...] = ()
    storage_server: StorageServer | None = None

    @property
    def machines(self) -> tuple[Machine, ...]:
        """The storage server, nodes and managers."""
        return (*filter(None, [self.storage_server]), *self.nodes, *self.managers)

    def number(self, machine: Machine) -> int:
        """Return the number of a machine, which is part of the names of its links."""
        if machine == self.storage_server:
            return STORAGE_SERVER_NUMBER
        return [*self.nodes].index(machine) if machine in self.nodes else FIRST_MANAGER + self.managers.index(machine)

    @property
    def segments(self) -> list[str]:
        """Names of the segments, the management segment first."""
        names = {nic.segment for node in self.nodes for nic in node.nics}
        return [MANAGEMENT, *sorted(names - {MANAGEMENT})]


def lab_id(name: str) -> str:
    """Return the ID of a lab: six hex digits, because interface names contain it and have at most 15 characters."""
    return hashlib.sha256(name.encode()).hexdigest()[:6]


def setting(inventory: dict[str, Any], name: str, default: Any) -> Any:
    """Return a variable that concerns the whole lab, from the first host that has it."""
    hosts = inventory.get("_meta", {}).get("hostvars", {}).values()
    return next((variables[name] for variables in hosts if name in variables), default)


def group_hosts(inventory: dict[str, Any], group: str) -> list[str]:
    """Return the hosts of a group and its children, in the inventory's order."""
    entry = inventory.get(group, {})
    hosts = list(entry.get("hosts", []))
    for child in entry.get("children", []):
        hosts += group_hosts(inventory, child)
    return list(dict.fromkeys(hosts))


def _address(host: str, variables: dict[str, Any]) -> ipaddress.IPv4Address:
    value = variables.get("ansible_host", host)
    try:
        return ipaddress.IPv4Address(value)
    except ipaddress.AddressValueError:
        raise LabError(f"{host}: ansible_host is {value!r}; the lab needs a plain IPv4 address") from None


def _nics(host: str, variables: dict[str, Any]) -> tuple[Nic, ...]:
    """Return a host's NICs: the management interface, and one in its own segment for each further port.

    The management interface is the first port of the first bridge with addresses, sorted by name as ansible-inventory
    does. All ports of a bond are in one segment. A VLAN is on the NICs of its interface, or of the bridge below it.
    """
    segments: dict[str, str] = {}
    bonds, bridges, vlans = (variables.get(f"network_{name}") or {} for name in ("bonds", "bridges", "vlans"))
    storage = (variables.get("network_storage") or {}).get("interface")

    def plug(port: str, segment: str) -> None:
        link = (vlans.get(port) or {}).get("interface", port)
        for name in (bonds.get(link) or {}).get("ports") or ([] if link in bridges else [link]):
            segments.setdefault(name, segment)

    for bridge, options in sorted(bridges.items(), key=lambda entry: (entry[1] or {}).get("addresses") == []):
        for place, port in enumerate((options or {}).get("ports") or []):
            further = STORAGE if bridge == storage and not place else f"{bridge}.{place}"
            plug(port, further if segments else MANAGEMENT)
    if not segments:
        segments[DEFAULT_NIC] = MANAGEMENT
    if storage and storage not in bridges:
        plug(storage, STORAGE)
    if cluster := (variables.get("network_cluster") or {}).get("interface"):
        plug(cluster, CLUSTER)
    for name in segments:
        if len(name) > 15:
            raise LabError(f"{host}: the interface name {name!r} is longer than 15 characters")
    return tuple(Nic(name, segment) for name, segment in segments.items())


def _pools(variables: dict[str, Any], kind: str) -> list[dict[str, Any]]:
    return [pool for pool in (variables.get("storage_pools") or {}).values() if pool.get("kind") == kind]


def _disks(host: str, variables: dict[str, Any], count: int) -> tuple[str, ...]:
    """Return the device paths of OSDs and pools: one disk for a path, ``count`` disks for a pattern."""
    devices = variables.get("ceph_osd_devices")
    if not isinstance(devices, list) or not all(isinstance(device, str) for device in devices):
        devices = [DEFAULT_DISK]
    disks: list[str] = []
    pools = [*_pools(variables, "local"), *_pools(variables, "mirrored")]
    for device in (*devices, *(device for pool in pools for device in pool.get("devices", []))):
        stem = device.partition("*")[0]
        if not stem.startswith("/dev/") or any(mark in stem for mark in "?["):
            raise LabError(f"{host}: the lab cannot create a disk for {device!r}; use a path below /dev or one '*'")
        disks += [device] if stem == device else [f"{stem}LAB_{host}_{n}" for n in range(1, count + 1)]
    return tuple(dict.fromkeys(disks))


def _bmc(host: str, place: int, variables: dict[str, Any]) -> Bmc:
    """Return a node's BMC from ``ha_bmc`` and the lab's defaults."""
    given = variables.get("ha_bmc") or {}
    if given.get("type", "ipmi") != "ipmi":
        raise LabError(f"{host}: ha_bmc.type is {given['type']!r}; the lab's BMCs only support ipmi")
    port = given.get("port", IPMI_PORT if "address" in given else BMC_PORT + place)
    if not isinstance(port, int):
        raise LabError(f"{host}: ha_bmc.port is {port!r}; the lab needs a plain number")
    return Bmc(port, str(given.get("user", "admin")), str(given.get("password", "cairn-lab")), given.get("address"))


def _choice(host: str, variables: dict[str, Any], name: str, choices: tuple[str, ...]) -> str:
    """Return the value of a variable, or an empty string if it isn't set."""
    value = str(variables.get(name) or "")
    if value and value not in choices:
        raise LabError(f"{host}: {name} is {value!r}; use {' or '.join(choices)}")
    return value


def _empty(host: str, variables: dict[str, Any]) -> Empty | None:
    """Return what a node has instead of a system; None if it has one."""
    firmware = _choice(host, variables, "lab_empty", ("bios", "uefi", "secure_boot"))
    medium = _choice(host, variables, "lab_medium", ("pxe", "manager", "cd", "usb")) or "pxe"
    disks = variables.get("installer_disks") or [f"/dev/disk/by-id/ata-SYSTEM_{host[-20:]}"]
    return Empty(firmware, medium, tuple(disks)) if firmware else None


def _managers(inventory: dict[str, Any], hostvars: dict[str, Any]) -> list[str]:
    """Return the managers that are machines of their own; a VM of the cluster is created by the cluster."""
    others = {*group_hosts(inventory, "nodes"), *group_hosts(inventory, "vms")}
    hosts = [host for host in group_hosts(inventory, "manager") if host not in others]
    return [host for host in hosts if hostvars.get(host, {}).get("ansible_connection") != "local"]


def _target(pool: dict[str, Any]) -> Target:
    for wwid in pool["wwids"]:
        if not re.fullmatch("36[0-9a-f]{31}", str(wwid)):
            raise LabError(f"the lab cannot create a LUN with the WWID {wwid}; use 36 and 31 hexadecimal digits")
    iscsi = pool["iscsi"]
    return Target(iscsi["target"], tuple(pool["wwids"]), iscsi.get("user", ""), iscsi.get("password", ""))


def _storage_server(variables: dict[str, Any], subnet: ipaddress.IPv4Network) -> StorageServer | None:
    """Return the machine that serves a node's pools on NFS and iSCSI, if the inventory asks for one."""
    if "lab_storage_server" not in variables:
        return None
    address = _address(STORAGE_SERVER, {"ansible_host": variables["lab_storage_server"]})
    if address not in subnet:
        raise LabError(f"lab_storage_server: {address} is outside {subnet}; use a free address there")
    nfs, san = _pools(variables, "nfs"), [pool for pool in _pools(variables, "san") if "iscsi" in pool]
    named = [pool["server"] for pool in nfs] + [one.partition(":")[0] for p in san for one in p["iscsi"]["portals"]]
    further = sorted({_address(STORAGE_SERVER, {"ansible_host": one}) for one in named} - {address})
    network = ipaddress.IPv4Network((variables.get("network_storage") or {}).get("cidr", subnet))
    for one in further:
        if one in subnet or one not in network:
            raise LabError(f"storage_pools: the lab cannot serve {one}; use {address}, or the storage network")
    shares, targets = tuple(dict.fromkeys(pool["path"] for pool in nfs)), tuple(map(_target, san))
    return StorageServer(
        name=STORAGE_SERVER,
        address=f"{address}/{subnet.prefixlen}",
        nics=(Nic(DEFAULT_NIC, MANAGEMENT), *([Nic("eno2", STORAGE)] if further else [])),
        disks=(*map(share_disk, range(len(shares))), *(lun_disk(wwid) for one in targets for wwid in one.wwids)),
        storage_addresses=tuple(f"{one}/{network.prefixlen}" for one in further),
        shares=shares,
        targets=targets,
    )


def build(inventory: dict[str, Any], name: str, disks: int = 1, prefix: int = 24) -> Plan:
    """Compute the lab for an inventory. ``name`` identifies it; ``disks`` is the number per node and pattern.

    Raises LabError if the inventory has no nodes, or if the addresses don't fit into one management subnet.
    """
    hostvars = inventory.get("_meta", {}).get("hostvars", {})
    hosts = group_hosts(inventory, "nodes")
    if not hosts:
        raise LabError("the inventory has no hosts in the group 'nodes'")
    managers = _managers(inventory, hostvars)
    addresses = {host: _address(host, hostvars.get(host, {})) for host in (*hosts, *managers)}
    subnet = ipaddress.IPv4Network((addresses[hosts[0]], prefix), strict=False)
    for host, address in addresses.items():
        if address not in subnet:
            raise LabError(f"{host}: {address} is outside {subnet}; all machines of a lab share one management subnet")
    if len(set(addresses.values())) < len(addresses):
        raise LabError("two machines have the same ansible_host; give each its own address")
    nodes = tuple(
        Node(
            name=host,
            address=f"{addresses[host]}/{prefix}",
            nics=_nics(host, hostvars.get(host, {})),
            disks=_disks(host, hostvars.get(host, {}), disks),
            bmc=_bmc(host, place, hostvars.get(host, {})),
            cpu=str(hostvars.get(host, {}).get("lab_cpu", "")),
            login=_choice(host, hostvars.get(host, {}), "lab_login", ("root", "su", "sudo")) or "root",
            dhcp=any(hostvars.get(host, {}).get(name) for name in ("lab_dhcp", "lab_empty")),
            empty=_empty(host, hostvars.get(host, {})),
            ipmi=_choice(host, hostvars.get(host, {}), "lab_ipmi", ("open", "locked")),
        )
        for place, host in enumerate(hosts, 1)
    )
    left = {str(address) for address in subnet.hosts()} - {str(address) for address in addresses.values()}
    for node in nodes:
        if node.bmc.address and node.bmc.address not in left:
            raise LabError(f"{node.name}: ha_bmc.address {node.bmc.address} is not a free address in {subnet}")
    if len({(node.bmc.address, node.bmc.port) for node in nodes}) < len(nodes):
        raise LabError("two nodes have the same address and port in ha_bmc; give each node its own")
    own = (Nic(DEFAULT_NIC, MANAGEMENT),)
    others = tuple(Machine(host, f"{addresses[host]}/{prefix}", own, ()) for host in managers)
    taken = set(_inside(hostvars, subnet))
    if server := _storage_server(hostvars.get(hosts[0], {}), subnet):
        if (address := ipaddress.IPv4Interface(server.address).ip) in taken:
            raise LabError(f"lab_storage_server: {address} belongs to a host; use a free address")
        taken.add(address)
    return Plan(lab_id(name), subnet, frozenset(taken), nodes, others, server)


def _inside(hostvars: dict[str, Any], subnet: ipaddress.IPv4Network) -> Iterable[ipaddress.IPv4Address]:
    for host, variables in hostvars.items():
        try:
            address = ipaddress.IPv4Address(variables.get("ansible_host", host))
        except ipaddress.AddressValueError:
            continue
        if address in subnet:
            yield address


def gateway(plan: Plan, taken: Iterable[ipaddress.IPv4Address]) -> ipaddress.IPv4Address:
    """Return the host's address on the management segment: the subnet's first one, or else its last free one."""
    used = plan.addresses | set(taken)
    hosts = list(plan.subnet.hosts())
    for candidate in [hosts[0], *reversed(hosts)]:
        if candidate not in used:
            return candidate
    raise LabError(f"{plan.subnet} has no free address for the lab's gateway; use a larger subnet (LAB_PREFIX)")


def routes(subnet: ipaddress.IPv4Network, foreign: Iterable[ipaddress.IPv4Address]) -> list[ipaddress.IPv4Network]:
    """Return the subnet without the addresses that the machine reaches outside the lab.

    An inventory may use the subnet of the machine's own uplink. These routes have longer prefixes than the uplink's, so
    they take precedence, and the machine still reaches its gateway and neighbours.
    """
    parts = [subnet]
    for address in foreign:
        hole = ipaddress.IPv4Network(address)
        parts = [piece for part in parts for piece in (part.address_exclude(hole) if address in part else [part])]
    return sorted(parts)
