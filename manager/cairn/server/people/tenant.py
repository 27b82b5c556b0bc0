"""A user who has some VMs only, and what the inventory's history says about whose VMs are whose."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator
from datetime import datetime
from functools import cached_property
from typing import TYPE_CHECKING

from pydantic import Field

from cairn.models import Edit, User

if TYPE_CHECKING:
    from cairn.server.inventory.history import Record


class Tenancy:
    """Most requests need nothing of this, so each answer is worked out when it is asked for."""

    def __init__(
        self,
        granted: Collection[str] = (),
        declared: Collection[str] = (),
        history: Callable[[], Iterable[Record]] = tuple,
        live: Callable[[], Iterable[str]] = tuple,
        quotas: Callable[[], Collection[str]] = tuple,
    ) -> None:
        self.granted = granted  # the VMs and groups, as manager_users has them
        self.declared = declared  # all VMs of the inventory
        self.history = history  # the newest first
        self.live = live  # all VMs of the cluster
        self.quotas = quotas  # those that only count VMs of the tenant

    @cached_property
    def _records(self) -> list[Record]:
        return list(self.history())

    def _edits(self) -> Iterator[tuple[Record, Edit]]:
        """Yield the edits that have created or removed a host, the newest first. Renaming does both."""
        for record in (one for one in self._records if one.merged):
            for edit in record.edits:
                if edit.new_name:
                    yield record, Edit(host=edit.new_name, new=True)
                    yield record, Edit(host=edit.host, remove=True)
                elif edit.new or edit.remove:
                    yield record, edit

    def _had(self, removal: Record, vm: str) -> bool:
        renamed = [edit.new_name for edit in removal.edits if edit.new_name]
        return any(name in self.granted for name in (vm, *renamed, *removal.left.get(vm, ())))

    @cached_property
    def _removals(self) -> dict[str, Record]:
        """The last removal of each name."""
        return {edit.host: record for record, edit in reversed(list(self._edits())) if edit.remove}

    @cached_property
    def removed(self) -> set[str]:
        """The VMs that were the tenant's until they were removed, and whose names nobody has taken since."""
        return {vm for vm, record in self._removals.items() if vm not in self.declared and self._had(record, vm)}

    @cached_property
    def since(self) -> dict[str, datetime]:
        """When each VM was created whose name had been that of somebody else's."""
        created: dict[str, datetime] = {}
        found: dict[str, datetime] = {}
        for record, edit in self._edits():
            if edit.new:
                created[edit.host] = record.at
            elif edit.host in created and not self._had(record, edit.host):
                found.setdefault(edit.host, created[edit.host])
        return found

    def created(self, vm: str) -> datetime | None:
        """The same, unless it got the name by renaming: then it has brought older backups along."""
        renamed = {record.at for record in self._records for edit in record.edits if edit.new_name == vm}
        return None if self.since.get(vm) in renamed else self.since.get(vm)

    @cached_property
    def names(self) -> set[str]:
        """The names of everybody's VMs, also of removed ones."""
        return {*self.declared, *self.live(), *(vm for record in self._records for vm in record.left)}

    def restores(self, change: str, author: str) -> bool:
        """Whether a change takes back the last removal of some VMs, and that was made by this author."""
        reverts = next((record.reverts for record in self._records if record.id == change), "")
        return any(
            (record.id, record.author) == (reverts, author) and all(edit.remove for edit in record.edits)
            for record in self._removals.values()
        )


class Tenant(User, arbitrary_types_allowed=True):
    """A user with `vms`."""

    tenancy: Tenancy = Field(exclude=True, repr=False)


def tenancy_of(user: User) -> Tenancy:
    """Return what is known about a user's VMs besides their names."""
    return user.tenancy if isinstance(user, Tenant) else Tenancy()
