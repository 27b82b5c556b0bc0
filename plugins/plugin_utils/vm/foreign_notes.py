# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How a VM differs from the machine of another system that it comes from. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from ...module_utils.base.resource import ResourceError
from ...module_utils.engines.libvirt.tuning import number_list
from ..cluster import flavours
from ..cluster.inventory import or_none
from ..common.notations import mac_address
from . import foreign_labels
from .guest import SYSTEMS
from .hardware import DESKTOP_SOCKETS, TOO_MANY_SOCKETS
from .trunks import numbers_in

Values = Mapping[str, Any]
# What the inventory gives a VM unless it says otherwise.
DEFAULTS = {"vm_firmware": "bios", "vm_clock": "utc", "vm_secure_boot": False, "vm_tpm": False}


def differences(machine: Values, variables: Values, declared: Values) -> list[str]:
    """Return a sentence for each. `variables` are chosen by the import, unless the VM is `declared` in the inventory.

    Raise ResourceError if the declared VM wouldn't boot.
    """
    found = [*machine.get("notes", []), *foreign_labels.differences(machine, declared)]
    if "firmware" not in machine:
        found.append(
            "A disk image has no settings: unless you choose them, it gets 1 vCPU, 1GiB and BIOS. A system that was "
            "installed with UEFI needs firmware=uefi."
        )
    elif declared:
        found += of_inventory(variables, declared)
    if (declared or variables).get("vm_machine") == "pc":
        found.append("It gets the chipset i440FX, because of vm_machine: pc, which disks on IDE need.")
    # A clock in local time is the sign of Windows that all sources give.
    large_windows = machine.get("clock") == "localtime" and (machine.get("vcpus") or 0) > DESKTOP_SOCKETS
    if large_windows and not declared.get("vm_hardware"):
        found.append(TOO_MANY_SOCKETS)
    if machine.get("tpm"):
        found.append("Its TPM starts empty: suspend BitLocker before the import, or have the recovery key at hand.")
    if machine.get("firmware") == "uefi":
        found.append(
            "Its UEFI boot entries and its own keys are not carried over: it boots EFI/BOOT/BOOTX64.EFI or Windows. In "
            "Debian, run 'grub-install --force-extra-removable' before the import."
        )
    return list(dict.fromkeys([*found, *of_devices(machine, declared if declared else variables)]))


def of_inventory(variables: Values, declared: Values) -> Iterator[str]:
    """Name the settings that the inventory overrides."""
    implied = DEFAULTS | SYSTEMS.get(str(declared.get("vm_os")), {})
    for name, default in DEFAULTS.items():
        old, new = variables.get(name, default), declared.get(name, implied[name])
        if str(old).lower() == str(new).lower():
            continue
        if name == "vm_firmware":
            raise ResourceError(
                f"The old machine boots with {old}, but the VM has {new} in the inventory; set vm_firmware: {old}. If "
                f"it boots with both, add -e firmware={new}."
            )
        yield f"The inventory gives it {name}: {str(new).lower()}, but the old machine has {str(old).lower()}."
    for name in ("vm_memory", "vm_vcpus", "vm_machine"):
        flavoured = name in flavours.VARIABLES.values() and declared.get(flavours.CHOICE)
        if name in variables and not declared.get(name) and not flavoured:
            yield f"The inventory has no {name} for it, so it gets the default; the old machine has {variables[name]}."
    if variables.get("vm_cdroms") and not declared.get("vm_cdroms"):
        yield "Its CDs are not imported, because the VM is in the inventory already; see vm_cdroms."


def devices(variables: Values, name: str) -> list[Values]:
    """The disks or interfaces of a VM; by default it has one. Preflight refuses what has another shape."""
    found = variables.get(name)
    return [one for one in found if isinstance(one, Mapping)] if isinstance(found, list) else [{}]


def vlans_of(nic: Values) -> str:
    """The VLANs of an interface in words; empty if it has none."""
    written = nic.get("vlans")
    numbers = or_none(numbers_in, written, "") if isinstance(written, list) else None
    tagged = number_list(",".join(str(one) for one in numbers or () if one != (nic.get("vlan") or 1)))
    return " and ".join(
        [f"VLAN {nic.get('vlan')}"] * bool(nic.get("vlan")) + [f"the tagged VLANs {tagged}"] * bool(tagged)
    )


def of_devices(machine: Values, variables: Values) -> Iterator[str]:
    """Name the disks and interfaces that the guest sees as other hardware."""
    for old, new in zip(machine["disks"], devices(variables, "vm_disks"), strict=False):
        if (bus := new.get("bus", "virtio")) != (old.get("controller") or old.get("bus")):
            yield f"Disks move to a {bus} controller; the guest needs its driver at boot. Choose another one with bus."
    before, after = machine.get("nics", []), devices(variables, "vm_nics")
    if len(after) < len(before):
        yield f"The inventory gives it {len(after)} of its {len(before)} interfaces; see vm_nics."
    for old, new in zip(before, after, strict=False):
        if not old.get("mac") or old["mac"] != or_none(mac_address, str(new.get("mac", ""))):
            yield "Interfaces get new MAC addresses, so DHCP reservations and rules for the old ones don't apply."
        if (model := new.get("model", "virtio")) != re.sub(r"^virtio.*", "virtio", old.get("model") or ""):
            yield f"Interfaces become the model {model}; the guest needs its driver. See model in vm_nics."
        if (had := vlans_of(old)) and had != vlans_of(new):
            yield f"Its interface in {new.get('network')} had {had}; the inventory's vlan and vlans differ."
        if old.get("link") is False and new.get("link") is False:
            yield f"Its interface in {new.get('network')} stays disconnected; set link: true to connect it."
    if machine.get("nics"):
        yield "Its interfaces may get other names in the guest; a fixed address then needs correcting on the console."
