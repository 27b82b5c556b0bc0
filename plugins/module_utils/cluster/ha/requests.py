# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Live migrations of VMs, as a resource: a request in the VM's record that lasts until the VM has moved.

Private to the collection.
"""

from __future__ import annotations

import time
from collections.abc import Mapping

from ...base.resource import Change, Object, Resource, ResourceError, create, remove, tell
from ...engines.libvirt.connection import silent_nodes
from ...engines.libvirt.cpu import failing_moves
from ..pacemaker import cli
from . import ownership, progress, rules, stored, underway
from .members import Members
from .placer import Placer
from .scope import Scope
from .table import Table
from .view import View, read_view

# Seconds for which the cluster may be busy while an earlier migration is waited for.
BUSY_SECONDS = 3600


def judged(view: View, wishes: Mapping[str, str]) -> tuple[dict[str, str], dict[str, str]]:
    """Return where running VMs would go, if each goes to its node or to any other; and why some can't. Pure."""
    placer, known, refused = Placer(view.table, view.members, view.now), view.members.nodes, {}
    for name, to in wishes.items():
        if to and to not in known:
            refused[name] = f"this cluster has only {', '.join(sorted(known))}"
        elif to and (why := view.obstacle(to)):
            refused[name] = f"that node is {why}"
        # Whatever else was asked for ends.
        placer.move(name, view.table.vms[name].node)
    refused |= placer.try_moves({name: to for name, to in wishes.items() if name not in refused})
    sentences = {
        name: f"{name} can't {f'move to {wishes[name]}' if wishes[name] else f'leave {placer.at[name]}'}: {why}."
        for name, why in refused.items()
    }
    return {name: placer.at[name] for name in wishes if name not in refused}, sentences


class Migrations(Resource):
    """The VMs that should be on another node. All are judged together before the first one moves."""

    plural = "migrations"

    def __init__(self, params: Object) -> None:
        """Keep the options."""
        super().__init__(params)
        self.view = View(Table(), Members({}, {}), {})
        self.targets: dict[str, str] | None = None
        self.refused: dict[str, str] = {}

    def open(self) -> None:
        """Wait until the cluster is ready. A run also lets earlier migrations of its VMs end."""
        cli.wait_ready(self.params["timeout"])
        if self.params.get("run") and not self.check_mode:
            while earlier := self.in_the_way():
                self.await_earlier(earlier)

    def in_the_way(self) -> dict[str, str]:
        """Return the VMs that are on their way to another node than the wanted one, with that node."""
        wanted = {one["name"]: one["to"] for one in self.wanted if one["state"] == "present"}
        with stored.opened() as store:
            asked = {name: vm.to or vm.copy for name, vm in stored.read(store).vms.items()}
        return {name: to for name, to in asked.items() if to and wanted.get(name) not in (None, to)}

    def await_earlier(self, earlier: dict[str, str]) -> None:
        """Wait for other migrations, however they end. Raise ResourceError if they never will."""

        def each(_lines: list[str]) -> None:
            if ownership.owner_named(self.params["run"]) in ownership.ended():
                raise ResourceError("Nothing was moved, because the run has ended.")
            for vm, to in earlier.items():
                tell(f"{vm}: waits for its earlier migration to {to}")

        watch = progress.Watch(time.monotonic(), scope=Scope(vms=earlier))
        underway.follow(watch, time.time(), self.params.get("busy_seconds", BUSY_SECONDS), each)
        if watch.abandoned:
            raise ResourceError("\n".join(watch.abandoned), code="stuck")

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the VMs that have a request; before a change, find out where the others would go."""
        self.view = read_view()
        if self.targets is None:
            self.targets = self.judge()
        vms = self.view.table.vms
        names = [item["name"] for item in wanted or [] if item["name"] in vms and vms[item["name"]].to]
        return {name: {"name": name, "node": vms[name].node, "to": vms[name].to} for name in names}

    def home(self, name: str) -> str | None:
        """Return the node of a VM that runs, and should."""
        vm = self.view.table.vms.get(name)
        return self.view.places.get(name) if vm and self.view.table.runs(vm) else None

    def judge(self) -> dict[str, str]:
        """Return the target of each VM that can move, is there, or is on its way."""
        vms, there, wishes = self.view.table.vms, {}, {}
        for item in self.wanted:
            name, to = item["name"], item["to"] or ""
            if item["state"] == "present" and (now := self.home(name)):
                if to == now or (vms[name].to and to in ("", vms[name].to)):
                    there[name] = to or vms[name].to
                else:
                    wishes[name] = to
        targets, self.refused = judged(self.view, wishes)
        if silent := silent_nodes(set(targets.values())):
            lost = {name: to for name, to in targets.items() if to in silent}
            self.refused |= {name: f"{name} can't move to {to}: {silent[to].rstrip('.')}." for name, to in lost.items()}
        else:
            self.refused |= failing_moves({name: (vms[name].node, to) for name, to in targets.items()})
        return there | targets

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Fill in the target node. Raise ResourceError for an impossible migration."""
        name = wanted["name"]
        if wanted["state"] == "absent":
            return wanted
        if name not in self.view.vms:
            raise ResourceError(
                f"{name} can't be moved: it is not highly available (unknown VM, or vm_node or vm_ha: false keeps it "
                "on its node)."
            )
        if not (node := self.home(name)):
            raise ResourceError(f"{name} can't be moved: it is not running.")
        if name in self.refused:
            raise ResourceError(self.refused[name])
        if not self.view.members.may_act(node):
            raise ResourceError(f"{name} can't be moved: Pacemaker is in maintenance mode; see 'crm_mon -1'.")
        return wanted | {"to": (self.targets or {})[name]}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Plan nothing for a VM that is on its node already."""
        if wanted["state"] == "absent":
            return remove() if current is not None else []
        to = wanted["to"]
        if current is not None:
            return [Change("to", current["to"], to)] if current["to"] != to else []
        now = self.home(wanted["name"])
        return create({"node": now, "to": to}) if to != now else []

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Write all requests at once. A VM whose request is removed stays, and the drain that made it ends."""
        targets = {item["name"]: item["to"] if item["state"] == "present" else "" for _current, item, _changes in work}
        owner = ownership.owner_named(run) if (run := self.params.get("run")) else ownership.unique()

        def change(table: Table) -> None:
            for name, to in targets.items():
                if (vm := table.vms.get(name)) is None or not vm.node:
                    continue
                if to in ("", vm.node):
                    rules.withdraw(table, [name], time.time())
                elif table.runs(vm):
                    rules.ask(table, name, to, owner, time.time())

        stored.order(change)
