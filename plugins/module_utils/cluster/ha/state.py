# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which VMs are highly available, where they run, and which nodes can take them.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

import os
from dataclasses import dataclass

from ...base.resource import Object
from ..pacemaker import cli
from ..pacemaker.cib import vm_of
from . import progress
from .view import last_failure, read_table, read_view

STOPPED = "stopped"


@dataclass(frozen=True)
class ManagedVm:
    """A VM that the cluster starts on another node when its own is lost."""

    node: str | None  # that runs it, or is starting or stopping it
    place: str | None  # its node, or STOPPED; None while that changes, or after a failure
    is_wanted: bool  # it should run
    turning: str  # "starting", "stopping", or empty


@dataclass(frozen=True)
class Node:
    """A member of the cluster."""

    is_online: bool
    awaits_fence: bool
    obstacle: str  # why it takes no VMs, such as "drained"; empty if it does


# What the cluster makes of a node that it doesn't know.
UNKNOWN_NODE = Node(is_online=False, awaits_fence=False, obstacle="offline")


@dataclass(frozen=True)
class State:
    """The VMs and the nodes at one moment."""

    vms: dict[str, ManagedVm]
    nodes: dict[str, Node]

    def node(self, name: str) -> Node:
        """Return a node, whether or not the cluster knows it."""
        return self.nodes.get(name, UNKNOWN_NODE)


def is_installed() -> bool:
    """Whether this node has high availability at all. Without it, each VM is a domain of one node."""
    return os.path.exists(cli.SETTINGS)


def is_managed(vm: str) -> bool:
    """Whether a VM is highly available."""
    return vm in read_table().vms


def _vm(resource: Object) -> ManagedVm:
    turning = resource["pending"].lower() if resource["pending"] in ("Starting", "Stopping") else ""
    is_wanted = resource["target_role"] != "Stopped"
    return ManagedVm(next(iter(resource["nodes"]), None), progress.place_of(resource), is_wanted, turning)


def read_state() -> State:
    """Ask the cluster once. Raise NotInstalled if this node lacks its tools."""
    view = read_view()
    nodes = {name: Node(one["online"], one["unclean"], view.obstacle(name)) for name, one in view.nodes.items()}
    return State({name: _vm(one) for name, one in view.vms.items()}, nodes)


def vms_in(report: Object) -> dict[str, ManagedVm]:
    """Return the VMs in what the module ha_info reports; none if the report is empty. Pure."""
    return {vm: _vm(one) for name, one in report.get("resources", {}).items() if (vm := vm_of(name))}


def failures_since(since: float, vm: str | None = None) -> list[str]:
    """Return a sentence for each VM that has crashed, or failed to start, since a time; of one VM, or of all."""
    found = ((name, one) for name, one in sorted(read_table().vms.items()) if vm in (None, name) and one.failures)
    return [f"{name} has failed {last_failure(one)}" for name, one in found if one.failures[-1].time >= since]
