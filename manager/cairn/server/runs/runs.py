"""The runs: one that changes the cluster at a time, the others wait for it."""

from __future__ import annotations

import asyncio
import builtins
import logging
import math
import os
import secrets
import signal
import threading
import time
from collections.abc import AsyncIterator, Callable, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from itertools import islice
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple, Self, TypedDict, Unpack

from cairn.errors import Conflict, Missing, Refused, Unavailable
from cairn.models import UNDER_WAY, Level, Problem, Role, Run, RunState, User
from cairn.server.background import Background
from cairn.server.inventory.findings import Quoted
from cairn.server.inventory.git import GitError
from cairn.server.runs.catalogue import Catalogue, hosts_in, title_of
from cairn.server.runs.folder import Folder, Progress
from cairn.server.runs.order import Shortcut, as_yaml, lasting, order, sources
from cairn.server.runs.past import Past, undone
from cairn.server.settings import Settings
from cairn.server.texts import hide_logins, without_logins
from cairn.words import matches

if TYPE_CHECKING:
    import subprocess

    from cairn.server.inventory import Inventory

log = logging.getLogger(__name__)
# Seconds between two looks at the runs that are under way.
LOOK = 0.2
# Checks and the like at once. Each needs 100 MB and a core, so that many would stop the manager. Power never waits.
MOST = 4
# Seconds that an interrupted run has to end. Python loses the interruption if Ansible is just starting a worker.
PATIENCE = 5
# Only the process that reads inventories can import it.
DIRECT = "cairn.server.runs.direct"
WAITS = "Begins when the run has ended that is changing the cluster now."


class Edited(NamedTuple):
    """What a change of VMs was made from, and which variables it sets."""

    base: str
    variables: list[str]
    # The images that come back from the trash first, each with `pool`, `name` and `id`.
    restored: Sequence[dict[str, str]] = ()


class About(TypedDict, total=False):
    """What else a run may have."""

    commit: str  # of the inventory; the latest by default
    change: str  # the change that it applies or checks
    check: bool  # only predict
    title: str
    about: list[str]  # the VMs and nodes that it concerns; by default, those that the answers name
    tags: list[str]  # only these parts of the playbook
    edited: Edited  # it only concerns VMs, whose steps may need no playbook


@dataclass
class Active:
    """A run that waits or is under way."""

    run: Run
    folder: Folder
    changes: bool  # no other run may change the cluster meanwhile
    variables: dict[str, Any] = field(default_factory=dict)
    tags: Sequence[str] = ()
    edited: Edited | None = None
    process: subprocess.Popen[bytes] | None = None
    seen: int = 0  # the version that the listeners have
    deadline: float = math.inf  # when an interrupted run must have ended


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
        hidden = {question.name for question in chosen.questions if question.type == "secret"}
        now, check = datetime.now(UTC), about.get("check", False)
        run = Run(
            id=f"{now:%Y%m%d-%H%M%S}-{secrets.token_hex(3)}",
            verb=verb,
            title=about.get("title") or title_of(chosen, variables),
            author=user.name,
            about=about.get("about") or hosts_in(chosen, variables),
            answers={name: value for name, value in variables.items() if name not in hidden},
            queued=now,
            commit=about.get("commit") or self.inventory.head(),
            change=about.get("change", ""),
            check=check,
        )
        changes = chosen.changes and not check
        with self._lock:  # Nobody may see a run on disk that isn't queued yet: it would look interrupted.
            folder = self._past.create(run)
            self._active[run.id] = Active(run, folder, changes, variables, about.get("tags", ()), about.get("edited"))
            self._launch_next()
        return self.get(run.id)

    def get(self, identity: str) -> Run:
        """Return a run. Raise Missing if there is none."""
        with self._lock:
            active = self._active.get(identity)
            if active and active.run.state == RunState.QUEUED:
                return without_logins(active.run)
        return self._past.get(identity)

    def list(self, text: str = "", who: str = "", limit: int = 100) -> list[Run]:
        """Return the latest runs, the last one first: those of a user, and with a text in their title."""
        found = (self.get(name) for name in self._past.names())
        return list(islice((run for run in found if who in ("", run.author) and matches(text, run.title)), limit))

    def output(self, identity: str) -> str:
        """Return what ansible-playbook has printed."""
        return hide_logins(self._past.folder(identity).output())

    def page(self, identity: str) -> str:
        """Return the page that a run has written. Raise Missing if it has none."""
        if not self.get(identity).page:
            raise Missing("This run has written no page.")
        return self._past.folder(identity).page.read_text(encoding="utf-8")

    def cancel(self, identity: str, *, now: bool = False) -> Run:
        """Stop a run after its current step, or `now`. Running it again finishes the work."""
        if self.get(identity).state not in UNDER_WAY:
            raise Conflict("This run has ended already.")
        with self._lock:
            active = self._active[identity]
            if active.run.state == RunState.QUEUED:
                self._give_up(active, RunState.CANCELED)
            else:
                active.folder.stop_next()
                if now:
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
        """Launch the runs that need not wait any longer."""
        for active in [one for one in self._active.values() if one.run.state == RunState.QUEUED]:
            running = [one.changes for one in self._active.values() if one.run.state == RunState.RUNNING]
            if active.run.verb == "power" or (not any(running) if active.changes else running.count(False) < MOST):
                self._launch(active)
            elif active.changes:
                active.run.problems = [Problem(text=WAITS, level=Level.WARNING, about=", ".join(active.run.about))]

    def _launch(self, active: Active) -> None:
        """Start the process of a run."""
        run = active.run
        try:
            self.authorize(run)
            run.commit = self.inventory.latest(run.commit)
            active.folder.create(run)
            checkout, playbook = self.inventory.tree(run.commit), self.catalogue.verb(run.verb).playbook
            how = order(self.settings, active.folder, playbook, checkout, self._options(active))
            shortcut = self._shortcut(active, checkout)
        except Refused as error:
            about = "" if isinstance(error, Quoted) else ", ".join(run.about)
            problems = [one.model_copy(update={"about": one.about or about}) for one in error.problems]
            self._give_up(active, RunState.REFUSED, problems)
            return
        except (GitError, OSError) as error:  # Such as a full disk. The others must not wait for this one.
            self._give_up(active, RunState.REFUSED, [Problem(text=f"The manager can't begin this: {error}.")])
            return
        # The cluster's lock tells others who has it.
        active.folder.prepare(how, as_yaml({**active.variables, "awx_user_name": run.author}))
        if not (shortcut and self._fork(active, shortcut)):
            active.process = active.folder.launch()
        run.state = RunState.RUNNING

    def _shortcut(self, active: Active, checkout: Path) -> Shortcut | None:
        """Return how a run makes the steps of the VMs without a playbook, if it may try."""
        if not active.edited or not self.login or self.silent():
            return None
        run, nodes = active.run, self.inventory.declared(active.run.commit).nodes
        logins = {name: list(self.login(str(node.get("ansible_host") or name))) for name, node in nodes.items()}
        return Shortcut(
            folder=active.folder.path,
            author=run.author,
            check=run.check,
            sources=sources(self.settings, checkout),
            before=sources(self.settings, self.inventory.tree(active.edited.base)) if run.check else [],
            variables=active.edited.variables,
            logins=logins if run.check else {name: lasting(self.settings, one) for name, one in logins.items()},
            environment=dict(os.environ),
        )

    def _fork(self, active: Active, shortcut: Shortcut) -> bool:
        """Start a run in a process that has Ansible loaded. Return whether it has begun."""
        try:
            self.inventory.reader.fork(DIRECT, shortcut.model_dump(mode="json"))
        except Unavailable:
            log.exception("Run %s needs site.yml", active.run.id)
            return active.folder.is_alive()
        return True

    def _options(self, active: Active) -> builtins.list[str]:
        """Return the options of ansible-playbook."""
        found = ["--check"] if active.run.check else []
        if active.tags:
            found += ["--tags", ",".join(active.tags)]
        # It asks one node after the other, and would wait for these.
        if active.run.verb == "power" and (silent := self.silent()):
            found += ["--limit", ":!".join(["all", *silent])]
        return found

    def _give_up(self, active: Active, state: RunState, problems: Sequence[Problem] = ()) -> None:
        """End a run that was never launched."""
        active.run.state, now = state, datetime.now(UTC)
        active.folder.write_progress(Progress(started=now, ended=now, state=state, problems=list(problems)))

    def adopt(self) -> None:
        """Find the runs that have outlived the previous server."""
        for name in self._past.names():
            folder = self._past.folder(name)
            if folder.is_alive():
                run = folder.run()
                self._active[name] = Active(run, folder, self.catalogue.verb(run.verb).changes and not run.check)

    def _end(self, active: Active, run: Run) -> None:
        """Clean up after a run."""
        del self._active[run.id]
        if active.process:
            active.process.wait()
        if active.changes:
            for name, one in undone(run, map(self.get, self._past.since(run))).items():
                author = User(name=one.author, role=Role.OPERATE)
                self.start("power", {"vms": name, "power": one.answers["power"]}, author)
        self._past.forget()

    async def _work(self) -> None:
        """Tell the listeners what is new."""
        while True:
            try:
                for run in await asyncio.to_thread(self.look) if self._active else []:
                    for queue in self._listeners:
                        queue.put_nowait(run)
            except Exception:
                log.exception("The runs can't be followed; trying again")
                await asyncio.sleep(1)
            await asyncio.sleep(LOOK)

    def look(self) -> builtins.list[Run]:
        """Return the runs that have changed, and start the next one when one has ended."""
        with self._lock:
            news = []
            for identity, active in list(self._active.items()):
                version, run = active.folder.version(), self.get(identity)
                if version != active.seen or run.state not in UNDER_WAY:
                    active.seen = version
                    news.append(run)
                if run.state not in UNDER_WAY:
                    self._end(active, run)
                elif time.monotonic() > active.deadline:
                    active.folder.signal(signal.SIGTERM)
            self._launch_next()
            return news
