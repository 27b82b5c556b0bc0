"""The sizes that the form for a new VM offers: the inventory's flavours, or else three usual ones."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from typing import Any, NamedTuple

from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.base.units import parse_size
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster import flavours

from cairn.server.inventory.words import size
from cairn.words import count

# CPUs and GiB of memory, and the one that the form begins with.
USUAL, FIRST = {1: 2, 2: 4, 4: 16}, "2"
USUAL_DISK = "20GiB"


class Size(NamedTuple):
    """A choice, and the settings that it stands for."""

    title: str
    text: str
    settings: dict[str, Any]


def sizes(values: Mapping[str, Any]) -> dict[str, Size]:
    """Return the choices for a VM with these variables, by their value in the form, the smallest first."""
    found = {}
    for name in values.get(flavours.ALL) or {}:
        chosen = {flavours.CHOICE: name}
        own = flavours.sizes_of({**values, **chosen})
        text = f"{count(own.get('vm_vcpus', 1), 'CPU')}, {size(own.get('vm_memory'))}"
        found[name] = Size(name, text, chosen | own)
    if found:
        return dict(sorted(found.items(), key=lambda pair: parse_size(pair[1].settings.get("vm_memory", "1GiB"))))
    return {
        str(cpus): Size(count(cpus, "CPU"), f"{gib} GiB", {"vm_vcpus": cpus, "vm_memory": f"{gib}GiB"})
        for cpus, gib in USUAL.items()
    }


def first_choice(values: Mapping[str, Any], *, fresh: bool) -> str:
    """Return the choice that the form begins with; empty for a size of its own. Only a `fresh` VM gets a suggestion."""
    if flavours.sizes_of(values) and not flavours.overridden(values):
        return str(values[flavours.CHOICE])
    if not fresh or values.keys() & flavours.VARIABLES.values():
        return ""
    return next(iter(sizes(values))) if values.get(flavours.ALL) else FIRST


def first_disk(declared: Any, free: int | None) -> Any:
    """Return the size of the disk that the form begins with: at most what is `free`, and none if that is no GiB."""
    wanted = declared or USUAL_DISK
    with suppress(ResourceError):
        if free is not None and parse_size(wanted) > free:
            return f"{free >> 30}GiB" if free >> 30 else ""
    return wanted
