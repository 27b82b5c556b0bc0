# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses lists of disks and interfaces in which a line without a name could be taken for another one. Pure.

Private to the collection.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Sequence
from itertools import combinations, count, islice

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ...module_utils.base.units import format_size
from ...module_utils.engines.libvirt.options import derive_mac, spare_mac
from ..cluster.inventory import Inventory, Machine
from . import macs, past
from .disks import disk_pools, is_copied, vm_disks, written_disks
from .positions import MOST_READINGS, Disk, disk_names, rivals

# The options that the reader has filled in.
DEFAULTS: Object = {"bus": "virtio", "discard": True, "model": "virtio", "link": True}
# So many lines in one network are looked for beyond the end of a list.
MOST_DELETED = 4
PLAIN = re.compile(r"(?!(?:y|n|yes|no|on|off|true|false|null)$)(?:[a-z][\w.-]*|\d+[kmgt]i?b?)", re.IGNORECASE)


def _value(value: object) -> str:
    """A value as YAML, without needless quotes."""
    return value if isinstance(value, str) and PLAIN.fullmatch(value) else json.dumps(value)


def _written(variable: str, lines: Sequence[Object], choices: Sequence[Sequence[str]]) -> str:
    """A list with each choice of names, as YAML. Each stands on a line of its own."""

    def flow(line: Object, name: str) -> str:
        own = {key: value for key, value in line.items() if value not in (None, "", []) and value != DEFAULTS.get(key)}
        return "{" + ", ".join(f"{key}: {_value(one)}" for key, one in ({"name": name} | own).items()) + "}"

    return "".join(f"\n    {variable}: [{', '.join(map(flow, lines, names))}]" for names in choices)


def _disk(vm: Machine, name: str, inventory: Inventory) -> Disk:
    """What the pools tell of a disk."""
    pools = disk_pools(vm, {"name": name}, inventory)
    return Disk(min((inventory.volumes[f"{pool}/{vm.name}.{name}"] for pool in pools), default=None), pools)


def check_disk_names(vm: Machine, inventory: Inventory) -> Iterator[str]:
    """Check that each line of vm_disks can only mean the disk that it would get."""
    written, names = written_disks(vm), disk_names(written_disks(vm))
    if not inventory.answered() or vm.name in inventory.away or is_copied(vm, inventory):
        return
    had = {name: _disk(vm, name, inventory) for name in past.had(vm.name, names, inventory)}
    lines = [line | {"pool": disk["pool"]} for line, disk in zip(written, vm_disks(vm, inventory), strict=True)]
    taken, detached = {*had, *inventory.once(past.stored).get(vm.name, ())}, past.detached(vm.name, inventory)
    if choices := rivals(lines, had, taken):
        listed = {name: disk for name, disk in had.items() if name not in ("seed", "nvram", "tpm")}
        now = ", ".join(f"{name} ({format_size(one.size) if one.size else 'missing'})" for name, one in listed.items())
        yield mistake(
            "vm_disks",
            f"vm_disks: a line without a name gets the disk at its position, which may now be the wrong one. The VM "
            f"has {now}; write the names of those that you mean, such as:{_written('vm_disks', written, choices)}",
        )
    elif old := [name for name, line in zip(names, written, strict=True) if name in detached and not line.get("name")]:
        fresh = (name for number in count() if (name := f"disk{number}") not in {*taken, *names})
        choices = [[next(fresh, name) if name in old else name for name in names], names]
        yield mistake(
            "vm_disks",
            f"vm_disks: a line without a name would get the detached disk {', '.join(old)}, with its data; write the "
            f"first list for a new disk, or the second one to attach it again:{_written('vm_disks', written, choices)}",
        )


def check_nic_names(vm: Machine, names: Sequence[str], inventory: Inventory) -> Iterator[str]:
    """Check that no interface moves up among those in its network. It would get the addresses of another one."""
    if vm.name not in inventory.once(past.defined):
        return
    nics, held = vm.get("vm_nics"), inventory.once(macs.holders)

    def has(name: str) -> bool:
        return any(vm.name in held.get(mac, ()) for mac in (derive_mac(vm.name, name), spare_mac(vm.name, name)))

    unnamed: dict[str, list[int]] = {}
    for number, nic in enumerate(nics):
        if not (nic.get("name") or nic.get("mac")):
            unnamed.setdefault(nic["network"], []).append(number)
    for network, places in unnamed.items():
        first = network.replace(".", "-")
        series = [first, *(f"{first}-{number}" for number in range(2, len(nics) + MOST_DELETED + 1))]
        own = [names[number] for number in places]
        had = [name for name in series if (name in own or name not in names) and has(name)]
        if set(had) - set(own):
            kept = islice(combinations(had, min(len(had), len(places))), MOST_READINGS)
            meant = [dict(zip(places, one, strict=False)) for one in kept]
            choices = [[one.get(number, name) for number, name in enumerate(names)] for one in meant]
            yield mistake(
                "vm_nics",
                f"vm_nics: a line without a name gets the interface at its position in {network}, with its addresses, "
                f"which may now be the wrong one. The VM has {', '.join(had)}; write the names of those that you "
                f"mean, such as:{_written('vm_nics', nics, choices)}",
            )
