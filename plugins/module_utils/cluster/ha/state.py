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
from ..pacemaker import cli, moves, progress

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
    """Whether a VM is highly available. Unlike the state, this never lags behind its creation or removal."""
    return bool(moves.existing(cli.configuration(), [vm]))


def _vm(resource: Object) -> ManagedVm:
    turning = resource["pending"].lower() if resource["pending"] in ("Starting", "Stopping") else ""
    is_wanted = resource["target_role"] != "Stopped"
    return ManagedVm(moves.running_on(resource), progress.place_of(resource), is_wanted, turning)


def _node(shown: Object) -> Node:
    obstacle = "" if moves.takes_vms(shown) else moves.why_unusable(shown)
    return Node(bool(shown.get("online")), bool(shown.get("unclean")), obstacle)


def read_state() -> State:
    """Ask the cluster once. Raise NotInstalled if this node lacks its tools."""
    shown = cli.monitor()
    nodes = {name: _node(one) for name, one in cli.nodes(shown).items()}
    return State(vms_in({"resources": cli.resources(shown)}), nodes)


def vms_in(report: Object) -> dict[str, ManagedVm]:
    """Return the VMs in what the module ha_info reports; none if the report is empty. Pure."""
    return {name: _vm(one) for name, one in moves.vms(report.get("resources", {})).items()}


def missing_in(report: Object) -> dict[str, str]:
    """Return a sentence for each VM in such a report that should run, but doesn't. Pure."""
    return progress.missing_vms(moves.vms(report["resources"]), report["failures"])


def failures_since(since: float, vm: str | None = None) -> list[str]:
    """Return a sentence for each start, stop or move that has failed since a time; of one VM, or of all."""
    found = progress.failed(cli.query(), int(since))
    return list(dict.fromkeys(progress.sentence(name, one) for name, one in found if vm in (None, name)))
