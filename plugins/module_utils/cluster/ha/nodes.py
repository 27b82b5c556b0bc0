# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take a node out of service, and return it. The VMs then move by themselves; see `migration.Waiter`.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

from dataclasses import dataclass

from ...base.applying import apply
from ...base.resource import Object
from ..pacemaker import cli
from .cluster_nodes import ClusterNodes


@dataclass(frozen=True)
class NodeVms:
    """The VMs that a node runs, and those that it had before its drain."""

    running: list[str]
    returning: list[str]


def await_quorum(seconds: int) -> None:
    """Raise ResourceError unless the cluster can take orders within some seconds."""
    cli.wait_ready(seconds)


def set_availability(options: Object, node: str, availability: str, *, leave_vms: bool = False) -> NodeVms:
    """Make a node drained, returning or active. Raise ResourceError with all that blocks a drain.

    `options` are those of the module cluster_node that concern all nodes.
    """
    item = {"name": node, "availability": availability, "attributes": None, "state": "present"}
    [found] = apply(ClusterNodes, options | {"leave_domains": leave_vms}, [item]).objects
    return NodeVms(found["vms"], found["returning_vms"])
