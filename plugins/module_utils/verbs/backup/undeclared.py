# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The VMs that the cluster has and the inventory doesn't, such as one that a playbook has restored, cloned or imported.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from dataclasses import replace
from xml.etree import ElementTree as ET

from ...base.command import say
from ...base.resource import Object, ResourceError, given
from ...base.units import format_size
from ...cluster.health.vms import is_temporary
from ...engines.libvirt.from_xml import to_dict
from ..snapshot.find import VmFinder
from .restic import UNDECLARED
from .schedule import DAILY
from .settings import Settings

# The defaults of the role vm.
RULES: Object = {"backup": DAILY, "keep": {"daily": 7, "weekly": 4, "monthly": 12}, UNDECLARED: True}


def included(settings: Settings, finder: VmFinder) -> Settings:
    """Return the settings with these VMs, too. One without a disk in a pool, such as a storage VM, is not ours."""
    try:
        names = [name for name in finder.names() if name not in settings.vms and not is_temporary(name)]
        found = finder.find(names) if names else {}
    except ResourceError as error:
        say(f"VMs outside the inventory are not backed up now: {error}", problem=True)
        return settings
    return replace(settings, vms={name: RULES for name, vm in found.items() if vm.images} | settings.vms)


def variables(definition: str, disks: list[Object]) -> Object:
    """Return the variables with which a VM is restored. `disks` are those of its manifest.

    The security groups of an interface are unknown, so one that has rules is left out.
    """
    now, saved = to_dict(ET.fromstring(definition)), {disk["image"]: disk for disk in disks}
    attached = [(disk, saved.get(f"{disk.get('pool')}/{disk.get('image')}")) for disk in now["disks"]]
    return {
        "vm_image": "",
        **{f"vm_{name}": now[name] for name in ("vcpus", "memory", "firmware", "secure_boot", "tpm", "clock")},
        "vm_disks": [
            {"name": entry["name"], "pool": entry["pool"], "size": format_size(entry["size"]), "bus": disk["bus"]}
            for disk, entry in attached
            if entry
        ],
        "vm_nics": [
            given(name=nic["name"], network=nic["bridge"], vlan=nic["vlan"] or None, vlans=nic["vlans"] or None)
            | {key: nic[key] for key in ("mac", "model", "link")}
            for nic in now["nics"]
            if nic.get("bridge") and not (nic["tap"] or nic["port"])
        ],
    }
