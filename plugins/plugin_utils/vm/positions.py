# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which disks the lines of vm_disks can mean. One without a name is called after its position, which an edit shifts.

Pure. Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from itertools import count
from typing import NamedTuple

from ...module_utils.base.resource import Object
from ...module_utils.base.units import natural, parse_size

POSITIONAL = re.compile(r"disk\d+")
# How unlikely it is that somebody has done this to a list. An edit adds, deletes or changes one line.
SWAP_COST = 1
EDIT_COST = 2
SHRINK_COST = 3
MOST_READINGS = 4

# For each line without a name, the disk that it means; None is a new one.
Reading = tuple[str | None, ...]


class Disk(NamedTuple):
    """A disk that a VM has. Of a lost one, nothing is known."""

    size: int | None = None
    pools: Collection[str] = ()


def disk_names(lines: Sequence[Mapping[str, object]]) -> list[str]:
    """Return the names of disks, which have their position if they have none."""
    return [str(line.get("name") or f"disk{number}") for number, line in enumerate(lines)]


def rivals(lines: Sequence[Object], had: Mapping[str, Disk], taken: Collection[str] = ()) -> list[list[str]]:
    """Return the names that the lines may have been meant to have, or nothing if their positions leave no doubt.

    Each line has its `pool`. A new disk gets none of the `taken` names.
    """
    named, names = {line.get("name") for line in lines}, disk_names(lines)
    places = [number for number, line in enumerate(lines) if not line.get("name")]
    disks = {name: had[name] for name in sorted(had, key=natural) if POSITIONAL.fullmatch(name) and name not in named}
    edit = _Edit([lines[number] for number in places], disks)
    by_position = tuple(names[number] if names[number] in disks else None for number in places)
    found = []
    for reading in edit.rivals(by_position):
        meant = dict(zip(places, reading, strict=True))
        fresh = (name for number in count() if (name := f"disk{number}") not in {*named, *had, *taken})
        found.append([meant.get(number, name) or next(fresh) for number, name in enumerate(names)])
    return found


class _Edit:
    """The lines without names, and the disks that no other line names."""

    def __init__(self, lines: Sequence[Object], disks: Mapping[str, Disk]) -> None:
        self.lines, self.disks = lines, disks

    def rivals(self, by_position: Reading) -> list[Reading]:
        """Return the likeliest readings, if one is likelier than that by position, or keeps other disks."""
        cost = self.cost(by_position)
        if not (cost and self.disks):
            return []
        costs = {one: self.cost(one) for one in (*self.in_order(), self.by_likeness(by_position), by_position)}
        least = min(costs.values())
        best = {frozenset(one) - {None}: one for one in costs if costs[one] == least}
        return list(best.values())[:MOST_READINGS] if least < cost or len(best) > 1 else []

    def change(self, line: Object, name: str | None) -> int:
        """Return what it costs to make a disk what a line says. Without a size, a line needs an image."""
        if name is None:
            return EDIT_COST
        disk = self.disks[name]
        if not line.get("size") and not line.get("image") and name != "disk0":
            return SHRINK_COST
        growth = parse_size(line["size"]) - disk.size if line.get("size") and disk.size is not None else 0
        if growth < 0:
            return SHRINK_COST
        return EDIT_COST if growth or (disk.pools and line["pool"] not in disk.pools) else 0

    def cost(self, reading: Reading) -> int:
        """Return how much was edited, if this is what was meant."""
        kept = [name for name in reading if name]
        swap = 0 if kept == sorted(kept, key=natural) else SWAP_COST
        return sum(map(self.change, self.lines, reading)) + EDIT_COST * (len(self.disks) - len(kept)) + swap

    def by_likeness(self, by_position: Reading) -> Reading:
        """Return the reading in which each line that looks like a disk means it, wherever it stands."""
        found = [None if self.change(line, own) else own for line, own in zip(self.lines, by_position, strict=True)]
        for number, line in enumerate(self.lines):
            alike = (name for name in self.disks if name not in found and not self.change(line, name))
            found[number] = found[number] or next(alike, None)
        return tuple(name or (None if own in found else own) for name, own in zip(found, by_position, strict=True))

    def in_order(self) -> list[Reading]:
        """Return some of the cheapest readings that keep the order of the disks, as for an edit distance."""
        names = list(self.disks)
        row: list[dict[Reading, int]] = [{(): EDIT_COST * dropped} for dropped in range(len(names) + 1)]
        for line in self.lines:
            above, row = row, [_extended(row[0], (None,), EDIT_COST)]
            for at, name in enumerate(names):
                kept = _extended(above[at], (name,), self.change(line, name))
                ways = [kept, _extended(above[at + 1], (None,), EDIT_COST), _extended(row[at], (), EDIT_COST)]
                least = min(cost for way in ways for cost in way.values())
                best = {frozenset(one): one for way in ways for one, cost in way.items() if cost == least}
                row.append(dict.fromkeys(list(best.values())[:MOST_READINGS], least))
        return list(row[-1])


def _extended(readings: Mapping[Reading, int], more: Reading, price: int) -> dict[Reading, int]:
    return {(*reading, *more): cost + price for reading, cost in readings.items()}
