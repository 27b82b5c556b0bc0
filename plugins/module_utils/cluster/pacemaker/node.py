# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The nodes of the Pacemaker cluster and their availability, as a resource.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing
from xml.etree import ElementTree as ET

from ...base.resource import Change, Object, Resource, ResourceError, remove
from ...engines.libvirt.connection import binding, connect_to, explained, silent_nodes, unless_gone
from ...engines.libvirt.cpu import failing_moves
from ...engines.pools.names import PROOF
from ...engines.store import opener
from . import cib_migrations, cli, drain, moves, ownership, sleep
from .cib import DRAINING, STANDBY
from .pairs import copy_blockers

STATES = ("online", "standby", "maintenance", "unclean")


class ClusterNodes(Resource):
    """Nodes, read with one query of the CIB and one of crm_mon; crm_simulate predicts the effect of a drain."""

    plural = "nodes"

    def __init__(self, params: Object) -> None:
        """Keep the options."""
        super().__init__(params)
        self.leaving: set[str] = set()
        self.cib = ET.Element("cib")
        self.shown: dict[str, Object] = {}
        self.running: dict[str, Object] = {}
        self.blockers: dict[str, list[str]] = {}
        # The VMs that the service should migrate, with their targets.
        self.targets: dict[str, str] = {}

    def open(self) -> None:
        """Wait until the cluster is ready."""
        cli.wait_ready(self.params["timeout"])

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the nodes; if any are to be drained, first find out what blocks that."""
        self.cib, shown = cli.query(), cli.monitor()
        self.shown, self.running = cli.nodes(shown), moves.vms(cli.resources(shown))
        there = [entry.get("uname", "") for entry in self.cib.iterfind("configuration/nodes/node")]
        names = there if wanted is None else [item["name"] for item in wanted if item["name"] in there]
        found = {name: self.entry(name) for name in names}
        aims = {item["name"]: item["availability"] for item in self.wanted if item["name"] in found}
        self.leaving = {
            name
            for name, aim in aims.items()
            if aim == "drained" and (found[name]["availability"] != "drained" or self.left_behind(found[name]))
        }
        self.targets = {}
        self.blockers = self.ask_blockers() if self.leaving else {}
        back = {name for name, aim in aims.items() if aim == "returning" and self.away(found[name])}
        if back and cib_migrations.has_service(self.cib):
            self.targets |= self.ask_returns(back)
        return found

    def left_behind(self, node: Object) -> bool:
        """Whether a drained node has VMs that are not on their way, because their migration has failed."""
        stay = set(node["vms"]) - cib_migrations.requests(self.cib).keys()
        return bool(stay) and cib_migrations.has_service(self.cib)

    def away(self, node: Object) -> bool:
        """Whether a node misses VMs that it had before its drain, or is about to lose some."""
        return node["availability"] == "drained" or not set(node["returning_vms"]) <= set(node["vms"])

    def leaving_vms(self, nodes: set[str]) -> set[str]:
        """Return the VMs whose requests end when these nodes are no longer drained."""
        drained = {name for name in nodes if drain.availability(self.cib, name) == "drained"}
        own = {vm for vm, now in self.running.items() if moves.running_on(now) in drained}
        by_name = {vm for vm, one in cib_migrations.owners(self.cib).items() if cib_migrations.is_by_name(one)}
        return own - by_name - cib_migrations.binding(self.cib)

    def ask_returns(self, back: set[str]) -> dict[str, str]:
        """Return the VMs that Pacemaker would move if these nodes took back their own, unless they move already."""
        cib = cib_migrations.withdrawn(drain.undrained(self.cib, back, forget=False), self.leaving_vms(back))
        made = cib_migrations.with_returns(cib_migrations.binding_for_simulation(cib), back, moves.PULL)
        own = {vm for _id, vm, node in moves.pulls(cib, moves.DRAINED) if node in back}
        found = drain.relocations(self.running, moves.vms(cli.resources(cli.simulate(moves.unpinned(made, own)))))
        moving = cib_migrations.requests(cib)
        return {vm: to for vm, to in sorted(found.items()) if moving.get(vm) in (None, *self.running[vm]["nodes"])}

    def entry(self, name: str) -> Object:
        """Describe one node."""
        shown = self.shown.get(name, {})
        own = [vm for _id, vm, node in moves.pulls(self.cib, moves.DRAINED) if node == name]
        pairs = moves.attributes(self.cib, name).items()
        plain = {key: value for key, value in pairs if key not in (STANDBY, DRAINING)}
        return {
            "name": name,
            "availability": drain.availability(self.cib, name),
            **{key: bool(shown.get(key)) for key in STATES},
            "vms": sorted(vm for vm, now in self.running.items() if moves.running_on(now) == name),
            "returning_vms": sorted(own),
            "attributes": plain,
        }

    # -- what blocks a drain

    def ask_blockers(self) -> dict[str, list[str]]:
        """Return what blocks the drain of each node that is to be drained."""
        entries = self.cib.iterfind("configuration/nodes/node")
        members = {entry.get("uname", "") for entry in entries if entry.get("type", "member") == "member"}
        shown = {name: self.shown.get(name, {}) for name in members | self.shown.keys()}
        found = {name: list(drain.node_blockers(name, shown, self.leaving - {name}, members)) for name in self.leaving}
        if any(found.values()):
            return found
        made = drain.drained(cib_migrations.binding_for_simulation(self.cib), self.leaving, self.running)
        here = {vm for vm, now in self.running.items() if moves.running_on(now) in self.leaving}
        after = moves.vms(cli.resources(cli.simulate(moves.unpinned(made, here))))
        self.targets = drain.relocations(self.running, after)
        state = {name: one | {"standby": True} if name in self.leaving else one for name, one in shown.items()}
        for name in self.leaving:
            found[name] += drain.vm_blockers(name, self.cib, state, self.running, after)
            if not self.params["leave_domains"]:
                domains = self.domains(name)
                # Pacemaker may have started a new VM during the simulation.
                for vm in moves.existing(cli.query(), domains) if domains else ():
                    del domains[vm]
                found[name] += drain.domain_blockers(name, domains)
        moving = drain.departures(self.leaving, self.running, after)
        found[min(self.leaving)] += silent_nodes({to for _home, to in moving.values()}).values()
        if not any(found.values()):
            # Pacemaker knows only the CPUs of the VMs that ran when site.yml did.
            found[min(self.leaving)] += failing_moves(moving).values()
        down = self.leaving | {name for name, one in shown.items() if one.get("standby")}
        found[min(self.leaving)] += self.storage_blockers(down)
        if moves.pairs(self.cib):
            at = {vm: node for vm, now in self.running.items() if (node := moves.running_on(now))}
            found[min(self.leaving)] += copy_blockers(down, at)
        return found

    def domains(self, node: str) -> dict[str, list[str]]:
        """Return a node's running domains that Pacemaker doesn't manage, with the devices passed through to them."""
        with closing(connect_to(node)) as connection, explained(f"domains of {node}"):
            found = {}
            for domain in connection.listAllDomains(binding().VIR_CONNECT_LIST_DOMAINS_ACTIVE):
                name = domain.name()
                # The test of a backup can go down with its node.
                if not (name in self.running or name in self.params["storage_vms"] or name.startswith(PROOF)):
                    with unless_gone():
                        found[name] = drain.passed_through(ET.fromstring(domain.XMLDesc()))
            return found

    def storage_blockers(self, down: set[str]) -> Iterator[str]:
        """Yield a sentence if the storage can't do without these nodes."""
        return opener.connection(self.params).blockers(down)

    # -- planning and acting

    @staticmethod
    def check_off(node: Object) -> None:
        """Raise ResourceError for a node that may still run VMs."""
        name = node["name"]
        if node["online"]:
            raise ResourceError(f"{name} is online in Pacemaker; stop Pacemaker and Corosync on it first.")
        if node["unclean"]:
            raise ResourceError(
                f"{name} is lost, but could not be fenced, so its VMs may still run; switch it off, and then confirm "
                f"that with 'stonith_admin --confirm {name}'."
            )

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Return the changes of one node. Raise ResourceError for an unknown node, and with all that blocks a drain."""
        name = wanted["name"]
        if wanted["state"] == "absent":
            if current is None:
                return []
            self.check_off(current)
            return remove()
        if current is None:
            there = ", ".join(sorted(entry.get("uname", "") for entry in self.cib.iterfind("configuration/nodes/node")))
            raise ResourceError(f"{name} is not a node of this cluster, which has {there or 'none'}.")
        changes = self.plan_availability(name, current["availability"], wanted["availability"])
        given = (wanted["attributes"] or {}).items()
        pairs = {key: str(value) if value not in (None, "") else None for key, value in given}
        new = {key: value for key, value in (current["attributes"] | pairs).items() if value is not None}
        if new != current["attributes"]:
            changes.append(Change("attributes", current["attributes"], new))
        return changes

    def plan_availability(self, name: str, before: str, after: str | None) -> list[Change]:
        """Return the change of availability; also one to the same value if VMs have yet to move for it."""
        if after and name in sleep.in_stage(self.cib, *sleep.OUT):
            raise ResourceError(sleep.wake_first(name))
        if self.blockers.get(name):
            raise ResourceError("\n".join(self.blockers[name]))
        unfinished = name in self.leaving or (after == "returning" and name in self.targets.values())
        if unfinished or (after not in (None, before) and (before, after) != ("active", "returning")):
            return [Change("availability", before, after)]
        return []

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Change all nodes in one patch, after which the VMs move. Then forget those that are absent."""
        gone = {wanted["name"] for _current, wanted, _changes in work if wanted["state"] == "absent"}
        owner = ownership.of_lock() if self.params.get("cancel_on_exit") and self.targets else ""
        cli.amend(lambda cib: self.changed(cib, work, gone, owner or ownership.unique(for_nodes=True)))
        for name in sorted(gone):
            cli.ask_pacemaker("crm_node", "--force", "--remove", name)

    def changed(
        self, before: ET.Element, work: list[tuple[Object | None, Object, list[Change]]], gone: set[str], owner: str
    ) -> ET.Element:
        """Return a CIB with the changes of all nodes."""
        new: dict[str, set[str]] = {state: set() for state in ("active", "returning", "drained")}
        for _current, wanted, changes in work:
            if any(change.field == "availability" for change in changes):
                new[wanted["availability"]].add(wanted["name"])
        made = drain.drained(before, new["drained"], self.running)
        made = drain.undrained(made, new["active"] | gone, forget=True)
        made = drain.undrained(made, new["returning"], forget=False)
        if cib_migrations.has_service(before):
            made = cib_migrations.withdrawn(made, self.leaving_vms(new["active"] | new["returning"]))
            made = drain.by_requests(before, made, new["drained"] | new["returning"], self.targets, owner)
        for _current, wanted, _changes in work:
            for key, value in (wanted["attributes"] or {}).items():
                moves.set_attribute(made, wanted["name"], key, None if value in (None, "") else str(value))
        return made
