# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A pool of XCP-ng as it is, read from XAPI.

Private to the collection.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from ipaddress import IPv4Interface

from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.base.units import natural
from .client import Client
from .dom0 import PCI_ADDRESS, Disk

# The key in other_config with the name that one of our VMs has in the inventory.
MARK = "cairn-name"
AUTOSTART = "auto_poweron"
# What PCI.get_dom0_access_status says of a controller that the host has given up, and of one that it is about to.
GIVEN_UP, AT_REBOOT = "disabled", "disable_on_reboot"
# The names of PCI's classes for local disks. Those of USB and Fibre Channel have other work, too.
DISK_CLASSES = {
    "IDE interface",
    "Mass storage controller",
    "Non-Volatile memory controller",
    "RAID bus controller",
    "SATA controller",
    "SCSI storage controller",
    "Serial Attached SCSI controller",
}
# The types of local storage repositories that hold disks of VMs.
LOCAL_TYPES = {"ext", "file", "largeblock", "lvm", "xfs", "zfs"}


@dataclass
class Controller:
    """A disk controller. `access` is that of dom0, and `vms` are the names of the VMs that get it."""

    reference: str
    address: str
    title: str
    access: str = "enabled"
    vms: list[str] = field(default_factory=list)


@dataclass
class Repository:
    """A storage repository as one host has it. It is `local` if it is the host's own, attached, and for disks."""

    reference: str
    uuid: str
    name: str
    free: int
    devices: list[str]
    local: bool = True


@dataclass
class Guest:
    """A VM. `mark` is empty unless it is ours, and `host` is the reference of the host that runs it."""

    reference: str
    uuid: str
    name: str
    mark: str = ""
    power: str = "Running"
    host: str = ""
    memory: int = 0
    vcpus: int = 1
    controllers: list[str] = field(default_factory=list)
    autostart: bool = False
    has_disks: bool = True


@dataclass
class Lan:
    """The management network of a host."""

    reference: str
    own: IPv4Interface
    gateway: str
    name_servers: list[str]


@dataclass
class Host:
    """A host. `stuck` names the VMs that can't migrate away. `disks` is None until dom0 has been asked."""

    reference: str
    uuid: str
    name: str
    address: str
    lan: Lan
    cpus: int
    memory: int
    free: int
    live: bool = True
    enabled: bool = True
    iommu: bool = True
    coordinator: bool = False
    controllers: dict[str, Controller] = field(default_factory=dict)
    repositories: list[Repository] = field(default_factory=list)
    stuck: list[str] = field(default_factory=list)
    disks: list[Disk] | None = None

    def disks_of(self, address: str) -> list[Disk]:
        """The disks of a controller."""
        return [disk for disk in self.disks or [] if address in disk.behind]

    def keeps(self, addresses: list[str]) -> list[str]:
        """Those of some controllers that the host has not given up yet."""
        return [one for one in addresses if one not in self.controllers or self.controllers[one].access != GIVEN_UP]


@dataclass
class Pool:
    """A pool, with its hosts by UUID. With `autostart`, hosts start the VMs that ask for it."""

    reference: str
    uuid: str
    hosts: dict[str, Host]
    guests: list[Guest] = field(default_factory=list)
    ha: bool = False
    autostart: bool = False

    def host(self, uuid: str) -> Host:
        """Return a host. Raise ResourceError if there is none."""
        if uuid not in self.hosts:
            raise ResourceError(f"The pool has no host {uuid}; name one that 'xe host-list' shows.")
        return self.hosts[uuid]

    def running_on(self, host: Host) -> list[Guest]:
        """The VMs that a host runs."""
        return [guest for guest in self.guests if guest.host == host.reference]

    def ours(self, name: str) -> Guest | None:
        """The VM that we have made for a host of the inventory. Its copies have the mark, too, but other names."""
        marked = [guest for guest in self.guests if guest.mark == name]
        found = marked if len(marked) < 2 else [guest for guest in marked if guest.name == name]
        if marked and len(found) != 1:
            raise ResourceError(f"{name}: the pool has copies of this VM; give only the original this name.")
        return found[0] if found else None


def _guest(reference: str, vm: Object) -> Guest:
    """A VM from its record."""
    config, size = vm["other_config"], (int(vm["memory_static_max"]), int(vm["VCPUs_max"]))
    names = reference, vm["uuid"], vm["name_label"], config.get(MARK, "")
    controllers = PCI_ADDRESS.findall(config.get("pci", "").lower())
    flags = config.get(AUTOSTART) == "true", bool(vm["VBDs"])
    return Guest(*names, vm["power_state"], vm["resident_on"], *size, controllers, *flags)


def _lan(reference: str, name: str, links: dict[str, Object]) -> Lan:
    """The management network of a host."""
    for link in links.values():
        if link["host"] == reference and link["management"] and link["IP"]:
            servers = [one.strip() for one in link["DNS"].split(",") if one.strip()]
            return Lan(link["network"], IPv4Interface(f"{link['IP']}/{link['netmask']}"), link["gateway"], servers)
    raise ResourceError(f"{name}: its management interface has no IPv4 address; give it one, because NFS needs that.")


def _repository(link: Object, store: Object) -> Repository:
    """A storage repository from its record and that of its PBD."""
    devices = [one for one in link["device_config"].get("device", "").split(",") if one]
    local = store["type"] in LOCAL_TYPES and not store["shared"] and link["currently_attached"]
    free = int(store["physical_size"]) - int(store["physical_utilisation"])
    return Repository(link["SR"], store["uuid"], store["name_label"], free, devices, local)


def read(client: Client) -> Pool:
    """Return the pool. A host that doesn't answer has no controllers and no free memory."""
    ((reference, record),) = client.records("pool").items()
    kinds = ("host", "host_metrics", "PIF", "PCI", "SR", "PBD", "VM")
    hosts, metrics, links, devices, stores, plugs, vms = (client.records(kind) for kind in kinds)
    real = {
        key: vm
        for key, vm in vms.items()
        if not (vm["is_control_domain"] or vm["is_a_template"] or vm["is_a_snapshot"])
    }
    guests = {key: _guest(key, vm) for key, vm in real.items()}
    autostart = record["other_config"].get(AUTOSTART) == "true"
    pool = Pool(reference, record["uuid"], {}, list(guests.values()), record["ha_enabled"], autostart)
    for key, one in sorted(hosts.items(), key=lambda item: natural(item[1]["address"])):
        lan, measured = _lan(key, one["name_label"], links), metrics[one["metrics"]]
        size = int(one["cpu_info"].get("cpu_count", 1)), int(measured["memory_total"])
        host = pool.hosts[one["uuid"]] = Host(key, one["uuid"], one["name_label"], one["address"], lan, *size, 0)
        host.live, host.enabled, host.coordinator = measured["live"], one["enabled"], key == record["master"]
        host.iommu = one["chipset_info"].get("iommu") == "true"
        host.repositories = [_repository(plug, stores[plug["SR"]]) for plug in plugs.values() if plug["host"] == key]
        if not host.live:
            continue
        host.free = int(client.call("host.compute_free_memory", key))
        host.stuck = [
            guests[vm].name for vm in client.call("host.get_vms_which_prevent_evacuation", key) if vm in guests
        ]
        # A halted VM without a home could start on any host.
        near = [guests[vm] for vm, at in real.items() if _place(at, hosts) in (key, None)]
        for device, card in sorted(devices.items(), key=lambda item: item[1]["pci_id"]):
            if card["host"] == key and card["class_name"] in DISK_CLASSES:
                address, access = card["pci_id"], client.call("PCI.get_dom0_access_status", device)
                users = [guest.mark or guest.name for guest in near if address in guest.controllers]
                title = f"{card['vendor_name']} {card['device_name']}".strip()
                host.controllers[address] = Controller(device, address, title, access, users)
    return pool


def _place(vm: Object, hosts: dict[str, Object]) -> str | None:
    """The host that runs a VM, or else its home."""
    return next((str(vm[name]) for name in ("resident_on", "affinity") if vm[name] in hosts), None)
