# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where libvirt finds a volume, and which volume a definition means. Pure.

The path of a volume outside Ceph has the name of its pool, so a definition can be read without any settings.

Private to the collection.
"""

from __future__ import annotations

import re
from xml.etree import ElementTree as ET

from .capabilities import Capabilities
from .directory.files import DATA
from .lvm import names as lvm
from .names import FOLDERS, RAW_COPY, split


def place_of(can: Capabilities, path: str) -> str:
    """Return the file or device of the volume `pool/name`; empty if QEMU reaches it over the network."""
    file = DATA if can.format == "qcow2" else RAW_COPY
    return {"file": f"{FOLDERS}/{path}/{file}", "block": lvm.device_of(*split(path))}.get(can.disk_type, "")


def volume_at(place: str) -> str | None:
    """Return `pool/name` for the file or device of a volume; None for any other."""
    match = re.fullmatch(rf"{re.escape(FOLDERS)}/([^/]+/[^/]+)/(?:{re.escape(DATA)}|{re.escape(RAW_COPY)})", place)
    return match[1] if match else lvm.volume_at(place)


def renamed_place(place: str, name: str) -> str:
    """Return the place of a volume under another name."""
    pool, file = split(volume_at(place) or "")[0], place.rpartition("/")[2]
    return lvm.device_of(pool, name) if lvm.volume_at(place) else f"{FOLDERS}/{pool}/{name}/{file}"


def volume_of(source: ET.Element) -> str | None:
    """Return the volume that a `<source>` names, in a pool of any kind; None if it names something else."""
    if source.get("protocol") == "rbd":
        return source.get("name", "")
    return volume_at(source.get("file") or source.get("dev") or "")


def attached(text: str) -> list[tuple[str, str]]:
    """Return the device name and the volume of each disk in a domain's XML that is a file or device of a pool."""
    found = []
    for disk in ET.fromstring(text).iterfind("devices/disk"):
        source, target = disk.find("source"), disk.find("target")
        if source is not None and target is not None and not source.get("protocol") and (path := volume_of(source)):
            found.append((target.get("dev", ""), path))
    return found


def variables_of(root: ET.Element) -> list[str]:
    """Return the volume with the UEFI variables of a domain, if it has one."""
    return list(filter(None, map(volume_of, root.iterfind("os/nvram/source"))))


def needed(text: str) -> list[str]:
    """Return the volumes that a node must acquire for a domain: those that are attached, and then its variables."""
    root = ET.fromstring(text)
    variables = variables_of(root) if root.find("os/nvram[@type='file']") is not None else []
    return [*(path for _target, path in attached(text)), *variables]
