"""The inventory as it would be without a change that was never carried out."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING

from cairn.errors import Conflict, Refused
from cairn.models import Edit, Role, User
from cairn.server.inventory.git import GitError
from cairn.server.inventory.history import Record
from cairn.server.inventory.networks.edits import rebased
from cairn.server.inventory.networks.kinds import VARIABLES
from cairn.server.inventory.revert import merge, opposite

if TYPE_CHECKING:
    from cairn.server.inventory.inventory import Draft, Inventory

# Changes of these only concern some of their entries.
TABLES = {*VARIABLES, "vm_images"}
MANAGER = User(name="manager", role=Role.CHANGE)


def taken_out(inventory: Inventory, record: Record, base: str) -> str:
    """Return a commit after `base` that lacks a change. Raise Refused if later changes need it."""
    try:
        layout, files = inventory.declared(base).layout, merge(inventory.git, base, record)
        now = {name: layout.read(name) if name in layout.names else None for name in files}
        draft = inventory.draft_files([], {name: text for name, text in files.items() if text != now[name]}, base)
    except GitError:
        draft = _by_values(inventory, record, base)
    if draft.mistakes:
        raise Refused(*draft.mistakes)
    return inventory.write(draft, f"Withdraw: {record.title}", MANAGER) if draft.files else base


def without(inventory: Inventory, commit: str, changes: Sequence[str]) -> str:
    """Return a commit beside the main branch without some changes, as far as the others allow that."""
    for record in map(inventory.history.get, reversed(changes)):
        with suppress(Refused):
            commit = taken_out(inventory, record, commit) if record.tentative else commit
    return commit


def _by_values(inventory: Inventory, record: Record, base: str) -> Draft:
    """Return the way back from a change whose lines, or those next to them, have changed since."""
    if record.pushed or any(edit.new_name for edit in record.edits):
        raise Conflict(f"{record.title}: the same lines have changed since.")
    edits = rebased(list(_remaining(inventory, record, base)), *map(inventory.declared, (record.commit, base)))
    draft = inventory.draft(edits, base) if edits else inventory.draft_files([], {}, base)
    if any(draft.after.vms.get(vm) != inventory.declared(record.base).vms[vm] for vm in record.left):
        raise Conflict(f"{record.title}: it would not come back as it was.")
    return draft


def _remaining(inventory: Inventory, record: Record, base: str) -> Iterator[Edit]:
    """Yield the opposite of a change's edits, without the values that others have replaced since."""
    for edit in opposite(record.edits, inventory.declared(record.base)):
        then, now = (inventory.declared(commit).find(edit.host) or {} for commit in (record.commit, base))
        replaced = {name for name in edit.settings.keys() - TABLES if then.get(name) != now.get(name)}
        if any(isinstance(now.get(name), list | dict) for name in replaced):
            raise Conflict(f"{record.title}: a later change builds on it.")
        # An entry is taken out of a table, which may have got others since.
        emptied = {name for name in TABLES & edit.settings.keys() if then.get(name) != now.get(name)}
        own = {name: value for name, value in edit.settings.items() if name not in replaced}
        own |= {name: {} for name in emptied if own[name] is None}
        if own or edit.new or edit.remove or edit.regroups:
            group = record.left.get(edit.host, [edit.group])[-1]
            yield edit.model_copy(update={"settings": own, "group": group})
