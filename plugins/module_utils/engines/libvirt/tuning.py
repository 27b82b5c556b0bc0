# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which of the node's processors and memory a guest gets: pinning, NUMA nodes, hugepages. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from itertools import count, groupby
from typing import Any
from xml.etree import ElementTree as ET

from ...base.resource import Object, ResourceError
from ...base.units import format_size, parse_size
from .elements import child, drop_children
from .hardware import is_tuned, report_free_pages

NUMBERS = re.compile(r"\d+(-\d+)?(,\d+(-\d+)?)*")


def numbers(text: str) -> list[int]:
    """The numbers in a list such as `2-4,8`. Raise ResourceError for anything else."""
    text = text.replace(" ", "")
    if text and not NUMBERS.fullmatch(text):
        raise ResourceError(f"{text!r} is not a list of numbers such as 2-4,8.")
    ranges = [part.partition("-") for part in text.split(",") if part]
    return sorted({number for low, _dash, high in ranges for number in range(int(low), int(high or low) + 1)})


def number_list(text: str) -> str:
    """A list of numbers as libvirt writes it: `2-4,8`."""
    steps = count()
    runs = [list(run) for _key, run in groupby(numbers(text), key=lambda number: number - next(steps))]
    return ",".join(str(run[0]) if len(run) == 1 else f"{run[0]}-{run[-1]}" for run in runs)


def to_dict(root: ET.Element) -> Object:
    """The options that this module sets."""
    vcpu, memory, page = (root.find(path) for path in ("vcpu", "numatune/memory", "memoryBacking/hugepages/page"))
    return {
        "pinned_cpus": "" if vcpu is None else vcpu.get("cpuset", ""),
        "numa_nodes": "" if memory is None else memory.get("nodeset", ""),
        "hugepages": "" if page is None else format_size(int(page.get("size", "0")) * 1024),
    }


def set_pinned_cpus(root: ET.Element, value: str) -> None:
    """Run the guest only on these processors of the node, with each of its first vcpus on one of them."""
    vcpu, tune = child(root, "vcpu"), child(root, "cputune")
    drop_children(tune, "vcpupin")
    vcpu.attrib.pop("cpuset", None)
    if value:
        vcpu.set("cpuset", value)
        for number, cpu in zip(range(int(vcpu.text or 1)), numbers(value), strict=False):
            ET.SubElement(tune, "vcpupin", {"vcpu": str(number), "cpuset": str(cpu)})
    if not len(tune):
        root.remove(tune)


def set_numa_nodes(root: ET.Element, value: str) -> None:
    """Take the guest's memory only from these NUMA nodes of the node."""
    drop_children(root, "numatune")
    if value:
        child(child(root, "numatune"), "memory", mode="strict", nodeset=value)


def set_hugepages(root: ET.Element, value: str) -> None:
    """Take the guest's memory from the node's reserved pages of this size."""
    backing = child(root, "memoryBacking")
    drop_children(backing, "hugepages")
    if value:
        page = str(parse_size(value) // 1024)
        child(child(backing, "hugepages"), "page", size=page, unit="KiB")
    elif not len(backing):
        root.remove(backing)
    if is_tuned(root):
        report_free_pages(root)


SETTERS: dict[str, Callable[[ET.Element, Any], None]] = {
    "pinned_cpus": set_pinned_cpus,
    "numa_nodes": set_numa_nodes,
    "hugepages": set_hugepages,
}
