# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The definition of a VM that boots from a backup where nobody can reach it. Pure.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from collections.abc import Callable, Container, Mapping
from typing import TypeAlias
from xml.etree import ElementTree as ET

from ...base.resource import Object, ResourceError
from ...engines.libvirt.elements import child
from ...engines.libvirt.from_xml import auth_of
from ...engines.libvirt.to_xml import put_source
from ...engines.pools.names import split
from ...engines.pools.places import variables_of, volume_of

# What connects a VM to the world, or can't be used twice.
SHARED = ("interface", "hostdev", "filesystem", "redirdev", "smartcard", "shmem", "vsock", "lease")
# An image in Ceph, or what lets a disk use a file.
Copy: TypeAlias = "str | Callable[[ET.Element], None]"


def to_ceph(disk: ET.Element, image: str) -> None:
    """Let a disk use an image in Ceph. One that was a file or device has no key yet."""
    if (source := child(disk, "source")).get("protocol") == "rbd":
        source.set("name", image)
        return
    child(disk, "driver", type="raw").attrib.pop("io", None)
    put_source(disk, dict(zip(("pool", "image"), split(image), strict=True)))


def use_copy(disk: ET.Element, copy: Copy) -> None:
    """Let a disk, or the variables of UEFI, use a copy."""
    to_ceph(disk, copy) if isinstance(copy, str) else copy(disk)


def with_key(text: str, key: Callable[[], Object]) -> str:
    """Return a domain's XML in which each disk in Ceph has a key. `key` returns `ceph_user` and `ceph_secret_uuid`."""
    root = ET.fromstring(text)
    for disk in root.iterfind("devices/disk/source[@protocol='rbd']/.."):
        if auth_of(disk) is None:
            put_source(disk, key())
    return ET.tostring(root, encoding="unicode")


def isolated_domain(text: str, name: str, images: Mapping[str, Copy], there: Container[str], console: str) -> str:
    """Return the XML of a VM with another name, without any network.

    `images` has the copies of its disks by `pool/image`. Other disks are kept if they are read-only and in `there`, as
    the seed of cloud-init is. The serial console is written to the file `console`.
    """
    root = ET.fromstring(text)
    for tag in ("uuid", "metadata", "title"):
        for element in root.findall(tag):
            root.remove(element)
    for element in root.iterfind("name"):
        element.text = name
    devices = root.find("devices")
    if devices is None:
        raise ResourceError(f"{name}: its definition has no devices.")
    for device in list(devices):
        sources = device.findall("source") if device.tag == "disk" else []
        image = next((volume_of(source) or "" for source in sources), "")
        if image in images:
            use_copy(device, images[image])
        elif device.tag in SHARED or (device.tag == "disk" and (device.find("readonly") is None or image not in there)):
            devices.remove(device)
    for variables, image in zip(root.iterfind("os/nvram/source/.."), variables_of(root), strict=False):
        use_copy(variables, images.get(image, ""))
    for log in devices.iterfind("*/log"):
        log.set("file", console)
    return ET.tostring(root, encoding="unicode")
