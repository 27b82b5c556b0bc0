# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Convert a libvirt domain's XML to the options of the module `domain`. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from functools import lru_cache
from xml.etree import ElementTree as ET

from ...base.resource import Object
from ...base.units import format_size
from ..pools.names import split
from ..pools.places import volume_at
from . import platform, tuning, vlans
from .address_space import address_bits
from .hardware import hardware_of

# User aliases (libvirt >= 3.9) keep our names; they must be unique over all devices of a domain.
DISK_ALIAS = "ua-disk-"
NIC_ALIAS = "ua-nic-"
SEED_ALIAS = "ua-cloud-init"
CDROM_ALIAS = "ua-cdrom-"
AGENT_CHANNEL = "org.qemu.guest_agent.0"
LOOPBACK = ("127.0.0.1", "::1", "localhost")
# The options that set a disk's source.
SOURCES = ("pool", "image", "file", "device")
# Skipped, because it is half of the text: a controller for each PCIe port, and each device's address in the guest.
UNREAD = re.compile(r"<controller [^>]*/>|<controller .*?</controller>|<address type=[^>]*/>", re.DOTALL)
# With these models, the guest's CPU depends on the host, and the running domain's XML shows the result.
FOLLOWS_HOST = ("host-model", "host-passthrough", "maximum")


def parse(text: str) -> ET.Element:
    """Parse the XML, without the elements that no option needs."""
    return ET.fromstring(UNREAD.sub("", text))


def kib(element: ET.Element | None) -> int:
    """A size in KiB, which libvirt always uses; 0 without the element."""
    return 0 if element is None else int(element.text or 0)


@lru_cache
def size_of(kibibytes: int) -> str:
    """A size in KiB as people write it."""
    return format_size(kibibytes * 1024)


def number_attribute(element: ET.Element | None, attribute: str, default: int = 0) -> int:
    """An attribute as a number; `default` without the element or attribute."""
    return default if element is None else int(element.get(attribute, default))


def alias(element: ET.Element) -> str:
    """The device's alias, or an empty string."""
    found = element.find("alias")
    return "" if found is None else found.get("name", "")


def auth_of(disk: ET.Element) -> ET.Element | None:
    """The credentials for an RBD image, which libvirt stores in either place."""
    found = disk.find("auth")
    return disk.find("source/auth") if found is None else found


def source_of(disk: ET.Element) -> Object:
    """The source of a disk or CD-ROM; empty for types that we don't manage. `place` is a volume's path."""
    source = disk.find("source")
    if source is None:
        return {}
    kind = disk.get("type")
    if kind == "network" and source.get("protocol") == "rbd":
        pool, _slash, image = source.get("name", "").partition("/")
        found: Object = {"pool": pool, "image": image}
        auth = auth_of(disk)
        if auth is not None:
            secret = auth.find("secret")
            found |= {
                "ceph_user": auth.get("username"),
                "ceph_secret_uuid": "" if secret is None else secret.get("uuid", ""),
            }
        return found
    if kind in {"file", "block"}:
        attribute = "file" if kind == "file" else "dev"
        place = source.get(attribute, "")
        if path := volume_at(place):
            return dict(zip(("pool", "image", "place"), (*split(path), place), strict=True))
        return {"file" if kind == "file" else "device": place}
    return {}


def disk_to_dict(disk: ET.Element) -> Object:
    """A `<disk>` as an item of the option `disks`; without a source if we don't manage its type."""
    target, driver, tune = disk.find("target"), disk.find("driver"), disk.find("iotune")
    ours = alias(disk)
    settings = {} if driver is None else driver.attrib
    where = {} if target is None else target.attrib
    return {
        "name": ours.removeprefix(DISK_ALIAS) if ours.startswith(DISK_ALIAS) else where.get("dev", ""),
        "target": where.get("dev", ""),
        **source_of(disk),
        "format": settings.get("type", "raw"),
        "bus": where.get("bus", ""),
        "cache": settings.get("cache", "default"),
        "discard": settings.get("discard") == "unmap",
        "iops": 0 if tune is None else int(tune.findtext("total_iops_sec", "0")),
        "bandwidth": format_size(0 if tune is None else int(tune.findtext("total_bytes_sec", "0"))),
        "boot_order": number_attribute(disk.find("boot"), "order"),
        "serial": disk.findtext("serial", ""),
        "readonly": disk.find("readonly") is not None,
    }


def nic_to_dict(nic: ET.Element, place: int) -> Object:
    """An `<interface>` as an item of the option `nics`; without bridge or network if we don't manage its type."""
    ours, source, mac, link = alias(nic), nic.find("source"), nic.find("mac"), nic.find("link")
    kind, model = nic.get("type", ""), nic.find("model")
    found: Object = {"name": ours.removeprefix(NIC_ALIAS) if ours.startswith(NIC_ALIAS) else f"nic{place}"}
    if source is not None and kind in {"bridge", "network"}:
        found[kind] = source.get(kind, "")
    port, target = nic.find("virtualport[@type='openvswitch']/parameters"), nic.find("target")
    tap = "" if target is None else target.get("dev", "")
    return found | {
        "mac": "" if mac is None else mac.get("address", "").lower(),
        "port": "" if port is None else port.get("interfaceid", ""),
        # A name that libvirt has chosen is only in the XML of a running domain.
        "tap": "" if tap.startswith("vnet") else tap,
        **vlans.to_dict(nic),
        "mtu": number_attribute(nic.find("mtu"), "size"),
        "queues": number_attribute(nic.find("driver"), "queues", 1),
        "model": "" if model is None else model.get("type", ""),
        "link": link is None or link.get("state") != "down",
    }


def network_of(nic: Object) -> str:
    """What users call the network of an item of `nics`. All isolated ones share a bridge, but name their NICs."""
    return str((not nic.get("port") and (nic.get("bridge") or nic.get("network"))) or nic["name"])


def is_seed(disk: ET.Element) -> bool:
    """Whether this is the disk of the option `cloud_init`."""
    return alias(disk) == SEED_ALIAS


def seed_to_dict(disks: list[ET.Element]) -> Object:
    """The option `cloud_init`; empty without such a disk."""
    return next((source_of(disk) for disk in disks if is_seed(disk)), {})


def is_cdrom(disk: ET.Element) -> bool:
    """Whether this is a drive of the option `cdroms`."""
    return alias(disk).startswith(CDROM_ALIAS)


def variables_image(root: ET.Element) -> Object:
    """The image with the firmware's variables; empty if they are in a file on the node."""
    found = root.find("os/nvram")
    source = {} if found is None else source_of(found)
    return source if "image" in source else {}


def usb_devices(devices: list[ET.Element]) -> list[str]:
    """The passed-through USB devices that are chosen by vendor and product."""
    found = []
    for device in devices:
        ids = [device.find(f"source/{tag}") for tag in ("vendor", "product")]
        if device.get("type") == "usb" and all(one is not None for one in ids):
            found.append(":".join(one.get("id", "").removeprefix("0x") for one in ids if one is not None))
    return sorted(found)


def is_disk(disk: ET.Element) -> bool:
    """Whether this is a disk, not a CD-ROM, floppy or seed."""
    return disk.get("device", "disk") == "disk" and not is_seed(disk)


def cpu_model(root: ET.Element) -> str:
    """The mode, or the model's name; empty for the hypervisor's default."""
    cpu = root.find("cpu")
    if cpu is None:
        return ""
    mode = cpu.get("mode", "custom")
    return mode if mode != "custom" else (cpu.findtext("model") or "")


def vnc(devices: dict[str, list[ET.Element]]) -> bool | str:
    """False without VNC, True if only the node can reach it, or else the address or network on which it listens."""
    screen = next((graphics for graphics in devices.get("graphics", []) if graphics.get("type") == "vnc"), None)
    if screen is None:
        return False
    network = screen.find("listen[@type='network']")
    listen = screen.get("listen", LOOPBACK[0]) if network is None else network.get("network", "")
    # To QEMU, 0 means all addresses; to Ansible, it means false.
    return listen in LOOPBACK or ("0.0.0.0" if listen == "0" else listen)


def hostdev_address(device: ET.Element) -> str:
    """The address of a passed-through PCI device on the node; empty for other devices."""
    place = device.find("source/address")
    if device.get("type") != "pci" or place is None:
        return ""
    domain, bus, slot, function = (int(place.get(part, "0"), 0) for part in ("domain", "bus", "slot", "function"))
    return f"{domain:04x}:{bus:02x}:{slot:02x}.{function:x}"


def by_tag(root: ET.Element) -> dict[str, list[ET.Element]]:
    """The devices, by kind, in one pass."""
    found: dict[str, list[ET.Element]] = {}
    for device in root.find("devices") or ():
        found.setdefault(device.tag, []).append(device)
    return found


def is_managed(item: Object) -> bool:
    """Whether we manage this type of disk or NIC; others are left alone."""
    return any(item.get(field) for field in (*SOURCES, "bridge", "network"))


def disks_of(root: ET.Element) -> list[tuple[Object, ET.Element]]:
    """The disks, each as an item of the option `disks` and as its XML element."""
    return [(disk_to_dict(disk), disk) for disk in root.findall("devices/disk") if is_disk(disk)]


def nics_of(root: ET.Element) -> list[tuple[Object, ET.Element]]:
    """The NICs, each as an item of the option `nics` and as its XML element."""
    return [(nic_to_dict(nic, place), nic) for place, nic in enumerate(root.findall("devices/interface"))]


def to_dict(root: ET.Element) -> Object:
    """Convert a domain's XML to the module's options, for persistent and running domains alike."""
    devices = by_tag(root)
    disks = devices.get("disk", [])
    vcpu, machine = root.find("vcpu"), root.find("os/type")
    vcpus_max = int("1" if vcpu is None else vcpu.text or "1")
    memory = kib(root.find("memory"))
    channels = [target.get("name") for channel in devices.get("channel", []) for target in channel.findall("target")]
    return {
        "name": root.findtext("name", ""),
        "uuid": root.findtext("uuid", ""),
        "domain_type": root.get("type", ""),
        "title": root.findtext("title", ""),
        "description": root.findtext("description", ""),
        "vcpus": number_attribute(vcpu, "current", vcpus_max),
        "vcpus_max": vcpus_max,
        "memory": size_of(kib(root.find("currentMemory")) or memory),
        "memory_max": size_of(kib(root.find("maxMemory")) or memory),
        "address_bits": address_bits(root),
        "cpu_model": cpu_model(root),
        "machine": "" if machine is None else machine.get("machine", ""),
        "hardware": hardware_of(root),
        **platform.to_dict(root),
        "nvram": variables_image(root),
        **tuning.to_dict(root),
        "disks": [disk_to_dict(disk) for disk in disks if is_disk(disk)],
        "nics": [nic_to_dict(nic, place) for place, nic in enumerate(devices.get("interface", []))],
        "pci_devices": sorted(address for device in devices.get("hostdev", []) if (address := hostdev_address(device))),
        "usb_devices": usb_devices(devices.get("hostdev", [])),
        "cloud_init": seed_to_dict(disks),
        "cdroms": [source_of(disk) for disk in disks if is_cdrom(disk)],
        "console_log": any(port.find("log") is not None for port in devices.get("serial", [])),
        "vnc": vnc(devices),
        "guest_agent": AGENT_CHANNEL in channels,
        "watchdog": any(dog.get("model") == "i6300esb" for dog in devices.get("watchdog", [])),
        "rng": "rng" in devices,
    }


def live_facts(root: ET.Element) -> Object:
    """What limits live changes: memory (KiB), free DIMM slots, vcpus that can't be unplugged, free PCIe ports, SCSI."""
    slots = root.find("maxMemory")
    plugged = root.findall("devices/memory")
    fixed = [v for v in root.findall("vcpus/vcpu") if v.get("enabled") == "yes" and v.get("hotpluggable") == "no"]
    ports = {c.get("index") for c in root.iterfind("devices/controller") if c.get("model") == "pcie-root-port"}
    used = {int(a.get("bus", "0"), 16) for a in root.iterfind("devices/*/address[@type='pci']")}
    return {
        "total": kib(root.find("memory")),
        "plugged": sum(kib(dimm.find("target/size")) for dimm in plugged),
        "ceiling": kib(slots),
        "slots": number_attribute(slots, "slots") - len(plugged),
        "vcpus_fixed": len(fixed),
        "ports": len({int(p) for p in ports if p} - used) if ports else None,
        "scsi": any(c.get("type") == "scsi" for c in root.iterfind("devices/controller")),
    }


def waiting(config: Object, live: Object) -> list[str]:
    """The fields in which a running domain still differs from its configuration."""
    fields = [
        field
        for field, value in config.items()
        if field not in {"disks", "nics", "cpu_model", "cdroms", "restart_required", "restart_fields"}
        and live.get(field, value) != value
    ]
    # A guest may eject a CD. But a new drive needs a restart.
    if len(live["cdroms"]) < len(config["cdroms"]):
        fields.append("cdroms")
    # A running domain shows the expanded host-model, so only a change between other models can be detected.
    model = config["cpu_model"]
    if model not in FOLLOWS_HOST and model and live["cpu_model"] != model:
        fields.append("cpu_model")
    fields += waiting_items("disks", config["disks"], live["disks"], lambda item: item["target"])
    return sorted(fields + waiting_items("nics", config["nics"], live["nics"], lambda item: item["mac"]))


def waiting_items(field: str, config: list[Object], live: list[Object], key: Callable[[Object], str]) -> list[str]:
    """The disks or NICs, or fields of them, that differ."""
    running, fields = list(live), []
    for item in config:
        other = next((one for one in running if key(one) == key(item)), None)
        if other is None:
            fields.append(f"{field}.{item['name']}")
        else:
            running.remove(other)
            fields += [f"{field}.{item['name']}.{k}" for k, v in item.items() if k != "name" and other.get(k) != v]
    return fields + [f"{field}.{item['name']}" for item in running]
