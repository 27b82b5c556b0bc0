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
