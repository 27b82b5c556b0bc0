"""What the manager tells Prometheus, and the nightly check."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from cairn.errors import Forbidden
from cairn.models import Run, RunState
from cairn.server.access.rights import check_start
from cairn.server.manager import Manager
from cairn.server.monitoring.metrics import of_check
from cairn.server.monitoring.nightly import TITLE, Nightly, pause

from ..conftest import Visit

RECAP = """
node1                      : ok=50   changed={}    unreachable=0    failed=0    skipped=34   rescued=0    ignored=0
node2                      : ok=35   changed=0    unreachable=0    failed=0    skipped=24   rescued=0    ignored=0
"""


def test_problems_are_metrics(visit: Visit, manager: Manager) -> None:
    text = visit(address="127.0.0.1").get("/metrics").text
    for problem in manager.cluster.state().problems:
        assert f'text="{problem.text}"' in text


def test_nobody_else_sees_metrics(visit: Visit) -> None:
    assert visit("ops1").get("/metrics").status_code == 404


@pytest.mark.parametrize(("hour", "hours"), [(1, 4), (5, 24), (23, 6)])
def test_the_check_runs_every_night(time_zone, hour: int, hours: int) -> None:
    time_zone("UTC")
    assert pause(datetime(2026, 12, 22, hour, tzinfo=UTC)) == timedelta(hours=hours)


@pytest.mark.parametrize(("last", "hours"), [("2026-10-24T05:00+02:00", 25), ("2026-03-28T05:00+01:00", 23)])
def test_the_check_runs_once_when_summer_time_begins_or_ends(time_zone, last, hours):
    time_zone("Europe/Berlin")
    assert pause(datetime.fromisoformat(last)) == timedelta(hours=hours)


class Past:
    """The runs of the manager's past."""

    def __init__(self, state: RunState, output: str) -> None:
        ended = datetime(2026, 12, 22, 5, 3, tzinfo=UTC)
        self.run = Run(
            id="r1", verb="site", title=TITLE, author="manager", queued=ended, ended=ended, state=state, check=True
        )
        self.text = output

    def list(self, text: str, *, who: str, limit: int) -> list[Run]:
        assert (text, who) == (TITLE, "manager")
        return [self.run][:limit]

    def output(self, _other: str) -> str:
        return self.text


@pytest.mark.parametrize(
    ("state", "output", "said"),
    [
        (RunState.DONE, RECAP.format(0), {"cairn_run_failed": 0, "cairn_inventory_differs": 0}),
        (RunState.DONE, RECAP.format(3), {"cairn_run_failed": 0, "cairn_inventory_differs": 3}),
        (RunState.FAILED, "", {"cairn_run_failed": 1}),
    ],
    ids=["as declared", "three changes", "failed"],
)
def test_the_check_says_what_differs(state: RunState, output: str, said: dict[str, float]) -> None:
    runs: Any = Past(state, output)
    found = {name: value for name, _other, value in of_check(runs)}
    assert found == said | {"cairn_check_seconds": runs.run.ended.timestamp()}


def test_the_manager_starts_the_check_itself(manager: Manager) -> None:
    run = Nightly(manager.runs, manager.cluster.state).start()
    assert run.check
    check_start(manager, run)
    with pytest.raises(Forbidden):
        check_start(manager, run.model_copy(update={"check": False}))
