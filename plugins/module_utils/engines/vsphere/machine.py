# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""From the properties of a VM in vSphere to a machine, as the module appliance_info returns one. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any
from urllib.parse import unquote

from ...base.resource import Object, given
from ...base.units import MIB
from ..image import guest_hardware, vmx
from .api import id_of, kind_of

# What is read of all objects, then of the chosen VMs, then of their hosts.
TREE = {
    "VirtualMachine": ("name", "parent", "parentVApp"),
    "VirtualApp": ("name", "parentFolder", "parentVApp"),
    "Folder": ("name", "parent"),
    "Datacenter": ("name", "parent"),
    "Datastore": ("name", "summary.type"),
    "Network": ("name",),
    "DistributedVirtualPortgroup": ("name", "key", "config.defaultPortConfig"),
}
POWER = "runtime.powerState"
DETAILS = (
    *("config.hardware", "config.guestId", "config.firmware", "config.bootOptions", "config.template"),
    *("config.extraConfig", "config.managedBy", "config.vAppConfig", "config.nestedHVEnabled", "layoutEx", "snapshot"),
    *(POWER, "runtime.connectionState", "runtime.host", "guest.toolsRunningStatus", "guest.net"),
    "config.annotation",
)
PORT_GROUPS = "config.network.portgroup"
HOST = (PORT_GROUPS, "config.autoStart", "configManager.autoStartManager")
# What every VM has here in some form.
BUILT_IN = re.compile(r"\w+Controller|Virtual(?:Keyboard|PointingDevice|MachineVideoCard|MachineVMCIDevice|TPM)")
NOT_LINUX = re.compile(r"bsd|solaris|darwin", re.IGNORECASE)
ALL_VLANS = 4095
UNKNOWN_VLAN = -1
Tree = Mapping[str, Object]


def place_of(identity: str, tree: Tree) -> tuple[str, str]:
    """Return the datacenter of a VM, and its folder as vCenter shows it: without the root and the folder `vm`."""
    above: list[Object] = []
    thing = tree[identity]
    while thing := tree.get(id_of(thing.get("parentVApp") or thing.get("parentFolder") or thing.get("parent")), {}):
        above.insert(0, thing)
    names = [unquote(one["name"]) for one in above if one.get("parent") or kind_of(one["self"]) != "Folder"]
    kinds = [kind_of(one["self"]) for one in above[len(above) - len(names) :]]
    depth = kinds.index("Datacenter") + 1 if "Datacenter" in kinds else 0
    return "/".join(names[:depth]), "/".join(names[:depth] + names[depth + 1 :])


def starts_with_host(identity: str, host: Object) -> bool:
    """Whether a VM is in its host's list of those to start."""
    entries = getattr(host.get("config.autoStart"), "powerInfo", ())
    return any(id_of(one.key) == identity and one.startAction.lower() != "none" for one in entries)


def label(device: Any) -> str:
    """Return what vSphere calls a device, such as Hard disk 2."""
    return repr(str(device.deviceInfo.label if device.deviceInfo else device.key))


class OldVm:
    """A VM with the properties of DETAILS."""

    def __init__(self, vm: Object, tree: Tree, host: Object) -> None:
        """`tree` has the properties of TREE, and `host` those of HOST."""
        self.vm, self.tree, self.host, self.id = vm, tree, host, id_of(vm["self"])
        self.hardware = vm.get("config.hardware")
        self.devices: dict[int, Any] = {one.key: one for one in getattr(self.hardware, "device", ())}
        self.datacenter, self.folder = place_of(self.id, tree)
        self.system = str(vm.get("config.guestId", ""))

    def of_kind(self, kind: str) -> list[Any]:
        """Return some of its devices."""
        return [device for _key, device in sorted(self.devices.items()) if kind_of(device) == kind]

    def boot_key(self) -> int | None:
        """Return the key of the first disk that it names to boot from, and that is still there."""
        order = getattr(self.vm.get("config.bootOptions"), "bootOrder", ())
        named = (one.deviceKey for one in order if kind_of(one).endswith("BootableDiskDevice"))
        return next((key for key in named if key in self.devices), None)

    def hard_disks(self) -> list[Any]:
        """Return its disks, the boot disk first. But for IDE, the keys follow the order of vmx.BUSES and of units."""
        ide, first = {one.key for one in self.of_kind("VirtualIDEController")}, self.boot_key()
        return sorted(self.of_kind("VirtualDisk"), key=lambda disk: (disk.key != first, disk.controllerKey not in ide))

    def fault_of(self, disk: Any) -> str:
        """Return why a disk can't be imported; empty if it can."""
        backing, bus = disk.backing, getattr(self.devices.get(disk.controllerKey), "sharedBus", None)
        datastore = self.tree.get(id_of(getattr(backing, "datastore", None)), {})
        faults = {
            vmx.RAW_DEVICE: "Raw" in kind_of(backing),
            vmx.ENCRYPTED: getattr(backing, "keyId", None),
            vmx.VSAN: datastore.get("summary.type", "").lower().startswith(("vsan", "vvol")),
            vmx.SNAPSHOT: getattr(backing, "parent", None) and not self.vm.get("snapshot"),
            vmx.SHARED: getattr(backing, "sharing", None) == "sharingMultiWriter" or bus not in {None, "noSharing"},
            vmx.NONPERSISTENT: "nonpersistent" in (getattr(backing, "diskMode", None) or ""),
            "is no flat file; clone the VM": "FlatVer2" not in kind_of(backing) and not self.vm.get("snapshot"),
        }
        return next((text for text, found in faults.items() if found), "")

    def refusals(self, addresses: set[str]) -> Iterator[str]:
        """Say why it can't be imported. `addresses` are those that the import itself needs."""
        vm = self.vm
        if not self.hardware or vm.get("runtime.connectionState") != "connected":
            yield f"It is {vm.get('runtime.connectionState', 'not readable')}; connect its host and its datastores."
            return
        own = {address for card in vm.get("guest.net", ()) for address in card.ipAddress}
        running = vm.get(POWER) == "poweredOn"
        hidden = PORT_GROUPS in self.host.get("unreadable", ())
        faults = {
            "It is a template; convert it to a VM.": vm.get("config.template"),
            "It belongs to vSphere itself or to an extension; leave it out.": vm.get("config.managedBy"),
            "The import runs on it, or talks to it; leave it out.": running and own & addresses,
            "It has snapshots; delete them, which merges them into its disks.": vm.get("snapshot"),
            "It is suspended, so its disks lack what is in its memory; resume it.": vm.get(POWER) == "suspended",
            "VMware Tools don't run in it, so nothing can ask it to shut down; shut it down yourself.": running
            and vm.get("guest.toolsRunningStatus") != "guestToolsRunning",
            "Its VLANs and its autostart are unknown; give the user the permission to read its host.": hidden,
            "It has no disks, so there is nothing to import.": not self.hard_disks(),
        }
        yield from (text for text, found in faults.items() if found)
        yield from (f"Its disk {label(one)} {fault}." for one in self.hard_disks() if (fault := self.fault_of(one)))
        for device in self.of_kind("VirtualSCSIPassthrough") + self.of_kind("VirtualNVDIMM"):
            yield f"Its device {label(device)} is storage of the host; move its data into a virtual disk."

    def disk(self, device: Any) -> Object:
        """Return a disk. Of a thin one, the datastore knows how much `data` it has."""
        size, layout = device.capacityInBytes or device.capacityInKB * 1024, self.vm.get("layoutEx")
        path = str(getattr(device.backing, "fileName", "")).removeprefix("[")
        # The name of a datastore may have such a bracket, too.
        named = self.tree.get(id_of(getattr(device.backing, "datastore", None)), {}).get("name", "")
        datastore = next(
            (one for one in (named, unquote(named)) if path.startswith(f"{one}] ")), path.partition("] ")[0]
        )
        file = path.removeprefix(f"{datastore}] ")
        units = [unit for one in getattr(layout, "disk", ()) if one.key == device.key for unit in one.chain]
        keys = {key for unit in units for key in unit.fileKey}
        used = [one.size for one in getattr(layout, "file", ()) if one.key in keys and one.type == "diskExtent"]
        place = {"datacenter": self.datacenter, "datastore": unquote(datastore), "file": file, "key": device.key}
        return place | {"size": int(size), "data": int(min(sum(used), size) if used else size)}

    def network(self, backing: Any) -> tuple[str, int]:
        """Return name and VLAN of an interface's network. ALL_VLANS stands for a trunk or a private VLAN."""
        if port := getattr(backing, "port", None):
            # After a switch was restored, the keys of its groups are no longer their IDs.
            keyed = (one for one in self.tree.values() if "key" in one and one["key"] == port.portgroupKey)
            group = self.tree.get(port.portgroupKey, {})
            group = group if group.get("key") == port.portgroupKey else next(keyed, {})
            vlan = getattr(group.get("config.defaultPortConfig"), "vlan", None)
            tag = getattr(vlan, "vlanId", None) if vlan else 0 if group else UNKNOWN_VLAN
            return unquote(group.get("name", port.portgroupKey or "")), tag if isinstance(tag, int) else ALL_VLANS
        name = str(getattr(backing, "deviceName", None) or getattr(backing, "opaqueNetworkId", ""))
        groups = self.host.get(PORT_GROUPS, ())
        return unquote(name), next((one.spec.vlanId for one in groups if one.spec.name == name), UNKNOWN_VLAN)

    def cards(self) -> list[Any]:
        """Return its network cards."""
        return [device for _key, device in sorted(self.devices.items()) if hasattr(device, "macAddress")]

    def interface(self, card: Any) -> Object:
        """Return an interface."""
        name, vlan = self.network(card.backing)
        old = kind_of(card) == "VirtualE1000" and guest_hardware.OLD_WINDOWS.search(self.system)
        linked = not card.connectable or card.connectable.startConnected
        return {"mac": (card.macAddress or "").lower(), "network": name} | given(
            vlan=int(vlan) if 0 < vlan < ALL_VLANS else None,
            model="e1000" if old else None,
            link=None if linked else False,
        )

    def notes(self) -> Iterator[str]:
        """Name what is not carried over."""
        for device in self.devices.values():
            kind = kind_of(device)
            empty = kind in {"VirtualCdrom", "VirtualFloppy"} and not hasattr(device.backing, "fileName")
            if not (empty or kind == "VirtualDisk" or hasattr(device, "macAddress") or BUILT_IN.fullmatch(kind)):
                yield f"Its device {label(device)} is not carried over."
        for card in self.cards():
            if (network := self.network(card.backing))[1] == ALL_VLANS:
                yield f"Its network {network[0]!r} is a trunk or a private VLAN; declare vlans in its vm_nics."
            elif network[1] == UNKNOWN_VLAN:
                yield f"The VLAN of its network {network[0]!r} is unknown; if it has one, set vlan in its vm_nics."
        keys = [one.key for one in self.hard_disks()]
        yield from guest_hardware.boot_notes(len(keys), is_named=self.boot_key() in keys)
        if self.vm.get("config.nestedHVEnabled"):
            yield "It may run VMs of its own; that depends on vm_cpu_model here."
        if getattr(self.vm.get("config.vAppConfig"), "property", None):
            yield "Its vApp properties are not carried over; set its addresses and passwords on its console."
        yield from vmx.other_settings((one.key, str(one.value or "")) for one in self.vm.get("config.extraConfig", ()))

    def machine(self, addresses: set[str]) -> Object:
        """Return all that an import needs to know."""
        vcpus, cores = getattr(self.hardware, "numCPU", 0), getattr(self.hardware, "numCoresPerSocket", None)
        found = vmx.platform(
            self.system,
            uefi=self.vm.get("config.firmware") == "efi",
            secure_boot=bool(getattr(self.vm.get("config.bootOptions"), "efiSecureBootEnabled", None)),
            sockets=vcpus // (cores or 1),
        )
        return found | {
            "id": self.id,
            "name": unquote(self.tree[self.id]["name"]),
            "folder": self.folder,
            **given(description=str(self.vm.get("config.annotation") or "") or None),
            "running": self.vm.get(POWER) == "poweredOn",
            "linux": bool(guest_hardware.UNIX.search(self.system) and not NOT_LINUX.search(self.system)),
            "vcpus": int(vcpus),
            "memory": getattr(self.hardware, "memoryMB", 0) * MIB,
            "tpm": bool(self.of_kind("VirtualTPM")),
            "disks": [self.disk(one) for one in self.hard_disks()],
            "nics": [self.interface(one) for one in self.cards()],
            "notes": found["notes"] + list(self.notes()),
            "refusals": list(self.refusals(addresses)),
        }
