"""The changes of the inventory: one small file each, beside the repository."""

from __future__ import annotations

import builtins
import threading
from collections.abc import Callable, Iterator
from datetime import UTC, datetime
from pathlib import Path

from pydantic import BaseModel

from cairn.errors import Missing
from cairn.models import Change, ChangeState, Edit, Effect, Problem
from cairn.private import write_private
from cairn.server.inventory.git import MAIN, Git

OWN = "change "  # how the reflog calls our changes
APPLIED = " (applied)"  # how its line ends if a run of site.yml elsewhere has applied the commit


class Record(BaseModel):
    """What has to be remembered about a change."""

    id: str
    title: str
    author: str
    at: datetime
    why: str = ""
    edits: list[Edit] = []
    pushed: bool = False  # it may change more than its edits say
    users: bool = False  # it changes the manager's users, and nothing else
    moved: bool = False  # it removes a VM that runs in another cluster now
    base: str = ""  # the commit that it was made from
    commit: str
    through: str = ""  # what to run instead of the commit: a VM is removed before its lines are
    diff: str = ""
    problems: list[Problem] = []
    warnings: list[Effect] = []  # what its edits take out of the files, such as a template
    foretold: list[Effect] = []  # what it does to networks and security groups
    of_vms: bool = False  # its edits only concern VMs
    of_nodes: bool = False  # it changes what the inventory says about nodes
    # If it changes nothing but tags, notes, protection and groups: the VMs whose records it changes.
    labelled: list[str] | None = None
    implied: list[str] = []  # the other variables of VMs that change with these, such as those of a group
    spreads: bool = False  # so do nodes or other VMs, through templates
    concerns: list[str] | None = None  # the hosts that it may change, also those of its groups; None if not known
    rights: bool = False  # it renames a VM that users have by its name
    images: list[str] = []  # that it takes from their VMs, as pool/name
    restores: list[str] = []  # the images that it takes out of the trash
    empty_disks: bool = False  # people have chosen to do without these
    strict: bool = False  # it is only committed after its check has succeeded
    trashed: list[str] = []  # the VMs that it removes together with their disks
    left: dict[str, list[str]] = {}  # the groups of each VM that it removes or renames
    check: str = ""  # the run that predicts it
    run: str = ""  # the run that applies it
    merged: bool = False  # the main branch has it
    applied: bool = False  # by a run of site.yml elsewhere
    overtaken: bool = False  # it was rebased, and nobody has looked at it since
    discarded: bool = False
    since: datetime | None = None  # when the main branch got it
    tentative: bool = False  # the main branch has it, and loses it again if its run ends before its first step
    withdrawn: bool = False  # that has happened
    unforeseen: list[Effect] = []  # what its runs have found beyond its prediction
    carried: list[Effect] = []  # what its run does of those, and of pushes that nobody has applied
    finishes: dict[str, str] = {}  # the changes that failed halfway and whose rest it does, each with its title
    reverts: str = ""  # the change that it takes back

    def as_change(self, state: ChangeState = ChangeState.APPLIED) -> Change:
        """Return what everybody may know."""
        return Change(state=state, **self.model_dump(include=Change.model_fields.keys() - {"run", "problems"}))


def hosts_of(record: Record) -> list[str]:
    """Return the VMs and nodes that a change concerns."""
    return [host for edit in record.edits for host in edit.hosts]


class History:
    """All records, the newest last."""

    def __init__(self, folder: Path, git: Git) -> None:
        self.folder = folder
        self.git = git
        self._lock = threading.RLock()
        self._records: dict[str, Record] = {}
        self._seen = ""
        for path in sorted(folder.glob("*.json")):
            record = Record.model_validate_json(path.read_bytes())
            if record.discarded:
                self.git.text("update-ref", "-d", f"refs/changes/{record.id}")
                path.unlink()
            else:
                self._records[record.id] = record
        self._catch_up()

    def _catch_up(self) -> None:
        """Note the changes that the main branch has got just before a server was killed."""
        waiting = [record for record in self._records.values() if not (record.merged or record.withdrawn)]
        if waiting and self.git.head():
            moves = set(self.git.text("log", "-g", "--format=%H %gs", MAIN).splitlines())
            for record in waiting:
                if f"{record.commit} {OWN}{record.id}" in moves:
                    self.save(record.model_copy(update={"merged": True, "overtaken": False}))

    def save(self, record: Record) -> Record:
        """Write a record in one step. A reference keeps git from forgetting its commit."""
        with self._lock:
            write_private(self.folder / f"{record.id}.json", record.model_dump_json(exclude_defaults=True))
            before = self._records.get(record.id)
            self._records[record.id] = record
            if not before or before.commit != record.commit:
                self.git.text("update-ref", f"refs/changes/{record.id}", record.commit)
        return record

    def get(self, name: str) -> Record:
        """Return a change by its ID or its commit. Raise Missing if there is none."""
        with self._lock:
            if name in self._records:
                return self._records[name]
            found = [one for one in self._records.values() if len(name) >= 7 and one.commit.startswith(name)]
        if len(found) == 1:
            return found[0]
        raise Missing(f"There is no change {name}; see the history.")

    def list(self, host: str = "") -> builtins.list[Record]:
        """Return all records, or those of a host; the newest first."""
        with self._lock:
            found = sorted(self._records.values(), key=lambda record: record.at, reverse=True)
        return [record for record in found if not host or host in hosts_of(record)]

    def notice(self, describe: Callable[[str, str], tuple[str, builtins.list[Edit], str]]) -> None:
        """Make a record of each push. `describe` returns title, edits and diff between two commits."""
        head = self.git.head()
        with self._lock:
            if head == self._seen:
                return
            merged = {record.commit for record in self._records.values() if record.merged}
            for old, new, who, at, why in self.pushes():
                if old and new not in merged:
                    title, edits, diff = describe(old, new)
                    self.save(
                        Record(
                            id=new[:12],
                            title=title,
                            author=who,
                            at=at,
                            edits=edits,
                            pushed=True,
                            base=old,
                            commit=new,
                            diff=diff,
                            merged=True,
                            applied=why.endswith(APPLIED),
                        )
                    )
            self._seen = head

    def pushes(self) -> Iterator[tuple[str, str, str, datetime, str]]:
        """Yield what others did to the main branch: commit before, commit after, who, when and why."""
        lines = self.git.text("log", "-g", "--date=unix", "--format=%H%x09%gn%x09%gd%x09%gs", MAIN).splitlines()
        moves = [line.split("\t", 3) for line in reversed(lines)]
        for before, (new, who, when, why) in zip([["", "", "", ""], *moves], moves, strict=False):
            if not why.startswith(OWN):
                seconds = int(when.rpartition("@{")[2].rstrip("}"))
                yield before[0], new, who, datetime.fromtimestamp(seconds, UTC), why
