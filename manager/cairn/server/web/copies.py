"""A new VM with the disks of another one, or of a snapshot or backup: what it takes over, and what it can't share."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection
from dataclasses import dataclass, field
from itertools import count
from typing import Any

from cairn.errors import Missing
from cairn.models import Backup, Saved, Snapshot
from cairn.server.access.rights import TENANTS, VITAL
from cairn.server.inventory import Declared
from cairn.server.inventory.declared import SHARED
from cairn.server.inventory.files.losses import words_in
from cairn.server.inventory.origin import FROM, interfaces_like
from cairn.server.texts import HIDDEN
from cairn.server.web.fields import label
from cairn.words import Clock, names

# These say where the original's disks came from, and what was done with it. Its address follows from its network.
OWN = ("ansible_host", "vm_from", *SHARED, "vm_power", "vm_state", "vm_delete_disks", "vm_reuse_disks")
# Only one VM can have a device of a node.
DEVICES = re.compile(r"vm_\w*devices")


@dataclass(frozen=True)
class Copy:
    """What the form for a new VM begins with."""

    source: str  # as vm_from has it
    vm: str
    text: str
    group: str = "vms"
    settings: dict[str, Any] = field(default_factory=dict)
    left_out: list[str] = field(default_factory=list)  # labels of settings

    @property
    def note(self) -> str:
        """Say what it doesn't get."""
        return f"Not copied: {names(sorted(self.left_out), 9)}." if self.left_out else ""


def copy_of(source: str, declared: Declared, saved: Callable[[str], Saved], clock: Clock, *, whole: bool) -> Copy:
    """Return the copy of web1, web1@SNAPSHOT or backup:web1@ID. Raise Missing if there is none.

    Who has rights for some VMs only can't set everything that the original has.
    """
    found = FROM.fullmatch(source)
    vm, point = (found["vm"], found["point"] or "") if found else ("", "")
    if vm not in declared.vms:
        raise Missing(f"The inventory has no VM {vm}.")
    text = f"Its disks are a copy of those of {vm}"
    if found and point:
        there: Collection[Snapshot | Backup] = saved(vm).backups if found["backup"] else saved(vm).snapshots
        text += f", {_moment(point, there, vm, clock)}"
    groups = [name for name in declared.order.get(vm, []) if name != "all" and name not in VITAL]
    group = groups[-1] if groups else "vms"
    if not declared.vms[vm]["vm_image"]:
        text += ". Without cloud-init, it has the same name and addresses, so it starts with its cables unplugged"
    nics, left_out = interfaces_like(declared, vm), []
    settings: dict[str, Any] = {} if nics is None else {"vm_nics": nics}
    for each in declared.settings(vm):
        if each.default or each.name in (*OWN, "vm_nics") or each.group in ("all", "vms", group):
            continue
        foreign = not whole and each.name not in TENANTS
        if foreign or DEVICES.fullmatch(each.name) or any(HIDDEN in word for word in words_in(each.value)):
            left_out.append(label(each.name))
        else:
            settings[each.name] = declared.lean(each.name, each.value)
    return Copy(source, vm, f"{text}.", group, settings, left_out)


def _moment(point: str, there: Collection[Snapshot | Backup], vm: str, clock: Clock) -> str:
    """Say of when a snapshot or backup is."""
    for one in there:
        if point == (one.id if isinstance(one, Backup) else one.name):
            kind = "from the backup of" if isinstance(one, Backup) else f"as they were at the snapshot {one.name} of"
            return f"{kind} {clock.moment(one.at)}"
    raise Missing(f"{vm} has no snapshot or backup {point} any more.")


def free_name(vm: str, taken: Collection[str]) -> str:
    """Suggest a name: web3 after web1 and web2."""
    base = vm.rstrip("0123456789")
    following = (f"{base}{number}" for number in count(int(vm[len(base) :] or 1) + 1))
    return next(name for name in following if name not in taken)
