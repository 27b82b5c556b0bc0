"""Make docs/results.md of the records in docs/results: the headline figures, and a row for each suite."""

from __future__ import annotations

import re
import textwrap
from collections import Counter
from typing import NamedTuple

import results
from results import Figure, Record

INTRODUCTION = """\
# Results

The latest run of each test and benchmark. [Tests and benchmarks](tests.md) says what they prove and how to run them,
and [Limits](limits.md) what has not been tested. The nodes share the cores of one machine, and their guests are
emulated, so real servers differ. The speed of such machines varies by a factor of three.
"""
TREES = {
    "clean": "`{}`",
    "changed": "`{}` with uncommitted changes",
    "earlier": "before `{}`",
    "unknown": "unknown",
}
EARLIER = """\
"Before" a commit means that the run did not note its own. Date and commit are then those with which its record entered
git; the code that ran may be older.
"""
NUMBER = re.compile(r"\d[\d,]*(?:\.\d+)?")


class Headline(NamedTuple):
    """A figure that the page always shows. A record's own target takes the place of `target`."""

    title: str
    suite: str
    metric: str
    target: str = ""


HEADLINES = (
    *(
        Headline(
            f"Failover after a node {fault}, 95th percentile",
            "bench-failover",
            f"failover after a node {fault}, 95th percentile",
            target,
        )
        for fault, target in (
            ("goes off and its BMC says so", "6.5 s"),
            ("and its BMC lose power", "12.5 s"),
            ("falls silent", "12.5 s"),
            ("and its BMC lose power, with slow BMCs", "12.5 s"),
            ("falls silent, with slow BMCs", "12.5 s"),
        )
    ),
    Headline("Disks wait while an OSD is frozen", "test-partial", "disks wait in `frozen_osd`"),
    Headline("NFS waits after a loss of power, at most", "bench-nfs", "longest wait after a loss of power"),
    Headline("NFS waits after a node falls silent, at most", "bench-nfs", "longest wait after a node falls silent"),
    Headline("Files that NFS loses in these faults", "bench-nfs", "files lost"),
    Headline("A second cluster takes over a VM", "test-mirror", "a lost cluster's VM runs on the second cluster"),
    Headline(
        "A guest doesn't answer during a live migration, at most",
        "test-operations",
        "no answer during a live migration, at most",
    ),
    Headline(
        "Speed of a live migration, as a share of a bare TLS stream",
        "bench-migration",
        "a migration, as a share of the bare stream",
    ),
    Headline("Speed of 4 KiB reads through QEMU", "bench-disk", "4 KiB, read, QEMU's block layer with our settings"),
    Headline("Speed of 4 KiB writes through QEMU", "bench-disk", "4 KiB, write, QEMU's block layer with our settings"),
    Headline(
        "Objects that a backup reads for each changed one", "test-backup", "objects read for each that has changed"
    ),
    Headline(
        "Latency of writes during a backup, 99th percentile",
        "test-backup",
        "p99 of 4 KiB writes during the first backup",
    ),
    Headline(
        "From `bootstrap.yml` to the console, with the packages already on the servers",
        "test-bootstrap",
        "from the command to the console, with the packages already on the servers",
    ),
    Headline("The self-test of a cluster", "test-selftest", "self-test"),
)
# Records can't be edited, so they keep the names that their figures had. An entry can go with the suite's next run.
RENAMED = {
    "killed_longest": "longest wait after a loss of power",
    "cut_longest": "longest wait after a node falls silent",
    "files_lost": "files lost",
    "from the command to the console": "from the command to the console, with the packages already on the servers",
}


def number_in(text: object) -> float | None:
    """Return the first number in a value or a target."""
    if isinstance(text, int | float):
        return text
    found = NUMBER.search(str(text))
    return float(found[0].replace(",", "")) if found else None


def misses(figure: Figure) -> bool:
    """Whether a figure misses its target. What can't be compared with its target hasn't met it."""
    if not (target := figure.get("target")):
        return False
    value, bound = number_in(figure["value"]), number_in(target)
    if value is None or bound is None:
        return True
    return value < bound if target.startswith("at least") else value > bound


def rounded(value: float) -> str:
    """Return a number with at most three significant digits."""
    return f"{float(f'{value:.3g}'):,.15g}"


def shown(figure: Figure) -> str:
    """Return the value of a figure with its unit."""
    value = figure["value"]
    return f"{value if isinstance(value, str) else rounded(value)} {figure.get('unit', '')}".strip()


def bound(target: str, unit: str = "") -> str:
    """Return a target with its direction and its unit."""
    direction = "" if target in ("", "0") or target.startswith("at ") else "at most "
    return f"{direction}{target} {unit if target[-1:].isdigit() else ''}".strip()


def table(head: tuple[str, ...], rows: list[tuple[str, ...]]) -> str:
    """Return a table in Markdown."""
    lines = ["| " + " | ".join(cell.replace("|", "\\|") for cell in row) + " |" for row in (head, *rows)]
    return "\n".join([lines[0], "|---" * len(head) + "|", *lines[1:], ""])


def paragraph(text: str) -> str:
    """Return a text as lines."""
    return textwrap.fill(text, 120, break_on_hyphens=False) + "\n"


def figures_of(record: Record) -> dict[str, Figure]:
    """Return the figures of a record by today's names. Of several with one name, one that misses its target counts."""
    return {RENAMED.get(one["metric"], one["metric"]): one for one in sorted(record["figures"], key=misses)}


def figure_row(title: str, suite: str, figure: Figure) -> tuple[str, ...]:
    """Return a figure as a row of the headlines."""
    target = bound(figure.get("target", ""), figure.get("unit", ""))
    return title, shown(figure), target, "**missed**" if misses(figure) else "met" if target else "", f"`{suite}`"


def headlines(records: dict[str, Record]) -> str:
    """Return the headline figures, and every other one that misses its target."""
    figures = {suite: figures_of(record) for suite, record in records.items()}
    rows = [
        figure_row(title, suite, figure)
        if (figure := figures.get(suite, {}).get(metric))
        else (title, "no result", bound(target), "not known" if target else "", f"`{suite}`")
        for title, suite, metric, target in HEADLINES
    ]
    # Some tests run a benchmark, and so record its figures a second time.
    seen = {one.metric for one in HEADLINES if one.metric in figures.get(one.suite, {})}
    for suite in sorted(records, key=lambda suite: records[suite]["date"], reverse=True):
        for metric, figure in figures[suite].items():
            if misses(figure) and metric not in seen:
                seen.add(metric)
                rows.append(figure_row(metric, suite, figure))
    return table(("figure", "value", "target", "verdict", "`make`"), rows)


def summary(suites: list[str], records: dict[str, Record]) -> str:
    """Return how many benchmarks miss a target, and how many suites have failed or have no result."""
    benchmarks = [suite for suite in suites if suite.startswith("bench")]
    measured = [suite for suite in benchmarks if suite in records]
    missing = [f"`{suite}`" for suite in measured if any(map(misses, records[suite]["figures"]))]
    tests = Counter(records[one]["result"] if one in records else "" for one in suites if one not in benchmarks)
    named = f" ({', '.join(missing)})" if missing else ""
    return paragraph(
        f"**Benchmarks that miss a target: {len(missing)} of the {len(measured)} with a result**{named}. "
        f"Benchmarks without a result: {len(benchmarks) - len(measured)}. "
        f"Test suites: {tests['passed']} passed, {tests['failed']} failed, "
        f"{tests[''] + tests['skipped']} skipped or without a result. A missing result is not a pass: Limits names the "
        "[targets](limits.md#speed) and the [suites](limits.md#what-has-not-been-tested) that you should not count on."
    )


def suite_row(suite: str, record: Record | None) -> tuple[str, ...]:
    """Return the row of a suite."""
    if record is None:
        return f"`{suite}`", "no result", "", "", "", ""
    result = "**failed**" if record["result"] == "failed" else record["result"]
    if missed := sum(map(misses, record["figures"])):
        targets = sum("target" in figure for figure in record["figures"])
        verdict = f"**{missed} of {targets} targets missed**" if targets > 1 else "**target missed**"
        result = verdict if result == "passed" and suite.startswith("bench") else f"{result}; {verdict}"
    tests = [test["result"] for test in record["tests"]]
    return (
        f"[`{suite}`](results/{suite}.json)",
        result,
        f"{tests.count('passed')} of {len(tests)}" if tests else "",
        f"{record['seconds'] / 60:.{1 if record['seconds'] < 600 else 0}f}",
        record["date"],
        TREES[record["tree"]].format(record["commit"][:8]),
    )


def machines(records: dict[str, Record]) -> str:
    """Return where the suites have run."""
    sentences: list[str] = []
    for machine, _count in Counter(record["machine"] for record in records.values()).most_common():
        names = ", ".join(f"`{suite}`" for suite, record in records.items() if record["machine"] == machine)
        sentences.append(f"For {names}: {machine}." if sentences else f"Machine: {machine}.")
    return " ".join(sentences)


def page() -> str:
    """Return the page. End the program if a record has been edited."""
    suites = results.suites()
    kept = {path.stem: results.read(path) for path in results.KEPT.glob("*.json")}
    records = {suite: kept[suite] for suite in suites if suite in kept}
    rows = [suite_row(suite, records.get(suite)) for suite in suites]
    parts = [
        INTRODUCTION,
        "## Headline figures\n",
        summary(suites, records),
        headlines(records),
        "A failover lasts from the fault until the VMs run on other nodes. The boot of their guests comes on top.\n",
        "## Suites\n",
        paragraph(f"A suite's name leads to its record, which has all its figures and tests. {machines(records)}"),
        table(("`make`", "result", "tests passed", "minutes", "date", "commit"), rows),
    ]
    if any(record["tree"] == "earlier" for record in records.values()):
        parts.append(EARLIER)
    return "\n".join(parts)
