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
from ...base.units import MIB
from ..capacity.model import Size
from ..pacemaker import cli, moves
from ..pacemaker.capacity import Capacity
from ..pacemaker.cib_vms import mebibytes


@dataclass(frozen=True)
class Room:
    """What a node has `free` beside its VMs."""

    free: Size
    obstacle: str = ""  # why it takes no VMs at all, such as "drained"


def read_rooms(nodes: Iterable[str]) -> dict[str, Room]:
    """Ask the cluster once about some nodes."""
    cib, shown = cli.configuration(), cli.monitor()
    capacity, known, found = Capacity(cib, moves.vms(cli.resources(shown))), cli.nodes(shown), {}
    for name in nodes:
        state = known.get(name, {})
        found[name] = Room(capacity.free(name), "" if moves.takes_vms(state) else moves.why_unusable(state))
    return found


def needed_by(spec: Object) -> Size:
    """Return what a VM with these options of the module vm would take of its node."""
    return Size(mebibytes(spec) * MIB, spec["vcpus"])
