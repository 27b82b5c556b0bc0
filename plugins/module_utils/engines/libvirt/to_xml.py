# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Edit a domain's XML to match the options; elements without an option are left alone. Pure.

The XML is compared by meaning, as `from_xml` reads it. The setters below are called only for fields that differ, and
each changes only its own element.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from math import prod
from typing import Any, TypeAlias
from xml.etree import ElementTree as ET

from ...base.resource import Object, ResourceError
from ...base.units import parse_size
from ..pools.names import IMAGE_FILES
from . import address_space, hardware, platform, tuning, vlans
from .elements import child, devices_of, drop_children, put_attribute, put_text
from .from_xml import (
    AGENT_CHANNEL,
    CDROM_ALIAS,
    DISK_ALIAS,
    FOLLOWS_HOST,
    LOOPBACK,
    NIC_ALIAS,
    SEED_ALIAS,
    auth_of,
    disk_to_dict,
    disks_of,
    hostdev_address,
    is_cdrom,
    is_managed,
    is_seed,
    kib,
    nics_of,
    number_attribute,
    source_of,
    to_dict,
    usb_devices,
)
from .options import BUS_PREFIX, Capabilities, free_target, head_room_vcpus, pair_disks, pair_nics, same_source

# Each live increase takes a DIMM; QEMU has up to 256 slots.
DIMM_SLOTS = 16
CPU_LEVELS = ("sockets", "dies", "clusters", "cores", "threads")
# Free PCIe ports of a new q35 domain: every hot-plugged disk or NIC takes one, and ports can't be added live.
SPARE_PORTS = 12
# Later than all disks, so that a new VM boots from its CD until a system is installed.
CDROM_BOOT = 1001
# libvirt's name for each kind of disk source, and the attribute that locates the data.
PLACES = {"image": ("network", "name"), "file": ("file", "file"), "device": ("block", "dev")}
# Driver attributes that only virtio disks support.
VIRTIO_ONLY = ("ioeventfd", "event_idx", "queues", "queue_size", "iothread", "iommu", "ats", "packed", "page_per_vq")
# The most that QEMU may cache of a qcow2 file's tables; it takes only what they need. This covers 4 TiB in clusters of
# 64 KiB. If they don't fit, a snapshot goes through them in pieces of 4 KiB, while the guest waits.
QCOW2_CACHE_MIB = 640
Setters: TypeAlias = "dict[str, Callable[[ET.Element, Any], None]]"
CONSOLE_LOG = "/var/log/libvirt/qemu/{name}-console.log"
CLOCK = (
    "<clock offset='utc'><timer name='rtc' tickpolicy='catchup'/><timer name='pit' tickpolicy='delay'/>"
    "<timer name='hpet' present='no'/></clock>"
)
# A guest that sleeps when it is idle leaves the network, and one that hibernates looks as if it was shut down.
NO_SLEEP = "<pm><suspend-to-mem enabled='no'/><suspend-to-disk enabled='no'/></pm>"


def put(element: ET.Element, now: Object, wanted: Object, setters: Setters) -> None:
    """Set the fields of `wanted` that differ from `now`."""
    for field, setter in setters.items():
        if wanted.get(field) is not None and wanted[field] != now.get(field):
            setter(element, wanted[field])


@contextmanager
def naming(what: str) -> Iterator[None]:
    """Prefix errors with the name of an object."""
    try:
        yield
    except ResourceError as error:
        raise ResourceError(f"{what}: {error}") from error


def edit(root: ET.Element, wanted: Object) -> None:
    """Make the XML match `wanted` (normalized). Raise ResourceError for what this domain doesn't support."""
    with naming(f"domain {root.findtext('name')}"):
        now, before = to_dict(root), maximum_memory(root)
        put(root, now, wanted, SETTERS)
        others = any(wanted.get(field) not in (None, now[field]) for field in ("cpu_model", "address_bits"))
        if others or maximum_memory(root) != before:
            address_space.make_room(root, maximum_memory(root), wanted.get("address_bits"))


def maximum_memory(root: ET.Element) -> int:
    """The bytes of memory that the guest may ever get."""
    return 1024 * (kib(root.find("maxMemory")) or kib(root.find("memory")))


def domain_xml(wanted: Object, host: Capabilities) -> ET.Element:
    """The XML of a new domain."""
    root = ET.Element("domain", {"type": host.domain_type})
    for tag in ("name", "uuid"):
        ET.SubElement(root, tag).text = wanted[tag]
    ET.SubElement(root, "vcpu", {"placement": "static"}).text = "1"
    kind = ET.SubElement(ET.SubElement(root, "os"), "type", {"arch": host.arch})
    kind.text = "hvm"
    root.append(ET.fromstring("<features><acpi/><apic/></features>"))
    root.append(ET.fromstring(CLOCK))
    if host.arch in {"x86_64", "i686"}:
        root.append(ET.fromstring(NO_SLEEP))
    devices = devices_of(root)
    ET.SubElement(devices, "memballoon", {"model": "virtio"})
    child(ET.SubElement(devices, "serial", {"type": "pty"}), "target", port="0")
    edit(root, wanted)
    if "q35" in (kind.get("machine") or ""):
        for index in range(SPARE_PORTS + sum(len(wanted[kind]) for kind in ("disks", "nics", "pci_devices"))):
            model = "pcie-root-port" if index else "pcie-root"
            ET.SubElement(devices, "controller", {"type": "pci", "index": str(index), "model": model})
    return root


def vcpu_step(root: ET.Element) -> int:
    """The number of vcpus that each further socket, or core, brings."""
    topology, growing = root.find("cpu/topology"), hardware.growing_level(root)
    return prod(number_attribute(topology, level, 1) for level in CPU_LEVELS if level != growing)


def set_vcpus(root: ET.Element, value: int) -> None:
    """Set the vcpus that are online at boot. Drops the list of individual vcpus, which no longer matches."""
    vcpu = child(root, "vcpu")
    if value > int(vcpu.text or 1):
        set_vcpus_max(root, head_room_vcpus(value, vcpu_step(root)))
    drop_children(root, "vcpus")
    vcpu.set("current", str(value))


def set_vcpus_max(root: ET.Element, value: int) -> None:
    """Set the maximum, and a topology that matches it."""
    count, rest = divmod(value, vcpu_step(root))
    if rest:
        raise ResourceError(
            f"vcpus_max {value} does not fit the CPU topology in its XML; choose a multiple of {vcpu_step(root)}."
        )
    vcpu, topology, cells = child(root, "vcpu"), root.find("cpu/topology"), root.findall("cpu/numa/cell")
    drop_children(root, "vcpus")
    vcpu.set("current", vcpu.get("current", vcpu.text or "1"))
    vcpu.text = str(value)
    if topology is not None:
        topology.set(hardware.growing_level(root), str(count))
    if len(cells) == 1:
        cells[0].set("cpus", f"0-{value - 1}")


def set_memory(root: ET.Element, value: str) -> None:
    """Set the memory that the guest gets at boot. The total changes too, unless a balloon holds back the rest."""
    size, total, now = parse_size(value) // 1024, kib(root.find("memory")), kib(root.find("currentMemory"))
    held_back = 0 < now < total or root.find("maxMemory") is None
    if size > total or not held_back or root.find("devices/memballoon[@model='none']") is not None:
        set_boot_memory(root, size)
    child(root, "currentMemory", unit="KiB").text = str(size)


def set_boot_memory(root: ET.Element, size: int) -> None:
    """Set the total memory at boot, in KiB. The guest's NUMA node gets what isn't in DIMMs; the slots leave room."""
    memory, slots, cells = child(root, "memory", unit="KiB"), root.find("maxMemory"), root.findall("cpu/numa/cell")
    more = size - kib(memory)
    if len(cells) > 1:
        raise ResourceError(f"it has {len(cells)} NUMA nodes, which this module can't change; edit its XML.")
    plugged = sum(kib(dimm) for dimm in root.findall("devices/memory/target/size"))
    node = number_attribute(cells[0], "memory") + more if cells else size
    if min(node, size - plugged) <= 0:
        raise ResourceError("memory is smaller than the DIMMs in its XML; remove them first.")
    for cell in cells:
        cell.set("memory", str(node))
    memory.text = str(size)
    if slots is not None and size > kib(slots):
        slots.text = str(address_space.default_maximum(size * 1024) // 1024)
    if size == kib(slots) and not plugged:
        # QEMU doesn't start with slots that have no room (machine_set_mem in hw/core/machine.c).
        drop_children(root, "maxMemory")


def set_memory_max(root: ET.Element, value: str) -> None:
    """Set the maximum, with DIMM slots to reach it.

    QEMU plugs DIMMs only into a guest with a NUMA node (libvirt, formatdomain: maxMemory), so one is added.
    """
    limit, total = parse_size(value) // 1024, kib(root.find("memory"))
    if limit <= total:
        drop_children(root, "maxMemory")
        set_boot_memory(root, limit)
        return
    slots = number_attribute(root.find("maxMemory"), "slots") or DIMM_SLOTS
    child(root, "maxMemory", slots=str(slots), unit="KiB").text = str(limit)
    if root.find("cpu/numa/cell") is None:
        last = int(child(root, "vcpu").text or 1) - 1
        cell = {"id": "0", "cpus": f"0-{last}", "memory": str(total), "unit": "KiB"}
        ET.SubElement(child(child(root, "cpu"), "numa"), "cell", cell)


def set_cpu_model(root: ET.Element, value: str) -> None:
    """Set the mode or model; features, topology and NUMA nodes are kept."""
    cpu = child(root, "cpu")
    mode = value if value in FOLLOWS_HOST else "custom"
    if cpu.find("*[@mode='passthrough']") is not None and mode not in {"host-passthrough", "maximum"}:
        raise ResourceError(
            "its XML passes the host's CPU cache or address size through, which needs host-passthrough."
        )
    for attribute in ("check", "match", "migratable"):
        cpu.attrib.pop(attribute, None)
    drop_children(cpu, "model", "vendor")
    cpu.set("mode", mode)
    if mode == "custom":
        cpu.set("match", "exact")
        child(cpu, "model").text = value


def set_machine(root: ET.Element, value: str) -> None:
    """Set the machine type."""
    child(child(root, "os"), "type").set("machine", value)


def kind_of(item: Object) -> str | None:
    """Which of PLACES a source is."""
    if place := item.get("place"):
        return "device" if place.startswith("/dev/") else "file"
    return next((kind for kind in PLACES if item.get(kind)), None)


def put_source(disk: ET.Element, item: Object) -> None:
    """Set where the data is. Other details (hosts, a snapshot, encryption) are kept while the kind of storage is."""
    now, kind = source_of(disk), kind_of(item)
    if kind is not None and not same_source(item, now):
        name, attribute = PLACES[kind]
        if kind != kind_of(now):
            if any(disk.find(path) is not None for path in ("encryption", "source/encryption")):
                raise ResourceError("its data is encrypted; edit the XML to move it to another kind of storage.")
            drop_children(disk, "source", "auth")
            disk.set("type", name)
            child(disk, "source", **({"protocol": "rbd"} if kind == "image" else {}))
        drop_children(disk, "backingStore")
        for driver in disk.iterfind("driver"):
            drop_children(driver, "metadata_cache")
        value = f"{item['pool']}/{item['image']}" if kind == "image" else item.get("place") or item[kind]
        child(disk, "source").set(attribute, value)
    keys = () if item.get("place") else ("ceph_user", "ceph_secret_uuid")
    if item.get("ceph_secret_uuid") and any(item[key] != now.get(key) for key in keys):
        auth = auth_of(disk)
        auth = ET.SubElement(disk, "auth") if auth is None else auth
        auth.set("username", item["ceph_user"])
        drop_children(auth, "secret")
        child(auth, "secret", type="ceph", uuid=item["ceph_secret_uuid"])
    fit_driver(disk)


def fit_driver(disk: ET.Element) -> None:
    """Give a disk in a pool outside Ceph the options that it needs when it is large. Its guest sees none of them."""
    place = source_of(disk).get("place", "") if disk.get("device") == "disk" else ""
    if place.startswith("/dev/"):
        # A device shows QEMU no holes, so a live move would write all its zeros.
        child(disk, "driver").attrib.setdefault("detect_zeroes", "unmap")
    elif place.endswith(".qcow2") and disk.find("driver/metadata_cache") is None:
        child(child(child(disk, "driver"), "metadata_cache"), "max_size", unit="MiB").text = str(QCOW2_CACHE_MIB)


def put_io(disk: ET.Element, item: Object) -> None:
    """Choose how QEMU reaches a disk that is new in its pool. Outside Ceph, native AIO needs no threads."""
    if item.get("image"):
        put_attribute(disk, "driver", "io", "native" if item.get("place") else "")


def new_disk(devices: ET.Element) -> ET.Element:
    """Add a disk without a source. On an I/O error, the guest pauses until it is resumed."""
    disk = ET.SubElement(devices, "disk", {"device": "disk"})
    child(disk, "driver", name="qemu", type="raw", error_policy="stop")
    return disk


def put_disk(devices: ET.Element, disk: ET.Element, item: Object) -> None:
    """Make a `<disk>` match an item of `disks`."""
    put_target(devices, disk, item.get("bus"))
    is_new = not same_source(item, source_of(disk))
    put_source(disk, item)
    if is_new:
        put_io(disk, item)
    put(disk, disk_to_dict(disk), item, DISK_SETTERS)
    if disk_to_dict(disk)["name"] != item["name"]:
        child(disk, "alias", name=DISK_ALIAS + item["name"])


def limit(tag: str) -> Callable[[ET.Element, int | str], None]:
    """A setter for an I/O limit. It drops a burst that doesn't exceed the limit."""

    def put_limit(disk: ET.Element, value: int | str) -> None:
        tune, most = child(disk, "iotune"), rate(value)
        if most and any(tune.find(f"{way}_{tag}") is not None for way in ("read", "write")):
            raise ResourceError("its XML limits reads and writes separately; remove those limits first.")
        if not 0 < most < int(tune.findtext(f"total_{tag}_max", "0")):
            drop_children(tune, f"total_{tag}_max", f"total_{tag}_max_length")
        put_text(tune, f"total_{tag}", most)
        if not len(tune):
            disk.remove(tune)

    return put_limit


def put_target(devices: ET.Element, disk: ET.Element, bus: str | None) -> None:
    """Set the bus, and a free device name on it; a disk that stays on its bus keeps its name."""
    target = child(disk, "target")
    if bus is None or target.get("bus") == bus:
        return
    target.attrib = {"dev": target.get("dev", ""), "bus": bus}
    put_readonly(disk, disk.find("readonly") is not None)
    drop_children(disk, "address", "geometry")
    disk.attrib.pop("model", None)
    for name in VIRTIO_ONLY:
        child(disk, "driver").attrib.pop(name, None)
    if not target.attrib["dev"].startswith(BUS_PREFIX[bus]):
        target.set("dev", free_target(bus, {other.get("dev", "") for other in devices.findall("disk/target")}))


def put_cache(disk: ET.Element, value: str) -> None:
    """Set QEMU's cache mode."""
    if disk.find("driver[@io='native']") is not None and value not in {"none", "directsync"}:
        raise ResourceError(f"cache {value} is incompatible with io='native' in its XML; use none or directsync.")
    put_attribute(disk, "driver", "cache", value if value != "default" else "")


def put_readonly(disk: ET.Element, value: bool) -> None:
    """Set whether the disk is read-only."""
    drop_children(disk, "readonly")
    if value:
        if disk.find("target[@bus='sata']") is not None or disk.find("target[@bus='ide']") is not None:
            raise ResourceError("a disk on this bus can't be read-only; choose another bus.")
        if disk.find("driver[@copy_on_read='on']") is not None:
            raise ResourceError("copy_on_read in its XML needs a writable disk; leave out readonly.")
        ET.SubElement(disk, "readonly")


def rate(value: int | str) -> int:
    """A limit per second: a number, or bytes. 0 is no limit."""
    return value if isinstance(value, int) else 0 if value == "0B" else parse_size(value)


def set_disks(root: ET.Element, disks: list[Object]) -> None:
    """Set exactly these disks; CD-ROMs and disks of types that we don't manage are left alone."""
    devices = devices_of(root)
    left = {id(item): (item, disk) for item, disk in disks_of(root)}
    for item, now in pair_disks(disks, [item for item, _disk in left.values()]):
        disk = new_disk(devices) if now is None else left.pop(id(now))[1]
        with naming(f"disk {item['name']}"):
            put_disk(devices, disk, item)
        if now is None or item.get("bus", now["bus"]) != now["bus"]:
            hardware.serve_by_thread(root, disk)
    for item, disk in left.values():
        if is_managed(item):
            devices.remove(disk)
    check_boot(root)
    wants_scsi = any(item.get("bus") == "scsi" for item in disks)
    if wants_scsi and devices.find("controller[@type='scsi']") is None:
        devices.append(scsi_controller(root))


def check_boot(root: ET.Element) -> None:
    """Raise ResourceError for a boot order that libvirt would reject."""
    orders, system = [boot.get("order") for boot in root.iterfind("devices/*/boot")], child(root, "os")
    twice = next((order for order in orders if orders.count(order) > 1), None)
    if twice:
        raise ResourceError(f"boot_order {twice} is taken by another device; give each its own.")
    if orders and [boot.get("dev") for boot in system.findall("boot")] == ["hd"]:
        # This is what libvirt writes if nobody set an order.
        drop_children(system, "boot")
    if orders and system.find("boot") is not None:
        raise ResourceError("its XML has a list of boot devices (<os><boot>); remove that, or leave boot_order out.")


def scsi_controller(root: ET.Element) -> ET.Element:
    """A virtio SCSI controller for a domain; libvirt's default is an old LSI one."""
    controller = ET.Element("controller", {"type": "scsi", "index": "0", "model": "virtio-scsi"})
    hardware.serve_by_thread(root, controller)
    return controller


def place_setter(kind: str) -> Callable[[ET.Element, str], None]:
    """A setter for the bridge or network of an `<interface>`. Other details (the tap's name) are kept."""

    def put_place(nic: ET.Element, value: str) -> None:
        if nic.get("type") != kind:
            if any(nic.find(path) is not None for path in ("teaming", "bandwidth/inbound[@floor]")):
                raise ResourceError("a NIC with teaming or a guaranteed bandwidth can't move to another network.")
            drop_children(nic, "source", *(port.tag for port in nic.findall("virtualport") if not port.get("type")))
            nic.set("type", kind)
        child(nic, "source", **{kind: value})

    return put_place


def put_port(nic: ET.Element, value: str) -> None:
    """Set the port of a virtual switch (Open vSwitch), or none."""
    drop_children(nic, "virtualport")
    if value:
        child(child(nic, "virtualport", type="openvswitch"), "parameters", interfaceid=value)


def put_nic(nic: ET.Element, now: Object, wanted: Object) -> None:
    """Set the fields of a NIC that differ from `now`. Its VLANs share one element."""
    put(nic, now, wanted, NIC_SETTERS)
    before = {"vlan": now.get("vlan", 0), "vlans": now.get("vlans", [])}
    after = before | {key: wanted[key] for key in before if wanted.get(key) is not None}
    if after != before:
        vlans.put_vlans(nic, after["vlan"], after["vlans"])


def set_nics(root: ET.Element, nics: list[Object]) -> None:
    """Set exactly these NICs; those of types that we don't manage are left alone."""
    devices = devices_of(root)
    left = {id(item): (item, nic) for item, nic in nics_of(root)}
    names = {}
    for item, now in pair_nics(nics, [item for item, _nic in left.values()]):
        nic = ET.SubElement(devices, "interface") if now is None else left.pop(id(now))[1]
        with naming(f"nic {item['name']}"):
            put_nic(nic, now or {}, item)
        names[id(nic)] = item["name"]
    for item, nic in left.values():
        if is_managed(item):
            devices.remove(nic)
    # A NIC without our alias is named after its position, which may have changed.
    for item, nic in nics_of(root):
        if names.get(id(nic), item["name"]) != item["name"]:
            child(nic, "alias", name=NIC_ALIAS + names[id(nic)])


def set_cloud_init(root: ET.Element, source: Object) -> None:
    """Set the disk with the cloud-init seed; an empty option removes it.

    It is a virtio disk like the root disk, so a booting guest finds both at once. A CD-ROM appears only after its
    drivers are loaded, and cloud-init doesn't wait for that.
    """
    devices = devices_of(root)
    disk = next((disk for disk in devices.findall("disk") if is_seed(disk)), None)
    if not source:
        if disk is not None:
            devices.remove(disk)
        return
    if disk is None:
        disk = ET.SubElement(devices, "disk", {"device": "disk"})
        child(disk, "driver", name="qemu", type="raw")
        put_target(devices, disk, "virtio")
        child(disk, "alias", name=SEED_ALIAS)
        ET.SubElement(disk, "readonly")
    put_source(disk, source)


def set_nvram(root: ET.Element, source: Object) -> None:
    """Set the image with the firmware's variables; an empty option lets libvirt keep them in a file on the node."""
    if platform.firmware(root) != "uefi":
        raise ResourceError("nvram needs firmware: uefi.")
    system = child(root, "os")
    drop_children(system, "nvram")
    if source:
        variables = ET.SubElement(system, "nvram")
        put_source(variables, source)
        for auth in variables.findall("auth"):
            variables.remove(auth)
            child(variables, "source").append(auth)


def set_cdroms(root: ET.Element, sources: list[Object]) -> None:
    """Set the media of the CD drives. A drive is never removed, because that would need a restart."""
    devices = devices_of(root)
    drives = [disk for disk in devices.findall("disk") if is_cdrom(disk)]
    for number, source in enumerate(sources):
        if number < len(drives):
            drop_children(drives[number], "source", "auth", "backingStore")
            drives[number].set("type", "file")
        else:
            drives.append(new_cdrom(root, number))
        if source:
            put_source(drives[number], source)
            is_copy = source.get("file", "").startswith(f"{IMAGE_FILES}/")
            child(drives[number], "driver", name="qemu", type="qcow2" if is_copy else "raw")
            # A node that was away when the CD came lacks it until the next run. The VM must start there anyway.
            child(drives[number], "source").attrib.update({"startupPolicy": "optional"} if is_copy else {})


def new_cdrom(root: ET.Element, number: int) -> ET.Element:
    """Add an empty CD drive, from which the guest boots if no disk has a system."""
    devices, old = devices_of(root), "q35" not in child(child(root, "os"), "type").get("machine", "q35")
    drive = ET.SubElement(devices, "disk", {"device": "cdrom", "type": "file"})
    child(drive, "driver", name="qemu", type="raw")
    put_target(devices, drive, "ide" if old else "sata")
    child(drive, "alias", name=f"{CDROM_ALIAS}{number}")
    ET.SubElement(drive, "readonly")
    if [boot.get("dev") for boot in root.iterfind("os/boot")] in ([], ["hd"]):
        child(drive, "boot", order=str(CDROM_BOOT + number))
        check_boot(root)
    return drive


def set_usb_devices(root: ET.Element, value: list[str]) -> None:
    """Pass through these USB devices of the node. A guest also starts without them."""
    devices = devices_of(root)
    for device in devices.findall("hostdev"):
        if usb_devices([device]):
            devices.remove(device)
    for one in value:
        vendor, _colon, product = one.partition(":")
        device = ET.SubElement(devices, "hostdev", {"mode": "subsystem", "type": "usb", "managed": "yes"})
        source = ET.SubElement(device, "source", {"startupPolicy": "optional"})
        ET.SubElement(source, "vendor", {"id": f"0x{vendor}"})
        ET.SubElement(source, "product", {"id": f"0x{product}"})


def set_pci_devices(root: ET.Element, value: list[str]) -> None:
    """Pass through these devices of the node. libvirt doesn't bind them to vfio-pci; driverctl does."""
    devices = devices_of(root)
    there = {address: device for device in devices.findall("hostdev") if (address := hostdev_address(device))}
    for address in there.keys() - set(value):
        devices.remove(there[address])
    for address in [one for one in value if one not in there]:
        device = ET.SubElement(devices, "hostdev", {"mode": "subsystem", "type": "pci", "managed": "no"})
        domain, bus, slot, function = re.split("[:.]", address)
        place = {"domain": f"0x{domain}", "bus": f"0x{bus}", "slot": f"0x{slot}", "function": f"0x{function}"}
        ET.SubElement(ET.SubElement(device, "source"), "address", place)


def set_console_log(root: ET.Element, value: bool) -> None:
    """Set whether virtlogd logs the output of the serial port; it also rotates the file."""
    devices = devices_of(root)
    for port in devices.findall("serial"):
        drop_children(port, "log")
    if value:
        port = child(devices, "serial")
        port.set("type", port.get("type", "pty"))
        child(port, "log", file=CONSOLE_LOG.format(name=root.findtext("name")), append="on")


def set_vnc(root: ET.Element, value: bool | str) -> None:
    """Set VNC on the node's loopback address or another one, or remove it."""
    devices = devices_of(root)
    screen = devices.find("graphics[@type='vnc']")
    if not value and screen is not None:
        devices.remove(screen)
        return
    if screen is None:
        screen = ET.SubElement(devices, "graphics", {"type": "vnc", "autoport": "yes"})
    drop_children(screen, "listen")
    screen.attrib.pop("socket", None)
    screen.set("listen", LOOPBACK[0] if value is True else str(value))
    if devices.find("video") is None:
        ET.SubElement(ET.SubElement(devices, "video"), "model", {"type": "virtio"})


def set_guest_agent(root: ET.Element, value: bool) -> None:
    """Add or remove the channel of the QEMU guest agent."""
    devices = devices_of(root)
    for channel in devices.findall("channel"):
        if channel.find(f"target[@name='{AGENT_CHANNEL}']") is not None:
            devices.remove(channel)
    if value:
        child(ET.SubElement(devices, "channel", {"type": "unix"}), "target", type="virtio", name=AGENT_CHANNEL)


def set_watchdog(root: ET.Element, value: bool) -> None:
    """Add or remove the watchdog card, which resets a guest that hangs."""
    devices = devices_of(root)
    for dog in devices.findall("watchdog[@model='i6300esb']"):
        devices.remove(dog)
    # The chipset of a q35 has a built-in one.
    other = next((dog.get("model") for dog in devices.findall("watchdog") if dog.get("model") != "itco"), None)
    if value and other:
        raise ResourceError(f"it already has a watchdog of the model {other}; remove that first.")
    if value:
        ET.SubElement(devices, "watchdog", {"model": "i6300esb", "action": "reset"})


def set_rng(root: ET.Element, value: bool) -> None:
    """Add or remove the random number generator, which is fed by the host."""
    devices = devices_of(root)
    drop_children(devices, "rng")
    if value:
        rng = ET.SubElement(devices, "rng", {"model": "virtio"})
        child(rng, "backend", model="random").text = "/dev/urandom"


def text_setter(tag: str) -> Callable[[ET.Element, object], None]:
    """A setter for the text of a child."""
    return lambda element, value: put_text(element, tag, value)


def attribute(tag: str, name: str, spelling: Callable[[Any], object] = lambda value: value) -> Callable[..., None]:
    """A setter for an attribute of a child; an empty `spelling` of the value removes it."""
    return lambda element, value: put_attribute(element, tag, name, spelling(value))


DISK_SETTERS: Setters = {
    "format": attribute("driver", "type"),
    "cache": put_cache,
    "discard": attribute("driver", "discard", lambda value: "unmap" if value else ""),
    "iops": limit("iops_sec"),
    "bandwidth": limit("bytes_sec"),
    "boot_order": attribute("boot", "order"),
    "serial": text_setter("serial"),
    "readonly": put_readonly,
}
NIC_SETTERS: Setters = {
    "mac": attribute("mac", "address"),
    "bridge": place_setter("bridge"),
    "network": place_setter("network"),
    "port": put_port,
    "tap": attribute("target", "dev"),
    "mtu": attribute("mtu", "size"),
    "queues": attribute("driver", "queues", lambda value: value if value > 1 else ""),
    "model": attribute("model", "type"),
    "link": attribute("link", "state", lambda value: "" if value else "down"),
}
SETTERS: Setters = {
    "title": text_setter("title"),
    "description": text_setter("description"),
    "domain_type": lambda root, value: root.set("type", value),
    "vcpus_max": set_vcpus_max,
    "vcpus": set_vcpus,
    "memory": set_memory,
    "memory_max": set_memory_max,
    "cpu_model": set_cpu_model,
    "address_bits": address_space.set_address_bits,
    "machine": set_machine,
    # Before the devices, whose own options count more.
    "hardware": hardware.set_hardware,
    **platform.SETTERS,
    "nvram": set_nvram,
    **tuning.SETTERS,
    "disks": set_disks,
    "nics": set_nics,
    "cloud_init": set_cloud_init,
    "cdroms": set_cdroms,
    "pci_devices": set_pci_devices,
    "usb_devices": set_usb_devices,
    "console_log": set_console_log,
    "vnc": set_vnc,
    "guest_agent": set_guest_agent,
    "watchdog": set_watchdog,
    "rng": set_rng,
}
