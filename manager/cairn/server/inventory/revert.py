"""The way back from a change: the lines as they were, or else the values."""

from __future__ import annotations

import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from ansible_collections.cairn.hci.plugins.plugin_utils.renamed import new_name

from cairn.errors import Refused
from cairn.models import Edit, Role, User
from cairn.server.inventory.git import GitError

if TYPE_CHECKING:
    from cairn.server.inventory.declared import Declared
    from cairn.server.inventory.history import Record
    from cairn.server.inventory.inventory import Draft, Inventory


def way_back(inventory: Inventory, record: Record) -> Draft:
    """Return the opposite of a change. Raise Refused if later changes are in the way."""
    edits = list(opposite(record.edits, inventory.declared(record.base)))
    if any(edit.remove for edit in edits):  # A VM goes before its lines do.
        return inventory.draft(edits)
    try:
        return inventory.draft_files(edits, merge(inventory, record))
    except GitError:
        if not edits:
            raise Refused(
                f"{record.title}: the same lines have changed since; revert the later change first."
            ) from None
        return inventory.draft(edits)


def up_to_date(inventory: Inventory, commit: str) -> str:
    """Return the newest commit if it is based on this one. To remove a VM, its lines are needed once more."""
    head = inventory.head()
    if head == commit or not inventory.git.contains(head, commit):
        return commit
    removal = next((one for one in inventory.history.list() if one.through == commit), None)
    if removal is None or removal.commit == head:
        return commit if removal else head
    gone = [edit for edit in removal.edits if edit.remove]
    draft = way_back(inventory, removal.model_copy(update={"base": commit, "edits": gone}))
    return inventory.write(draft, removal.title, User(name=removal.author, role=Role.CHANGE))


def opposite(edits: Sequence[Edit], before: Declared) -> Iterator[Edit]:
    """Yield what restores the settings of each host."""
    for edit in edits:
        if edit.new:
            yield Edit(host=edit.host, remove=True)
            continue
        own = {new_name(name) for place in before.layout.own(edit.host) for name in before.layout.keys(place)}
        values = before.find(edit.host) or {}
        names = own if edit.remove else edit.settings
        # A VM is started or stopped by its value, which may come from a group.
        settings = {name: values.get(name) if name in {*own, "vm_power"} else None for name in names}
        whole = edit.whole_group
        yield Edit(host=edit.host, settings=settings, new=edit.remove, group=edit.group, whole_group=whole)


def merge(inventory: Inventory, record: Record) -> dict[str, str | None]:
    """Take a change out of the newest files. Raise GitError if others have changed the same lines."""
    git, head = inventory.git, inventory.head()
    there, after, before = (git.files(commit) for commit in (head, record.commit, record.base))
    found: dict[str, str | None] = {}
    for name in sorted(name for name in after.keys() | before.keys() if after.get(name) != before.get(name)):
        if there.get(name) == after.get(name):
            found[name] = git.read(before[name]).decode(errors="surrogateescape") if name in before else None
            continue
        with tempfile.TemporaryDirectory() as scratch:
            paths = [Path(scratch, part) for part in ("now", "after", "before")]
            for path, files in zip(paths, (there, after, before), strict=True):
                path.write_bytes(git.read(files[name]) if name in files else b"")
            found[name] = git.run("merge-file", "-p", *map(str, paths)).decode(errors="surrogateescape")
    return found
