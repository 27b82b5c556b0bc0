"""Record what tests and benchmarks measure, and make docs/results.md of it.

    python docs/results.py run SUITE COMMAND...   # run a suite, and write build/results/SUITE.json
    python docs/results.py collect                # move those files to docs/results, from which the page is made

The programs of a suite append each figure as a line of JSON to the file that CAIRN_FIGURES names; see `record` in
tests/lab/harness/basics.py. The JUnit files in build/results/SUITE say how its tests have ended.
"""

from __future__ import annotations

import json
import os
import platform
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import textwrap
import time
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

ROOT = Path(__file__).resolve().parent.parent
KEPT, FRESH = ROOT / "docs/results", ROOT / "build/results"
HEAD = """\
# Results

The latest figures of each test and benchmark. [Tests and benchmarks](tests.md) says what they prove and how to run
them, and [Limits](limits.md) what has not been tested. The nodes share the cores of one machine, and their guests are
emulated, so real servers differ. Compare figures only within one suite: the speed of such machines varies by a factor
of three.
"""
# A row of docs/tests.md, except for a target that only runs "the next" ones, which have their own results.
SUITE = re.compile(r"^\| `((?:test|bench)[a-z-]*)`(?! \| The next )", re.MULTILINE)
ENDINGS = {"failure": "failed", "error": "failed", "skipped": "skipped"}
Object = dict[str, Any]


def machine() -> str:
    """Describe this machine."""
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    kvm = {"vmx", "svm"} & set(Path("/proc/cpuinfo").read_text(encoding="utf-8").split())
    system = platform.freedesktop_os_release()["PRETTY_NAME"]
    return f"{os.cpu_count()} cores, {memory:.0f} GiB, {'KVM' if kvm else 'no KVM'}, {system}"


def tests_in(folder: Path) -> list[Object]:
    """Return the name, result and seconds of each test in a folder's JUnit files."""
    cases = [case for path in sorted(folder.glob("*.xml")) for case in ElementTree.parse(path).iter("testcase")]
    return [
        {
            "name": case.get("name"),
            "result": next((ENDINGS[part.tag] for part in case if part.tag in ENDINGS), "passed"),
            "seconds": round(float(case.get("time", 0))),
        }
        for case in cases
    ]


def run(suite: str, command: list[str]) -> int:
    """Run a suite, and record its result unless it was interrupted. Return its exit status."""
    shutil.rmtree(FRESH / suite, ignore_errors=True)
    with tempfile.NamedTemporaryFile("r", encoding="utf-8") as figures:
        start = time.monotonic()
        with subprocess.Popen(command, env=os.environ | {"CAIRN_FIGURES": figures.name}, close_fds=False) as process:
            # Ctrl-C also reaches the suite, which needs time to clean up.
            interrupts: list[int] = []
            signal.signal(signal.SIGINT, lambda number, _frame: interrupts.append(number))
            status = process.wait()
        found = [json.loads(line) for line in figures]
    if not interrupts:
        tests = tests_in(FRESH / suite)
        result = "failed" if status else "was skipped" if {one["result"] for one in tests} == {"skipped"} else "passed"
        record = {"machine": machine(), "result": result, "seconds": round(time.monotonic() - start), "figures": found}
        record |= {"tests": tests} if tests else {}
        FRESH.mkdir(parents=True, exist_ok=True)
        (FRESH / f"{suite}.json").write_text(json.dumps(record, indent=1) + "\n", encoding="utf-8")
    return status


def collect() -> None:
    """Let the results of this checkout's runs replace those of the same suites."""
    for path in FRESH.glob("*.json"):
        path.replace(KEPT / path.name)


def row(figure: Object) -> str:
    """A figure as a row of a table."""
    value = f"{figure['value']:,g}" if isinstance(figure["value"], int | float) else figure["value"]
    cells = (figure["metric"], f"{value} {figure.get('unit', '')}", figure.get("target", ""), figure.get("note", ""))
    return "| " + " | ".join(cell.strip().replace("|", "\\|") for cell in cells) + " |"


def section(suite: str, record: Object) -> str:
    """The results of one suite."""
    seconds = record.get("seconds")
    took = "" if not seconds else f" in {seconds} s" if seconds < 180 else f" in {round(seconds / 60)} min"
    parts = [f"## {suite}\n", f"`make {suite}` {record['result']}{took}. Machine: {record['machine']}.\n"]
    if tests := record.get("tests"):
        others = [f"`{one['name']}` {one['result']}" for one in tests if one["result"] != "passed"]
        kind = "tests" if suite == "test-servers" else "tests on a lab"
        parts.append("; ".join([f"{len(tests) - len(others)} of {len(tests)} {kind} passed", *others]) + ".\n")
    if record["figures"]:
        rows = ["| figure | value | target | note |", "|---|---|---|---|", *map(row, record["figures"])]
        parts.append("\n".join(rows) + "\n")
    return "\n".join(parts)


def page() -> str:
    """The results of all suites, tests first."""
    paths = sorted(KEPT.glob("*.json"), key=lambda path: (path.stem.startswith("bench"), path.stem))
    suites = SUITE.findall((ROOT / "docs/tests.md").read_text("utf-8"))
    missing = ", ".join(f"`{suite}`" for suite in suites if suite not in {path.stem for path in paths})
    none = textwrap.fill(f"No result is recorded for {missing}.", 120, break_on_hyphens=False)
    sections = [section(path.stem, json.loads(path.read_text(encoding="utf-8"))) for path in paths]
    return "\n".join([f"{HEAD}\n{none}\n" if missing else HEAD, *sections])


def main() -> int:
    """Do what the command line says."""
    match sys.argv[1:]:
        case ["run", suite, *command] if command:
            return run(suite, command)
        case ["collect"]:
            collect()
            return 0
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    sys.exit(main())
