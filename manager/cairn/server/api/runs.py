"""What is done: verbs and runs."""

from __future__ import annotations

from typing import Annotated

from fastapi import APIRouter, Query
from fastapi.responses import PlainTextResponse, Response

from cairn.errors import Missing
from cairn.models import Order, Power, Run, Task, User, Verb
from cairn.server.access import (
    CurrentUser,
    check_cancel,
    check_power,
    check_run,
    run_for,
    runs_for,
    started_by,
    verbs_for,
)
from cairn.server.api.common import Limit, media
from cairn.server.manager import Parts
from cairn.server.references import check_image, check_names, check_nodes, check_pools
from cairn.server.tasklist import tasks_for

router = APIRouter(tags=["runs"])


@router.get("/verbs")
def verbs(parts: Parts, user: CurrentUser) -> list[Verb]:
    """Return what can be run, with the questions of each. Everybody sees only what they may do."""
    return verbs_for(user, parts)


@router.get("/tasks")
def tasks(
    parts: Parts,
    user: CurrentUser,
    vm: Annotated[str, Query(description="Only the tasks of this VM")] = "",
    limit: Limit = 100,
) -> list[Task]:
    """Return all that runs or waits, whoever has started it, and then up to `limit` runs that have ended."""
    return tasks_for(user, parts, ended=limit, vm=vm)


@router.get("/runs")
def runs(
    parts: Parts,
    user: CurrentUser,
    text: Annotated[str, Query(description="Words of the title")] = "",
    who: Annotated[str, Query(description="The name of a user")] = "",
    limit: Limit = 100,
) -> list[Run]:
    """Return the latest runs, the last one first. One with `check` is a prediction, and changes nothing."""
    return runs_for(user, parts, text=text, who=who, limit=limit)


@router.post("/runs", status_code=202)
def start(order: Order, parts: Parts, user: CurrentUser) -> Run:
    """Run a verb. If it has to wait, `waits` says for what."""
    answers = parts.catalogue.answers(order.verb, order.answers)
    check_run(parts, user, parts.catalogue.verb(order.verb), answers)
    check_nodes(parts, parts.catalogue.verb(order.verb), answers)
    check_names(parts, user, parts.catalogue.verb(order.verb), answers)
    check_image(parts, parts.catalogue.verb(order.verb), answers)
    check_pools(parts, parts.catalogue.verb(order.verb), answers)
    return started_by(user, parts.runs.start(order.verb, order.answers, user, check=order.check))


@router.post("/power", status_code=202)
def power(wanted: Power, parts: Parts, user: CurrentUser) -> list[Run]:
    """Start, stop, pause, restart, power off or reset VMs. The inventory remembers the state of those that it has."""
    check_power(parts, user, wanted.vms, wanted.state)
    return [started_by(user, one) for one in parts.changes.power(wanted.vms, wanted.state, user)]


@router.get("/runs/{run}")
def run(run: str, parts: Parts, user: CurrentUser) -> Run:
    """Return a run with its steps."""
    return _show(user, parts.runs.get(run))


@router.get("/runs/{run}/output", response_class=Response, responses=media("text/plain", "The output"))
def output(run: str, parts: Parts) -> Response:
    """Return what Ansible has printed."""
    return PlainTextResponse(parts.runs.output(run))


@router.delete("/runs/{run}", status_code=202)
def cancel(
    run: str,
    parts: Parts,
    user: CurrentUser,
    now: Annotated[bool, Query(description="Don't wait for the end of the current step")] = False,
) -> Run:
    """Cancel a run that waits, or stop one after its current step. Its change stays in the inventory."""
    check_cancel(parts, user, _show(user, parts.runs.get(run)))
    return _show(user, parts.runs.cancel(run, now=now))


def _show(user: User, run: Run) -> Run:
    if seen := run_for(user, run):
        return seen
    raise Missing(f"There is no run {run.id}; see the history.")
