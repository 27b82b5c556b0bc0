"""Writes the names of disks and interfaces where the plan could not tell which ones a changed list means. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.base.units import parse_size
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.nics import nic_names
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.positions import Disk, disk_names, rivals

from cairn.models import Edit
from cairn.server.inventory.declared import Declared, disks_of

Item = dict[str, Any]


def named_disks(before: Sequence[Item], after: Sequence[Item], usual_pool: str, *, returning: bool) -> list[Item]:
    """Return the disks `after` a change, whose positions are right. Those that it adds may be `returning` ones."""
    had = {
        name: Disk(parse_size(disk["size"]) if disk.get("size") else None, [disk.get("pool") or usual_pool])
        for name, disk in zip(disk_names(before), before, strict=True)
    }
    is_doubtful = rivals([disk | {"pool": disk.get("pool") or usual_pool} for disk in after], had)
    return [
        {"name": name} | disk if is_doubtful or (returning and name not in had) else disk
        for name, disk in zip(disk_names(after), after, strict=True)
    ]


def named_nics(before: Sequence[Item], after: Sequence[Item]) -> list[Item]:
    """Return the interfaces `after` a change. Those in a network that has lost one have their names."""
    names = nic_names(after)
    networks = {nic["network"] for name, nic in zip(nic_names(before), before, strict=True) if name not in names}
    return [{"name": name} | nic if nic["network"] in networks else nic for name, nic in zip(names, after, strict=True)]


def with_names(edit: Edit, before: Declared, after: Declared, usual_pool: str) -> Edit:
    """Return an edit that takes a change back, with the names that its lists need."""
    settings = dict(edit.settings)
    for vm in after.groups.get(edit.host, []) if edit.whole_group else [edit.host]:
        if vm not in before.vms or vm not in after.vms:
            continue
        old, new = (one.lean("vm_disks", disks_of(one.vms[vm])) for one in (before, after))
        if "vm_disks" in settings and (named := named_disks(old, new, usual_pool, returning=True)) != new:
            settings["vm_disks"] = named
        old, new = (one.lean("vm_nics", one.vms[vm]["vm_nics"]) for one in (before, after))
        if "vm_nics" in settings and (named := named_nics(old, new)) != new:
            settings["vm_nics"] = named
    return edit.model_copy(update={"settings": settings})
