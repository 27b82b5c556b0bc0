"""Changes of the inventory: proposed, checked, applied by a run, and reverted.

How far a change is follows from its runs and from git, so there is nothing to repair after a crash.
"""

from __future__ import annotations

import builtins
import threading
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from datetime import UTC, datetime
from itertools import islice
from typing import TYPE_CHECKING, Any

from cairn.errors import Conflict, Missing, Refused
from cairn.models import Change, ChangeState, Edit, Problem, Role, Run, RunState, User
from cairn.server.changes import progress
from cairn.server.changes.effects import POWER
from cairn.server.inventory.declared import first_cd
from cairn.server.inventory.findings import Quoted
from cairn.server.inventory.history import OWN, Record, hosts_of
from cairn.server.inventory.inventory import Draft, Overtaken
from cairn.server.inventory.networks.edits import rebased
from cairn.server.runs import Edited, Runs
from cairn.server.runs.catalogue import title_of

if TYPE_CHECKING:
    from cairn.server.inventory.inventory import Inventory

LATEST = 50  # runs that may have established a change that failed at first
# Other ways into a state that the inventory remembers.
LEADS_TO = {"powered_off": "stopped", "from_cd": "running"}


class Changes:
    """What people want to change, and have changed."""

    def __init__(self, inventory: Inventory, runs: Runs) -> None:
        self.inventory = inventory
        self.runs = runs
        self.history = inventory.history
        # Which of a VM's variables take effect at its next start. The application asks the live cluster.
        self.waits: Callable[[str], Collection[str]] | None = None
        self._lock = threading.RLock()

    # -- look

    def get(self, change: str) -> Change:
        """Return a change by its ID or commit. Raise Missing if there is none."""
        self.inventory.notice_pushes()
        return self._show(self.history.get(change))

    def list(self, limit: int = 100, only: Callable[[Record], bool] | None = None) -> list[Change]:
        """Return the latest changes, or the latest of `only` some; the last one first."""
        self.inventory.notice_pushes()
        return [self._show(record) for record in islice(filter(only, self.history.list()), limit)]

    def _show(self, record: Record) -> Change:
        check, run = (self._run(name) for name in (record.check, record.run))
        by_site = not any(edit.replaced for edit in record.edits)
        if record.merged and by_site and not record.applied and (run is None or run.state not in progress.GOOD):
            run = self._later(record) or run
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

    def _later(self, record: Record) -> Run | None:
        """Return a later run of everything that has established a change, too, and remember it."""
        for run in self.runs.list(limit=LATEST):
            whole = run.verb == "site" and not run.check and not run.change and run.state == RunState.DONE
            if whole and run.queued > record.at and self.inventory.git.contains(run.commit, record.commit):
                self.history.save(record.model_copy(update={"run": run.id}))
                return run
        return None

    # -- propose

    def propose(self, edits: Sequence[Edit], user: User, title: str | None = None) -> Change:
        """Commit edits beside the main branch, and begin to check what they would do."""
        return self._propose(self.inventory.draft(edits), title, user)

    def revert(self, change: str, user: User) -> Change:
        """Propose the way back, as a change of its own."""
        record = self.history.get(change)
        if not record.merged:
            raise Conflict(f"{record.title}: this was never applied; discard it instead.")
        if record.users:  # It could bring back a password that has leaked, or lock everybody out.
            raise Conflict(f"{record.title}: this can't be reverted; change the user again.")
        # A VM that comes back by an edit must be the tenant's again.
        own = {vm: group for vm, groups in record.left.items() for group in groups if group in user.groups}
        edits = [edit.model_copy(update={"group": own.get(edit.host, edit.group)}) for edit in record.edits]
        return self._propose(self.inventory.way_back(record.model_copy(update={"edits": edits})), None, user, record)

    def _propose(self, draft: Draft, title: str | None, user: User, reverts: Record | None = None) -> Change:
        commit, through = self._write(draft, title or draft.title, user)
        record = Record(
            id=commit[:12],
            title=title or draft.title,
            author=user.name,
            at=datetime.now(UTC),
            edits=list(draft.edits),
            base=draft.before.commit,
            commit=commit,
            through=through,
            diff=self.inventory.diff(draft.before.commit, commit),
            problems=draft.problems,
            warnings=list(draft.warnings),
            foretold=draft.foretold,
            reverts=reverts.id if reverts else "",
            pushed=bool(reverts and reverts.pushed),
            trashed=self._trashed(draft.edits, through or commit),
            left=draft.left,
        )
        vms = draft.before.vms.keys() | draft.after.vms.keys()
        record.of_vms = "tags" in progress.how(record)[2] and set(hosts_of(record)) <= vms
        return self._check(self.history.save(record), user)

    def _trashed(self, edits: Sequence[Edit], commit: str) -> builtins.list[str]:
        """Return the VMs of some edits that a commit removes together with their disks."""
        vms = self.inventory.declared(commit).vms
        own = {edit.host: vms[edit.host] for edit in edits if edit.host in vms}
        return [name for name, vm in own.items() if vm["vm_state"] == "absent" and vm["vm_delete_disks"]]

    def _write(self, draft: Draft, title: str, user: User) -> tuple[str, str]:
        """Commit a draft. A VM whose lines go is removed first, which needs a commit that says so."""
        for edit in draft.edits:
            gone = edit.remove or edit.settings.get("vm_state") == "absent"
            if gone and edit.host in draft.before.groups.get("manager", []):
                text = f"{edit.host} is the manager, which can't remove itself; run site.yml from a clone for that."
                raise Refused(Problem(text=text, about=edit.host))
        removed = [edit for edit in draft.edits if edit.remove and edit.host in draft.before.vms]
        present = [edit for edit in removed if draft.before.vms[edit.host]["vm_state"] == "present"]
        if not present:
            return self.inventory.write(draft, title, user), ""
        others = [edit for edit in draft.edits if not edit.remove]
        absent = [Edit(host=edit.host, settings={"vm_state": "absent", **edit.settings}) for edit in present]
        through = self.inventory.commit([*others, *absent], title, user, draft.before.commit)
        rest = [edit for edit in draft.edits if edit.remove]
        return self.inventory.commit(rest, title, user, through), through

    def _how(self, record: Record) -> tuple[str, dict[str, Any], dict[str, Any]]:
        """Return how to establish a change. A run for VMs includes the manager if it has to watch other ones."""
        verb, answers, about = progress.how(record)
        declared = self.inventory.declared
        if "tags" in about and declared(record.base).monitored != declared(about["commit"]).monitored:
            about["tags"] = [*about["tags"], "monitoring", "manager"]
        if record.of_vms and not record.run:  # What has failed once is left to site.yml.
            about["edited"] = Edited(record.base, sorted({name for edit in record.edits for name in edit.settings}))
        return verb, answers, about

    def _check(self, record: Record, user: User) -> Change:
        verb, answers, about = self._how(record)
        if verb != "power" and not record.problems:
            record.check = self.runs.start(verb, answers, user, **about, check=True).id
            self.history.save(record)
        return self._show(record)

    def discard(self, change: str) -> None:
        """Forget a change that wasn't applied."""
        with self._lock:
            record = self.history.get(change)
            if record.merged:
                raise Conflict(f"{record.title}: the inventory has it already; revert it instead.")
            self.history.save(record.model_copy(update={"discarded": True}))

    def establish_users(self, draft: Draft, title: str, user: User) -> None:
        """Commit other users to the main branch, and start the run that brings the manager's own files up to date."""
        with self._lock:
            base, commit = draft.before.commit, self.inventory.write(draft, title, user)
            record = Record(id=commit[:12], title=title, author=user.name, at=datetime.now(UTC), commit=commit)
            record.base, record.diff = base, self.inventory.diff(base, commit)
            # Like a push, it has no edits, and only those may see or repeat it who have the whole cluster.
            record.users = record.pushed = record.merged = True
            self.inventory.advance(commit, base, OWN + record.id, user)
            self.history.save(record)
            with suppress(Refused):  # The history offers to apply it.
                self.apply(record.id, user)

    # -- start and stop

    def power_edits(self, vms: Sequence[str], state: str) -> builtins.list[Edit]:
        """Return how the inventory remembers a state: not a restart, nor what it says already, nor a VM it lacks."""
        state = LEADS_TO.get(state, state)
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
            title = title_of(self.runs.catalogue.verb("power"), answers) if state in LEADS_TO else None
            found.append(self.apply(self.propose(edits, user, title).id, user, why, power=state))
        if others := [vm for vm in vms if vm not in {edit.host for edit in edits}]:
            found.append(self.runs.start("power", {"vms": others, "power": state}, user))
        return found

    # -- apply

    def apply(self, change: str, user: User, why: str = "", *, power: str = "") -> Run:
        """Make a change part of the main branch, and start the run that applies it.

        The commit says `why`. If the change only starts or stops VMs, `power` may say how.
        """
        with self._lock:
            now = self.get(change)
            record = self.history.get(change)
            if now.state in progress.FINAL:
                raise Conflict(f"{record.title}: this change can't be applied, it is {now.state}.")
            if now.state == ChangeState.REFUSED:
                raise Quoted(*now.problems, hosts=hosts_of(record))
            if not record.merged:
                record = self._merge(record, user, why)
            verb, answers, about = self._how(record)
            vms = self.inventory.declared().vms
            if verb == "power" and any(vms.get(vm, {}).get("vm_power") != answers["power"] for vm in answers["vms"]):
                raise Conflict(f"{record.title}: the inventory says something else by now; make a new change.")
            run = self.runs.start(verb, answers | ({"power": power} if power else {}), user, **about)
            self.history.save(record.model_copy(update={"run": run.id}))
            return run

    def _merge(self, record: Record, user: User, why: str) -> Record:
        """Move the main branch to a change. If somebody else was faster, rebase the change."""
        head = self.inventory.head()
        if head != record.commit:  # Otherwise, the server was stopped right here the last time.
            if head != record.base:
                record = self._renew(record, head, user)
            if why:
                author = User(name=record.author, role=Role.CHANGE)
                commit = self.inventory.explain(record.commit, f"{record.title}\n\n{why}", author)
                record = self.history.save(record.model_copy(update={"commit": commit, "why": why}))
            self.inventory.advance(record.commit, head, OWN + record.id, user)
        return self.history.save(record.model_copy(update={"merged": True, "overtaken": False}))

    def _renew(self, record: Record, head: str, user: User) -> Record:
        """Rebase a change on the newest commit. Raise Overtaken if somebody has changed the same hosts."""
        hosts = hosts_of(record)
        before, now = (self.inventory.declared(commit) for commit in (record.base, head))
        touched = [host for host in hosts if before.find(host) != now.find(host)]
        draft = self.inventory.draft(rebased(record.edits, before, now), head)
        commit, through = self._write(draft, record.title, user)
        fields: dict[str, Any] = {"base": head, "commit": commit, "through": through, "overtaken": bool(touched)}
        fields["warnings"] = list(draft.warnings)
        fields |= {"edits": list(draft.edits), "foretold": draft.foretold, "left": draft.left}
        fields["trashed"] = self._trashed(record.edits, through or commit)
        if not touched:
            return record.model_copy(update=fields | {"diff": self.inventory.diff(head, commit)})
        fields |= {"title": draft.title, "diff": self.inventory.diff(head, commit)}
        self._check(self.history.save(record.model_copy(update=fields)), user)
        who = next(iter(self.inventory.log(touched[0], limit=1)), None)
        text = f"{who.author} has changed {touched[0]} meanwhile ({who.title})" if who else f"{touched[0]} has changed"
        raise Overtaken(f"{text}; look at the change again.")
