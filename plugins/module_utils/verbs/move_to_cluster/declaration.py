# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables with which the other inventory declares a VM that moves. Pure.

Private to the collection.
"""

from __future__ import annotations

import json

from ...base.resource import Object, ResourceError, given
from ...base.units import format_size
from ...engines.libvirt.from_xml import to_dict
from .machine import parsed


def pinned(variables: Object, offer: Object, addresses: str) -> Object:
    """Return the variables of a VM, with all that its cluster has chosen for it. The other one might choose otherwise.

    `addresses` is the note with those from pools.
    """
    now, leased = to_dict(parsed(offer["definition"])), json.loads(addresses)
    written = {one.get("name") or f"disk{at}": one for at, one in enumerate(variables.get("vm_disks") or [])}
    nics = variables.get("vm_nics") or []
    declared = written.keys() or ({"disk0"} if variables.get("vm_image") else set())
    if declared != {one["name"] for one in now["disks"]} or {one["name"] for one in nics} != {
        one["name"] for one in now["nics"]
    }:
        raise ResourceError(f"{now['name']} has other disks or interfaces than the inventory says; run site.yml first.")
    disks, macs = {one["name"]: one for one in now["disks"]}, {one["name"]: one["mac"] for one in now["nics"]}
    found = {
        "vm_image": variables.get("vm_image") or "",
        **{f"vm_{name}": now[name] for name in ("vcpus", "memory", "firmware", "secure_boot", "tpm")},
        "vm_disks": [
            written.get(name, {})
            | {"name": name, "pool": disks[name]["pool"], "size": format_size(offer["sizes"][disks[name]["image"]])}
            for name in written or disks
        ],
        "vm_nics": [
            nic | {"mac": macs[nic["name"]]} | ({"address": leased[nic["name"]]} if nic["name"] in leased else {})
            for nic in nics
        ],
    }
    address = leased.get(nics[0]["name"]) if nics else None
    return given(ansible_host=address) | variables | found
