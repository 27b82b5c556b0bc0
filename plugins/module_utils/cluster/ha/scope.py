# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run waits for and reports, while others work on other VMs. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping

from ...base.resource import Object
from .ownership import is_for_nodes


class Scope:
    """Some `vms`, or the VMs that leave `nodes` or return to them; without both, everything.

    Of nodes that should become `empty`, other people's migrations are waited for, too. Their failures never count.
    """

    def __init__(self, vms: Collection[str] = (), nodes: Collection[str] = (), empty: Collection[str] = ()) -> None:
        """The methods take the answers of `underway.look`."""
        self.named, self.nodes, self.empty = set(vms), set(nodes), set(empty)
        self.whole = not (vms or nodes)
        # It grows with those that are seen on the nodes, or on their way.
        self.vms = set(vms)

    def __contains__(self, vm: object) -> bool:
        """Whether a VM is of interest."""
        return self.whole or vm in self.vms

    def notice(self, vms: Mapping[str, Object]) -> None:
        """Take in the VMs that are on the nodes."""
        self.vms |= {name for name, vm in vms.items() if self.nodes.intersection(vm["nodes"])}

    def owns(self, vm: str, move: Object) -> bool:
        """Whether a migration, or its failure, belongs to this run. Only one run at a time works on nodes."""
        if self.whole or vm in self.named:
            return True
        if owner := move.get("owner"):
            return bool(self.nodes) and is_for_nodes(owner)
        return bool(self.nodes & {move["node"], move["to"]})

    def migrations(self, state: Object) -> dict[str, Object]:
        """Return the migrations to wait for."""
        if self.whole:
            return dict(state["migrations"])
        found = {
            vm: one
            for vm, one in state["migrations"].items()
            if self.owns(vm, one) or self.empty & {one["node"], one["to"]}
        }
        self.notice(state["vms"])
        self.vms |= found.keys()
        return found

    def is_reached(self, state: Object, expected: Collection[str]) -> bool:
        """Whether the VMs are at rest, those `expected` run, and none is on a node that should be empty."""
        own = {name: vm for name, vm in state["vms"].items() if name in self}
        changing = any(vm["pending"] for vm in own.values() if vm["target_role"] != "Stopped")
        left = any(self.empty.intersection(vm["nodes"]) for vm in own.values())
        return not (changing or left or state["missing"].keys() & expected)

    def is_over(self, state: Object, expected: Collection[str], *, failed: bool) -> bool:
        """Whether nothing more will happen. Only to tell that something won't, the cluster must be idle."""
        if self.whole:
            return bool(state["idle"])
        if self.migrations(state) or self.nodes.intersection(state["draining"]) or not state["ready"]:
            return False
        return bool(state["idle"]) or failed or self.is_reached(state, expected)
