# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether nodes can take one more VM.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from ...base.resource import Object
from ...base.units import MIB, parse_size
from ...engines.libvirt.options import overhead
from ..capacity.model import Size
from .view import read_view


@dataclass(frozen=True)
class Room:
    """What a node has `free` beside its VMs."""

    free: Size
    obstacle: str = ""  # why it takes no VMs at all, such as "drained"


def read_rooms(nodes: Iterable[str]) -> dict[str, Room]:
    """Ask the cluster once about some nodes."""
    view = read_view()
    return {name: Room(view.placer.free[name], view.obstacle(name)) for name in nodes}


def needed_by(spec: Object) -> Size:
    """Return what a VM with these options of the module vm would take of its node."""
    memory = parse_size(spec["memory"]) + overhead(len(spec.get("disks") or ()))
    return Size(-(-memory // MIB) * MIB, spec["vcpus"])
