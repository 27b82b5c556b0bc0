"""From the events of ansible-playbook to what people read: steps, problems and the final table.

What is worth showing is decided by the collection's callback `brief`: a result that it hides has no output.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from cairn.models import Effect, Handover, Problem, RunState, Step
from cairn.server.runs.differences import differences, looped, message, placements, waiting
from cairn.server.runs.folder import Folder
from cairn.server.runs.foreseen import sentence

Event = dict[str, Any]
RESULTS = {"runner_on_ok", "runner_item_on_ok"}
FAILURES = {"runner_on_failed", "runner_item_on_failed", "runner_on_unreachable"}
# What an action plugin displays itself, such as a VM that has moved, and warnings.
SAID = {"verbose", "warning"}
# Actions that fail only before anything has changed.
CHECKS = {"assert", "fail", "node_info", "preflight", "status", "verb", "verification"}
UNCHANGED = "Nothing was changed."
# Notes of a step; the output has all.
MOST = 50


class Recorder:
    """Follows a run, and keeps its progress up to date."""

    def __init__(self, path: Path) -> None:
        self.folder = Folder(path)
        self.progress = self.folder.progress()
        self.worth = False  # the last step has done something
        self.changed = False
        self.calling = False  # a call that may change something has not answered yet
        self.refused = True  # only checks have failed
        self.errors: list[str] = []
        self.latest: dict[str, str] | None = None  # while the action settle runs: its last line about each VM
        self.placed: dict[str, str] = {}  # the VM of each sentence about a placement

    def take(self, event: Event) -> bool:
        """Record an event. Return that ansible-runner need not store it."""
        if self.add(event):
            self.folder.write_progress(self.progress)
        return False

    def add(self, event: Event) -> bool:
        """Take in an event. Return whether there is something new."""
        kind, data = event["event"], event.get("event_data") or {}
        self.progress.process = self.progress.process or event.get("pid") or 0
        waits = list(waiting(data.get("res") or {}, module_of(data))) if kind in RESULTS else []
        self.placed |= placements(data.get("res") or {}, module_of(data)) if kind in RESULTS else {}
        if kind in ("playbook_on_task_start", "playbook_on_stats"):
            self.end_step(when(event))
        settles = self.latest is not None and self.follow(kind, event.get("stdout") or "", data.get("res") or {})
        if kind == "playbook_on_task_start":
            self.latest = {} if module_of(data) == "settle" else None
            self.progress.steps.append(Step(title=name_of(data), state="now"))
            self.progress.since = when(event)
        elif kind == "playbook_on_stats":
            self.finish(data)
        elif kind == "error":
            self.errors.append(event.get("stdout", "").removeprefix("[ERROR]: "))
        elif kind in FAILURES and not data.get("ignore_errors"):
            self.fail(kind, data)
        elif event.get("stdout") and kind in (RESULTS if settles else RESULTS | SAID) and self.progress.steps:
            self.worth = True
            if not self.changed and (data.get("res") or {}).get("changed"):
                self.changed = True
                self.folder.touched.touch()
            if table := table_in(kind, data, event["stdout"]):
                self.progress.table = table
            else:
                self.record(effects(kind, data, event["stdout"], self.placed))
        elif not waits and not settles:
            return False
        self.worth = self.worth or bool(waits)
        self.keep(waits)
        return True

    def end_step(self, now: datetime) -> None:
        """Forget the last step if it did nothing."""
        steps, since = self.progress.steps, self.progress.since
        if steps and steps[-1].state == "now" and not self.worth:
            steps.pop()
        elif steps and since:
            steps[-1].seconds = (now - since).total_seconds()
            steps[-1].state = "done" if steps[-1].state == "now" else steps[-1].state
        self.worth, self.progress.since, self.latest = False, None, None

    def follow(self, kind: str, stdout: str, result: Event) -> bool:
        """Show what the action settle says, until its result has the lines that last. Return whether it says some."""
        step, latest = self.progress.steps[-1], self.latest or {}
        lines = [line.strip() for line in stdout.splitlines() if line.strip()] if kind == "verbose" else []
        if not lines and "moved" not in result:
            return False
        self.latest = latest | {line.split()[0].removesuffix(":"): line for line in lines} if lines else {}
        self.keep([message(line, result.get("about", {}).get(line, "")) for line in result.get("moved", ())])
        step.notes = [*(one.text for one in step.effects), *self.latest.values()][:MOST]
        self.worth = self.worth or bool(step.notes)
        return True

    def record(self, given: Iterable[Effect]) -> None:
        """Add effects to the last step, and their notes."""
        step, found = self.progress.steps[-1], list(given)
        step.notes = list(dict.fromkeys([*step.notes, *(one.text for one in found)]))[:MOST]
        self.keep(found)

    def keep(self, found: list[Effect]) -> None:
        """Add effects to the last step. Several nodes may report the same."""
        if found:
            step = self.progress.steps[-1]
            step.effects = list({one.text: one for one in [*step.effects, *found]}.values())

    def fail(self, kind: str, data: Event) -> None:
        """Record a failure: a problem for each sentence."""
        result, host = data.get("res") or {}, str(data.get("host") or "")
        self.worth = True
        self.progress.steps[-1].state = "failed"
        self.refused = self.refused and module_of(data) in CHECKS
        # The verification comes after the last step.
        if not self.refused or module_of(data) == "verification":
            self.folder.touched.touch()
        text = str(result.get("msg") or result.get("censored") or "The task failed.")
        if result.get("rc") and result.get("stderr"):
            text = f"{name_of(data)}: {result['stderr']}"
        if kind == "runner_on_unreachable":
            text = f"{host}: no answer over SSH: {text.strip()}"
        if kind == "runner_on_failed" and result.get("results"):
            return  # Each item has been reported.
        known = {problem.text for problem in self.progress.problems}
        lines = [bare(line) for line in text.splitlines()]
        given = records(result)
        found = [given.get(line) or Problem(text=line) for line in dict.fromkeys(lines) if line and line not in known]
        # Checks run on one host for all.
        where = "" if module_of(data) in CHECKS else host
        self.progress.problems += [one if one.about else one.model_copy(update={"about": where}) for one in found]

    def refuse_unforeseen(self, found: list[Effect]) -> None:
        """Record that the run would do more than was predicted."""
        self.worth, self.progress.steps[-1].state, self.progress.unforeseen = True, "failed", found
        self.progress.problems += [Problem(text=sentence(one), about=one.about) for one in found]

    def finish(self, data: Event) -> None:
        """Take in the statistics. A failure from which the playbook has recovered is no problem."""
        kept = data.get("artifact_data") or {}
        self.progress.table = kept.get("cairn_cluster") or self.progress.table
        self.progress.handover = Handover.model_validate(kept["cairn_move"]) if "cairn_move" in kept else None
        if not data.get("failures") and not data.get("dark"):
            self.progress.problems = []
            for step in self.progress.steps:
                step.state = "done"

    def close(self, code: int) -> None:
        """Record the result of ansible-playbook."""
        progress, now = self.progress, datetime.now(UTC)
        if code and self.is_cut_off():
            self.worth, progress.steps[-1].state = True, "failed"
            if self.calling:
                self.folder.touched.touch()
        self.end_step(now)
        progress.ended, progress.state = now, self.result(code)
        if progress.state == RunState.FAILED and not progress.problems:
            text = " ".join(" ".join(self.errors).split())
            progress.problems = [Problem(text=text or f"ansible-playbook ended with status {code}; see its output.")]
        self.folder.write_progress(progress)

    def is_cut_off(self) -> bool:
        """Whether somebody has stopped a task in a call that was at work, and didn't only wait for its VMs."""
        steps = self.progress.steps
        if self.worth or not (self.progress.direct and steps and self.folder.stop.exists()):
            return False
        return bool(steps[-1].notes) or not self.folder.progress().waits

    def result(self, code: int) -> RunState:
        """Return how the run has ended."""
        if code == 0:
            return RunState.DONE
        if self.folder.stop.exists():
            return RunState.CANCELED
        return RunState.REFUSED if self.refused and not self.changed and self.progress.problems else RunState.FAILED


def records(result: Event) -> dict[str, Problem]:
    """Return the problems that one of the collection's modules has returned, by their line in its message."""
    found = [one for one in result.get("problems") or [] if isinstance(one, dict)]
    said = (Problem(text=bare(one["text"]), about=one["about"], field=one["field"], page=one["page"]) for one in found)
    return {one.text: one for one in said}


def bare(line: str) -> str:
    """Return a line of a failure without what the state of the run says."""
    return line.strip().removesuffix(UNCHANGED).strip()


def when(event: Event) -> datetime:
    """Return the time of an event."""
    return datetime.fromisoformat(event["created"])


def module_of(data: Event) -> str:
    """Return the module or action of a task without its collection. The result of cairn.hci.step names its step."""
    action = str(data.get("task_action")).rpartition(".")[2]
    return str((data.get("res") or {}).get("step", action)) if action == "step" else action


def name_of(data: Event) -> str:
    """Return the name of a task without its role."""
    return str(data.get("name") or data.get("task") or "").rpartition(" : ")[2]


def table_in(kind: str, data: Event, stdout: str) -> str:
    """Return a text of several lines that is all that a result says, such as the plan or the state of the cluster."""
    text = stdout if kind in SAID else (data.get("res") or {}).get("msg")
    text = "\n".join(map(str, text)) if isinstance(text, list) else text
    whole = isinstance(text, str) and "\n" in text.strip() and text.split() == stdout.split()
    return str(text).strip("\r\n").replace("\r", "") if whole else ""


def effects(kind: str, data: Event, stdout: str, placed: Mapping[str, str]) -> Iterator[Effect]:
    """Yield what a shown result says: its messages, else what has changed."""
    if kind in SAID:
        yield from (message(line.strip()) for line in stdout.splitlines() if line.strip())
        return
    result = data.get("res") or {}
    yield from (message(str(warning)) for warning in result.get("warnings") or [])
    said = result.get("msg")
    for line in said if isinstance(said, list) else str(said or "").splitlines():
        if str(line).strip() and str(line) in stdout:
            yield message(str(line).strip(), placed.get(str(line)) or looped(result))
    if result.get("changed"):
        yield from differences(result.get("diff"), module_of(data))
