# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The highly available VMs at one moment: what the table wants, what the nodes report, and what follows.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

import time
from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cached_property

from ...base.resource import Object
from ...engines.store.opener import TIMEOUT_SECONDS
from ..pacemaker import cli
from . import stored
from .former import former_table
from .members import Members, read_members
from .placer import Placer, obstacle
from .settling import complete, settle
from .table import Record, Stay, Table

# What a node reports of a VM, beside its turn.
RUNNING = "running"
FAILED = "failed"


def failure_sentence(vm: str, stay: Stay) -> str:
    """Describe a migration that has failed."""
    then = "It is restarted on another node." if stay.restart else f"It stays on {stay.node}."
    return f"{vm} did not migrate to {stay.to}: {stay.why.rstrip('.')}. {then}"


def reported(reports: Mapping[str, Object], name: str, vm: Record) -> str:
    """Return what its node says about the present turn of a VM; empty if nothing yet."""
    turn, state = reports.get(vm.node, {}).get("vms", {}).get(name, (None, ""))
    return str(state) if turn == vm.turn else ""


def last_failure(vm: Record) -> str:
    """Say where and why a VM has failed last; empty if that is forgotten."""
    return f"on {vm.failures[-1].node}: {vm.why.rstrip('.')}" if vm.failures else ""


@dataclass(frozen=True)
class View:
    """Pure."""

    table: Table
    members: Members
    reports: Mapping[str, Object]
    now: float = field(default_factory=time.time)

    @cached_property
    def nodes(self) -> dict[str, Object]:
        """The nodes as crm_mon shows them. One that is being drained takes no VMs, so it counts as in standby."""
        draining = {"standby": True}
        return {
            name: one | draining if self.table.node(name).drain else one for name, one in self.members.nodes.items()
        }

    def obstacle(self, node: str) -> str:
        """Return why a node takes no VMs; empty if it does."""
        return obstacle(self.table, self.members, node)

    def takers(self) -> list[str]:
        """Return the nodes that take VMs."""
        return sorted(name for name in self.members.nodes if not self.obstacle(name))

    @cached_property
    def vms(self) -> dict[str, Object]:
        """Each VM, in the terms of Pacemaker's resources."""
        return {name: self._resource(name, vm) for name, vm in self.table.vms.items()}

    def _resource(self, name: str, vm: Record) -> Object:
        state, target = reported(self.reports, name, vm), "Started" if vm.wanted else "Stopped"
        found = {"role": "Started", "target_role": target, "nodes": [vm.node], "pending": None, "blocked": False}
        found["failed"] = state == FAILED
        if not any(self.members.has(vm.node, one) for one in ("online", "unclean", "maintenance")):
            return found | {"role": "Stopped", "nodes": [], "failed": False}
        if vm.evicted or not self.table.runs(vm):
            return found | {"pending": "Stopping"}
        if not state:
            return found | ({"pending": "Migrating"} if vm.handed else {"role": "Starting", "pending": "Starting"})
        return found

    @cached_property
    def places(self) -> dict[str, str]:
        """The node that runs each VM, or is starting or stopping it."""
        return {name: vm["nodes"][0] for name, vm in self.vms.items() if vm["nodes"]}

    @cached_property
    def coming(self) -> Table:
        """The table after all that is under way, and what the cluster would decide then."""
        then = self.table.copy()
        settle(then, self.members, self.now)
        complete(then)
        settle(then, self.members, self.now)
        return then

    @cached_property
    def placer(self) -> Placer:
        """For questions; it must not be changed."""
        return Placer(self.table, self.members, self.now)

    def why_off(self, name: str) -> str:
        """Return why a VM that should run doesn't."""
        vm = self.table.vms[name]
        if not self.members.quorum:
            return "the cluster has no quorum"
        if self.table.stopped:
            return "the cluster is stopped; run playbooks/cluster_start.yml"
        if not self.members.may_act(vm.node):
            return "Pacemaker is in maintenance mode"
        if vm.node:
            return f"its node {vm.node} is {self.obstacle(vm.node) or 'still starting it'}"
        if failure := last_failure(vm):
            return f"it has failed {failure}"
        return f"no node can take it: {self.placer.why_not(name, self.placer.takers)}"

    @cached_property
    def off(self) -> dict[str, str]:
        """The VMs that should run and don't, each with the reason."""
        down = (name for name, one in self.vms.items() if one["role"] != "Started" or one["failed"])
        return {name: self.why_off(name) for name in sorted(down) if self.table.vms[name].wanted}

    def is_given_up(self, name: str) -> bool:
        """Whether a VM has no node, and gets none by what is under way."""
        return not (self.table.vms[name].node or self.coming.vms[name].node or self.nodes_to_come())

    def nodes_to_come(self) -> list[str]:
        """Return the nodes whose resource has yet to start at home."""
        ready = (name for name in self.members.nodes if self.members.may_act(name) and not self.members.obstacle(name))
        return [name for name in ready if not self.table.node(name).up]

    @cached_property
    def migrations(self) -> dict[str, Object]:
        """The migrations that wait or copy, with their progress."""
        found = {}
        for name, vm in self.table.vms.items():
            if vm.to or vm.copy:
                said = self.reports.get(vm.node, {}).get("moving", {}).get(name, {"state": "unnoticed"})
                found[name] = {"node": vm.node, "to": vm.to or vm.copy, "owner": vm.owner} | said
        return found

    def stuck(self) -> list[str]:
        """Return a sentence for each VM that the cluster wants to move, but whose migration has failed."""
        vms = self.table.vms.items()
        resting = {name: vm.stayed for name, vm in vms if vm.stayed and vm.node == vm.stayed.node and not vm.to}
        then = self.table.copy()
        for name in resting:
            then.set(name, stayed=None)
        if resting:
            settle(then, self.members, self.now)
        again = "The cluster wants it moved, so this is tried again."
        return [
            f"{failure_sentence(name, stay)} {again}" for name, stay in sorted(resting.items()) if then.vms[name].to
        ]

    @cached_property
    def busy(self) -> bool:
        """Whether a VM starts, stops or moves, or is about to."""
        if self.migrations or any(one["pending"] for one in self.vms.values()):
            return True
        then = self.table.copy()
        settle(then, self.members, self.now)
        return then != self.table or any(own.drain for own in self.table.nodes.values())


def view_of(table: Table, members: Members, reports: Mapping[str, Object]) -> View:
    """Return the view of what the store has. Until the changeover, Pacemaker is asked about the VMs."""
    if table.active:
        return View(table, members, reports)
    table = former_table(cli.configuration(), cli.monitor())
    running = {node: {"vms": dict.fromkeys(table.on(node), (0, RUNNING))} for node in table.nodes}
    return View(table, members, running)


def read_view(seconds: int = TIMEOUT_SECONDS) -> View:
    """Ask Pacemaker and the store. Raise NotInstalled without high availability, and ResourceError if one is silent."""
    members = read_members()
    with stored.opened(seconds) as store:
        # A node reports after the table has changed.
        return view_of(stored.read(store), members, stored.reports(store))


def read_table() -> Table:
    """Ask only the store."""
    with stored.opened() as store:
        table = stored.read(store)
    return table if table.active else former_table(cli.configuration(), cli.monitor())
