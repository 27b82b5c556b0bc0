# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which new servers can pass their disks through to a storage VM, and what that adds to the inventory. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import IPv4Address, IPv4Network, ip_interface
from itertools import chain
from pathlib import PurePath

from ...module_utils.base.resource import Object, given
from ...module_utils.base.units import human, parse_size
from ...module_utils.engines.libvirt.options import overhead
from ...module_utils.engines.node import iommu, pci
from ..capacity.reserve import advised_reserve
from ..common import ip
from ..common.schema import Problems, nearest, some
from ..vm.storage_vms import ADDRESS_STEP, memory_for_osds
from . import proposal, wiring
from .proposal import GIB
from .wiring import NewServer

# PCI's class of storage controllers, and the subclass for NVMe.
STORAGE, NVME = "01", "0108"
# The storage VM's own disk is a file on the node's, beside Debian and the cluster's packages.
DISK, SYSTEM = 20 * GIB, 4 * GIB
# Debian's two images with cloud-init. The kernel of the first has no drivers for host bus adapters.
CLOUD, GENERIC = "-genericcloud-", "-generic-"
RELEASE = "13"
# So many addresses after those of the servers are left for more servers.
MORE_SERVERS = 20
PAGE = "docs/handbook/setup/storage-vms.md"


def label(disk: Object) -> str:
    """The name of a disk in a sentence."""
    return PurePath(disk["name"]).name


def controllers_of(disk: Object, server: NewServer) -> list[Object]:
    """The PCI devices that a disk is attached to."""
    kernel = {alias.removeprefix("/dev/") for alias in disk["aliases"]}
    return [one for one in server.facts["pci_devices"] if kernel & set(one["disks"])]


def attachment_obstacle(disk: Object, server: NewServer) -> str | None:
    """Why a storage VM can't get a disk, whatever else its controller has."""
    found = controllers_of(disk, server)
    if any(map(pci.is_behind_vmd, found)):
        return f"the disk {label(disk)} is behind Intel's VMD; disable VMD for its slot in the firmware."
    if len(found) > 1:
        return f"the disk {label(disk)} is attached to {len(found)} controllers."
    if not found or not found[0]["class"].startswith(STORAGE):
        return f"the disk {label(disk)} is not attached to a PCI storage controller."
    if not disk["name"].startswith(pci.BY_ID):
        return f"the disk {label(disk)} has no name in {pci.BY_ID} by which a VM could find it."
    return None


def iommu_obstacle(server: NewServer, controllers: list[Object]) -> str | None:
    """Why the IOMMU can't isolate these controllers. Without one, nobody knows what its groups would be."""
    boot, addresses = server.facts["boot"], [one["address"] for one in controllers]
    if any(one["iommu_group"] is None for one in controllers):
        return iommu.remedy(boot, server.facts["pci_devices"])
    for one in controllers:
        if why := pci.obstacle(one, server.facts["pci_devices"], addresses):
            return f"the controller {one['address']} can't be passed through: {why[0]}."
    return None


def storage_addresses(servers: list[NewServer]) -> dict[str, str | None]:
    """The address of each server's storage VM in a storage network that has addresses already; None if it is full."""
    segment = wiring.storage_of(servers)
    if not segment or not wiring.shared_ranges(segment):
        return {}
    network = IPv4Network(wiring.shared_ranges(segment)[0])
    there = {address: map(ip_interface, wiring.team(ports)[0]["addresses"]) for address, ports in segment.items()}
    inside = {address: [one.ip for one in own if one.network == network] for address, own in there.items()}
    used: set[ip.Address | None] = {*proposal.taken(servers), *(one for own in inside.values() for one in own)}
    found = {}
    for server in servers:
        usual = inside[server.address][0] + ADDRESS_STEP
        last = (IPv4Address(number) for number in range(int(network[-1]) - 1, int(network[0]), -1))
        free = next((one for one in chain([usual], last) if ip.usable(network, one) and one not in used), None)
        used.add(free)
        found[server.name] = str(free) if free else None
    return found


def storage_bridge(server: NewServer, variables: Object) -> Object:
    """The network variables with which a VM reaches the storage network; none if it does already."""
    network, bridges = variables.get("network_storage"), variables["network_bridges"]
    if not network or network["interface"] in bridges:
        return {}
    link, links = network["interface"], {*server.ports, *bridges, *variables.get("network_bonds", {})}
    name = next(name for name in ("storage", "ceph", "br-storage", "br-ceph") if name not in links)
    ports = variables.get("network_bonds", {}).get(link, {}).get("ports", [])
    kept = any(one["addresses"] or one["leases"] for one in server.found["ports"] if one["name"] in (link, *ports))
    bridge = given(ports=[link], mtu=network.get("mtu")) | ({"cidr": network["cidr"]} if kept else {"addresses": []})
    return {"network_bridges": bridges | {name: bridge}, "network_storage": network | {"interface": name}}


class Offer:
    """The storage VMs that new servers can have. `nodes` are their variables without them; `image` is the manager's."""

    def __init__(self, servers: list[NewServer], nodes: dict[str, Object], image: str) -> None:
        """Check each server that has disks for Ceph."""
        self.servers, self.nodes, self.image = servers, nodes, image
        self.in_storage = storage_addresses(servers)
        self.obstacles = {
            server.name: next(filter(None, self._obstacles(server)), None) for server in servers if self.disks(server)
        }
        self.able = [name for name, why in self.obstacles.items() if why is None]

    def disks(self, server: NewServer, variable: str = "ceph_osd_devices") -> list[Object]:
        """The disks of a server that a variable names."""
        return [disk for disk in server.found["disks"] if disk["name"] in self.nodes[server.name].get(variable, [])]

    def controllers(self, server: NewServer) -> list[Object]:
        """The PCI devices that its storage VM would get."""
        return list(
            {one["address"]: one for disk in self.disks(server) for one in controllers_of(disk, server)}.values()
        )

    def memory(self, name: str) -> int:
        """The bytes that the storage VM of a server gets."""
        own = self.nodes[name]
        return parse_size(memory_for_osds(own.get("ceph_osd_memory", "4GiB"), len(own["ceph_osd_devices"])))

    def _obstacles(self, server: NewServer) -> Iterator[str | None]:
        """Why a storage VM is not possible. Reasons that no setting fixes come first, to spare a useless reboot."""
        yield from (attachment_obstacle(disk, server) for disk in self.disks(server))
        yield from self._shared_controllers(server)
        yield from self._shortages(server)
        if server.facts["version"] != RELEASE:
            yield f"it would need an image of Debian {server.facts['version']}, like its node; see {PAGE}."
        yield iommu_obstacle(server, self.controllers(server))
        if server.facts["domain_type"] != "kvm":
            yield "the server has no hardware virtualization; enable that in the firmware."
        if CLOUD in PurePath(self.image_for(True)).name and any(
            one["class"] != NVME for one in self.controllers(server)
        ):
            yield "Debian's image genericcloud has no drivers for its disk controllers; pass the image generic instead."

    def _shared_controllers(self, server: NewServer) -> Iterator[str]:
        """A controller takes all its disks along, also those that only the boot loader or somebody else needs."""
        others = [disk for disk in server.found["disks"] if disk not in self.disks(server)]
        for disk in sorted(others, key=lambda one: one["use"] != proposal.SYSTEM_DISK):
            for one in (one for one in controllers_of(disk, server) if one in self.controllers(server)):
                system = disk in self.disks(server, "installer_disks")
                why = "gets Debian" if system else proposal.objection(disk, server, self.servers)
                yield f"the controller {one['address']} also has the disk {label(disk)}, which {why}."

    def _shortages(self, server: NewServer) -> Iterator[str]:
        """What a server has too little of. Each must be able to run the manager, too."""
        memory = server.facts["memory"]
        needed = advised_reserve({"libvirt_reserved_memory": "2GiB"}, 0, memory, monitor=True)
        needed += self.memory(server.name) + proposal.MANAGER + 2 * overhead(2)
        if memory < needed:
            yield f"the server has {human(memory)} of memory, and would need {human(needed)}."
        new = [disk["size"] - SYSTEM for disk in self.disks(server, "installer_disks")]
        if (free := min(new, default=server.found["free"])) < DISK + SYSTEM:
            yield f"the system disk has {human(free)} free, and would need {human(DISK + SYSTEM)}."
        if self.in_storage.get(server.name, "") is None:
            yield "the storage network has no address left for it."

    def image_for(self, chosen: bool) -> str:
        """The image of all VMs, with or without storage VMs. A file that people have named stays."""
        return self.image.replace(CLOUD, GENERIC) if chosen and not self.image.startswith("/") else self.image

    def lines(self) -> list[str]:
        """Which servers can have a storage VM, and why the others can't."""
        found = Problems()
        for name, why in self.obstacles.items():
            found.add(name, f"no storage VM, because {why}" if why else "a storage VM could run the OSDs.")
        price = f"That separates Ceph from the other VMs, and costs memory and speed ({PAGE})."
        return [*found.sentences(), *[price] * bool(self.able)]

    def choose(self, words: list[str], problems: Problems) -> list[str]:
        """The servers that the variable storage_vms names."""
        if [word.lower() for word in words] in (["false"], ["no"], ["none"]):
            return []
        if [word.lower() for word in words] in (["true"], ["yes"], ["all"]):
            words = list(self.obstacles)
        names = {server.address: server.name for server in self.servers}
        named = [names.get(word, word) for word in words]
        for name in named:
            if name not in self.nodes:
                problems.add("", f"storage_vms: there is no server {name}; {nearest(name, self.nodes)}")
            elif name not in self.able:
                why = self.obstacles.get(name) or "the server has no disks for Ceph."
                problems.add(name, f"storage_vms: no storage VM, because {why}")
        return [name for name in self.able if name in named]

    def addresses(self, chosen: list[str], manager: str, wanted: list[str], problems: Problems) -> dict[str, str]:
        """The address of each storage VM in the LAN, by its node: the `wanted` ones, or else free ones."""
        if wanted:
            for text in wanted:
                if problem := proposal.address_problem(text, self.servers, "the storage VM", [manager]):
                    problems.add("", f"storage_addresses: {problem}")
            if len(wanted) != len(chosen):
                each = f"name one for each of {some(chosen)}" if chosen else "add -e storage_vms=true, or leave it out"
                problems.add("", f"storage_addresses has {len(wanted)} for {len(chosen)} storage VMs; {each}.")
            return dict(zip(chosen, wanted, strict=False))
        highest = max(int(server.own.ip) for server in self.servers)
        free = [one for one in proposal.free_addresses(self.servers) if str(one) != manager]
        free.sort(key=lambda one: 0 < int(one) - highest <= MORE_SERVERS)
        if len(free) < len(chosen):
            problems.add("", "Too few addresses are free for storage VMs; name some with -e storage_addresses=A,B,C.")
        return dict(zip(chosen, map(str, sorted(free[: len(chosen)])), strict=False))

    def hosts(self, addresses: dict[str, str]) -> tuple[dict[str, Object], dict[str, Object]]:
        """The variables of the nodes, and of the storage VMs that have these addresses."""
        nodes = dict(self.nodes)
        vms = {}
        for server in (server for server in self.servers if server.name in addresses):
            name = server.name
            own = nodes[name] = nodes[name] | storage_bridge(server, nodes[name]) | {"ceph_osd_placement": "vm"}
            nics = [{"network": wiring.bridge_name(server)}]
            if "network_storage" in own:
                nics.append(given(network=own["network_storage"]["interface"], address=self.in_storage.get(name)))
            # By default, it would have more of them than the server.
            vcpus = server.facts["cpus"] if len(own["ceph_osd_devices"]) >= server.facts["cpus"] else None
            vms[f"store-{name}"] = given(ansible_host=addresses[name], vm_node=name, vm_vcpus=vcpus, vm_nics=nics)
        return nodes, vms

    def describe(self, vms: dict[str, Object]) -> Iterator[str]:
        """What each storage VM gets."""
        servers = {server.name: server for server in self.servers}
        for name, vm in vms.items():
            addresses = filter(None, (vm["ansible_host"], self.in_storage.get(vm["vm_node"])))
            devices = some(one["address"] for one in self.controllers(servers[vm["vm_node"]]))
            memory = human(self.memory(vm["vm_node"]))
            yield f"{name} gets {' and '.join(addresses)}, {memory} of memory, and the PCI devices {devices}."
        if vms:
            yield "Make sure that no other machine has these addresses or gets them by DHCP."
