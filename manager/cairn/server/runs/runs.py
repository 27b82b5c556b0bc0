"""The runs: tasks of different VMs side by side, and those that change nodes one at a time; see `turns.py`."""

from __future__ import annotations

import asyncio
import builtins
import logging
import secrets
import signal
import threading
import time
from collections.abc import AsyncIterator, Callable, Sequence
from dataclasses import replace
from datetime import UTC, datetime
from itertools import islice
from typing import TYPE_CHECKING, Any, Self, TypedDict, Unpack

from cairn.errors import Conflict, Missing, Refused, Unavailable
from cairn.models import UNDER_WAY, AuditKind, AuditResult, Effect, Level, Problem, Role, Run, RunState, User
from cairn.server.audit import AuditLog
from cairn.server.background import Background
from cairn.server.inventory.findings import Quoted
from cairn.server.inventory.git import GitError
from cairn.server.inventory.protection import OVERWRITING, check_overwriting
from cairn.server.inventory.withdrawal import without
from cairn.server.runs import upkeep
from cairn.server.runs.active import Active
from cairn.server.runs.catalogue import Catalogue, hosts_in, title_of
from cairn.server.runs.folder import Progress
from cairn.server.runs.foreseen import Foreseen, sentence
from cairn.server.runs.order import as_yaml, order, rehearsal
from cairn.server.runs.past import Past
from cairn.server.runs.shortcut import NOT_RESTORED, Edited, Reach, is_plain_restore
from cairn.server.runs.turns import obstacle
from cairn.server.runs.upkeep import Upkeep
from cairn.server.settings import Settings
from cairn.server.texts import hide_logins, without_logins
from cairn.words import is_by, matches

if TYPE_CHECKING:
    from cairn.server.inventory import Inventory

log = logging.getLogger(__name__)
# Seconds between two looks at the runs: while a task calls the nodes, and otherwise.
LOOK, IDLE = 0.05, 0.2
# Checks and the like at once. Each needs 100 MB and a core, so that many would stop the manager. Power never waits.
MOST = 4
# Tasks that call the nodes themselves, and mostly wait for them.
MOST_CALLS = 24
# Seconds that an interrupted run has to end. Python loses the interruption if Ansible is just starting a worker.
PATIENCE = 5
# Only the process that reads inventories can import it.
DIRECT = "cairn.server.runs.direct"
OVERTAKEN = "Nothing was done, because the power has been cut since."
RESTORES = ("restore", "restore_over")
# For a restore, while a change of networks or users has the cluster's lock.
BESIDE = {"cluster_lock": False, "_beside_networks": True}
# The author of what the manager starts by itself.
ITSELF = User(name="manager", role=Role.LOOK)


def new_id(now: datetime) -> str:
    """Return the ID of a new run."""
    return f"{now:%Y%m%d-%H%M%S}-{secrets.token_hex(3)}"


class About(TypedDict, total=False):
    """What else a run may have."""

    commit: str  # of the inventory; the latest by default
    change: str  # the change that it applies or checks
    check: bool  # only predict
    title: str
    about: list[str]  # the VMs and nodes that it concerns; by default, those that the answers name
    tags: list[str]  # only these parts of the playbook
    upkeep: bool  # it changes neither nodes nor VMs
    edited: Edited  # it only concerns VMs or their networks, whose steps may need no playbook
    foreseen: Foreseen  # it is refused if it would do more than this
    reach: Reach  # what its playbook may do to VMs; by default, all that the inventory says


class Runs(Background):
    """Starts runs, follows them, and finds those of the past in `home/runs/`."""

    def __init__(self, settings: Settings, inventory: Inventory, catalogue: Catalogue) -> None:
        self.settings = settings
        self.inventory = inventory
        self.catalogue = catalogue
        # Called before a run starts, maybe long after it was queued. Raises Refused if the author has lost the right.
        self.authorize: Callable[[Run], None] = lambda run: None
        # The nodes that don't answer now.
        self.silent: Callable[[], Sequence[str]] = tuple
        # The ssh command that reaches an address over the server's connection. Without it, all runs are playbooks.
        self.login: Callable[[str], Sequence[str]] | None = None
        # The VMs to which a playbook would give empty disks, apart from those of its own change.
        self.unfinished: Callable[[str], builtins.list[str]] = lambda _change: []
        # What the run of a change would do of others that nobody has applied: as a playbook, or without one.
        self.carried: Callable[[str, bool], builtins.list[Effect]] = lambda _change, _playbook: []
        # The nodes that are drained.
        self.resting: Callable[[], Sequence[str]] = tuple
        # Called after each run that may have changed something.
        self.ended: Callable[[], None] = lambda: None
        # Called before the next run begins, after that of a change has ended. It may take the change back.
        self.settle: Callable[[], None] = lambda: None
        self._upkeep = Upkeep(settings.home / "upkeep")
        # When a playbook has last changed nodes; nobody knows what happened before this server.
        self._changed_at = time.time()
        self._audit = AuditLog(settings)
        self._past = Past(settings.home / "runs")
        self._active: dict[str, Active] = {}
        self._lock = threading.RLock()
        self._listeners: set[asyncio.Queue[Run]] = set()

    async def __aenter__(self) -> Self:
        """Find the runs that have outlived the previous server, and follow all."""
        await asyncio.to_thread(self.adopt)
        return await super().__aenter__()

    # -- what people ask for

    def start(self, verb: str, answers: dict[str, Any], user: User, **about: Unpack[About]) -> Run:
        """Start a run, or queue it. Raise Refused if an answer is wrong."""
        chosen, variables = self.catalogue.verb(verb), self.catalogue.answers(verb, answers)
        if verb in OVERWRITING:
            check_overwriting(self.inventory.declared(), verb, variables)
        hidden = {question.name for question in chosen.questions if question.type == "secret"}
        now, check = datetime.now(UTC), about.get("check", False)
        run = Run(
            id=new_id(now),
            verb=verb,
            title=about.get("title") or title_of(chosen, variables),
            author=user.name,
            about=about.get("about") or hosts_in(chosen, variables),
            answers={name: value for name, value in variables.items() if name not in hidden},
            queued=now,
            commit=about.get("commit") or self.inventory.head(),
            change=about.get("change", ""),
            check=check,
            upkeep=about.get("upkeep", False),
        )
        active = Active(run, self._past.place(run), chosen, variables, about.get("tags", ()))
        if self.login:
            active.consider(self.inventory, about.get("edited"))
        active.edits_vms, active.reach = "edited" in about, about.get("reach")
        active.asked, active.foreseen = run.commit, about.get("foreseen")
        active.urgent = verb in RESTORES
        active.ruled = active.urgent and not is_plain_restore(verb, variables, self.inventory.declared())
        self._add(active)
        return self.get(run.id)

    def _add(self, active: Active) -> None:
        with self._lock:  # Nobody may see a run on disk that isn't queued yet: it would look interrupted.
            active.folder.create(active.run)
            if active.run.verb == "backup" and not self._upkeep.vms().isdisjoint(active.run.about):
                self._keep_up()
            self._active[active.run.id] = active
            self._record(active.run, AuditResult.STARTED)
            self._launch_next()

    def _record(self, run: Run, result: AuditResult, **more: str) -> None:
        if not run.check:
            self._audit.record(AuditKind.TASK, run.author, run.title, result, id=run.id, **more)

    def get(self, identity: str) -> Run:
        """Return a run. Raise Missing if there is none."""
        with self._lock:
            active = self._active.get(identity)
            if active and active.is_queued():
                return without_logins(active.run)
            found = self._past.get(identity) if not active else active.folder.run()
            # It may have left its work to a playbook just now.
            return without_logins(active.run) if active and active.is_queued() else found

    def as_printed(self, identity: str) -> Run:
        """Return a run that has ended, with the logins and queries of its URLs. Don't show it."""
        return self._past.get(identity)

    def list(self, text: str = "", who: str = "", limit: int = 100) -> list[Run]:
        """Return the latest runs, the last one first: those of a user, and with a text in their title."""
        found = (self.get(name) for name in self._past.names())
        return list(islice((run for run in found if is_by(run.author, who) and matches(text, run.title)), limit))

    def output(self, identity: str) -> str:
        """Return what ansible-playbook has printed."""
        return hide_logins(self._past.folder(identity).output())

    def page(self, identity: str) -> str:
        """Return the page that a run has written. Raise Missing if it has none."""
        if not self.get(identity).page:
            raise Missing("This run has written no page.")
        return self._past.folder(identity).page.read_text(encoding="utf-8")

    def cancel(self, identity: str, *, now: bool = False) -> Run:
        """Stop a run after its current step, or `now`; one that waits at once. Running it again finishes the work."""
        with self._lock:
            if self.get(identity).state not in UNDER_WAY:
                raise Conflict("This run has ended already.")
            active = self._active[identity]
            if active.is_queued():
                self._give_up(active, RunState.CANCELED)
            else:
                active.yields = False
                active.folder.stop_next()
                if now:
                    if not active.calls:  # Nobody knows how far its task has come.
                        active.folder.touched.touch()
                    active.folder.signal(signal.SIGINT)
                    active.deadline = time.monotonic() + PATIENCE
        return self.get(identity)

    async def updates(self) -> AsyncIterator[Run]:
        """Yield each run when it changes."""
        queue: asyncio.Queue[Run] = asyncio.Queue()
        self._listeners.add(queue)
        try:
            while True:
                yield await queue.get()
        finally:
            self._listeners.discard(queue)

    # -- what happens meanwhile

    def _launch_next(self) -> None:
        """Launch the runs that need not wait any longer, and tell the others what they wait for."""
        for active in sorted(self._active.values(), key=lambda one: not one.urgent):
            if not active.is_queued():
                continue
            others = [one for one in self._active.values() if one.run.state in UNDER_WAY]
            place, turns = others.index(active), [one.turn() for one in others]
            other = obstacle(turns[place], turns[:place], turns[place + 1 :])
            if active.ruled and not obstacle(replace(turns[place], ruled=False), turns[:place], turns[place + 1 :]):
                for one in (one for one in others if one.aside and not one.is_queued()):
                    one.step_aside()
            going = [one for one in others if not one.is_queued() and not one.changes]
            like = [one for one in going if (one.calls, one.run.check) == (active.calls, active.run.check)]
            crowded = len(like) >= (MOST_CALLS if active.calls else MOST)
            full = crowded and not active.changes and active.run.verb not in ("power", "cancel_migration")
            active.wait_for(other.title if other else f"one of {len(like)} other tasks" if full else "")
            if not active.run.waits:
                self._launch(active, others[:place], others[place + 1 :])

    def _launch(self, active: Active, earlier: Sequence[Active], later: Sequence[Active]) -> None:
        """Start the process of a run."""
        run = active.run
        try:
            if not run.upkeep:
                self.authorize(run)
            for other in earlier:
                other.give_way(active)
            if not active.has_work():
                self._give_up(active, RunState.CANCELED, [Problem(text=OVERTAKEN, level=Level.WARNING)])
                return
            if more := self._unforeseen(active):
                self._give_up(
                    active, RunState.REFUSED, [Problem(text=sentence(one), about=one.about) for one in more], more
                )
                return
            # A change that waits is not this run's to make: somebody may yet cancel it.
            behind = [*earlier, *later] if active.urgent else later
            followed = [one.run.change for one in behind if active.would_finish(one)]
            run.commit = self.inventory.latest(active.asked or run.commit)
            run.commit = without(self.inventory, run.commit, followed) if followed else run.commit
            active.take_over_power([*earlier, *later])
            active.folder.create(run)
            if not (active.calls and self._call(active, as_of=run.queued.timestamp() if followed else time.time())):
                self._play(active)
        except Refused as error:
            about = "" if isinstance(error, Quoted) else ", ".join(run.about)
            problems = [one.model_copy(update={"about": one.about or about}) for one in error.problems]
            self._give_up(active, RunState.REFUSED, problems)
        except (GitError, OSError) as error:  # Such as a full disk. The others must not wait for this one.
            self._give_up(active, RunState.REFUSED, [Problem(text=f"The manager can't begin this: {error}.")])

    def _unforeseen(self, active: Active) -> builtins.list[Effect]:
        """Return what a run would do of other changes, although its prediction hasn't said so."""
        if active.foreseen is None:
            return []
        seen, wide = {one.text for one in active.foreseen.effects}, active.writes_rules or not active.calls
        return [one for one in self.carried(active.run.change, wide) if one.text not in seen]

    def _play(self, active: Active) -> None:
        """Start the playbook of a run, unless it has just turned out to need one."""
        if active.calls:
            if active.scope and active.scope.restored:
                raise Refused(NOT_RESTORED)
            active.defer()
            return
        run, checkout = active.run, self.inventory.tree(active.run.commit)
        how = order(self.settings, active.folder, active.verb.playbook, checkout, self._options(active))
        vms = active.reach.vms if active.reach else None
        # A renaming has been compared while the VM had its old name.
        if active.foreseen and vms != [] and run.verb != "rename":
            how |= rehearsal(active.foreseen, self._options(active) if vms is None else ["--tags", "vm"])
        active.folder.begin()
        spared: dict[str, Any] = {"_unfinished_vms": left} if (left := self.unfinished(run.change)) else {}
        spared |= active.reach.variables() if active.reach else {}
        if active.urgent and any(one.aside and not one.is_queued() for one in self._active.values()):
            spared |= BESIDE
        # The cluster's lock tells others who has it.
        active.folder.prepare(how, as_yaml({**active.variables, **spared, "awx_user_name": run.author}))
        if active.process:  # It has stepped aside before.
            active.process.wait()
        active.process = active.folder.launch()
        run.state = RunState.RUNNING

    def _call(self, active: Active, as_of: float) -> bool:
        """Start a task in a process that has Ansible loaded. Return whether it has begun."""
        assert self.login is not None
        shortcut = active.shortcut(self.inventory, self.login, silent=self.silent(), resting=self.resting())
        shortcut.as_of, shortcut.changed_at = as_of, self._changed_at
        shortcut.upkeep = any(one.run.upkeep and not one.is_queued() for one in self._active.values())
        if active.scope and active.needs_upkeep:
            self._upkeep.add(active.scope.new)
        active.folder.begin()
        try:
            self.inventory.reader.fork(DIRECT, shortcut.model_dump(mode="json"))
        except Unavailable:
            log.exception("Run %s needs its playbook", active.run.id)
            if not active.folder.is_alive():
                return False
        active.run.state = RunState.RUNNING
        return True

    def _keep_up(self) -> None:
        """Queue the run that updates what follows from the VMs that tasks have changed."""
        now, vms = datetime.now(UTC), self._upkeep.vms()
        about: dict[str, Any] = {"verb": "site", "title": upkeep.TITLE, "author": ITSELF.name, "upkeep": True}
        run = Run(id=new_id(now), queued=now, commit=self.inventory.head(), **about)
        active = Active(run, self._past.place(run), self.catalogue.verb("site"), upkeep.VARIABLES, upkeep.TAGS)
        active.listed = vms
        active.folder.create(run)
        self._active[run.id] = active
        self._record(run, AuditResult.STARTED)
        self._upkeep.begin()

    def _options(self, active: Active) -> builtins.list[str]:
        """Return the options of ansible-playbook."""
        found = ["--check"] if active.run.check else []
        if active.tags:
            found += ["--tags", ",".join(active.tags)]
        # It asks one node after the other, and would wait for these.
        if active.run.verb == "power" and (silent := self.silent()):
            found += ["--limit", ":!".join(["all", *silent])]
        return found

    def _give_up(
        self, active: Active, state: RunState, problems: Sequence[Problem] = (), unforeseen: Sequence[Effect] = ()
    ) -> None:
        """End a run that was never launched."""
        active.run.state, now = state, datetime.now(UTC)
        active.folder.deferred.unlink(missing_ok=True)
        active.folder.write_progress(
            Progress(started=now, ended=now, state=state, problems=list(problems), unforeseen=list(unforeseen))
        )
        self._settle(active.run)

    def _settle(self, run: Run) -> None:
        """Have the change of a run kept or withdrawn. Those that build on it go with it."""
        if not run.change or run.check:
            return
        self.settle()
        for one in list(self._active.values()):
            waits = one.run.change and not one.run.check and one.is_queued()
            if waits and self.inventory.history.get(one.run.change).withdrawn:
                self._give_up(one, RunState.CANCELED)

    def adopt(self) -> None:
        """Find the runs that have outlived the previous server."""
        self._upkeep.end(done=False, seconds=upkeep.QUIET_SECONDS)
        for name in reversed(self._past.names()):
            folder = self._past.folder(name)
            if folder.is_alive():
                run = folder.run()
                active = self._active[name] = Active(run, folder, self.catalogue.verb(run.verb), dict(run.answers))
                active.adopted, active.calls = True, not (folder.path / "order.json").exists()
                active.edits_vms = bool(run.change)

    def _end(self, active: Active, run: Run) -> None:
        """Clean up after a run."""
        del self._active[run.id]
        self._record(run, AuditResult(run.state), address="")  # Any request may be the first to notice the end.
        if active.process:
            active.process.wait()
        if active.changes and not run.upkeep:
            self._changed_at = time.time()
        if run.upkeep and not run.change:
            self._upkeep.end(done=run.state == RunState.DONE)
        elif active.calls and active.needs_upkeep:
            self._upkeep.add(())
        self._settle(run)
        if not run.check:
            self.ended()
        self._past.forget()

    async def _work(self) -> None:
        """Tell the listeners what is new."""
        while True:
            try:
                for run in await asyncio.to_thread(self.look) if self._active or self._upkeep.is_due() else []:
                    for queue in self._listeners:
                        queue.put_nowait(run)
            except Exception:
                log.exception("The runs can't be followed; trying again")
                await asyncio.sleep(1)
            await asyncio.sleep(LOOK if any(one.calls for one in list(self._active.values())) else IDLE)

    def look(self) -> builtins.list[Run]:
        """Return the runs that have changed, and start the next one when one has ended."""
        with self._lock:
            news = []
            for identity, active in list(self._active.items()):
                version, run = (active.folder.version(), active.run.waits), self.get(identity)
                if version != active.seen or run.state not in UNDER_WAY:
                    active.seen = version
                    news.append(run)
                if run.state not in UNDER_WAY:
                    self._end(active, run)
                elif time.monotonic() > active.deadline:
                    active.folder.signal(signal.SIGTERM)
            if self._upkeep.is_due() and not any(one.changes or one.scope for one in self._active.values()):
                self._keep_up()
            self._launch_next()
            return news
