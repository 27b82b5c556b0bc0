# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Live migrations of VMs, as a resource: a request in Pacemaker's CIB that lasts until the VM has moved.

Private to the collection.
"""

from __future__ import annotations

import time
from collections.abc import Container
from xml.etree import ElementTree as ET

from ...base.command import wait
from ...base.resource import Change, Object, Resource, ResourceError, create, remove, tell
from ...engines.libvirt.connection import silent_nodes
from ...engines.libvirt.cpu import failing_moves
from . import cib_migrations, cli, moves, ownership, progress, underway
from .capacity import Capacity
from .cib import merge, vm_of
from .scope import Scope

# Seconds that Pacemaker may be busy while an earlier migration is waited for.
BUSY_SECONDS = 3600
TIDY_SECONDS = 10


class Migrations(Resource):
    """VMs that are drawn to a node. crm_simulate predicts where each would go before the first one moves."""

    plural = "migrations"

    def __init__(self, params: Object) -> None:
        """Keep the options."""
        super().__init__(params)
        self.cib = ET.Element("cib")
        self.nodes: dict[str, Object] = {}
        self.vms: dict[str, Object] = {}
        self.after: dict[str, Object] = {}
        self.silent: dict[str, str] = {}
        self.failing: dict[str, str] = {}

    def open(self) -> None:
        """Wait until the cluster is ready. A run also lets earlier migrations of its VMs end."""
        cli.wait_ready(self.params["timeout"])
        if self.params.get("run") and not self.check_mode:
            while earlier := self.in_the_way():
                self.await_earlier(earlier)
            # The service is about to remove the request of a VM that has just arrived, and would take a new one for it.
            names = {one["name"] for one in self.wanted}
            wait(lambda: not names & cib_migrations.binding(cli.query()), TIDY_SECONDS, pause=underway.LOOK_SECONDS)

    def in_the_way(self) -> dict[str, str]:
        """Return the VMs that are on their way to another node than the wanted one, with that node."""
        cib, wanted = cli.query(), {one["name"]: one["to"] for one in self.wanted if one["state"] == "present"}
        asked = {vm: to for vm, to in cib_migrations.requests(cib).items() if wanted.get(vm) not in (None, to)}
        if not (asked and cib_migrations.has_service(cib)):
            return {}
        moving = Scope(vms=asked).migrations(underway.look(None))
        return {vm: to for vm, to in asked.items() if vm in moving}

    def await_earlier(self, earlier: dict[str, str]) -> None:
        """Wait for other migrations, however they end. Raise ResourceError if they never will."""

        def each(_lines: list[str]) -> None:
            if cib_migrations.owner_named(self.params["run"]) in ownership.ended():
                raise ResourceError("Nothing was moved, because the run has ended.")
            for vm, to in earlier.items():
                tell(f"{vm}: waits for its earlier migration to {to}")

        watch = progress.Watch(time.monotonic(), scope=Scope(vms=earlier))
        underway.follow(watch, time.time(), self.params.get("busy_seconds", BUSY_SECONDS), each)
        if watch.abandoned:
            raise ResourceError("\n".join(watch.abandoned), code="stuck")

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the VMs that are drawn to a node; before a change, predict where the others would go."""
        self.cib, shown = cli.query(), cli.monitor()
        self.nodes, self.vms = cli.nodes(shown), moves.vms(cli.resources(shown))
        there = cib_migrations.requests(self.cib)
        found = {name: {"name": name, "node": self.home(name), "to": to} for name, to in there.items()}
        if self.wanted and not self.after:
            self.after = self.simulated(found)
            self.silent = silent_nodes({self.aim(item) for item in self.wanted} & self.nodes.keys())
            self.failing = {} if self.silent else failing_moves(self.moving(found))
        return {item["name"]: found[item["name"]] for item in wanted or [] if item["name"] in found}

    def home(self, name: str) -> str | None:
        """Return the node that runs a VM."""
        return moves.running_on(self.vms[name]) if name in self.vms else None

    def aim(self, item: Object) -> str:
        """Return the node that a VM would move to, if any."""
        then = self.after.get(item["name"])
        return (moves.running_on(then) if then and item["state"] == "present" else None) or ""

    def moving(self, begun: Container[str]) -> dict[str, tuple[str, str]]:
        """Return the VMs that would start to move, each with its node and the one that would take it."""
        pairs = {item["name"]: (self.home(item["name"]) or "", self.aim(item)) for item in self.wanted}
        return {name: (now, to) for name, (now, to) in pairs.items() if now and to and now != to and name not in begun}

    @staticmethod
    def resumed(item: Object, current: Object | None) -> bool:
        """Whether an interrupted run has started this migration, and it is not complete."""
        return current is not None and current["node"] != current["to"] and item["to"] in (None, current["to"])

    def simulated(self, found: dict[str, Object]) -> dict[str, Object]:
        """Return the VMs as they would be after all requested migrations."""
        drawn = []
        for item in self.wanted:
            name, to, now = item["name"], item["to"], self.home(item["name"])
            if item["state"] == "present" and now and to != now and not self.resumed(item, found.get(name)):
                score = moves.PULL if to else -moves.PULL
                drawn.append(("constraints", moves.pull(moves.MOVED + name, name, to or now, score)))
        if not drawn:
            return self.vms
        made = merge(cib_migrations.binding_for_simulation(self.cib), drawn, ())
        free = {vm_of(one.get("rsc", "")) or "" for _section, one in drawn}
        return moves.vms(cli.resources(cli.simulate(moves.unpinned(made, free))))

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Fill in the target node: that of an interrupted migration or, if none is named, Pacemaker's choice.

        Raise ResourceError for an impossible migration.
        """
        name, to = wanted["name"], wanted["to"]
        if wanted["state"] == "absent":
            return wanted
        if name not in self.vms:
            raise ResourceError(
                f"{name} can't be moved: Pacemaker has no resource for it (unknown VM, or vm_node or vm_ha: false "
                "keeps it on its node)."
            )
        now, then = self.home(name), moves.running_on(self.after[name])
        if then != now and then in moves.closed_nodes(self.cib).get(name, set()):
            # Pacemaker would restart it there.
            then = now
        if now is None:
            raise ResourceError(f"{name} can't be moved: it is not running.")
        if self.resumed(wanted, current):
            return wanted | {"to": current["to"]} if current else wanted
        if to is None:
            self.check_anywhere(name, now, then)
        else:
            self.check(name, to, then)
        if then in self.silent and then != now:
            raise ResourceError(f"{name} can't move to {then}: {self.silent[then].rstrip('.')}.")
        if name in self.failing:
            raise ResourceError(self.failing[name])
        return wanted | {"to": to or then}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Plan nothing for a VM that is on its node already."""
        if wanted["state"] == "absent":
            return remove() if current is not None else []
        to = wanted["to"]
        if current is not None:
            return [Change("to", current["to"], to)] if current["to"] != to else []
        now = self.home(wanted["name"])
        return create({"node": now, "to": to}) if to != now else []

    def check(self, name: str, to: str, then: str | None) -> None:
        """Raise ResourceError if a VM can't move to a node."""
        if to not in self.nodes:
            raise ResourceError(f"{name} can't move to {to}: this cluster has only {', '.join(sorted(self.nodes))}.")
        if not moves.takes_vms(self.nodes[to]):
            raise ResourceError(f"{name} can't move to {to}: that node is {moves.why_unusable(self.nodes[to])}.")
        if then != to:
            raise ResourceError(f"{name} can't move to {to}: {Capacity(self.cib, self.after).why_not(name, [to])}.")

    def check_anywhere(self, name: str, now: str, then: str | None) -> None:
        """Raise ResourceError if a VM can't move to any other node."""
        if then in (None, now):
            others = [node for node, state in self.nodes.items() if node != now and moves.takes_vms(state)]
            raise ResourceError(f"{name} can't leave {now}: {Capacity(self.cib, self.after).why_not(name, others)}.")

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Write all requests in one patch. A VM whose request is removed stays, and the drain that made it ends."""
        targets = {item["name"]: item["to"] for _current, item, _changes in work if item["state"] == "present"}
        absent = {item["name"] for _current, item, _changes in work} - targets.keys()
        owner = self.owner() if targets else ""

        def changed(cib: ET.Element) -> ET.Element:
            # It is too late for those, and Pacemaker would restart a VM if it lost the request while it follows.
            gone, owners = absent - cib_migrations.binding(cib), cib_migrations.owners(cib)
            drains = {node for name in gone for node in cib_migrations.drains_of(cib, owners.get(name, ""))}
            homes = drains & {self.home(name) or "" for name in gone}
            return cib_migrations.withdrawn(cib_migrations.requested(cib, targets, owner=owner), gone, homes)

        cli.amend(changed)

    def owner(self) -> str:
        """Return the owner of the new requests."""
        return cib_migrations.owner_named(run) if (run := self.params.get("run")) else ownership.unique()
