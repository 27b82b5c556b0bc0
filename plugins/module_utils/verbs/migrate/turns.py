# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which requests may begin, and which can't be carried out. Every node comes to the same result.

Private to the collection.
"""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Mapping, Set
from functools import cached_property
from xml.etree.ElementTree import Element

from ...cluster.capacity.model import Size, fits, total
from ...cluster.pacemaker import cib_migrations, cli, moves, sleep
from ...cluster.pacemaker.capacity import Capacity


class View:
    """The cluster at one moment."""

    def __init__(self, cib: Element, shown: Element) -> None:
        """Take the CIB, and what crm_mon shows."""
        self.cib, self.shown = cib, shown
        self.nodes, self.vms, self.held = cli.nodes(shown), moves.vms(cli.resources(shown)), cli.held_vms(shown)
        self.requests, self.overrides = cib_migrations.requests(cib), cib_migrations.overrides(cib)
        self.owners = cib_migrations.owners(cib)
        self.dc = next((one.get("name") for one in shown.iterfind("summary/current_dc")), None)
        self.time, self.quorum = time.monotonic(), cib.get("have-quorum") == "1"
        self.places = {name: moves.running_on(vm) for name, vm in self.vms.items()}
        # Source and target of the VMs that have yet to move.
        self.open = {
            name: (home, to)
            for name, to in self.requests.items()
            if (home := self.places.get(name)) and to not in self.vms[name]["nodes"]
        }
        self.capacity = Capacity(cib, self.vms)

    @cached_property
    def idle(self) -> bool:
        """Whether Pacemaker has nothing to do."""
        return cli.is_idle(self.shown)

    def owner(self, name: str) -> str:
        """Return the owner of a VM's request; empty if it has none."""
        return self.owners.get(name, "")

    def should_stop(self, name: str) -> bool:
        """Whether a VM is being stopped or removed, so that nobody needs its migration."""
        vm = self.vms.get(name)
        return vm is None or vm["target_role"] == "Stopped" or vm["pending"] == "Stopping"

    def is_searched(self, name: str) -> bool:
        """Whether Pacemaker leaves a VM alone until it has found out where that runs."""
        return cib_migrations.SEARCH.items() <= self.overrides.get(name, {}).items()

    def declines(self, name: str, to: str) -> bool:
        """Whether Pacemaker keeps trying to move a VM to another node than the one that has it."""
        return cib_migrations.hold_targets(self.cib, self.places.get(name) or "").get(name, to) != to

    def obstacle(self, name: str, to: str) -> str:
        """Return why a VM can't migrate to a node, or no longer; empty if it can."""
        if not self.quorum:
            return "the cluster has no quorum"
        if not moves.takes_vms(self.nodes.get(to, {})):
            return f"{to} is {moves.why_unusable(self.nodes.get(to, {}))}"
        if self.nodes[to].get("shutdown"):
            return f"{to} is shutting down"
        return f"{to} no longer has room for it" if self.lacks_room(name, to) else ""

    def lacks_room(self, name: str, to: str) -> bool:
        """Whether other VMs have taken the room on a VM's target."""
        # Pacemaker counts a held VM on its target, but gives the room of other targets to the VMs of a lost node.
        makes_room = any(home == to for home, _to in self.open.values())
        return name not in self.held and not makes_room and not fits(self.capacity.size(name), self.capacity.free(to))

    def stranded(self, node: str) -> dict[str, str]:
        """Return the VMs that the standby of a draining node would shut down, each with why it can't leave."""
        here = [name for name, home in self.places.items() if home == node and not self.should_stop(name)]
        if not (here := moves.existing(self.cib, here)):
            return {}
        after = moves.vms(cli.resources(cli.simulate(cib_migrations.binding_for_simulation(self.cib))))
        taking = [name for name, state in self.nodes.items() if moves.takes_vms(state)]
        then = Capacity(self.cib, after)
        return {vm: then.why_not(vm, taking) for vm in here if not moves.running_on(after[vm])}

    def turns(self, copying: Set[str], postponed: Mapping[str, float]) -> list[str]:
        """Return the VMs whose copy may begin beside those that are `copying`, on all nodes.

        Those that were `postponed` come last, in the order of these times.
        """
        limit, busy = int(sleep.cluster_property(self.cib, "migration-limit", "-1")), Counter[str]()
        coming = {to: Size() for _home, to in self.open.values()}
        found, crowded = [], []
        for name in sorted(self.open, key=lambda name: (name not in copying, postponed.get(name, 0.0))):
            home, to = self.open[name]
            needed = total([coming[to], self.capacity.size(name)])
            if name not in copying:
                if 0 < limit <= max(busy[home], busy[to]) or self.vms[name]["role"] != "Started":
                    continue
                if not fits(needed, self.capacity.free(to)):
                    crowded.append(name)
                    continue
                found.append(name)
            busy.update((home, to))
            coming[to] = needed
        # If all wait for each other's room, one goes ahead, as in Pacemaker.
        return found if busy else crowded[:1]
