# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Normalize the options of the module `domain`, to compare them with a domain: defaults, names, addresses. Pure.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import re
import uuid
from collections.abc import Callable, Container, Iterable
from dataclasses import dataclass
from functools import lru_cache
from ipaddress import ip_address
from itertools import zip_longest
from string import ascii_lowercase
from typing import Any

from ...base.resource import Object, ResourceError, given
from ...base.units import MIB, format_size, parse_size
from ..node.pci import pci_address
from ..pools.capabilities import STORED
from ..pools.places import place_of, volume_at
from . import hardware, vlans
from .address_space import default_maximum, lacking_bits
from .from_xml import LOOPBACK, SOURCES, is_managed
from .spec import RETURNED
from .tuning import number_list

bytes_of = lru_cache(parse_size)
NAMESPACE = uuid.uuid5(uuid.NAMESPACE_DNS, "domain.cairn.hci")
BUS_PREFIX = {"virtio": "vd", "scsi": "sd", "sata": "sd", "usb": "sd", "ide": "hd"}
FORMATS = ("raw", "qcow2")
VLAN_ON_BRIDGE = 11_000_000
DEFAULTS: Object = {
    "title": "",
    "description": "",
    "vcpus": 1,
    "memory": "1GiB",
    "machine": "q35",
    "hardware": hardware.PLAIN,
    "firmware": "bios",
    "secure_boot": False,
    "nvram": {},
    "tpm": False,
    "clock": "utc",
    "hyperv": False,
    "pinned_cpus": "",
    "numa_nodes": "",
    "hugepages": "",
    "disks": [],
    "nics": [],
    "pci_devices": [],
    "usb_devices": [],
    "cloud_init": {},
    "cdroms": [],
    "console_log": True,
    "vnc": True,
    "guest_agent": True,
    "watchdog": False,
    "rng": True,
}
NIC_DEFAULTS: Object = {
    "port": "",
    "tap": "",
    "vlan": 0,
    "vlans": [],
    "mtu": 0,
    "queues": 1,
    "model": "virtio",
    "link": True,
}
SERIAL_LENGTH = 20
# What a domain uses besides the guest's memory: QEMU itself, and librbd's cache for each disk (rbd_cache_size).
QEMU_MEMORY, DISK_MEMORY = 96 * MIB, 32 * MIB
CLOCKS = ("utc", "localtime")
USB_DEVICE = re.compile(r"[0-9a-f]{4}:[0-9a-f]{4}")
MAC_ADDRESS = re.compile(r"[0-9a-f]{2}(:[0-9a-f]{2}){5}")


@dataclass(frozen=True)
class Capabilities:
    """What the node's libvirt supports. `machines` is empty if the driver has no machine types."""

    domain_type: str
    arch: str
    machines: frozenset[str]
    version: int


def new_uuid(name: str, taken: Container[str] = ()) -> str:
    """The UUID of a new domain, the same on every node. A domain that was renamed may have taken the first choice."""
    found = str(uuid.uuid5(NAMESPACE, name))
    return new_uuid(found, taken) if found in taken else found


def own_tap(mac: str) -> str:
    """The tap of a NIC that can only use its own addresses, for firewall rules. Longer names aren't possible."""
    return f"vm-{mac.replace(':', '')}"


def derive_mac(domain: str, nic: str) -> str:
    """The MAC address of a new NIC, derived from the names of domain and NIC so that it is always the same."""
    digest = hashlib.sha256(f"{domain}/{nic}".encode()).hexdigest()
    return f"52:54:00:{digest[0:2]}:{digest[2:4]}:{digest[4:6]}"


def spare_mac(domain: str, nic: str) -> str:
    """The MAC address of a NIC whose derived one is taken. It is locally administered, too."""
    return "56:" + hashlib.sha256(f"{domain}/{nic}".encode()).digest()[:5].hex(":")


def head_room_vcpus(vcpus: int, socket: int = 1) -> int:
    """The default maximum of vcpus: twice as many, at least 4, in whole sockets. An unused one costs about 100 KiB."""
    return -(-max(vcpus, min(max(2 * vcpus, 4), 240)) // socket) * socket


@lru_cache
def head_room_memory(memory: str) -> str:
    """The default maximum of memory: as a rule, four times as much. Empty DIMM slots use none."""
    return format_size(default_maximum(parse_size(memory)))


def overhead(disks: int = 0) -> int:
    """The memory in bytes that a domain takes from its node in addition to the guest's."""
    return QEMU_MEMORY + disks * DISK_MEMORY


@lru_cache
def memory_size(text: str, what: str = "size") -> str:
    """A memory size in whole MiB, as libvirt stores it. Cached, because most domains of a task share a few sizes."""
    size = parse_size(text, what)
    if size % MIB:
        raise ResourceError(f"{what}: {text} is not a whole number of MiB.")
    return format_size(size)


def same_machine(wanted: str, current: str) -> bool:
    """Whether `current` (pc-q35-10.0) is a version of `wanted` (q35)."""
    family: str = {"pc": "pc-i440fx"}.get(wanted, wanted)
    return wanted == current or current.startswith((f"{family}-", f"pc-{family}-"))


def free_target(bus: str, taken: set[str]) -> str:
    """The first device name on `bus` that is not taken."""
    letters: list[str] = [*ascii_lowercase, *(a + b for a in ascii_lowercase for b in ascii_lowercase)]
    prefix: str = BUS_PREFIX[bus]
    return next(prefix + letter for letter in letters if prefix + letter not in taken)


def same_source(one: Object, other: Object) -> bool:
    """Whether two disks have the same source."""
    places = [{k: item[k] for k in SOURCES if item.get(k)} for item in (one, other)]
    return places[0] == places[1] != {}


def pair(
    wanted: Iterable[Object], current: list[Object], *rules: Callable[[Object, Object], bool]
) -> list[tuple[Object, Object | None]]:
    """Pair each wanted item with its current one: by name, or else by the first rule that finds an unpaired one."""
    found: dict[str, Object | None] = {}
    left = list(current)
    items = list(wanted)
    for rule in (lambda w, c: w["name"] == c["name"], *rules):
        for item in items:
            if found.get(item["name"]) is None:
                match = next((c for c in left if rule(item, c)), None)
                found[item["name"]] = match
                if match is not None:
                    left.remove(match)
    return [(item, found[item["name"]]) for item in items]


def same_mac(one: Object, other: Object) -> bool:
    """Whether two NICs have the same address."""
    return bool(one.get("mac")) and str(one["mac"]).lower() == other.get("mac")


def foreign_nic(one: Object, other: Object) -> bool:
    """Whether a NIC created by another tool is connected where the wanted one should be."""
    place = [(item.get("bridge"), item.get("network")) for item in (one, other)]
    unnamed = is_managed(other) and re.fullmatch(r"nic\d+", other["name"]) is not None
    return not one.get("mac") and place[0] == place[1] and unnamed


def pair_disks(wanted: Iterable[Object], current: list[Object]) -> list[tuple[Object, Object | None]]:
    """Pair each wanted disk with the domain's. A renamed disk is recognized by its source."""
    return pair(wanted, current, same_source)


def pair_nics(wanted: Iterable[Object], current: list[Object]) -> list[tuple[Object, Object | None]]:
    """Pair each wanted NIC with the domain's. A renamed NIC is recognized by its address."""
    return pair(wanted, current, same_mac, foreign_nic)


# As Ansible reads a boolean. The library of a node has no Ansible.
YES, NO = ("y", "yes", "on", "1", "true", "t"), ("n", "no", "off", "0", "false", "f")


class Normaliser:
    """Convert the options of one domain to the form of `from_xml.to_dict`, with all defaults for a new domain.

    Values that the domain already has are always accepted, even if they couldn't be set.
    """

    def __init__(self, wanted: Object, current: Object | None, host: Capabilities | None, common: Object) -> None:
        """`host` is None in check mode on a node without libvirt; `common` are the module's options."""
        self.wanted = {field: value for field, value in given(**wanted).items() if field not in RETURNED}
        self.current = current
        self.host = host
        self.common = common
        self.domain_type = wanted.get("domain_type") or common.get("domain_type", "auto")
        self.name: str = wanted["name"]

    def options(self) -> Object:
        """Return the normal form. Raise ResourceError for invalid options."""
        wanted = self.wanted
        if self.current is None:
            self.check_name(self.name, "name")
            host = self.host
            model = (
                {}
                if host is None
                else {"kvm": {"cpu_model": "host-model"}, "qemu": {"cpu_model": "maximum"}}.get(host.domain_type, {})
            )
            wanted = {"uuid": new_uuid(self.name)} | DEFAULTS | model | self.new_hardware() | wanted
        elif self.domain_type != "auto":
            wanted = wanted | {"domain_type": self.domain_type}
        wanted = wanted | self.identity(wanted) | self.sizes(wanted) | self.machine(wanted) | self.storage(wanted)
        wanted |= self.node_parts(wanted)
        wanted = self.with_address_bits(wanted)
        if "nics" in wanted:
            wanted |= {"nics": self.nics(wanted["nics"], (self.current or {}) | wanted)}
        if "pci_devices" in wanted:
            wanted |= {"pci_devices": self.pci_devices(wanted["pci_devices"])}
        if "usb_devices" in wanted:
            wanted |= {"usb_devices": self.usb_devices(wanted["usb_devices"])}
        if "vnc" in wanted:
            wanted |= {"vnc": self.vnc(wanted["vnc"])}
        if not self.holds("power", wanted) and wanted.get("power") in {"crashed", "suspended"}:
            raise self.fail(f"power can't be set to {wanted['power']}; use running, stopped or paused.")
        return wanted

    def new_hardware(self) -> Object:
        """The version of the hardware that the module's options give this domain if it is new."""
        version = (self.common.get("new_hardware") or {}).get(self.name)
        if version is not None and str(version) not in map(str, hardware.VERSIONS):
            raise self.fail(f"new_hardware is {version!r}; choose from {', '.join(map(str, hardware.VERSIONS))}.")
        return {} if version is None else {"hardware": int(version)}

    def with_address_bits(self, wanted: Object) -> Object:
        """The options with the address bits that somebody chose, or those without which the domain can't start."""
        found = {field: value for field, value in wanted.items() if field != "address_bits" or value}
        now = self.current or {}
        if now.get("power") == "stopped" and (bits := lacking_bits(now | found)):
            return found | {"address_bits": bits}
        return found

    def holds(self, field: str, wanted: Object) -> bool:
        """Whether the domain already has the value."""
        return self.current is not None and field in wanted and wanted[field] == self.current.get(field)

    def fail(self, text: str) -> ResourceError:
        """An error that names the domain."""
        return ResourceError(f"domain {self.name}: {text}")

    def check_name(self, name: str, what: str) -> None:
        """Raise ResourceError for a name that libvirt would reject."""
        pattern = r"[^/\s][^/\n]*" if what == "name" else r"[A-Za-z0-9_-]+"
        if not re.fullmatch(pattern, name):
            raise self.fail(f"{what} {name!r} is not a valid name; use letters, digits, '-' and '_'.")

    def check_item(self, kind: str, item: Object, now: Object) -> None:
        """Raise ResourceError for an invalid name, and for changes to a disk or NIC of a type that we don't manage."""
        if item["name"] != now.get("name"):
            self.check_name(item["name"], kind)
        if now and not is_managed(now) and any(now.get(field) != value for field, value in item.items()):
            raise self.fail(
                f"{kind} {item['name']}: the domain already has it as {now['name']}, of a type that this module does "
                "not manage; leave it out, or give the new one another name and address."
            )

    def identity(self, wanted: Object) -> Object:
        """The UUID, which never changes."""
        if "uuid" not in wanted:
            return {}
        try:
            text = str(uuid.UUID(wanted["uuid"]))
        except ValueError:
            raise self.fail(f"uuid {wanted['uuid']!r} is not a UUID.") from None
        if self.current is not None and self.current["uuid"] != text:
            raise self.fail(f"its UUID is {self.current['uuid']} and can't be changed to {text}; leave out uuid.")
        return {"uuid": text}

    def sizes(self, wanted: Object) -> Object:
        """Memory and vcpus; a new domain gets room to grow."""
        found: Object = {}
        for field in ("memory", "memory_max"):
            if field in wanted and not self.holds(field, wanted):
                try:
                    found[field] = memory_size(wanted[field], field)
                except ResourceError as error:
                    raise self.fail(str(error)) from error
        if "vcpus" in wanted and wanted["vcpus"] < 1:
            raise self.fail(f"vcpus is {wanted['vcpus']}; a domain needs at least 1.")
        whole = (self.current or {}) | wanted | found
        if self.current is None:
            room = {"vcpus_max": head_room_vcpus(whole["vcpus"]), "memory_max": head_room_memory(whole["memory"])}
            found, whole = room | wanted | found, room | whole
        for field, least in (("vcpus_max", whole["vcpus"]), ("memory_max", whole["memory"])):
            if field in wanted and self.less(whole[field], least):
                raise self.fail(f"{field} is {whole[field]}; it must be at least {least}.")
        return found

    @staticmethod
    def less(one: int | str, other: int | str) -> bool:
        """Compare numbers, or sizes."""
        return one < other if isinstance(one, int) and isinstance(other, int) else bytes_of(one) < bytes_of(other)

    def machine(self, wanted: Object) -> Object:
        """The machine type; an existing domain keeps its version."""
        machine = wanted.get("machine")
        if machine is None:
            return {}
        if self.current is not None and (not machine or same_machine(machine, self.current["machine"])):
            return {"machine": self.current["machine"]}
        if self.current is not None and ("q35" in machine) != ("q35" in self.current["machine"]):
            raise self.fail(
                f"machine {self.current['machine']} can't be changed to {machine}, whose PCI slots differ; create a "
                "new domain with its disks."
            )
        if self.host is not None and not self.host.machines:
            return {"machine": None} if self.current is None else {}
        if self.host is not None and machine not in self.host.machines:
            raise self.fail(f"machine {machine!r} is not supported here; 'virsh capabilities' lists those that are.")
        return {}

    def node_parts(self, wanted: Object) -> Object:
        """The clock, and the parts of the node that the guest gets, in libvirt's spelling."""
        if wanted.get("clock", "utc") not in CLOCKS and not self.holds("clock", wanted):
            raise self.fail(f"clock is {wanted['clock']}; choose one of {', '.join(CLOCKS)}.")
        spelling: dict[str, Callable[[str], str]] = {
            "pinned_cpus": number_list,
            "numa_nodes": number_list,
            "hugepages": memory_size,
        }
        found = {}
        for field, spelled in spelling.items():
            if wanted.get(field) and not self.holds(field, wanted):
                try:
                    found[field] = spelled(wanted[field])
                except ResourceError as error:
                    raise self.fail(f"{field}: {error}") from error
        return found

    def storage(self, wanted: Object) -> Object:
        """Disks, CDs, the cloud-init seed and the firmware's variables."""
        now = self.current or {}
        found: Object = {
            field: self.source(given(**wanted[field]), now.get(field) or {}, field)
            for field in ("cloud_init", "nvram")
            if wanted.get(field)
        }
        if "cdroms" in wanted:
            # A drive that is no longer needed is emptied.
            drives = zip_longest(wanted["cdroms"], now.get("cdroms", []), fillvalue=dict[str, Any]())
            found["cdroms"] = [self.source(given(**item), drive, "cdroms") for item, drive in drives]
        if "disks" in wanted:
            found["disks"] = self.disks([given(**item) for item in wanted["disks"]])
        return found

    def source(self, item: Object, now: Object, what: str) -> Object:
        """Where the data is: an image with its pool, a file or a block device."""
        kinds = [kind for kind in ("image", "file", "device") if item.get(kind)]
        if not kinds and what in {"cloud_init", "nvram", "cdroms"}:
            return {}
        if len(kinds) != 1 or (kinds == ["image"]) != ("pool" in item):
            raise self.fail(f"{what} needs either pool and image, or file, or device.")
        found = {kind: item[kind] for kind in SOURCES if item.get(kind)}
        if path := volume_at(found.get("file") or found.get("device") or ""):
            raise self.fail(f"{what} is the volume {path}; name it with pool and image.")
        if can := self.common.get("pools", {}).get(found.get("pool")):
            is_disk, where = what not in {"cloud_init", "nvram", "cdroms"}, f"{what}: {found['pool']} is {can.title}"
            if is_disk and can is STORED:
                raise self.fail(f"{where}, which has no disks; use one of storage_pools.")
            if not is_disk and can is not STORED:
                raise self.fail(f"{where}, which only has disks; use a pool in Ceph, or without Ceph the pool vms.")
            return found | {"place": place_of(can, f"{found['pool']}/{found['image']}")}
        key = item if item.get("ceph_secret_uuid") else self.common
        if not key.get("ceph_secret_uuid"):
            # A device that is in Ceph already keeps its key, or does without.
            key = now if now.get("image") and not now.get("place") else self.common.get("key", {})
        if "image" in found and key.get("ceph_secret_uuid"):
            found |= {
                "ceph_user": key.get("ceph_user") or self.common["ceph_user"],
                "ceph_secret_uuid": key["ceph_secret_uuid"].lower(),
            }
        return found

    def disks(self, items: list[Object]) -> list[Object]:
        """The disks; a new domain boots from the first, unless the options set a boot order."""
        self.once([item["name"] for item in items], "disk")
        current = [] if self.current is None else self.current["disks"]
        found = [self.disk(item, now or {}) for item, now in pair_disks(items, current)]
        if self.current is None and found and not any(disk.get("boot_order") for disk in found):
            found[0]["boot_order"] = 1
        return found

    def disk(self, item: Object, now: Object) -> Object:
        """One disk; `now` is its current state, if the domain has it."""
        what = f"disk {item['name']}"
        item = {field: value for field, value in item.items() if field != "target"}
        self.check_item("disk", item, now)
        if any(item.get(field) for field in SOURCES) or not now:
            item = self.placed(item, now, what)
        for field, known in (("format", FORMATS), ("bus", self.buses())):
            if field in item and item[field] not in (now.get(field), *known):
                raise self.fail(f"{what}: {field} {item[field]} is not supported; choose one of {', '.join(known)}.")
        for field in ("size", "bandwidth"):
            if field in item and item[field] != now.get(field):
                text = str(item[field])
                item[field] = (
                    "0B"
                    if field == "bandwidth" and text in {"0", "0B"}
                    else format_size(parse_size(text, f"domain {self.name}: {what}: {field}"))
                )
        return item

    def buses(self) -> tuple[str, ...]:
        """The buses for disks; only the old machine type has IDE."""
        machine = self.wanted.get("machine") or (self.current or DEFAULTS)["machine"]
        return tuple(bus for bus in BUS_PREFIX if bus != "ide" or "q35" not in machine)

    def placed(self, item: Object, now: Object, what: str) -> Object:
        """A disk with its source, and the defaults that depend on a new source."""
        source = self.source(item, now, what)
        item = {field: value for field, value in item.items() if field not in SOURCES} | source
        can = self.common.get("pools", {}).get(source.get("pool"))
        if can and (fault := can.cache_fault(source["pool"], item.get("cache"))):
            raise self.fail(f"{what}: cache: {fault}")
        if same_source(item, now):
            return item
        if can:
            if item.get("format", can.format) != can.format:
                raise self.fail(f"{what}: {source['pool']} is {can.title}, so it is {can.format}; leave out format.")
            return ({} if now else self.new_disk(item)) | {"format": can.format, "cache": "none"} | item
        if "image" in source and item.get("format", "raw") != "raw":
            raise self.fail(f"{what}: RBD images are always raw; leave out format {item['format']}.")
        fresh = {"format": "qcow2" if source.get("file", "").endswith(".qcow2") else "raw"}
        return fresh | ({} if now else self.new_disk(item)) | item

    def new_disk(self, item: Object) -> Object:
        """The defaults of a new disk. One that could move out of Ceph while it is in use would keep its cache mode."""
        in_ceph = "none" if self.common.get("pools") else "writeback"
        cache = in_ceph if "image" in item else "none" if "device" in item else "default"
        return {
            "bus": "virtio",
            "cache": cache,
            "discard": True,
            "iops": 0,
            "bandwidth": "0B",
            "boot_order": 0,
            "serial": item["name"][:SERIAL_LENGTH],
            "readonly": False,
        }

    def once(self, names: list[str], what: str) -> None:
        """Raise ResourceError for a name that is listed twice."""
        twice = next((name for name in names if names.count(name) > 1), None)
        if twice:
            raise self.fail(f"{what} {twice} is listed twice; a domain can have it only once.")

    def nics(self, items: list[Object], domain: Object) -> list[Object]:
        """The `domain`'s NICs, each with its MAC address: as set, or else the current one, or else a derived one."""
        self.once([item["name"] for item in items], "nic")
        current = [] if self.current is None else self.current["nics"]
        pairs = pair_nics([given(**item) for item in items], current)
        found = [self.nic(self.queues(item, now, domain) | item, now or {}) for item, now in pairs]
        macs = [nic["mac"] for nic in current]
        self.once([nic["mac"] for nic in found if macs.count(nic["mac"]) < 2], "MAC address")
        return found

    @staticmethod
    def queues(item: Object, now: Object | None, domain: Object) -> Object:
        """The default queues of a NIC that is new, or of another model. Others keep theirs, to need no restart."""
        version = domain.get("hardware", hardware.PLAIN)
        if version == hardware.PLAIN or (now and item.get("model") in (None, now["model"])):
            return {}
        model = item.get("model") or NIC_DEFAULTS["model"]
        return {"queues": hardware.nic_queues(version, domain["vcpus"], model)}

    def nic(self, item: Object, now: Object) -> Object:
        """One NIC; `now` is its current state, if the domain has it."""
        what, places = f"nic {item['name']}", ("bridge", "network")
        self.check_item("nic", item, now)
        if not now or any(place in item for place in places):
            if ("bridge" in item) == ("network" in item):
                raise self.fail(f"{what} needs either a bridge or a network.")
        else:
            item = {place: now[place] for place in places if place in now} | item
        if now.get("port") and any(now.get(place) != item.get(place) for place in places):
            # It belongs to the bridge that the NIC leaves.
            item = {"port": ""} | item
        mac = str(item.get("mac") or now.get("mac") or derive_mac(self.name, item["name"])).lower()
        if mac != now.get("mac") and (not MAC_ADDRESS.fullmatch(mac) or int(mac[1], 16) % 2):
            raise self.fail(f"{what}: {mac} is not a unicast MAC address.")
        item = ({} if now else NIC_DEFAULTS) | item | self.vlans(item, now) | {"mac": mac}
        whole = now | item
        if whole.get("queues", 1) > 1 and not whole["model"].startswith("virtio"):
            raise self.fail(f"{what}: only the model virtio supports {whole['queues']} queues; set queues to 1.")
        return item

    def vnc(self, value: bool | str) -> bool | str:
        """Whether VNC is enabled, or the address on which it listens."""
        if self.holds("vnc", {"vnc": value}):
            return value
        if value in LOOPBACK or (word := str(value).lower().strip()) in YES:
            return True
        if word in NO:
            return False
        try:
            return str(ip_address(value))
        except ValueError:
            raise self.fail(f"vnc {value!r} is invalid; use true, false or an IP address.") from None

    def pci_devices(self, addresses: list[str]) -> list[str]:
        """The sorted addresses of the devices to pass through."""
        wrong = next((text for text in addresses if pci_address(text) is None), None)
        if wrong is not None:
            raise self.fail(f"pci_devices: {wrong!r} is not a PCI address such as 0000:03:00.0.")
        found = sorted(str(pci_address(text)) for text in addresses)
        self.once(found, "PCI device")
        return found

    def usb_devices(self, devices: list[str]) -> list[str]:
        """The sorted vendors and products of the devices to pass through."""
        found = sorted(text.lower() for text in devices)
        wrong = next((text for text in found if not USB_DEVICE.fullmatch(text)), None)
        if wrong is not None:
            raise self.fail(f"usb_devices: {wrong!r} is not vendor:product, such as 0951:1666, as 'lsusb' shows it.")
        self.once(found, "USB device")
        return found

    def vlans(self, nic: Object, now: Object) -> Object:
        """The VLANs of a NIC. Raise ResourceError for invalid ones, and if this libvirt doesn't support any."""
        try:
            found = vlans.normalised(nic, now)
        except ResourceError as error:
            raise self.fail(f"nic {nic['name']}: {error}") from None
        new = any(value and value != now.get(key) for key, value in found.items())
        if new and "bridge" in nic and self.host is not None and self.host.version < VLAN_ON_BRIDGE:
            release = f"{self.host.version // 1_000_000}.{self.host.version // 1000 % 1000}"
            raise self.fail(
                f"nic {nic['name']}: VLANs on a Linux bridge need libvirt 11.0 (Debian 13), this node has {release}; "
                "use a separate bridge for the VLAN."
            )
        return found
