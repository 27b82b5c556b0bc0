"""The list of tasks: the manager's runs, and the claims on VMs that belong to none of them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import UTC, datetime, timedelta
from itertools import islice

from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.claims import Entry
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.conflicts import Operation
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.job import BY as BACKUP_JOB

from cairn.models import UNDER_WAY, Run, RunState, Step, Task, User
from cairn.server.access.scope import claim_for, run_for
from cairn.server.manager import Manager
from cairn.server.runs.past import KEPT
from cairn.tenses import title_now
from cairn.words import names

NOBODY = "cluster"  # the author of a claim that names none
# The news that a claim has ended come later than the end of its run.
CLAIM_LINGERS = timedelta(seconds=5)


def tasks_for(user: User, parts: Manager, *, ended: int, vm: str = "") -> list[Task]:
    """Return all tasks that run or wait, the oldest first, and then so many that have `ended`, the last one first."""
    runs = [run for run in parts.runs.list(limit=KEPT) if not run.check and (not vm or vm in run.about)]
    lately = datetime.now(UTC) - CLAIM_LINGERS
    recent = list(_seen(user, [run for run in runs if run.state in UNDER_WAY or (run.ended and run.ended > lately)]))
    now = [of_run(run) for run in recent if run.state in UNDER_WAY]
    claims = filter(None, (claim_for(user, one) for one in parts.cluster.claims()))
    others = (claim for claim in claims if not any(belongs(claim, run) for run in recent))
    now += [of_claim(claim) for claim in others if not vm or vm in claim.vms]
    past = islice(_seen(user, [run for run in runs if run.state not in UNDER_WAY]), ended)
    return [*sorted(now, key=lambda task: task.queued), *map(of_run, past)]


def _seen(user: User, runs: Sequence[Run]) -> Iterator[Run]:
    return filter(None, (run_for(user, run) for run in runs))


def belongs(claim: Entry, run: Run) -> bool:
    """Whether a claim is that of a run. A run that waits doesn't have its VMs, so their holder is somebody else."""
    # A backup is only asked for, and then made by the nodes' own job.
    authors = (run.author, BACKUP_JOB) if run.verb == "backup" else (run.author,)
    if claim.by not in authors or run.state == RunState.QUEUED or (run.waits and not claim.waits):
        return False
    # site.yml for a group or for everything doesn't name its VMs.
    declares = run.verb == "site" and set(claim.vms.values()) == {Operation.CHANGE}
    return declares or not claim.vms.keys().isdisjoint(run.about)


def of_run(run: Run) -> Task:
    """Return the task of a run."""
    waits = run.waits if run.state in UNDER_WAY else ""
    state = RunState.QUEUED if waits else run.state
    return Task(
        **{name: getattr(run, name) for name in ("author", "about", "queued", "started", "ended", "change")},
        title=title_now(run),
        state=state,
        waits=waits,
        step=_doing(run.steps[-1]) if run.steps and state == RunState.RUNNING else "",
        problems=run.problems,
        run=run.id,
    )


def _doing(step: Step) -> str:
    """Return how far a step is, such as the share of a copy, or else its title. Notes with an effect are results."""
    results = {one.text for one in step.effects}
    return next((note for note in reversed(step.notes) if note not in results), step.title)


def of_claim(claim: Entry) -> Task:
    """Return the task of a claim."""
    vms, since = sorted(claim.vms), datetime.fromtimestamp(claim.since, UTC)
    return Task(
        title=f"{names(vms)}: {names(sorted(set(claim.vms.values())))}",
        author=claim.by or NOBODY,
        about=vms,
        state=RunState.QUEUED if claim.waits else RunState.RUNNING,
        queued=since,
        started=None if claim.waits else since,
        waits=claim.waits,
        node=claim.node,
    )
