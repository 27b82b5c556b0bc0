"""Shared code of the benchmarks: run tasks on the lab with Ansible, time them, and print and save the figures.

Figures are written to build/bench/NAME.json, a list of objects with metric, value, unit and runs. `runs` has the single
values; `value` is their median, unless the metric's name says otherwise. If there is a figure to compare with, its name
and the factor follow.
"""

from __future__ import annotations

import base64
import json
import os
import platform
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

# Benchmarks import these, but a script only finds modules in its own directory.
sys.path.extend(str(Path(__file__).resolve().parents[1] / one) for one in (".", "collections", "lab"))
from tests.lab.harness.basics import record

ROOT = Path(__file__).resolve().parents[1]
INVENTORY = ROOT / os.environ.get("INVENTORY", "inventories/lab/hosts")
OUTPUT = ROOT / "build/bench"
# On the nodes: the interpreter that measures modules, and its log.
MEASURE = "/var/tmp/cairn-bench-python"
MODULE_LOG = "/var/tmp/cairn-bench-modules"

Object = dict[str, Any]


class Process(NamedTuple):
    """The cost of a module's process: peak memory in MiB, and the seconds from the start of Python to its end."""

    memory: float
    seconds: float


class Bench:
    """The figures of a benchmark."""

    def __init__(self, name: str) -> None:
        """Start the benchmark `name`."""
        self.name = name
        self.figures: list[Object] = []

    def add(
        self,
        metric: str,
        values: list[float],
        unit: str,
        *,
        against: Object | None = None,
        of: Callable[[list[float]], float] = statistics.median,
        **remarks: str,
    ) -> Object:
        """Add a figure: the median of `values`, or the result of `of`. With `against`, compare it with that figure.

        `remarks` may be `target` and `note`. A target is an upper bound of the value, unless it begins with "at least".
        """
        figure: Object = {"metric": metric, "value": round(of(values), 4), "unit": unit}
        figure["runs"] = [round(value, 4) for value in values]
        if against:
            figure["compared_with"] = against["metric"]
            figure["factor"] = round(against["value"] / figure["value"], 2)
        figure |= remarks
        self.figures.append(figure)
        print(f"  {metric}: {figure['value']} {unit}", file=sys.stderr, flush=True)
        return figure

    def add_gain(self, metric: str, figure: Object, other: Object, *, least: float) -> None:
        """Add how many times as fast a duration is as another one, with `least` as its target."""
        self.add(metric, [other["value"] / figure["value"]], "times as fast", target=f"at least {least:g}")

    def finish(self) -> None:
        """Print the table and save the figures."""
        print(f"\n{self.name}, on {os.cpu_count()} cores, Python {platform.python_version()}\n")
        print(table(self.figures))
        for figure in self.figures:
            ratio = f"factor {figure['factor']:g} against {figure['compared_with']}" if "factor" in figure else ""
            runs = f"from {len(figure['runs'])} values" if len(figure["runs"]) > 1 else ""
            note = "; ".join(filter(None, (ratio, figure.get("note"), runs)))
            record(figure["metric"], figure["value"], figure["unit"], figure.get("target", ""), note)
        OUTPUT.mkdir(parents=True, exist_ok=True)
        path = OUTPUT / f"{self.name}.json"
        path.write_text(json.dumps(self.figures, indent=2) + "\n")
        print(f"\nWritten to {path.relative_to(ROOT)}")


def table(figures: list[Object]) -> str:
    """Return the figures as a text table."""
    rows = [("metric", "value", "unit", "runs", "compared with", "factor", "target", "note")]
    for figure in figures:
        factor = f"{figure['factor']:g}x" if "factor" in figure else ""
        measured = (figure["metric"], f"{figure['value']:g}", figure["unit"], str(len(figure["runs"])))
        remarks = (figure.get("compared_with", ""), factor, figure.get("target", ""), figure.get("note", ""))
        rows.append(measured + remarks)
    widths = [max(len(row[column]) for row in rows) for column in range(len(rows[0]))]
    return "\n".join(
        "  ".join(cell.ljust(width) for cell, width in zip(row, widths, strict=True)).rstrip() for row in rows
    )


def repeat(times: int, do: Callable[[], float]) -> list[float]:
    """Return the values of several runs."""
    return [do() for _ in range(times)]


class PlayError(Exception):
    """A play failed; its output is the message."""


def ansible(*arguments: str) -> list[Object]:
    """Run ansible-playbook on the lab; return the results of all tasks, as bench_times writes them."""
    with tempfile.TemporaryDirectory() as directory:
        results = Path(directory) / "results.json"
        environment = os.environ | {
            "ANSIBLE_CALLBACK_PLUGINS": str(ROOT / "benchmarks/callback"),
            "ANSIBLE_CALLBACKS_ENABLED": "bench_times",
            "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"),
            "ANSIBLE_COLLECTIONS_PATH": str(ROOT / "collections"),
            "BENCH_TIMES": str(results),
        }
        command = ["ansible-playbook", "-i", str(INVENTORY), *arguments]
        done = subprocess.run(command, env=environment, cwd=ROOT, capture_output=True, text=True, check=False)
        if done.returncode:
            raise PlayError(f"{' '.join(command)} failed:\n{done.stdout}\n{done.stderr}")
        found: list[Object] = json.loads(results.read_text())
        return found


def play(tasks: list[Object], hosts: str = "nodes[0]", **variables: Any) -> list[Object]:
    """Run `tasks` on `hosts` and return their results."""
    with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
        named = [{"name": f"Task {number}", **task} for number, task in enumerate(tasks)]
        play_ = {"name": "Benchmark", "hosts": hosts, "gather_facts": False, "vars": variables, "tasks": named}
        json.dump([play_], file)
        file.flush()
        return ansible(file.name)


def seconds(task: Object, hosts: str = "nodes[0]", **variables: Any) -> float:
    """Return how long a task takes on the controller, including the transfer of the module."""
    # The ping opens the connection, so that it doesn't count.
    results = play([{"ansible.builtin.ping": {}}, task], hosts, **variables)
    return float(results[-1]["seconds"])


def script(name: str, *words: object) -> Any:
    """Run a program of the folder files on the first node; return the JSON object that it prints."""
    command = " ".join(map(str, (ROOT / "benchmarks/files" / name, *words)))
    results = play([{"ansible.builtin.script": {"cmd": command, "executable": "/usr/bin/python3"}}])
    return json.loads(next(line for line in results[-1]["result"]["stdout"].splitlines() if line.startswith("{")))


def without_lab(name: str, *numbers: int) -> Any:
    """Return what a program of the folder files prints."""
    command = [sys.executable, str(Path(__file__).parent / "files" / name), *map(str, numbers)]
    environment = os.environ | {
        "PYTHONPATH": os.pathsep.join(str(ROOT / one) for one in ("collections", "manager", "."))
    }
    return json.loads(subprocess.run(command, cwd=ROOT, env=environment, stdout=subprocess.PIPE, check=True).stdout)


def install_measure(hosts: str) -> None:
    """Install the interpreter that measures modules on `hosts`, and remove its log."""
    interpreter = (ROOT / "benchmarks/files/measure.py").read_text()
    copy = {"ansible.builtin.copy": {"content": interpreter, "dest": MEASURE, "mode": "0755"}}
    play([copy, {"ansible.builtin.file": {"path": MODULE_LOG, "state": "absent"}}], hosts)


def process(module: str, task: Object, hosts: str = "nodes[0]", **variables: Any) -> Process:
    """Run `task` and return the cost of the process of `module`."""
    install_measure(hosts)
    measured = {**task, "vars": {"ansible_python_interpreter": MEASURE}}
    read = {"ansible.builtin.slurp": {"src": MODULE_LOG}}
    gone = {"ansible.builtin.command": f"rm {MODULE_LOG} {MEASURE}"}
    results = play([measured, read, gone], hosts, **variables)
    return processes(results[1]["result"]["content"])[module]


def processes(content: str) -> dict[str, Process]:
    """Return the highest values of each module in the log (lines of `module KiB seconds`), as slurp returns it."""
    found: dict[str, Process] = {}
    for line in base64.b64decode(content).decode().splitlines():
        module, kibibytes, taken = line.split()
        before = found.get(module, Process(0, 0))
        found[module] = Process(max(before.memory, int(kibibytes) / 1024), max(before.seconds, float(taken)))
    return found
