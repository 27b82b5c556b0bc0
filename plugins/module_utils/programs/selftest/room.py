# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the cluster is whole, and which nodes have room for guests beside their VMs.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from math import inf

from ...base.resource import Object, ResourceError
from ...base.units import MIB, parse_size
from ...cluster.capacity.model import Size, fits, in_words
from ...cluster.ha.room import Room, read_rooms
from ...cluster.ha.state import read_state
from ...engines.libvirt.connection import explained
from ...engines.libvirt.options import overhead
from .guests import MEMORY, NICS, Guests
from .results import Fault, failed, held
from .store import check_storage

# A node has the main guest and a copy of it at the same time.
NEEDED = Size(2 * (parse_size(MEMORY) + overhead(1)) // MIB * MIB, 2)
# What the image, the main guest and its copies may take in the pool, and each other guest.
SHARED_BYTES, GUEST_BYTES = 512 * MIB, 32 * MIB


def why_no_guest(room: Room) -> str:
    """Return why a node can't take guests; empty if it can. Pure."""
    if room.obstacle:
        return f"It is {room.obstacle}."
    if not fits(NEEDED, room.free):
        return f"It has no room: guests need {in_words(NEEDED)}, but {in_words(room.free)} are left."
    return ""


def free_memory(guests: Guests, node: str) -> Size:
    """Return the memory that a node could give to guests, where no Pacemaker counts it."""
    with explained(f"libvirt of {node}"):
        found = guests.finder.connection(node).getMemoryStats(-1)
    return Size((found["free"] + found["cached"]) * 1024, inf)


def unusable_nodes(guests: Guests) -> dict[str, str]:
    """Return the nodes that get no guests, each with the reason."""
    nodes = guests.plan["nodes"]
    rooms = read_rooms(nodes) if guests.plan["ha"] else {node: Room(free_memory(guests, node)) for node in nodes}
    found = {node: why_no_guest(room) for node, room in rooms.items()}
    having = {node for one in guests.plan["pools"].values() for node in one["nodes"]}
    found |= {node: "It has no pool." for node in nodes if guests.plan["main_pool"] and node not in having}
    return {node: why for node, why in found.items() if why}


def refuse_without_room(guests: Guests, unusable: Mapping[str, str]) -> None:
    """Raise Fault if no node, or the pool, has room for guests."""
    plan = guests.plan
    if unusable.keys() >= set(plan["nodes"]):
        cause = "No node can take a guest. " + " ".join(f"{node}: {why}" for node, why in unusable.items())
        raise Fault("no_room", cause, "Make room on a node, or return one to service.")
    if plan["main_pool"]:
        return  # Each node finds that out when it makes its disks.
    need = SHARED_BYTES + GUEST_BYTES * len(plan["nodes"]) * (1 + len(plan["networks"]) // NICS)
    try:
        guests.finder.storage[guests.pool].refuse_overfill(need, "The self-test")
    except ResourceError as error:
        raise Fault("no_room", str(error), "No guest is started until there is room.") from error


def check_cluster(guests: Guests) -> Iterator[Object]:
    """Yield the state of the storage and of Pacemaker."""
    yield from check_storage(guests.finder.storage)
    if guests.plan["ha"]:
        state = read_state()
        away = [node for node in guests.plan["answering"] if not state.node(node).is_online]
        for node in away:
            cause = f"{node} answers, but is not in Pacemaker's cluster."
            yield failed("cluster", node, "node_outside", cause, "See 'systemctl status pacemaker' on it.")
        if not away:
            yield held("cluster", "Pacemaker", f"{len(guests.plan['answering'])} nodes online")
