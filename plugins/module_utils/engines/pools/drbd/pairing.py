# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which nodes, room and number a mirrored volume gets. All volumes of a VM have the same pair. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import replace

from ....base.resource import ResourceError
from ....base.units import human
from ..names import UNFINISHED
from ..pool import Copies, Elsewhere
from . import drbd
from .rules import CHOOSE, StaleCopy
from .table import NEW, REMOVED, Contents, Entry, vm_of

MOVE = "playbooks/vm/pair.yml"


def volumes_of(contents: Contents, pool: str, vm: str) -> list[Entry]:
    """Return the volumes of a VM, without what an import has not finished."""
    found = sorted(contents.volumes(pool).items()) if vm else []
    return [one for name, one in found if one.vm == vm and not name.endswith(UNFINISHED)]


def copies_of(volumes: Sequence[Entry]) -> Copies:
    """Return the nodes of several volumes: those that are current for all of them, and an owner that uses one."""
    record = max(volumes, key=lambda one: one.record.writing).record
    current = tuple(node for node in record.pair if all(node in one.record.current for one in volumes))
    return Copies(record.pair, record.owner, current)


def pairs(contents: Contents, pool: str) -> dict[str, Copies]:
    """Return the nodes of each VM that has volumes in a pool, or is about to get them."""
    by_vm: dict[str, list[Entry]] = {}
    for name, entry in sorted(contents.volumes(pool).items()):
        if entry.vm and not name.endswith(UNFINISHED):
            by_vm.setdefault(entry.vm, []).append(entry)
    planned = {vm: Copies(pair, pair[0], pair) for (its, vm), pair in contents.assigned.items() if its == pool}
    return planned | {vm: copies_of(volumes) for vm, volumes in by_vm.items()}


def _check_same(contents: Contents, pool: str, vm: str, pair: Sequence[str], what: str) -> None:
    for other in volumes_of(contents, pool, vm):
        if set(other.record.pair) != set(pair):
            raise ResourceError(
                f"{what} {' and '.join(pair)}, but {other.path} is on {' and '.join(other.record.pair)}. All disks "
                f"of a VM have the same pair; change it with {MOVE}."
            )


def assign(contents: Contents, pool: str, vm: str, pair: tuple[str, ...]) -> None:
    """Note the pair of a VM that has no volumes yet."""
    _check_same(contents, pool, vm, pair, f"{vm} should be on")
    if not volumes_of(contents, pool, vm):
        check_sectors(contents, pool, pair, vm)
        contents.assigned[pool, vm] = pair


def settle(contents: Contents, entry: Entry) -> None:
    """Forget the pair that was assigned to a VM, once a volume says it."""
    if volumes_of(contents, entry.pool, entry.vm):
        contents.assigned.pop((entry.pool, entry.vm), None)


def _known(contents: Contents, pool: str, name: str) -> tuple[str, ...]:
    known = pairs(contents, pool).get(vm_of(name))
    return known.pair if known else ()


def is_reported(contents: Contents, pool: str, name: str, node: str, peers: Collection[str]) -> bool:
    """Whether enough nodes have said how much room they have for a new volume."""
    reported = {one for one in peers if (pool, one) in contents.rooms}
    return reported >= {node, *_known(contents, pool, name)} and len(reported) > 1


def choose(contents: Contents, pool: str, name: str, node: str, peers: Collection[str]) -> tuple[str, str]:
    """Return this node and its peer for a new volume: that of its VM, or else the fitting node with the most room."""
    pair = _known(contents, pool, name)
    if pair and node not in pair:
        raise Elsewhere(f"{pool}/{name} belongs on {' and '.join(pair)}; run this on one of them.")
    others = sorted(set(pair or peers) - {node})
    if not others:
        raise ResourceError(f"{pool}/{name} needs two nodes, but only {node} has the pool; add it to another one.")
    return node, max(others, key=lambda other: (is_alike(contents, pool, (node, other)), contents.free(pool, other)))


def check_room(contents: Contents, pool: str, nodes: Collection[str], need: int, what: str) -> None:
    """Raise ResourceError unless each node can promise `need` more bytes. A full pool would fail both copies."""
    for node in nodes:
        if not contents.rooms.get((pool, node)):
            raise ResourceError(f"{what} needs the pool {pool} on {node}; see 'journalctl -u cairn-mirrored' there.")
        if need > (free := contents.free(pool, node)):
            raise ResourceError(
                f"{what} takes {human(need)}, but the pool {pool} can take only {human(free)} more on {node}; delete "
                "disks, empty the trash, or give it more room."
            )


def is_alike(contents: Contents, pool: str, pair: Sequence[str]) -> bool:
    """Whether two nodes have the same sector size, as far as they have reported it."""
    return len({contents.sectors.get((pool, node), 0) for node in pair} - {0}) < 2


def check_sectors(contents: Contents, pool: str, pair: Sequence[str], what: str) -> None:
    """Raise ResourceError unless they have. DRBD passes each write on as it is, and drops the disk that refuses it."""
    if not is_alike(contents, pool, pair):
        sizes = " and ".join(f"{contents.sectors[pool, node]} bytes on {node}" for node in pair)
        raise ResourceError(
            f"{what} would keep losing a copy, because the pool {pool} has sectors of {sizes}; choose two nodes "
            "whose devices are formatted alike."
        )


def check_free(contents: Contents, pool: str, name: str) -> None:
    """Raise ResourceError if a name is taken, on any node."""
    for entry in contents.entries.values():
        if (entry.pool, entry.name) == (pool, name) and entry.stage != REMOVED:
            nodes = " and ".join(entry.record.pair)
            raise ResourceError(f"{entry.path} already exists on {nodes}; choose another name, or remove it.")


def free_number(contents: Contents) -> int:
    """Return a number for a new volume."""
    if (number := next((one for one in drbd.NUMBERS if one not in contents.entries), None)) is None:
        raise ResourceError(f"A cluster can have {len(drbd.NUMBERS)} mirrored volumes; empty the trash.")
    return number


def discard_new(contents: Contents, pool: str, name: str) -> list[Entry]:
    """Remove a volume that has not become ready, and return it."""
    found = [one for one in contents.entries.values() if (one.pool, one.name, one.stage) == (pool, name, NEW)]
    for entry in found:
        contents.put(replace(entry, stage=REMOVED))
    return found


def rename(contents: Contents, entry: Entry, to: str) -> None:
    """Give a volume another name, and perhaps another VM."""
    check_free(contents, entry.pool, to)
    if vm_of(to) != entry.vm:
        _check_same(contents, entry.pool, vm_of(to), entry.record.pair, f"{entry.path} is on")
    contents.put(renamed := replace(entry, name=to))
    settle(contents, renamed)


def check_whole_vm(contents: Contents, entry: Entry, node: str) -> None:
    """Before a node takes a volume alone, raise StaleCopy if it can't take the others of the VM, too.

    Otherwise, each node could end up with the only current copy of one disk.
    """
    for other in volumes_of(contents, entry.pool, entry.vm):
        if node in entry.record.current and node not in other.record.current:
            raise StaleCopy(
                f"{other.path} can't be used on {node}, whose copy is not current. Bring {other.record.other(node)} "
                f"back, or start the VM there. If its copy is lost for good, run {CHOOSE}."
            )
