"""A run of site.yml that can be killed in a certain task."""

from __future__ import annotations

import os
import queue
import re
import signal
import subprocess
import threading
import time
from collections.abc import Container
from contextlib import suppress
from pathlib import Path

from tests.lab.harness.basics import ROOT, Failure, command_line


class Run:
    """A run of site.yml in its own process group; `lines` has its output with the seconds since the start."""

    def __init__(self, inventory: Path) -> None:
        """Start site.yml."""
        command = command_line(inventory, "site")
        self.start = time.monotonic()
        self.lines: list[tuple[float, str]] = []
        self.new: queue.Queue[str | None] = queue.Queue()
        environment = os.environ | {
            "PYTHONUNBUFFERED": "1",
            "ANSIBLE_NOCOLOR": "1",
            "ANSIBLE_STDOUT_CALLBACK": "default",
        }
        self.process = subprocess.Popen(
            command, cwd=ROOT, env=environment, text=True, stdout=-1, stderr=-2, start_new_session=True
        )
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self) -> None:
        """Read the output."""
        for line in self.process.stdout or ():
            self.lines.append((round(time.monotonic() - self.start, 2), line.rstrip()))
            self.new.put(task_of(line))
        self.new.put(None)

    def end(self) -> list[tuple[float, str]]:
        """Wait for the end and return the output. Raise Failure if site.yml failed."""
        self.process.wait()
        self.reader.join()
        if self.process.returncode:
            raise Failure("\n".join(line for _rest, line in self.lines[-40:]) + "\nsite.yml failed.")
        return self.lines

    def kill(self) -> None:
        """Kill the process group, and Ansible's workers, which have their own sessions."""
        groups = {self.process.pid}
        for stat in Path("/proc").glob("[0-9]*/stat"):
            with suppress(OSError):
                parent, own = stat.read_text().rpartition(")")[2].split()[1:3]
                groups |= {int(own)} if int(parent) == self.process.pid else set()
        for group in groups:
            with suppress(ProcessLookupError):
                os.killpg(group, signal.SIGKILL)
        self.process.wait()

    def kill_at(self, task: str, offset: float, later: Container[str]) -> str:
        """Kill the run `offset` seconds after a task began, or when the next one begins; return the current task.

        A role without work doesn't show its tasks, so the run is also killed at any of the `later` ones.
        """
        deadline: float | None = None
        while True:
            try:
                seen = self.new.get(timeout=max(0.0, deadline - time.monotonic()) if deadline else None)
            except queue.Empty:
                break
            if seen is None or seen in later or (deadline and seen):
                break
            if seen == task:
                deadline = time.monotonic() + offset
        self.process.poll()
        if self.process.returncode is not None:
            self.end()
            return "the run had ended"
        self.kill()
        hit = [name for _rest, line in self.lines if (name := task_of(line))]
        return hit[-1] if hit else "(before the first task)"


def task_of(line: str) -> str:
    """Return the name of the task that begins with this line, or an empty string."""
    found = re.match(r"(?:TASK|RUNNING HANDLER) \[(.*)\] \**$", line)
    return found[1] if found else ""
