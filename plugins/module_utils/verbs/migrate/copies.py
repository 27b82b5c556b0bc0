# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The copies of VMs in mirrored pools: move one to another node, or choose between the two.

Private to the collection.
"""

from __future__ import annotations

import time
from contextlib import suppress
from dataclasses import asdict

from ...base.command import wait
from ...base.resource import Change, Object, Resource, ResourceError, tell
from ...cluster.ha.copies import allowed_nodes, follow_copies
from ...cluster.ha.orders import retry_starts
from ...cluster.operations.claims import claim
from ...cluster.operations.conflicts import Operation
from ...engines.pools.drbd import moving, pairing, sides, table
from ...engines.pools.drbd.copy import LocalCopy, own_node
from ...engines.pools.storage import declared
from ...engines.store.interface import StoreSilent

OPTIONS: Object = {
    "name": {"type": "str", "required": True},
    "pair": {"type": "list", "elements": "str", "required": True},
}
COMMON: Object = {"wait": {"type": "int", "default": 86400}, "by": {"type": "str", "default": ""}}
CHOICE: Object = {
    "name": {"type": "str", "required": True},
    "keep": {"type": "bool", "default": False},
    "by": {"type": "str", "default": ""},
}
PAUSE_SECONDS = 2.0


def follow_records() -> None:
    """Bring the VMs' records up to date now, for what comes next. The nodes' services would only do it soon."""
    with suppress(ResourceError):
        follow_copies()


class VmCopies(Resource):
    """The pairs of VMs that have volumes."""

    plural = "vms"

    def __init__(self, params: Object) -> None:
        """Keep the parameters."""
        super().__init__(params)
        # The plans reserve their room in this copy of the table, one after another.
        self.trial = table.Contents()
        self.allowed: dict[str, set[str]] = {}

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the `pair` of each VM, which has more nodes while its volumes differ, and the `current` ones."""
        self.trial = table.read()
        self.allowed = allowed_nodes()
        found = {}
        for vm in (item["name"] for item in wanted or ()):
            if volumes := moving.volumes_of(self.trial, vm):
                pair = sorted({node for one in volumes for node in one.record.pair})
                found[vm] = {"name": vm, "pair": pair, "current": sorted(pairing.copies_of(volumes).current)}
        return found

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Refuse what is no pair."""
        if not len(wanted["pair"]) == len(set(wanted["pair"])) == 2:
            raise ResourceError(f"{wanted['name']}: pair has {', '.join(wanted['pair'])}; name two different nodes.")
        if current is None:
            raise ResourceError(f"{wanted['name']} has no disk in a mirrored pool; check the name.")
        return {"name": wanted["name"], "pair": sorted(wanted["pair"])}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Change the pair, and wait for the second copy; also for that of an interrupted run."""
        before, pair = current or {}, wanted["pair"]
        for node in set(pair) - {*before["pair"], *self.allowed.get(wanted["name"], set(pair))}:
            raise ResourceError(
                f"{wanted['name']} can't run on {node}, by vm_nodes or its networks; name another node."
            )
        moving.ask(self.trial, wanted["name"], pair)
        fields = ("pair", "current") if self.params["wait"] else ("pair",)
        return [Change(field, before[field], pair) for field in fields if before[field] != pair]

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Take one VM after another, as each has only one copy meanwhile. Those that have only one now come first."""
        try:
            for current, wanted, changes in sorted(work, key=lambda one: len((one[0] or {})["current"])):
                self.apply(current, wanted, changes)
        finally:
            follow_records()

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Only the change of the pair needs the VM's claim. The copy may take hours."""
        vm, pair, seconds = wanted["name"], wanted["pair"], self.params["wait"]
        if any(change.field == "pair" for change in changes):
            with claim({vm: Operation.CHANGE}, by=self.params["by"]):
                moving.begin(vm, pair)
        if seconds:
            self.await_copies(vm, seconds)

    @staticmethod
    def await_copies(vm: str, seconds: int) -> None:
        """Wait until both copies of all volumes are current, or their nodes have fetched nothing for `seconds`.

        A node that makes no copy at all fails sooner.
        """
        tell(f"{vm}: waiting for its second copy")
        made_by = time.monotonic() + moving.SERVICE_SECONDS
        whole, behind = False, 0

        def goes_on() -> bool:
            nonlocal whole, behind
            try:
                volumes = moving.volumes_of(contents := table.read(), vm)
            except StoreSilent:
                return False
            blank = sorted({node for one in volumes for node in one.record.pair if not one.made.get(node)})
            if blank and time.monotonic() > made_by:
                raise ResourceError(f"{blank[0]} makes no copy of {vm}; see 'journalctl -u cairn-mirrored' there.")
            whole = all(one.record.is_whole for one in volumes)
            now = sum(contents.behind.get((one.pool, node), 0) for one in volumes for node in one.record.pair)
            before, behind = behind, now
            return whole or 0 < now < before

        while not whole:
            if not wait(goes_on, seconds, pause=PAUSE_SECONDS):
                raise ResourceError(
                    f"The second copy of {vm} has made no progress for {seconds} s. DRBD keeps trying; "
                    "playbooks/status.yml shows how far it is."
                )


def _own_copies(vm: str) -> list[LocalCopy]:
    """Return this node's copies of a VM's volumes, also those that it keeps as a former node of the pair."""
    pools, node = declared(), own_node()
    volumes = [one for one in moving.volumes_of(table.read(), vm) if one.pool in pools]
    own = [one for one in volumes if node in (*one.record.pair, one.record.former)]
    return [LocalCopy(one, pools[one.pool]["peers"]) for one in own]


def choose(params: Object, check_mode: bool) -> Object:
    """Describe this node's copies of a VM. With `keep`, discard the other ones where they are in dispute."""
    vm, acts = params["name"], params["keep"] and not check_mode
    with table.opened(), claim({vm: Operation.CHANGE} if acts else {}, by=params["by"]):
        found = [(copy, sides.side(copy)) for copy in _own_copies(vm)]
        disputed = [(copy, side) for copy, side in found if side.disputed and params["keep"]]
        if params["keep"] and not found:
            raise ResourceError(f"{own_node()} has no copy of {vm}; choose a node of its pair.")
        for side in (side for _copy, side in disputed if not side.usable):
            raise ResourceError(f"{side.volume} is {side.disk} on {own_node()}, so it can't be kept; choose the other.")
        if acts and disputed:
            for copy, _side in disputed:
                sides.keep(copy)
            follow_records()
            retry_starts([vm])
    return {"changed": bool(disputed), "copies": [asdict(side) | {"usable": side.usable} for _copy, side in found]}
