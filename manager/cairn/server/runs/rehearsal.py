"""Before the playbook of a change runs, it checks once more what it would do to VMs."""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, datetime
from typing import Any

from cairn.models import Effect, Step
from cairn.server.runs.differences import differences
from cairn.server.runs.foreseen import Foreseen, unforeseen
from cairn.server.runs.steps import FAILURES, RESULTS, Event, Recorder, module_of

TITLE = "Compare the plan with the prediction"


def rehearse(recorder: Recorder, wanted: dict[str, Any], run: Callable[..., int]) -> int:
    """Run the playbook in check mode, as one step. Return an exit status other than 0 if it must not run."""
    progress, found = recorder.progress, list[Effect]()
    progress.steps.append(Step(title=TITLE, state="now"))
    progress.since = datetime.now(UTC)

    def take(event: Event) -> bool:
        kind, data = event["event"], event.get("event_data") or {}
        if not progress.process and event.get("pid"):
            progress.process = event["pid"]
            recorder.folder.write_progress(progress)
        if kind in RESULTS:
            found.extend(differences((data.get("res") or {}).get("diff"), module_of(data)))
        elif kind in FAILURES and not data.get("ignore_errors"):
            recorder.add(event | {"event_data": data | {"task_action": "preflight"}})
        elif kind == "error":
            recorder.add(event)
        return False

    status = run(take, cmdline=wanted["cmdline"])
    progress.process = 0
    if status:
        return status
    # The playbook has recovered from these.
    progress.problems, progress.steps[-1].state, recorder.worth = [], "now", False
    if more := unforeseen(Foreseen.model_validate(wanted["foreseen"]), found):
        recorder.refuse_unforeseen(more)
    return len(more)
