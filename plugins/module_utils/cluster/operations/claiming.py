# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The two ways in which a resource gets the claims for its VMs.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from contextvars import ContextVar

from ...base.resource import Change, Object, Resource, warn
from ...engines.store.interface import StoreSilent
from ...engines.store.opener import open_store
from . import stamps
from .claims import Unfinished, claim, interrupted, is_covered
from .conflicts import Operation, covers

# The run whose inventory the resources of this process carry out, if there is one.
WISH: ContextVar[stamps.Wish | None] = ContextVar("wish", default=None)
# The only VMs that a task changes.
ONLY: ContextVar[Collection[str] | None] = ContextVar("only", default=None)
# Whether one of these resources has begun to change a VM.
TOUCHED: ContextVar[bool] = ContextVar("touched", default=False)


@contextmanager
def on_behalf_of(wish: stamps.Wish, only: Collection[str] | None = None) -> Iterator[None]:
    """Have resources leave those VMs alone about which there is a newer wish, and all but `only` some."""
    tokens = WISH.set(wish), ONLY.set(only)
    TOUCHED.set(False)
    try:
        yield
    finally:
        WISH.reset(tokens[0])
        ONLY.reset(tokens[1])


def say_spared(newer: Mapping[str, stamps.Wish], what: str = "{}") -> None:
    """Warn of VMs that a run leaves alone."""
    for vm, wish in sorted(newer.items()):
        warn(
            f"{what.format(vm)} is left alone: it was changed {wish.describe()}, after this run had read the inventory."
        )


class Claiming(Resource):
    """A resource that has claims until it is closed. It comes before the other base classes."""

    # False if it must work without Ceph, too.
    needs_store = True

    def __init__(self, params: Object) -> None:
        """It has none yet."""
        super().__init__(params)
        self.claims = ExitStack()

    def take_claims(self, vms: Mapping[str, Operation]) -> None:
        """Wait for VMs."""
        by = self.params.get("by") or (WISH.get() or stamps.Wish()).by
        self.claims.enter_context(claim(vms, by=by, needs_store=self.needs_store))

    def begin_changes(self) -> None:
        """From here on, the stamps of a task stay even if it fails."""
        TOUCHED.set(True)

    def close(self) -> None:
        """Disconnect, and give the claims up."""
        with self.claims:
            super().close()


class ClaimsFirst(Claiming):
    """For what is done to VMs by name, such as a rollback. It has them before it looks at them."""

    def operations(self) -> dict[str, Operation]:
        """Return the VMs of `wanted`, each with what is done to it."""
        raise NotImplementedError

    def open(self) -> None:
        """Wait for the VMs, and connect."""
        if not self.check_mode:
            self.take_claims(self.operations())
        else:
            self.refuse_interrupted(self.operations())
        super().open()

    def refuse_interrupted(self, vms: Mapping[str, Operation]) -> None:
        """Raise Unfinished if interrupted work is in the way. Nothing can be predicted until that is settled."""
        with suppress(StoreSilent), open_store() as store:
            for note in interrupted(store, vms) if store else ():
                if note.holds_back(vms[note.vm]):
                    raise Unfinished(note)


class ClaimsChanged(Claiming):
    """For what the inventory declares of all VMs. It only takes those that differ, and then looks again."""

    def __init__(self, params: Object) -> None:
        """Keep the options."""
        super().__init__(params)
        self.reserved: dict[str, Operation] = {}
        # The VMs that somebody has changed since the run read its inventory.
        self.newer: set[str] = set()

    def vm_of(self, item: Object) -> str | None:
        """Return the VM that an object belongs to, if any."""
        return str(item["name"])

    def operation(self, item: Object, changes: list[Change]) -> Operation:
        """Return what some changes do to the VM of an object."""
        return Operation.CHANGE

    def reserve(self, unsettled: dict[str, list[Change]]) -> bool:
        """Claim the VMs of these objects, and spare those that have changed since the run read its inventory."""
        items, before = {self.identity(item): item for item in self.wanted}, set(self.spared)
        needed = dict(self.reserved)
        for name, changes in unsettled.items():
            if vm := self.vm_of(items[name]):
                operation = self.operation(items[name], changes)
                needed[vm] = needed[vm] if vm in needed and covers(needed[vm], operation) else operation
        if needed == self.reserved:
            return False
        self.reserved = needed
        # Two that kept some VMs and waited for more could wait for each other.
        self.claims.close()
        had = all(is_covered(operation, vm) for vm, operation in needed.items())
        self.take_claims(needed)
        try:
            revised = self.revise(set(needed))
        except StoreSilent:
            if self.needs_store:
                raise
            return False
        return revised or self.spared != before or not had

    def revise(self, vms: set[str]) -> bool:
        """Stamp VMs with the run's wish, or else spare them. Return whether anything is wanted differently now."""
        wish, only, known = WISH.get(), ONLY.get(), len(self.newer)
        powered = {item["name"]: item for item in self.wanted if item.get("power") and item["name"] in vms}
        # A task has stamped its VMs already.
        if wish is None or (only is not None and not powered):
            return False
        with open_store() as store:
            if store is None:
                return False
            newer = stamps.stamp(store, wish, stamps.SETTINGS, vms)
            switched = stamps.stamp(store, wish, stamps.POWER, powered.keys() - newer.keys())
        say_spared(newer)
        say_spared(switched, "The power of {}")
        self.newer |= newer.keys()
        self.spared |= {self.identity(item) for item in self.wanted if self.vm_of(item) in self.newer}
        for name in switched:
            powered[name] |= {"power": None, "autostart": None}
        return bool(switched) or len(self.newer) > known


class PartOfVms(ClaimsChanged):
    """For objects that belong to the cluster's VMs only if a run says so, such as images."""

    def reserve(self, unsettled: dict[str, list[Change]]) -> bool:
        """Take no claims for anybody else's objects."""
        return WISH.get() is not None and super().reserve(unsettled)

    def vm_of(self, item: Object) -> str | None:
        """Return web1 for web1.disk0. The step names the owner of a disk such as web1.log.old."""
        name = str(item["name"])
        return self.params.get("owners", {}).get(name) or name.rpartition(".")[0] or None

    def operation(self, item: Object, changes: list[Change]) -> Operation:
        """Tell a removal from a change."""
        return Operation.REMOVE if item.get("state") == "absent" else Operation.CHANGE
