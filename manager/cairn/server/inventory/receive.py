"""The repository's hook `pre-receive`: a push is checked like a click, before git accepts it.

It gets a line "old new reference" for everything that is pushed, and what it prints, the person who pushes reads.
"""

from __future__ import annotations

import sys
from collections.abc import Iterable, Iterator
from contextlib import closing
from pathlib import Path

from cairn.errors import Refused
from cairn.limits import FILE_BYTES, too_large
from cairn.models import AuditKind, Problem
from cairn.server.audit import ssh
from cairn.server.inventory.findings import added
from cairn.server.inventory.first import reason
from cairn.server.inventory.git import MAIN, NOBODY
from cairn.server.inventory.inventory import Inventory
from cairn.server.inventory.quotas import exceeded
from cairn.server.settings import load


def check_push(inventory: Inventory, old: str, new: str) -> list[Problem]:
    """Return what is wrong with a push to the main branch, apart from what was wrong before."""
    if new == NOBODY:
        return [Problem(text="The branch main can't be deleted.")]
    if old != NOBODY and not inventory.git.contains(new, old):
        return [Problem(text="This would undo changes of others; run 'git pull --rebase', then push again.")]
    if found := list(unwanted(inventory, new)):
        return found
    after = inventory.declared(new)
    if old == NOBODY:
        return list(added([], after.findings))
    before = inventory.declared(old)
    return [*added(before.findings, after.findings), *exceeded(before, after, inventory.live)]


def unwanted(inventory: Inventory, new: str) -> Iterator[Problem]:
    """Yield the new files that don't belong in git, where they would stay for ever."""
    for path, size, content in inventory.git.added(new):
        if size > FILE_BYTES and path == inventory.settings.inventory:
            yield Problem(text=too_large(path), about=path)
        elif why := reason(size, content):
            text = f"{path} is a {why}, which doesn't belong in git; remove it from all commits."
            yield Problem(text=text, about=path)


def check(inventory: Inventory, lines: Iterable[str]) -> Iterator[str]:
    """Yield what speaks against a push, and print what is only doubtful."""
    for line in lines:
        old, new, name = line.split()
        if name == MAIN:
            problems = check_push(inventory, old, new)
            for text in [] if problems else inventory.doubts(new):
                print(f"Warning: {text}")
            yield from (problem.text for problem in problems)
        elif not name.startswith(("refs/heads/", "refs/tags/")):
            yield f"{name} belongs to the manager; push branches and tags only."


def main() -> int:
    """Return 1 to refuse the push. The only argument is another file with the settings, if there is one."""
    settings = load(*map(Path, sys.argv[1:]))
    try:
        inventory = Inventory(settings)
        with closing(inventory.reader):
            found = list(check(inventory, sys.stdin))
    except Refused as error:
        found = [problem.text for problem in error.problems]
    for text in found:
        print(text)
    if found:
        print("Nothing was changed.")
        # The sentences may quote the files.
        ssh.record(settings, AuditKind.CHANGE, "Push", "It has not passed the checks.")
    return bool(found)


if __name__ == "__main__":
    sys.exit(main())
