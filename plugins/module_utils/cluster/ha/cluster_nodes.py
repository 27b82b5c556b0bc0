# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The nodes of the Pacemaker cluster and their availability, as a resource.

Private to the collection.
"""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import closing
from xml.etree import ElementTree as ET

from ...base.resource import Change, Object, Resource, ResourceError, remove
from ...engines.libvirt.connection import binding, connect_to, explained, silent_nodes, unless_gone
from ...engines.libvirt.cpu import failing_moves
from ...engines.pools.names import PROOF
from ...engines.store import opener
from ..pacemaker import cli, sleep
from ..pacemaker.attributes import attributes
from ..pacemaker.cib import STANDBY
from . import drain, ownership, rules, stored
from .copies import copy_blockers
from .members import Members
from .table import Table
from .view import View, read_view

STATES = ("online", "standby", "maintenance", "unclean")


class ClusterNodes(Resource):
    """Nodes, read from Pacemaker and the table of the VMs."""

    plural = "nodes"

    def __init__(self, params: Object) -> None:
        """Keep the options."""
        super().__init__(params)
        self.leaving: set[str] = set()
        self.view = View(Table(), Members({}, {}), {})
        self.blockers: dict[str, list[str]] = {}
        # The nodes to which VMs would return.
        self.refilled: set[str] = set()

    def open(self) -> None:
        """Wait until the cluster is ready."""
        cli.wait_ready(self.params["timeout"])

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the nodes; if any are to be drained, first find out what blocks that."""
        self.view = view = read_view()
        there = view.members.sizes
        names = there if wanted is None else [item["name"] for item in wanted if item["name"] in there]
        found = {name: self.entry(name) for name in names}
        aims = {item["name"]: item["availability"] for item in self.wanted if item["name"] in found}
        self.leaving = {
            name
            for name, aim in aims.items()
            if aim == "drained" and (found[name]["availability"] != "drained" or self.left_behind(name))
        }
        self.blockers = self.ask_blockers() if self.leaving else {}
        back = {name for name, aim in aims.items() if aim == "returning"}
        self.refilled = set(drain.returns(view.table, view.members, back, view.now).values() if back else ())
        return found

    def left_behind(self, name: str) -> bool:
        """Whether a drained node has VMs that are not on their way, because their migration has failed."""
        table = self.view.table
        return any(table.runs(vm) and not (vm.to or vm.evicted) for vm in table.vms.values() if vm.node == name)

    def entry(self, name: str) -> Object:
        """Describe one node."""
        view = self.view
        return {
            "name": name,
            "availability": drain.availability(view, name),
            **{key: bool(view.nodes.get(name, {}).get(key)) for key in STATES},
            "vms": sorted(vm for vm, node in view.places.items() if node == name),
            "returning_vms": sorted(vm for vm, one in view.table.vms.items() if one.home == name),
            "attributes": {key: value for key, value in attributes(view.members.cib, name).items() if key != STANDBY},
        }

    # -- what blocks a drain

    def ask_blockers(self) -> dict[str, list[str]]:
        """Return what blocks the drain of each node that is to be drained."""
        view, first = self.view, min(self.leaving)
        found = {name: list(drain.node_blockers(view, name, self.leaving - {name})) for name in self.leaving}
        if any(found.values()):
            return found
        targets, stranded = drain.departures(view.table, view.members, self.leaving, view.now)
        for vm, why in stranded.items():
            found[view.table.vms[vm].node].append(f"{vm} can't leave {view.table.vms[vm].node}: {why}.")
        for name in () if self.params["leave_domains"] else self.leaving:
            domains = self.domains(name)
            # A new VM may have started meanwhile.
            known = read_view().vms if domains else {}
            found[name] += drain.domain_blockers(name, {vm: one for vm, one in domains.items() if vm not in known})
        found[first] += silent_nodes(set(targets.values())).values()
        if not any(found.values()):
            # The table knows only the CPUs of the VMs that ran when site.yml did.
            found[first] += failing_moves({vm: (view.table.vms[vm].node, to) for vm, to in targets.items()}).values()
        down = self.leaving | {name for name, one in view.nodes.items() if one.get("standby")}
        found[first] += self.storage_blockers(down)
        if any(vm.pair for vm in view.table.vms.values()):
            found[first] += copy_blockers(down, view.places)
        return found

    def domains(self, node: str) -> dict[str, list[str]]:
        """Return a node's running domains that are not highly available, with the devices passed through to them."""
        with closing(connect_to(node)) as connection, explained(f"domains of {node}"):
            found = {}
            for domain in connection.listAllDomains(binding().VIR_CONNECT_LIST_DOMAINS_ACTIVE):
                name = domain.name()
                # The test of a backup can go down with its node.
                if not (name in self.view.vms or name in self.params["storage_vms"] or name.startswith(PROOF)):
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
            there = ", ".join(sorted(self.view.members.sizes))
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
        if after and name in sleep.in_stage(self.view.members.cib, *sleep.OUT):
            raise ResourceError(sleep.wake_first(name))
        if self.blockers.get(name):
            raise ResourceError("\n".join(self.blockers[name]))
        unfinished = name in self.leaving or name in self.refilled
        if unfinished or (after not in (None, before) and (before, after) != ("active", "returning")):
            return [Change("availability", before, after)]
        return []

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Change all nodes at once, after which the VMs move. Then forget those that are absent."""
        new: dict[str, set[str]] = {state: set() for state in ("active", "returning", "drained")}
        for _current, wanted, changes in work:
            if any(change.field == "availability" for change in changes):
                new[wanted["availability"]].add(wanted["name"])
        gone = {wanted["name"] for _current, wanted, _changes in work if wanted["state"] == "absent"}
        back = new["active"] | new["returning"] | gone
        for _current, wanted, _changes in work:
            for key, value in (wanted["attributes"] or {}).items():
                cli.set_attribute(wanted["name"], key, None if value in (None, "") else str(value))
        # First, or a node would go on with letting go of its VMs.
        for name in sorted(back):
            cli.set_attribute(name, STANDBY, None)
        if back or new["drained"]:
            owner = ownership.of_lock() if self.params.get("cancel_on_exit") else ""
            empty = stored.order(lambda table: self.change(table, new, gone, owner or ownership.unique(for_nodes=True)))
            for name in sorted(empty):
                cli.set_attribute(name, STANDBY, "on")
        for name in sorted(gone):
            cli.ask_pacemaker("crm_node", "--force", "--remove", name)

    def change(self, table: Table, new: dict[str, set[str]], gone: set[str], owner: str) -> set[str]:
        """Change the table. Return the nodes that go into standby now; the others do when their VMs have left."""
        members, now = self.view.members, time.time()
        drain.end(table, new["active"] | gone, forget=True)
        drain.end(table, new["returning"], forget=False)
        for name in gone:
            rules.went_down(table, name)
            del table.nodes[name]
        drain.begin(table, members, new["drained"], owner, now)
        for name, to in drain.returns(table, members, new["returning"], now).items():
            rules.ask(table, name, to, owner, now)
        return {name for name in new["drained"] if not table.node(name).drain}
