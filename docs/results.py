"""Record what tests and benchmarks measure. results_page.py makes docs/results.md of the records.

    python docs/results.py run SUITE COMMAND...   # run a suite, and write build/results/SUITE.json
    python docs/results.py part NAME COMMAND...   # run a part of a suite, and add its minutes to the figures
    python docs/results.py collect                # move those files to docs/results

The programs of a suite append each figure as a line of JSON to the file that CAIRN_FIGURES names; see `record` in
tests/lab/harness/basics.py. The JUnit files in build/results/SUITE say how its tests have ended.

A record ends with a digest of itself, and is refused if that doesn't match. This catches a well-meant correction by
hand; it is not a signature.
"""

from __future__ import annotations

import hashlib
import json
import os
import platform
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Literal, NotRequired, TypedDict, cast
from xml.etree import ElementTree

ROOT = Path(__file__).resolve().parent.parent
KEPT = ROOT / "docs/results"
FRESH = ROOT / "build/results"
# A row of docs/tests.md, except for targets that only run other suites, which have their own results.
SUITE = re.compile(r"^\| `(?!test-changed`)((?:test|bench)[a-z-]*)`(?! \| The next )", re.MULTILINE)
ENDINGS = {"failure": "failed", "error": "failed", "skipped": "skipped"}
# How the files that ran relate to the record's commit. With "earlier", the commit is the one that added the record.
Tree = Literal["clean", "changed", "earlier", "unknown"]


class Figure(TypedDict):
    """A measurement. Its target is an upper bound, unless it begins with "at least"."""

    metric: str
    value: float | str
    unit: NotRequired[str]
    target: NotRequired[str]
    note: NotRequired[str]


class Test(TypedDict):
    """How a test has ended."""

    name: str
    result: str
    seconds: int


class Record(TypedDict):
    """One run of a suite."""

    result: str
    seconds: int
    date: str
    commit: str
    tree: Tree
    machine: str
    figures: list[Figure]
    tests: list[Test]


def suites() -> list[str]:
    """Return the suites that have a result of their own, in the order of docs/tests.md."""
    return list(dict.fromkeys(SUITE.findall((ROOT / "docs/tests.md").read_text(encoding="utf-8"))))


def digest(suite: str, record: object) -> str:
    """Return the digest of a record. It includes the suite, so that a copy doesn't count for another one."""
    return hashlib.sha256(json.dumps([suite, record], sort_keys=True).encode()).hexdigest()[:16]


def write(path: Path, record: Record) -> None:
    """Write a record with its digest, and with one line for each figure and each test."""

    def text(value: object) -> str:
        if value and isinstance(value, list):
            return "[\n  " + ",\n  ".join(map(json.dumps, value)) + "\n ]"
        return json.dumps(value)

    fields = {**record, "digest": digest(path.stem, record)}
    lines = ",\n".join(f' "{name}": {text(value)}' for name, value in fields.items())
    path.write_text(f"{{\n{lines}\n}}\n", encoding="utf-8")


def read(path: Path) -> Record:
    """Return a record. End the program if it has changed since its run."""
    try:
        fields = json.loads(path.read_text(encoding="utf-8"))
    except ValueError:
        fields = None
    if not isinstance(fields, dict) or fields.pop("digest", None) != digest(path.stem, fields):
        sys.exit(f"{path} is not as a run wrote it. Restore it, delete it, or run `make {path.stem}` again.")
    return cast("Record", fields)


def machine() -> str:
    """Describe this machine."""
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    kvm = {"vmx", "svm"} & set(Path("/proc/cpuinfo").read_text(encoding="utf-8").split())
    system = platform.freedesktop_os_release()["PRETTY_NAME"]
    return f"{os.cpu_count()} cores, {memory:.0f} GiB, {'KVM' if kvm else 'no KVM'}, {system}"


def checkout() -> tuple[str, Tree]:
    """Return the commit of this checkout, and whether its files differ. The results of other runs don't count."""

    def git(*words: str) -> str:
        command = ("git", "--no-optional-locks", *words)
        return subprocess.run(command, cwd=ROOT, check=True, capture_output=True, text=True).stdout.strip()

    try:
        changes = git("status", "--porcelain", "--", ":!docs/results", ":!docs/results.md")
        return git("rev-parse", "HEAD"), "changed" if changes else "clean"
    except (OSError, subprocess.CalledProcessError):
        return "", "unknown"


def figure_in(line: str) -> Figure:
    """Return the figure in a line of JSON, without its empty remarks."""
    return cast("Figure", {name: value for name, value in json.loads(line).items() if value != "" or name == "value"})


def tests_in(folder: Path) -> list[Test]:
    """Return the tests in a folder's JUnit files."""
    cases = [case for path in sorted(folder.glob("*.xml")) for case in ElementTree.parse(path).iter("testcase")]
    return [
        Test(
            name=case.get("name", ""),
            result=next((ENDINGS[part.tag] for part in case if part.tag in ENDINGS), "passed"),
            seconds=round(float(case.get("time", 0))),
        )
        for case in cases
    ]


def run(suite: str, command: list[str]) -> int:
    """Run a suite, and record its result unless it was interrupted. Return its exit status."""
    shutil.rmtree(FRESH / suite, ignore_errors=True)
    commit, tree = checkout()
    date, start = time.strftime("%Y-%m-%d", time.gmtime()), time.monotonic()
    with tempfile.NamedTemporaryFile("r", encoding="utf-8") as lines:
        with subprocess.Popen(command, env=os.environ | {"CAIRN_FIGURES": lines.name}, close_fds=False) as process:
            # Ctrl-C also reaches the suite, which needs time to clean up.
            interrupts: list[int] = []
            signal.signal(signal.SIGINT, lambda number, _frame: interrupts.append(number))
            status = process.wait()
        figures = [figure_in(line) for line in lines]
    if not interrupts:
        tests = tests_in(FRESH / suite)
        record = Record(
            result="failed" if status else "skipped" if {one["result"] for one in tests} == {"skipped"} else "passed",
            seconds=round(time.monotonic() - start),
            date=date,
            commit=commit,
            # A suite reads its files for hours, so an edit or a commit in that time counts too.
            tree=tree if checkout() == (commit, tree) else "changed",
            machine=machine(),
            figures=figures,
            tests=tests,
        )
        FRESH.mkdir(parents=True, exist_ok=True)
        write(FRESH / f"{suite}.json", record)
    return status


def part(name: str, command: list[str]) -> int:
    """Run a part of a suite, and say how long it took. Return its exit status."""
    start = time.monotonic()
    signal.signal(signal.SIGINT, lambda *_: None)
    status = subprocess.run(command, close_fds=False, check=False).returncode
    minutes = round((time.monotonic() - start) / 60, 1)
    print(f"{name}: {minutes} min", flush=True)
    if path := os.environ.get("CAIRN_FIGURES"):
        with Path(path).open("a", encoding="utf-8") as file:
            print(json.dumps(Figure(metric=name, value=minutes, unit="min")), file=file)
    return status


def collect() -> None:
    """Let the results of this checkout's runs replace those of the same suites."""
    for suite in suites():
        if (path := FRESH / f"{suite}.json").exists():
            read(path)
            path.replace(KEPT / path.name)


def main() -> int:
    """Do what the command line says."""
    match sys.argv[1:]:
        case ["run", suite, *command] if command:
            return run(suite, command)
        case ["part", name, *command] if command:
            return part(name, command)
        case ["collect"]:
            collect()
            return 0
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    sys.exit(main())
