"""What all tests on a lab share: expectations, waits, playbooks, and commands of the lab."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tests.lab.harness import ROOT

POLL_SECONDS = 0.25
# In SeaBIOS, the timers of 200 emulated VMs take 1.4 of two cores. This command prints a firmware that disables
# interrupts, lets the timer run out, and halts.
SEABIOS = "/usr/share/seabios/bios-256k.bin"
HALTING = rf"printf '%{256 * 1024 - 16}s\372\260\060\346\103\346\100\346\100\364%6s'"


class Failure(AssertionError):
    """Something that was expected did not happen; one sentence."""


def expect(condition: object, what: str) -> None:
    """Fail unless the condition is true."""
    if not condition:
        raise Failure(what)


def wait(what: Callable[[], list[str]], seconds: float) -> float:
    """Wait until `what` returns no more problems; return the seconds that it took."""
    start = time.monotonic()
    while left := what():
        expect(time.monotonic() - start <= seconds, f"after {seconds:.0f} s {'; '.join(left)}")
        time.sleep(POLL_SECONDS)
    return time.monotonic() - start


def lab_py(inventory: Path, verb: str, *words: str, check: bool = True) -> str:
    """Run a command of lab.py and return its output."""
    line = (sys.executable, "lab/lab.py", verb, "-i", str(inventory), *words)
    done = subprocess.run(line, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, check=False)
    expect(not (check and done.returncode), f"lab.py {verb} {' '.join(words)[:200]} failed")
    return done.stdout


def recreate(inventory: Path) -> None:
    """Replace the lab with a new one."""
    lab_py(inventory, "down", "--keep-snapshots")
    lab_py(inventory, "up")


@contextmanager
def extra_inventory(tree: object, folder: Path | None = None) -> Iterator[str]:
    """Write an inventory for a second -i. Variables that use inventory_dir need it in the folder of the first."""
    with tempfile.NamedTemporaryFile("w", dir=folder, suffix=".yml") as file:
        json.dump(tree, file)
        file.flush()
        yield file.name


@dataclass(frozen=True)
class Played:
    """A finished run of a playbook."""

    status: int
    stdout: str
    stderr: str
    seconds: float

    @property
    def text(self) -> str:
        """All output in one line, and without YAML's doubled quotes, so that sentences can be found in it."""
        return " ".join(f"{self.stdout} {self.stderr}".replace("''", "'").split())

    @property
    def changed(self) -> list[str]:
        """The hosts on which it changed something, according to its recap."""
        return re.findall(r"^(\S+) +: \S*ok=\d+ .*changed=[1-9]", self.stdout, re.MULTILINE)


def command_line(inventory: Path, playbook: str, *words: str) -> list[str]:
    """Return the command that runs a playbook, such as vm/migrate."""
    return ["ansible-playbook", "-i", str(inventory), f"playbooks/{playbook}.yml", *words]


def start(inventory: Path, playbook: str, *words: str) -> subprocess.Popen[bytes]:
    """Start a playbook in a process group of its own, for a test that interrupts it."""
    line = command_line(inventory, playbook, *words)
    return subprocess.Popen(line, cwd=ROOT, stdin=subprocess.DEVNULL, start_new_session=True)


def play(inventory: Path, playbook: str, *words: str, clone: Path = ROOT, **environment: str) -> Played:
    """Run a playbook, and show its output as it comes."""
    command, begin, lines = command_line(inventory, playbook, *words), time.monotonic(), []
    print("\n$", *command, flush=True)
    options: dict[str, Any] = {"cwd": clone, "env": os.environ | environment, "stdin": subprocess.DEVNULL}
    with (
        tempfile.TemporaryFile("w+") as errors,
        subprocess.Popen(command, stdout=subprocess.PIPE, stderr=errors, text=True, **options) as run,
    ):
        try:
            for line in run.stdout or ():
                print(line, end="", flush=True)
                lines.append(line)
            run.wait()
        finally:
            # A test that is out of time must not leave its playbook to the next one.
            run.terminate()
        errors.seek(0)
        done = Played(run.returncode, "".join(lines), errors.read(), time.monotonic() - begin)
    print(done.stderr, end="", flush=True)
    return done


def succeed(inventory: Path, playbook: str, *words: str) -> Played:
    """Run a playbook that must succeed."""
    done = play(inventory, playbook, *words)
    expect(not done.status, " ".join((f"{playbook}.yml", *words, "failed")))
    return done


def expect_no_change(inventory: Path, playbook: str, *words: str) -> None:
    """Run a playbook that must succeed and change nothing."""
    changed = succeed(inventory, playbook, *words).changed
    expect(not changed, f"another run of {playbook}.yml has changed {', '.join(changed)}")


def record(metric: str, value: float | str, unit: str = "", target: str = "", note: str = "") -> None:
    """Add a figure to the results of the suite that runs (docs/results.py), unless only a part of it runs."""
    if path := os.environ.get("CAIRN_FIGURES"):
        with Path(path).open("a", encoding="utf-8") as file:
            print(
                json.dumps({"metric": metric, "value": value, "unit": unit, "target": target, "note": note}), file=file
            )
