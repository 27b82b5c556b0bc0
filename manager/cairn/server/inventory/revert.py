"""The way back from a change: the lines as they were, or else the values."""

from __future__ import annotations

import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from ansible_collections.cairn.hci.plugins.plugin_utils.common.renamed import new_name

from cairn.models import Edit
from cairn.server.inventory.git import Git

if TYPE_CHECKING:
    from cairn.server.inventory.declared import Declared
    from cairn.server.inventory.history import Record


def opposite(edits: Sequence[Edit], before: Declared) -> Iterator[Edit]:
    """Yield what restores the settings of each host."""
    for edit in edits:
        if edit.new:
            yield Edit(host=edit.host, remove=True, whole_group=edit.whole_group)
            continue
        own = {new_name(name) for place in before.layout.own(edit.host) for name in before.layout.keys(place)}
        values = before.find(edit.host) or {}
        names = own if edit.remove else edit.settings
        # A VM is started or stopped by its value, which may come from a group.
        settings = {name: values.get(name) if name in {*own, "vm_power"} else None for name in names}
        whole, group = edit.whole_group, edit.group if edit.remove else "vms"
        had = before.order.get(edit.host, [])
        join, leave = [one for one in edit.leave if one in had], [one for one in edit.join if one not in had]
        yield Edit(
            host=edit.host, settings=settings, new=edit.remove, group=group, whole_group=whole, join=join, leave=leave
        )


def drops_later(edits: Sequence[Edit], then: Declared, now: Declared) -> bool:
    """Whether edits replace a list or dictionary that has changed since, such as with a further disk or network."""
    values = (
        [(declared.find(edit.host) or {}).get(name) for declared in (then, now)]
        for edit in edits
        if not edit.new
        for name in edit.settings
    )
    return any(old != new and isinstance(new, list | dict) for old, new in values)


def merge(git: Git, head: str, record: Record) -> dict[str, str | None]:
    """Take a change out of the newest files. Raise GitError if others have changed the same lines."""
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
