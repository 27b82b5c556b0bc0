# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The definition of a VM that boots from a backup where nobody can reach it. Pure.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from collections.abc import Container, Mapping
from xml.etree import ElementTree as ET

from ansible_collections.cairn.hci.plugins.module_utils.resource import ResourceError

# What connects a VM to the world, or can't be used twice.
SHARED = ("interface", "hostdev", "filesystem", "redirdev", "smartcard", "shmem", "vsock", "lease")


def isolated_domain(text: str, name: str, images: Mapping[str, str], there: Container[str], console: str) -> str:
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
        image = next((source.get("name", "") for source in sources), "")
        if image in images:
            sources[0].set("name", images[image])
        elif device.tag in SHARED or (device.tag == "disk" and (device.find("readonly") is None or image not in there)):
            devices.remove(device)
    for source in root.iterfind("os/nvram/source"):
        source.set("name", images.get(source.get("name", ""), ""))
    for log in devices.iterfind("*/log"):
        log.set("file", console)
    return ET.tostring(root, encoding="unicode")
