"""What the form for a new VM suggests."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from pathlib import PurePosixPath
from typing import Any

from cairn.server.inventory import Declared

DISK_FILES = (".img", ".qcow2", ".raw", ".vdi", ".vhd", ".vhdx", ".vmdk")


def kinds_of(declared: Declared, images: Mapping[str, Any]) -> tuple[list[str], list[str]]:
    """Return the images for disks, and those for CD drives. One whose file doesn't say which it is may be both."""
    inserted = {name for vm in declared.vms.values() for name in vm.get("vm_cdroms") or []}
    disks, cds = [], []
    for name, image in images.items():
        ending = PurePosixPath(str(image.get("path") or image.get("url") or "").partition("?")[0]).suffix.lower()
        is_cd = ending == ".iso" or name in inserted
        is_disk = ending in DISK_FILES or image.get("format") not in (None, "raw")
        disks += [] if is_cd else [name]
        cds += [name] if is_cd or not is_disk else []
    return disks, cds


def group_of(declared: Declared, hosts: Iterable[str], name: str) -> str:
    """Return the group that sets a variable for the first of these hosts; empty if it is set elsewhere."""
    first = next(iter(hosts), None)
    found = declared.settings(first) if first else []
    return next((each.group for each in found if each.name == name), "")
