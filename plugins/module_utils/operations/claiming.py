# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The two ways in which a resource gets the claims for its VMs.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from contextvars import ContextVar

from ansible_collections.cairn.hci.plugins.module_utils.operations import stamps
from ansible_collections.cairn.hci.plugins.module_utils.operations.claims import claim, is_covered
from ansible_collections.cairn.hci.plugins.module_utils.operations.pairs import Operation, covers
from ansible_collections.cairn.hci.plugins.module_utils.operations.store import StoreSilent, open_store
from ansible_collections.cairn.hci.plugins.module_utils.resource import Change, Object, Resource, warn

# The run whose inventory the resources of this process carry out, if there is one.
WISH: ContextVar[stamps.Wish | None] = ContextVar("wish", default=None)


@contextmanager
def on_behalf_of(wish: stamps.Wish) -> Iterator[None]:
    """Have resources leave those VMs alone about which there is a newer wish."""
    token = WISH.set(wish)
    try:
        yield
    finally:
        WISH.reset(token)


def say_spared(newer: Mapping[str, stamps.Wish]) -> None:
    """Warn of VMs that a run leaves alone."""
    for vm, wish in sorted(newer.items()):
        warn(f"{vm} is left alone: it was changed {wish.describe()}, after this run had read the inventory.")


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
        wish = WISH.get()
        by = self.params.get("by") or (wish.by if wish else "")
        self.claims.enter_context(claim(vms, by=by, needs_store=self.needs_store))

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
        super().open()


class ClaimsChanged(Claiming):
    """For what the inventory declares of all VMs. It only takes those that differ, and then looks again."""

    def __init__(self, params: Object) -> None:
        """Keep the options."""
        super().__init__(params)
        self.reserved: dict[str, Operation] = {}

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
        """Stamp VMs with the run's wish, or else spare them. Return whether `wanted` has changed."""
        if (wish := WISH.get()) is None:
            return False
        with open_store() as store:
            newer = stamps.stamp(store, wish, stamps.SETTINGS, vms) if store else {}
        say_spared(newer)
        self.spared |= {self.identity(item) for item in self.wanted if self.vm_of(item) in newer}
        return False
