# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The XML of a guest that changes clusters: what can't go along, and its disks and networks in the target. Pure.

The XML comes from another cluster, and could give the guest any file of the node. So only what is known passes.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from xml.etree import ElementTree as ET

from ...base.resource import Object, ResourceError
from ...base.units import parse_size
from ...engines.libvirt.elements import child, drop_children, put_attribute
from ...engines.libvirt.from_xml import (
    disks_of,
    is_cdrom,
    is_disk,
    is_seed,
    nics_of,
    source_of,
    to_dict,
    variables_image,
)
from ...engines.libvirt.to_xml import CONSOLE_LOG, put_cache, put_io, put_nic, put_source, set_vnc
from ...engines.pools.capabilities import CAPABILITIES, CEPH, Capabilities
from ...engines.pools.places import place_of

# The children that an element may have.
KNOWN = {
    ".": """name uuid genid metadata title description maxMemory memory currentMemory memoryBacking vcpu vcpus iothreads
        iothreadids cputune numatune resource os features cpu clock on_poweroff on_reboot on_crash pm devices""",
    "os": "type firmware loader nvram boot bootmenu bios",
    "devices": """emulator disk controller interface serial console channel input graphics audio sound video watchdog
        memballoon rng memory hub panic""",
    "devices/disk": "driver auth source backingStore target iotune readonly serial wwn boot alias address",
    "devices/interface": "mac source virtualport vlan bandwidth target model driver mtu link boot alias address",
    "devices/graphics": "listen",
}
# The types that a device may have.
TYPES = {
    "interface": ("bridge",),
    "serial": ("pty",),
    "console": ("pty",),
    "channel": ("unix",),
    "graphics": ("vnc",),
    "audio": ("none",),
    "input": ("mouse", "keyboard", "tablet"),
}
WORDS = {"hostdev": "a passed-through device", "tpm": "a TPM", "filesystem": "a folder of its node"}
FILES = re.compile(r"/usr/bin/(qemu-system-\w+|kvm)|/usr/share/OVMF/\w[\w.]*|/dev/urandom|/machine")
PLAIN_MTU = 1500


def parsed(text: str) -> ET.Element:
    """Return the XML of a domain, without what libvirt chooses on each node."""
    try:
        root = ET.fromstring(text)
        to_dict(root)
    except (ET.ParseError, ValueError, TypeError) as error:
        raise ResourceError(f"The ticket has no definition of a VM ({error}); make a new one.") from error
    drop_children(root, "seclabel")
    for device in (one for tag in ("serial", "console", "channel") for one in root.iterfind(f"devices/{tag}")):
        drop_children(device, "source")
        device.attrib.pop("tty", None)
    return root


def volumes(root: ET.Element) -> dict[str, str]:
    """Return the pool of each volume that goes along, by its name: the disks, the seed and the variables of UEFI."""
    sources = [source_of(disk) for disk in root.iterfind("devices/disk") if is_disk(disk) or is_seed(disk)]
    return {one["image"]: one["pool"] for one in (*sources, variables_image(root)) if "image" in one}


def _devices(root: ET.Element) -> Iterator[str]:
    """Yield the parts of a domain that are not known."""
    for path, known in KNOWN.items():
        tags = (one.tag for parent in root.iterfind(path) for one in parent)
        yield from (
            WORDS.get(tag) or f"<{tag.rpartition('}')[2]}> in its XML" for tag in tags if tag not in known.split()
        )
    for tag, kinds in TYPES.items():
        devices = root.iterfind(f"devices/{tag}")
        yield from (f"a <{tag}> of the type {one.get('type')}" for one in devices if one.get("type") not in kinds)
    for screen in root.iterfind("devices/graphics"):
        yield from (f"VNC with a {word}" for word in ("passwd", "socket") if screen.get(word))
    yield from ("a source of randomness on the network" for _one in root.iterfind("devices/rng/backend[@model='egd']"))


def _disks(root: ET.Element) -> Iterator[str]:
    """Yield the disks that can't be copied."""
    name = root.findtext("name")
    for disk in root.iterfind("devices/disk"):
        image, what = source_of(disk).get("image", ""), child(disk, "target").get("dev")
        if is_cdrom(disk):
            continue
        if not re.fullmatch(rf"{re.escape(name or '')}\.[\w-]+", image) or not (is_disk(disk) or is_seed(disk)):
            yield f"the disk {what}, which is not its own volume in a pool"
        elif is_disk(disk) and (disk.find("readonly") is not None or disk.find("source/encryption") is not None):
            yield f"the disk {image}, which is read-only or encrypted"
    if root.find("os/nvram") is not None and variables_image(root).get("image") != f"{name}.nvram":
        yield "UEFI variables in a file of its node"


def _files(root: ET.Element) -> Iterator[str]:
    """Yield the files of the node that a domain names, but for the sources that `settled` replaces."""
    replaced = (
        "metadata",
        "devices/disk/serial",
        "title",
        "description",
        "devices/disk/source",
        "devices/disk/backingStore",
        "os/nvram/source",
    )
    skipped = {one for path in replaced for top in root.iterfind(path) for one in top.iter()}
    log = CONSOLE_LOG.format(name=root.findtext("name"))
    for element in (one for one in root.iter() if one not in skipped):
        content = (element.text or "").strip()
        named = [text for text in (content, *element.attrib.values()) if "/" in text]
        named += [element.get("file") or content] if element.tag in ("log", "emulator", "loader", "backend") else []
        yield from (f"the file {text}" for text in named if text not in ("", log) and not FILES.fullmatch(text))


def obstacles(root: ET.Element) -> list[str]:
    """Return a sentence for each part of a domain that can't move to another cluster."""
    found = dict.fromkeys([*_devices(root), *_disks(root)] or _files(root))
    name = root.findtext("name")
    return [f"{name} has {one}, which can't move to another cluster; remove that, or export the VM." for one in found]


def _medium(source: Object) -> str:
    return str(source.get("image") or source.get("file", "").rpartition("/")[2])


def differences(root: ET.Element, spec: Object) -> Iterator[str]:
    """Yield a sentence for each difference between a guest and what the target's inventory has planned room for."""
    now = to_dict(root)
    if parse_size(now["memory"]) > parse_size(spec["memory"]) or now["vcpus"] > spec["vcpus"]:
        yield f"it has {now['vcpus']} vCPUs and {now['memory']}; declare at least that in vm_vcpus and vm_memory."
    for option in ("firmware", "secure_boot", "tpm"):
        if now[option] != spec[option]:
            yield f"it has vm_{option}: {str(now[option]).lower()}; declare that."
    for kind in ("disks", "nics"):
        if (names := [one["name"] for one in now[kind]]) and set(names) != {one["name"] for one in spec[kind]}:
            yield f"its vm_{kind} are named {', '.join(names)}; declare exactly these, each with its name."
    yield from _connections(now, spec)


def _connections(now: Object, spec: Object) -> Iterator[str]:
    """The same for its interfaces and CDs."""
    wanted = {nic["name"]: nic for nic in spec["nics"]}
    for nic in (nic for nic in now["nics"] if nic["name"] in wanted):
        if wanted[nic["name"]].get("mac") not in (None, nic["mac"]):
            yield f"its interface {nic['name']} has mac: {nic['mac']}; declare that."
        if nic["mtu"] > (wanted[nic["name"]].get("mtu") or PLAIN_MTU):
            yield f"its interface {nic['name']} has the MTU {nic['mtu']}; choose a network that has it, too."
    for number, source in enumerate(now["cdroms"]):
        if _medium(source) not in ("", *map(_medium, spec["cdroms"][number : number + 1])):
            yield f"it has the CD {_medium(source)}; put the same file in vm_images here, or take the CD out."


class Places:
    """Where the volumes of a cluster are for libvirt."""

    def __init__(self, pools: Mapping[str, Capabilities], home: str, access: Object) -> None:
        """`pools` are those outside Ceph, `home` has seeds and variables, and `access` opens RBD images."""
        self.pools, self.home, self.access = pools, home, access

    def put(self, element: ET.Element, pool: str, image: str) -> Object:
        """Replace the source of a disk, and return it."""
        place = place_of(self.pools.get(pool, CAPABILITIES[CEPH]), f"{pool}/{image}")
        source = {"pool": pool, "image": image} | ({"place": place} if place else self.access)
        drop_children(element, "source", "auth", "backingStore")
        put_source(element, source)
        return source

    def put_disk(self, disk: ET.Element, pool: str, image: str) -> None:
        """Put a disk into a pool. The guest keeps its write cache, or stays without one."""
        driver, source = child(disk, "driver"), self.put(disk, pool, image)
        driver.set("type", self.pools.get(pool, CAPABILITIES[CEPH]).format)
        put_io(disk, source)
        if "place" in source:
            put_cache(disk, "directsync" if driver.get("cache") in ("writethrough", "directsync") else "none")

    def put_medium(self, drive: ET.Element, medium: Object) -> None:
        """Put a base image into a CD drive."""
        if "file" in medium:
            drop_children(drive, "source", "auth", "backingStore")
            put_source(drive, medium)
            child(drive, "source", startupPolicy="optional")
        else:
            self.put(drive, medium["pool"], medium["image"])
        put_attribute(drive, "driver", "type", "qcow2" if "file" in medium else "raw")


def settled(text: str, spec: Object, places: Places) -> str:
    """Return the XML of a guest for the target, whose plan has the options `spec`. Raise ResourceError."""
    root, name = parsed(text), spec["name"]
    if root.findtext("name") != name:
        raise ResourceError(f"The ticket has no definition of {name}; make a new one.")
    if found := obstacles(root) or [f"{name}: {one}" for one in differences(root, spec)]:
        raise ResourceError("\n".join(found))
    pools, nics = {one["name"]: one["pool"] for one in spec["disks"]}, {one["name"]: one for one in spec["nics"]}
    for disk, element in disks_of(root):
        places.put_disk(element, pools[disk["name"]], f"{name}.{disk['name']}")
    for seed in filter(is_seed, root.iterfind("devices/disk")):
        places.put(seed, places.home, f"{name}.seed")
    for number, drive in enumerate(filter(is_cdrom, root.iterfind("devices/disk"))):
        if _medium(source_of(drive)):
            places.put_medium(drive, spec["cdroms"][number])
        else:
            drop_children(drive, "source", "auth", "backingStore")
            drive.set("type", "file")
    for variables in root.iterfind("os/nvram"):
        places.put(variables, places.home, f"{name}.nvram")
        child(variables, "source").extend(variables.findall("auth"))
        drop_children(variables, "auth")
    for nic, element in nics_of(root):
        drop_children(element, "source", "virtualport", "vlan", "target")
        wanted = {key: nics[nic["name"]].get(key) for key in ("bridge", "port", "tap", "vlan", "vlans")}
        put_nic(element, {}, wanted)
    if root.find("devices/graphics") is not None:
        set_vnc(root, spec.get("vnc") or True)
    return ET.tostring(root, "unicode")
