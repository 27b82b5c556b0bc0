# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The physical addresses of a guest, which must hold all the memory that it may ever get. Pure.

QEMU gives a guest 40 address bits, unless it has the node's own processor, and refuses to start one that needs more
(pc_memory_init in hw/i386/pc.c).

Private to the collection.
"""

from __future__ import annotations

from xml.etree import ElementTree as ET

from ...base.resource import Object, ResourceError
from ...base.units import format_size, parse_size
from .elements import child

GIB = 1024**3
USUAL_BITS, MOST_BITS = 40, 52
# Besides memory, the addresses have 2 GiB for PCI below 4 GiB, 32 GiB above, and 1 GiB for each of 16 DIMM slots.
GAPS = 50 * GIB
# AMD reserves the last 12 GiB of the first TiB. QEMU moves the memory of a guest that would reach them beyond it.
USUAL_MEMORY = 960 * GIB


def default_maximum(memory: int) -> int:
    """The memory up to which a guest can grow: four times as much, within the usual address bits if it fits there."""
    return min(4 * memory, USUAL_MEMORY) if memory <= USUAL_MEMORY else 2 * memory


def needed_bits(maximum: int) -> int:
    """The address bits for so much memory on any node; 0 if the usual ones do.

    They are the fewest, and not those of a node, so that the guest can move to every node that is large enough.
    """
    return 0 if maximum <= USUAL_MEMORY else (2**USUAL_BITS + maximum + GAPS - 1).bit_length()


def address_bits(root: ET.Element) -> int:
    """The address bits that a domain's XML sets; 0 if it leaves them to QEMU or to the node."""
    found = root.find("cpu/maxphysaddr[@mode='emulate']")
    return 0 if found is None else int(found.get("bits", 0))


def set_address_bits(root: ET.Element, value: int) -> None:
    """Set the address bits."""
    if not USUAL_BITS <= value <= MOST_BITS:
        raise ResourceError(f"address_bits is {value}; use {USUAL_BITS} to {MOST_BITS}, or leave it out.")
    child(child(root, "cpu"), "maxphysaddr").attrib = {"mode": "emulate", "bits": str(value)}


def make_room(root: ET.Element, maximum: int, chosen: int | None) -> None:
    """Give a guest the address bits for its maximum of memory. Raise ResourceError if the `chosen` ones are too few."""
    needed = needed_bits(maximum)
    if chosen and chosen < needed:
        raise ResourceError(f"address_bits is {chosen}, but {format_size(maximum)} of memory need {needed}; raise it.")
    if address_bits(root) < needed and root.find("cpu/maxphysaddr[@mode='passthrough']") is None:
        set_address_bits(root, needed)


def lacking_bits(domain: Object) -> int:
    """The address bits without which an existing domain starts on no node; 0 if it has enough."""
    model = domain["cpu_model"]
    of_node = model == "host-passthrough" or (model == "maximum" and domain["domain_type"] == "kvm")
    maximum = parse_size(domain["memory_max"])
    stuck = maximum + GAPS > 2**USUAL_BITS and not (of_node or domain["address_bits"])
    return needed_bits(maximum) if stuck else 0
