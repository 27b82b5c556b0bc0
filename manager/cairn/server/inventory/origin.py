"""What a copy of a VM takes over, so that it is in the networks and security groups of its original."""

from __future__ import annotations

import re
from typing import Any

from cairn.models import Edit
from cairn.server.inventory.declared import Declared

# A VM's disks come from another VM, or one of its snapshots: web1@before-upgrade; or from a backup: backup:web1@ID.
FROM = re.compile(r"(?P<backup>backup(?::|(?=@)|$))?(?P<vm>[^@]*)(?:@(?P<point>.*))?")
# What no two interfaces may have.
UNIQUE = ("mac", "address", "floating")


def interfaces_like(declared: Declared, vm: str) -> list[dict[str, Any]] | None:
    """Return the interfaces of a VM without their addresses; None if the inventory doesn't have them."""
    nics = declared.lean("vm_nics", declared.vms.get(vm, {}).get("vm_nics"))
    if not isinstance(nics, list):
        return None
    nics = [{key: value for key, value in nic.items() if key not in UNIQUE or value == "dhcp"} for nic in nics]
    # Only cloud-init would give the guest other addresses.
    return nics if declared.vms[vm]["vm_image"] else [nic | {"link": False} for nic in nics]


def copied_interfaces(declared: Declared, edit: Edit) -> list[dict[str, Any]] | None:
    """Return the interfaces that a new VM has from its original; None if it has no original."""
    found = FROM.fullmatch(str(edit.settings.get("vm_from") or "")) if edit.new else None
    return interfaces_like(declared, found["vm"]) if found else None


def own_interfaces(declared: Declared, vm: str) -> list[dict[str, Any]]:
    """Return the interfaces that are written for a VM itself. A copy of its group's would no longer follow those."""
    found = next((one for one in declared.settings(vm) if one.name == "vm_nics"), None) if vm in declared.vms else None
    nics = declared.lean("vm_nics", found.value) if found and found.file and not found.group else None
    return nics if isinstance(nics, list) else []


def only_plugs(declared: Declared, edit: Edit) -> bool:
    """Whether an edit does nothing to the interfaces of a VM but plug their cables in or out."""
    nics, old = edit.settings.get("vm_nics"), own_interfaces(declared, edit.host)
    if edit.new or not isinstance(nics, list) or not old or len(nics) != len(old):
        return False
    return all(new in (was, was | {"link": True}, was | {"link": False}) for new, was in zip(nics, old, strict=True))
