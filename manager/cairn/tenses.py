"""The title of a task in the tense of that task. Titles are stored as they read once the task is done. Pure."""

from __future__ import annotations

import re

from cairn.models import Change, ChangeState, Run, RunState

PARTICIPLES = (
    *("added", "applied", "attached", "backed", "brought", "cancelled", "changed", "cloned", "compared", "copied"),
    *("deleted", "destroyed", "detached", "drained", "exported", "given", "imported", "listed", "looked", "measured"),
    *("moved", "paused", "powered", "rebooted", "removed", "renamed", "replaced", "reset", "restarted", "restored"),
    *("returned", "rolled", "started", "stopped", "taken", "traced", "woken", "written", "emptied", "made"),
)
# Such a word is a name or a value if it follows what it would name, or stands beside an arrow.
NOT_AFTER = ("snapshot", "image", "pool", "quota", "to", "from", "→")
DEED = re.compile("".join(f"(?<! {word})" for word in NOT_AFTER) + rf" ({'|'.join(PARTICIPLES)})(?=$|[,;]| [^→])")
OVER = {RunState.DONE, ChangeState.APPLIED, ChangeState.WAITING, ChangeState.REVERTED}
WORKING = {RunState.RUNNING, ChangeState.APPLYING}


def tensed(title: str, state: str) -> str:
    """Return "web1: moved" as "web1: being moved" while that happens, and as "web1: to be moved" if it has not."""
    if state in OVER:
        return title
    helper = "being" if state in WORKING else "to be"
    parts = (part.partition(":") for part in title.split("; "))
    return "; ".join(names + colon + DEED.sub(rf" {helper} \1", what) for names, colon, what in parts)


def title_now(task: Change | Run) -> str:
    """Return the title of a change or run. A change of users counts at once, and a prediction does nothing."""
    if isinstance(task, Change):
        return task.title if task.users else tensed(task.title, task.state)
    return tensed(task.title, RunState.QUEUED if task.check or (task.waits and not task.ended) else task.state)
