"""Changes of the inventory: proposed, checked, applied by a run, and reverted.

How far a change is follows from its runs and from git, so there is nothing to repair after a crash.
"""

from __future__ import annotations

import builtins
import threading
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import contextmanager, suppress
from datetime import UTC, datetime, timedelta
from itertools import islice
from typing import TYPE_CHECKING, Any

from ansible_collections.cairn.hci.plugins.plugin_utils.reports.effects import POWER

from cairn.errors import Conflict, Missing, Refused
from cairn.models import Change, ChangeState, Edit, Effect, Problem, Run, RunState, User
from cairn.server.changes import progress
from cairn.server.changes.commits import Commits
from cairn.server.changes.drafts import Drafts
from cairn.server.changes.effects import recorded
from cairn.server.changes.leftovers import Leftovers
from cairn.server.changes.reach import asked_in, reach_in, spares_links
from cairn.server.changes.withdrawals import Withdrawals
from cairn.server.inventory.declared import first_cd
from cairn.server.inventory.findings import Quoted
from cairn.server.inventory.history import OWN, Record, hosts_of
from cairn.server.inventory.inventory import Draft, Overtaken
from cairn.server.runs import Edited, Runs
from cairn.server.runs.catalogue import title_of
from cairn.server.runs.foreseen import Foreseen

if TYPE_CHECKING:
    from cairn.server.inventory.inventory import Inventory

LATEST = 50  # runs that may have established a change that failed at first
FRESH = timedelta(minutes=2)  # for so long, the prediction of a push is shown again


class Changes:
    """What people want to change, and have changed."""

    def __init__(self, inventory: Inventory, runs: Runs) -> None:
        self.inventory = inventory
        self.runs = runs
        self.history = inventory.history
        # Which of a VM's variables take effect at its next start. The application asks the live cluster.
        self.waits: Callable[[str], Collection[str]] | None = None
        self.drafts = Drafts(inventory)
        self.commits = Commits(self.drafts, self._check, self._run)
        self.leftovers = Leftovers(inventory, self._run, lambda: runs.list(limit=LATEST))
        self.unfinished = self.leftovers.without_disks
        self.withdrawals = Withdrawals(inventory, self._run, lambda: runs.list(limit=LATEST))
        runs.settle, runs.carried = self.withdrawals.settle, self._carried
        self._lock = threading.Lock()

    # -- look

    def get(self, change: str) -> Change:
        """Return a change by its ID or commit. Raise Missing if there is none."""
        self._catch_up()
        return self._show(self.history.get(change))

    def list(self, limit: int = 100, only: Callable[[Record], bool] | None = None) -> list[Change]:
        """Return the latest changes, or the latest of `only` some; the last one first."""
        self._catch_up()
        return [self._show(record) for record in islice(filter(only, self.history.list()), limit)]

    def _catch_up(self) -> None:
        self.inventory.notice_pushes()
        self.withdrawals.settle()

    def _show(self, record: Record) -> Change:
        check, run = (self._run(name) for name in (record.check, record.run))
        if record.merged and not record.applied and (run is None or run.state not in progress.GOOD):
            record = self.leftovers.done_by_others(record)
            run = self._run(record.run)
        reverted = any(one.reverts == record.id and one.merged for one in self.history.list())
        change = self.inventory.public(progress.describe(record, check, run, reverted=reverted))
        if change.state == ChangeState.WAITING and self.waits and not any(map(self.waits, hosts_of(record))):
            change.state = ChangeState.APPLIED
        return change

    def _run(self, name: str) -> Run | None:
        try:
            return self.runs.get(name) if name else None
        except Missing:  # Somebody has tidied up.
            return None

    # -- propose

    def propose(self, edits: Sequence[Edit], user: User, title: str | None = None) -> Change:
        """Commit edits beside the main branch, and begin to check what they would do."""
        self._catch_up()
        if again := self.leftovers.repeated(edits):
            return self._show(again)
        return self._show(self._check(self.drafts.edit(edits, user, title), user))

    def foresee(self, change: str, user: User) -> None:
        """Begin to predict a push that nobody has applied, unless there is a recent prediction."""
        record = self.history.get(self.get(change).id)
        if record.merged and record.pushed and not (record.run or record.applied or record.users):
            check = self._run(record.check)
            if check is None or (check.ended and check.ended + FRESH < datetime.now(UTC)):
                self._check(record.model_copy(update={"foretold": self.drafts.foretell_push(record)}), user)

    def revert(self, change: str, user: User, *, empty_disks: bool = False) -> Change:
        """Propose the way back, as a change of its own. Disks come back from the trash, unless empty ones will do."""
        self._catch_up()
        record = self.history.get(change)
        if record.withdrawn:
            raise Conflict(f"{record.title}: this was withdrawn, so there is nothing to take back.")
        if not record.merged:
            raise Conflict(f"{record.title}: this was never applied; discard it instead.")
        if record.users:  # It could bring back a password that has leaked, or lock everybody out.
            raise Conflict(f"{record.title}: this can't be reverted; change the user or the cluster again.")
        if record.moved:
            raise Conflict(f"{record.title}: it would run twice, here from its old disks; move it back instead.")
        run = self._run(record.run)
        begun = not run or not progress.is_untouched(run)
        return self._show(self._check(self.drafts.revert(record, user, empty_disks=empty_disks, begun=begun), user))

    def let_go(self, vm: str, user: User) -> None:
        """Remove the lines of a VM that has moved to another cluster."""
        edit = Edit(host=vm, remove=True, settings={"vm_delete_disks": False})
        record = self.drafts.edit([edit], user, f"{vm}: moved to another cluster", moved=True)
        self.apply(self.history.save(record.model_copy(update={"moved": True})).id, user)

    def _how(self, record: Record) -> tuple[str, dict[str, Any], dict[str, Any]]:
        """Return how to establish a change. A run for VMs includes the manager if it has to watch other ones."""
        verb, answers, about = progress.how(record)
        declared = self.inventory.declared
        if "tags" in about and declared(record.base).monitored != declared(about["commit"]).monitored:
            about["tags"] = [*about["tags"], "monitoring", "manager"]
        if verb in ("site", "rename"):
            about["reach"] = reach_in(self.inventory, record)
        variables = sorted({name for edit in record.edits for name in edit.settings} | {*record.implied})
        leftovers = progress.carried(record.carried, playbook=False) != record.carried
        if record.labelled is not None:
            about["edited"] = Edited(record.base, variables, labelled=record.labelled)
        elif spares_links(record, declared(record.base), declared(about["commit"])):
            leftovers = leftovers or bool(record.finishes)
            about["edited"] = Edited(record.base, variables, following=about["reach"].vms, leftovers=leftovers)
        elif record.of_vms or verb == "rename" or (variables == ["vm_images"] and not record.pushed):
            images = (image.partition("/") for image in record.restores)
            restored = [{"pool": pool, "name": name, "id": ""} for pool, _slash, name in images]
            about["edited"] = Edited(record.base, variables, restored, leftovers=leftovers)
        return verb, answers, about

    def _check(self, record: Record, user: User) -> Record:
        """Save a change, and begin to predict it."""
        others = {"finishes": self.leftovers.finished_by(record), "carried": self.leftovers.carried(record)}
        record = self.history.save(record.model_copy(update=others))
        if progress.is_plain(record) or record.problems:
            return record
        verb, answers, about = self._how(record)
        check = self.runs.start(verb, answers, user, **about, check=True)
        return self.history.save(record.model_copy(update={"check": check.id}))

    @contextmanager
    def _alone(self, change: str) -> Iterator[Record]:
        """Return a change that nobody else may apply or discard meanwhile."""
        self._catch_up()
        with self._lock:
            record = self.history.get(change)
            if record.id in self.leftovers.busy:
                raise Conflict(f"{record.title}: somebody is applying this right now.")
            self.leftovers.busy.add(record.id)
        try:
            yield record
        finally:
            with self._lock:
                self.leftovers.busy.remove(record.id)

    def discard(self, change: str) -> None:
        """Forget a change that wasn't applied."""
        with self._alone(change) as record:
            if record.merged:
                raise Conflict(f"{record.title}: the inventory has it already; revert it instead.")
            self.history.save(record.model_copy(update={"discarded": True}))

    def establish_users(self, draft: Draft, title: str, user: User, *, needs_run: bool = True) -> None:
        """Commit other users or clusters to the main branch. A run brings the manager's file of users up to date."""
        base, commit = draft.before.commit, self.inventory.write(draft, title, user)
        record = Record(id=commit[:12], title=title, author=user.name, at=datetime.now(UTC), commit=commit)
        record.base, record.diff = base, self.inventory.diff(base, commit)
        # Like a push, it has no edits, and only those may see or repeat it who have the whole cluster.
        record.users = record.pushed = True
        self.history.save(record)
        try:
            self.inventory.advance(commit, base, OWN + record.id, user)
        except Overtaken:
            self.discard(record.id)
            raise
        self.history.save(record.model_copy(update={"merged": True, "applied": not needs_run}))
        if needs_run:
            with suppress(Refused):  # The history offers to apply it.
                self.apply(record.id, user)

    # -- start and stop

    def power_edits(self, vms: Sequence[str], state: str) -> builtins.list[Edit]:
        """Return how the inventory remembers a state: not a restart, nor what it says already, nor a VM it lacks."""
        state = progress.lasting(state)
        declared = self.inventory.declared().vms if state in POWER else {}
        others = [vm for vm in dict.fromkeys(vms) if vm in declared and declared[vm]["vm_power"] != state]
        return [Edit(host=vm, settings={"vm_power": state}) for vm in others]

    def power(self, vms: Sequence[str], state: str, user: User, why: str = "") -> builtins.list[Run]:
        """Start, stop, pause or restart VMs. One run applies the change of the inventory, another does without."""
        declared = self.inventory.declared().vms if state == "from_cd" else {}
        if empty := [vm for vm in vms if vm in declared and not first_cd(declared[vm])]:
            raise Refused(*(Problem(text=f"{vm} has no CD in its first drive; insert one.", about=vm) for vm in empty))
        found = []
        if edits := self.power_edits(vms, state):
            answers = {"vms": [edit.host for edit in edits], "power": state}
            title = title_of(self.runs.catalogue.verb("power"), answers) if state in progress.LEADS_TO else None
            found.append(self.apply(self.propose(edits, user, title).id, user, why, power=state))
        if others := [vm for vm in vms if vm not in {edit.host for edit in edits}]:
            found.append(self.runs.start("power", {"vms": others, "power": state}, user))
        return found

    # -- apply

    def apply(self, change: str, user: User, why: str = "", *, power: str = "") -> Run:
        """Make a change part of the main branch, and start the run that applies it.

        The commit says `why`. If the change only starts or stops VMs, `power` may say how.
        """
        with self._alone(change) as found:
            record, now = found, self._show(found)
            if now.state in progress.FINAL:
                raise Conflict(f"{record.title}: this change can't be applied, it is {now.state}.")
            if now.state == ChangeState.REFUSED or (record.withdrawn and record.problems):
                raise Quoted(*now.problems, hosts=hosts_of(record))
            check, last = (self._run(name) for name in (record.check, record.run))
            record = record.model_copy(update={"unforeseen": [*record.unforeseen, *(last.unforeseen if last else ())]})
            # Others may have it predicted again on the way, but this is the one that people have seen.
            seen = None if progress.how(record)[0] == "power" else self._foreseen(record, check, last)
            if not record.merged:
                self._check_leftovers(record, user)
                record = self.commits.merge(record, user, why)
            try:
                run = self._start(record, user, seen, power)
            except Refused:
                self.withdrawals.withdraw(record)
                raise
            self.history.save(record.model_copy(update={"run": run.id}))
        self.withdrawals.settle()
        return run

    def _foreseen(self, record: Record, check: Run | None, last: Run | None) -> Foreseen | None:
        """Return what somebody agrees to who applies a change now."""
        if last and last.touched and any(edit.new_name for edit in record.edits):
            return None  # Neither name shows what is left of it.
        if record.labelled is not None:
            return Foreseen(effects=[])
        others = record.carried if check else self.leftovers.carried(record)
        effects = [*progress.carried(others, playbook=not (check and check.direct)), *record.unforeseen]
        if check and check.state == RunState.DONE:
            return Foreseen(effects=[*recorded(check), *effects])
        return Foreseen(effects=effects, asked=asked_in(self.inventory, record))

    def _carried(self, change: str, playbook: bool) -> builtins.list[Effect]:
        self.inventory.notice_pushes()
        return progress.carried(self.leftovers.carried(self.history.get(change)), playbook=playbook)

    def _check_leftovers(self, record: Record, user: User) -> None:
        """Refuse a change that would finish one which has failed since its prediction, or spoil one."""
        self.leftovers.check_disks(record)
        if failed := [title for one, title in self.leftovers.finished_by(record).items() if one not in record.finishes]:
            self._check(
                self.drafts.renew(record, self.inventory.head(), user).model_copy(update={"overtaken": True}), user
            )
            raise Overtaken(f'"{failed[0]}" has failed halfway meanwhile; look at the change again.')

    def _start(self, record: Record, user: User, seen: Foreseen | None, power: str) -> Run:
        """Start the run of a change that the main branch has."""
        verb, answers, about = self._how(record)
        vms = self.inventory.declared().vms
        if verb == "power" and any(vms.get(vm, {}).get("vm_power") != answers["power"] for vm in answers["vms"]):
            raise Conflict(f"{record.title}: the inventory says something else by now; make a new change.")
        if seen:
            about["foreseen"] = seen
        return self.runs.start(verb, answers | ({"power": power} if power else {}), user, **about)
