"""The changes that the inventory has and the cluster hasn't, or only in part."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import cache
from typing import TYPE_CHECKING

from cairn.errors import Conflict
from cairn.models import Edit, Effect, Run, RunState
from cairn.server.changes import progress
from cairn.server.changes.consequences import BACKUPS, RULES, consequences
from cairn.server.changes.foreign import besides
from cairn.server.changes.reach import overlap, reach_in
from cairn.server.inventory.history import Record, hosts_of
from cairn.server.inventory.inventory import understood
from cairn.server.inventory.networks.kinds import KINDS
from cairn.server.inventory.networks.words import foretell

if TYPE_CHECKING:
    from cairn.server.inventory.inventory import Inventory

# A run of site.yml from a clone moves it to the commit that it has established.
ESTABLISHED = "refs/applied"
# The kinds of effects that even the playbook of one VM has: it writes the schedules and the rules of all.
OF_ALL_VMS = {BACKUPS, RULES, *(kind.title for kind in KINDS.values() if not kind.link)}


class Leftovers:
    """Finds them, and notices when others have done their work."""

    def __init__(self, inventory: Inventory, run: Callable[[str], Run | None], latest: Callable[[], list[Run]]) -> None:
        """`run` returns a run, and `latest` the latest ones."""
        self.inventory, self.history = inventory, inventory.history
        self._run, self._latest = run, latest
        self.busy: set[str] = set()  # the changes that are being applied or discarded
        self._meaning = cache(self._foretell)

    def failed(self, host: str = "") -> Iterator[Record]:
        """Yield the changes, of all hosts or of one, that have stopped halfway. A start or stop has no half."""
        merged = [one for one in self.history.list() if one.merged]
        reverted = {one.reverts for one in merged}
        for one in merged:
            open_ = not (one.applied or one.users or one.id in reverted) and (not host or host in hosts_of(one))
            if open_ and self._has_failed(one) and progress.how(one)[0] != "power":
                yield from filter(self._has_failed, [self.done_by_others(one)])

    def _has_failed(self, record: Record) -> bool:
        if not record.run:  # The manager was killed right after the commit.
            return not (record.pushed or record.applied or record.id in self.busy)
        run = self._run(record.run)
        return run is not None and run.state not in progress.GOOD

    def finished_by(self, record: Record) -> dict[str, str]:
        """Return the titles of the changes that have stopped halfway, and of which another one would do the rest."""
        others = (one for one in self.failed() if one.id not in (record.id, record.reverts) and _is_declared(one))
        return {one.id: one.title for one in others if overlap(self.inventory, record, one)}

    def carried(self, record: Record) -> list[Effect]:
        """Return what the playbook of a change does of others, as far as no module of a VM reports it."""
        if record.users or progress.is_plain(record):
            return []
        waiting = (one for one in self.history.list() if one.pushed and one.merged and not (one.run or one.applied))
        pushes = [one for one in map(self.done_by_others, waiting) if not (one.run or one.applied or one.users)]
        over = {record.id, record.reverts, *(one.reverts for one in self.history.list() if one.merged)}
        found = []
        for other in (one for one in (*pushes, *self.failed()) if one.id not in over):
            meaning = self._meaning(other.base, other.commit)
            found += [besides(one, check=True) for one in meaning if one.kind in OF_ALL_VMS or not record.of_vms]
            if not (other.run or record.of_vms):
                found.append(Effect(text=f'This also applies "{other.title}", which was pushed.', warning=True))
        return found

    def _foretell(self, base: str, commit: str) -> list[Effect]:
        before, after = self.inventory.declared(base), self.inventory.declared(commit)
        return [*foretell(before, after), *consequences(before, after)]

    def repeated(self, edits: Sequence[Edit]) -> Record | None:
        """Return the change that has failed with the same edits: whoever asks for it again means that one."""
        for one in self.failed(edits[0].host) if edits else ():
            is_last = next(other for other in self.history.list(edits[0].host) if other.merged).id == one.id
            if is_last and one.edits == [understood(edit) for edit in edits]:
                return one
        return None

    def done_by_others(self, record: Record) -> Record:
        """Return a change with the later run that has established it, too, if there is one; and remember that."""
        git = self.inventory.git
        if not _is_declared(record) or record.tentative:
            return record
        if git.text("for-each-ref", "--contains", record.commit, ESTABLISHED).strip():
            return self.history.save(record.model_copy(update={"applied": True, "run": ""}))
        for run in self._latest():
            later = run.state == RunState.DONE and run.queued > (record.since or record.at)
            whole = later and run.verb == "site" and not (run.check or run.upkeep) and self._covers(run, record)
            if whole and git.contains(run.commit, record.commit):
                return self.history.save(record.model_copy(update={"run": run.id}))
        return record

    def _covers(self, run: Run, record: Record) -> bool:
        """Whether a run of site.yml does all that a change needs."""
        if not run.change:
            return True
        other = self.history.get(run.change)
        if not (other.pushed or record.id in other.finishes) or (other.of_vms and not record.of_vms):
            return False
        done, needed = (reach_in(self.inventory, one) for one in (other, record))
        has_all = done.vms is None or (needed.vms is not None and set(needed.vms) <= set(done.vms))
        return has_all and set(needed.powered) <= set(done.powered)

    def without_disks(self, own: str) -> list[str]:
        """Return the VMs whose disks may still be in the trash or have an old name, but not for the change `own`."""
        merged = [one for one in self.history.list() if one.merged]
        over, found = {own, *(one.reverts for one in merged)}, set[str]()
        for one in merged:
            if progress.moves_disks(one) and one.id not in over and not one.applied:
                run = self._run(one.run)
                found.update(hosts_of(one) if not one.run or (run and run.state != RunState.DONE) else ())
        return sorted(found)

    def check_disks(self, record: Record) -> None:
        """Refuse to change a VM whose disks are still in the trash or have its old name: it would get empty ones."""
        if progress.how(record)[0] == "power":
            return
        failed, hosts = {one.id for one in self.failed() if progress.moves_disks(one)}, set(hosts_of(record))
        for one in (one for one in self.history.list() if one.merged and failed):
            # Whatever else was committed later has passed here, or was pushed.
            own = hosts.intersection(hosts_of(one)) if progress.how(one)[0] != "power" else set()
            hosts -= own
            if own and one.id in failed and one.id != record.reverts:
                raise Conflict(f"{one.title}: this is not finished; apply it again, or revert it first.")


def _is_declared(record: Record) -> bool:
    """Whether site.yml can do a change from the inventory alone. A VM that is removed has no lines there any more."""
    return not (any(edit.replaced for edit in record.edits) or progress.moves_disks(record) or record.through)
