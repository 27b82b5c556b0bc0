"""The folder of a run: all that is known about it. There is no other database."""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import subprocess
import sys
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from pydantic import BaseModel

from cairn.models import Effect, Handover, Problem, Run, RunState, Step
from cairn.private import write_private
from cairn.server.runs.former import effects_in
from cairn.server.texts import without_logins

PLAY = (sys.executable, "-m", "cairn.server.play")
NEVER = "The manager was restarted before this began, and nothing was changed. Run it again."
CUT_OFF = "The manager was cut off in the middle of this. Run it again, and it finishes the work."


class Progress(BaseModel):
    """How far a run is. Its process writes this, and the server reads it."""

    format: int = 2  # 1.0.0 wrote none, and no effects
    started: datetime
    ended: datetime | None = None
    state: RunState = RunState.RUNNING
    process: int = 0  # ansible-playbook, or the one that makes the steps of the VMs before it
    direct: bool = False
    waits: str = ""
    since: datetime | None = None  # when the last step began
    steps: list[Step] = []
    problems: list[Problem] = []
    table: str = ""
    handover: Handover | None = None
    unforeseen: list[Effect] = []


class Folder:
    """Reads and writes the files of one run."""

    OUTPUT = "ansible"

    def __init__(self, path: Path) -> None:
        self.path = path
        self.alive = path / "alive"
        self.stop = path / "stop"
        self.touched = path / "touched"  # it has changed something, or may have
        self.deferred = path / "deferred"  # why the task needs a playbook after all
        self.later = path / "later"  # or only its turn among the runs that change nodes
        self.page = path / "page.html"
        self.variables = path / "env/extravars"  # ansible-runner passes it to ansible-playbook

    # -- before the run

    def create(self, run: Run) -> None:
        """Write down what was asked for."""
        write_private(
            self.path / "run.json", run.model_dump_json(exclude={"steps", "problems", "table", "state", "waits"})
        )

    def begin(self) -> None:
        """Write down that the run begins."""
        self.write_progress(Progress(started=datetime.now(UTC)))
        write_private(self.path / "log", "")

    def prepare(self, order: dict[str, Any], variables: str) -> None:
        """Write down how to run the playbook."""
        write_private(self.path / "order.json", json.dumps(order))
        write_private(self.variables, variables)

    def hold(self) -> int:
        """Return a file descriptor. The run is alive as long as a process has it."""
        alive = os.open(self.alive, os.O_WRONLY | os.O_CREAT, 0o600)
        fcntl.flock(alive, fcntl.LOCK_EX)
        return alive

    def launch(self) -> subprocess.Popen[bytes]:
        """Run the playbook in a process of its own, which survives this one."""
        with open(self.hold(), "wb") as alive, (self.path / "log").open("wb") as log:
            return subprocess.Popen(
                [*PLAY, str(self.path)],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
                pass_fds=[alive.fileno()],
            )

    # -- during the run

    def write_progress(self, progress: Progress) -> None:
        """Write how far the run is."""
        write_private(self.path / "progress.json", progress.model_dump_json())

    def is_alive(self) -> bool:
        """Whether the run has a process."""
        try:
            with self.alive.open() as alive:
                fcntl.flock(alive, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except FileNotFoundError:
            return False
        except BlockingIOError:
            return True
        return False

    # -- at any time

    def progress(self) -> Progress:
        """Return how far the run is. Raise FileNotFoundError if it has not begun."""
        found = Progress.model_validate_json((self.path / "progress.json").read_bytes())
        for step in found.steps if "format" not in found.model_fields_set else []:
            step.effects = [one for note in step.notes for one in effects_in(note)]
        return found

    def run(self) -> Run:
        """Return the run, without the logins in its URLs."""
        return without_logins(self._run())

    def _run(self) -> Run:
        """Return the run. One without a result and without a process was interrupted."""
        run = Run.model_validate_json((self.path / "run.json").read_bytes())
        run.touched = self.touched.exists()
        alive, about = self.is_alive(), ", ".join(run.about)
        try:
            progress = self.progress()
        except FileNotFoundError:
            return run.model_copy(
                update={"state": RunState.INTERRUPTED, "problems": [Problem(text=NEVER, about=about)]}
            )
        if progress.ended is None and not alive:
            progress.state = RunState.INTERRUPTED
            progress.ended = datetime.fromtimestamp(self.version() / 1e9, UTC)
            error = self.error()
            progress.problems.append(Problem(text=error) if error else Problem(text=CUT_OFF, about=about))
        if progress.steps and progress.since and progress.steps[-1].state == "now":
            progress.steps[-1].seconds = ((progress.ended or datetime.now(UTC)) - progress.since).total_seconds()
        known = {name: value for name, value in progress if name in Run.model_fields}
        return run.model_copy(update=known | {"page": self.page.exists()})

    def version(self) -> int:
        """Return when the progress was written, in nanoseconds."""
        try:
            return (self.path / "progress.json").stat().st_mtime_ns
        except FileNotFoundError:
            return 1

    def error(self) -> str:
        """Return why the process of the run has ended too early, if it says so."""
        lines = (self.path / "log").read_text(encoding="utf-8", errors="replace").split("\n")
        last = next((line for line in reversed(lines) if line.strip()), "")
        return f"The run has ended too early: {last}; see {self.path / 'log'} on the manager." if last else ""

    def stop_next(self) -> None:
        """Ask the run to stop before its next task."""
        self.stop.touch()

    def signal(self, number: int) -> None:
        """Send a signal to ansible-playbook, if it runs."""
        process = self.progress().process
        if process and self.is_alive():
            # The run's own process outlives ansible-playbook for a moment.
            with contextlib.suppress(ProcessLookupError):
                os.kill(process, number)

    def output(self) -> str:
        """Return what ansible-playbook has printed."""
        try:
            return (self.path / self.OUTPUT / "stdout").read_text(encoding="utf-8", errors="replace").strip("\r\n")
        except FileNotFoundError:
            return ""
