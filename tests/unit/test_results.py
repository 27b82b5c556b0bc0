"""The results: how a run records them, that nobody else can, and what their page says."""

from __future__ import annotations

import json
import re
import subprocess
import sys
import time
from pathlib import Path
from types import SimpleNamespace

import pytest
import results
import results_page

ROOT = Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs/results.md"
PAGES = [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md"))]
RECORDS = sorted(results.KEPT.glob("*.json"))
MEASURES = """
import json, sys
from tests.lab.harness.basics import record
for figure in json.loads(sys.argv[1]):
    record(*figure)
sys.exit(int(sys.argv[2]))
"""
SUITES = """\
| `test` | The basics. |
| `test-changed` | Chooses suites. |
| `test-faults` | The next one. |
| `test-x` | Faults. |
| `bench-x` | Speed. |
| `bench-y` | More speed. |
"""


def git(*words):
    command = ("git", "-c", "user.name=A", "-c", "user.email=a@example.com", "-c", "commit.gpgsign=false", *words)
    return subprocess.check_output(command, cwd=results.ROOT, text=True).strip()


@pytest.fixture
def clone(tmp_path, monkeypatch):
    """A repository with a few suites and no results."""
    for name, path in (("ROOT", "."), ("KEPT", "docs/results"), ("FRESH", "build/results")):
        monkeypatch.setattr(results, name, tmp_path / path)
    monkeypatch.setattr(results.signal, "signal", lambda *_: None)
    monkeypatch.setenv("PYTHONPATH", str(ROOT))
    results.KEPT.mkdir(parents=True)
    (tmp_path / "docs/tests.md").write_text(SUITES)
    (tmp_path / ".gitignore").write_text("build\n")
    git("init", "-q")
    git("add", ".")
    git("commit", "-qm", "Begin")
    return tmp_path


def measure(suite, *figures, status=0):
    assert results.run(suite, [sys.executable, "-c", MEASURES, json.dumps(figures), str(status)]) == status
    results.collect()


def row(suite):
    """The cells of a suite's row, after its name."""
    (line,) = re.findall(rf"^\| \[?`{suite}`.*", results_page.page(), re.MULTILINE)
    return [cell.strip() for cell in line.split("|")[2:-1]]


@pytest.mark.parametrize(("status", "word"), [(0, "passed"), (3, "**failed**")])
def test_a_run_replaces_the_record_of_its_suite(clone, status, word):
    days = {time.strftime("%Y-%m-%d", time.gmtime())}
    measure("bench-x", ("old", 1))
    measure("bench-x", ("new", 1234.5678, "s"), status=status)
    days.add(time.strftime("%Y-%m-%d", time.gmtime()))
    result, _tests, _minutes, date, commit = row("bench-x")
    assert (result, date in days, commit) == (word, True, f"`{git('rev-parse', 'HEAD')[:8]}`")
    lines = (results.KEPT / "bench-x.json").read_text().splitlines()
    assert [line for line in lines if "metric" in line] == ['  {"metric": "new", "value": 1234.5678, "unit": "s"}']
    assert results.machine() in " ".join(results_page.page().split())


@pytest.mark.parametrize(
    ("before", "during"),
    [("touch new.py", ":"), ("echo >> .gitignore", "git checkout -q ."), (":", "echo >> .gitignore")],
)
def test_a_run_with_uncommitted_changes_says_so(clone, before, during):
    subprocess.run(("sh", "-c", before), cwd=clone, check=True)
    results.run("test-x", ["sh", "-c", f"cd {clone} && {during}"])
    results.collect()
    assert row("test-x")[-1].endswith("` with uncommitted changes")


def test_a_run_needs_no_git(clone):
    (clone / ".git/HEAD").unlink()
    measure("test-x")
    assert row("test-x")[-1] == "unknown"


@pytest.mark.parametrize(
    ("old", "new"),
    [('"failed"', '"passed"'), ("9.3", "6.3"), (" cores", " slow cores"), ('"digest"', '"note"'), ("{", "")],
)
def test_an_edited_record_is_refused(clone, old, new):
    measure("bench-x", ("failover", 9.3), status=1)
    path = results.KEPT / "bench-x.json"
    path.write_text(path.read_text().replace(old, new))
    with pytest.raises(SystemExit, match=r"bench-x\.json is not as a run wrote it.*`make bench-x`"):
        results_page.page()


def test_the_record_of_another_suite_is_not_collected(clone):
    measure("bench-x")
    (results.KEPT / "bench-x.json").rename(results.FRESH / "bench-y.json")
    with pytest.raises(SystemExit, match="is not as a run wrote it"):
        results.collect()
    assert [*results.KEPT.iterdir()] == []


def test_a_target_that_only_runs_others_has_no_result(clone):
    measure("test-faults")
    measure("test-changed")
    assert [*results.KEPT.iterdir()] == []
    assert results.suites() == ["test", "test-x", "bench-x", "bench-y"]
    assert row("test")[0] == "no result"


@pytest.mark.parametrize(
    ("endings", "status", "cells"),
    [
        (["", "<skipped/>"], 0, ["passed", "1 of 2"]),
        (["<failure/>", "<error/>"], 1, ["**failed**", "0 of 2"]),
        (["<skipped/>"], 0, ["skipped", "0 of 1"]),
    ],
)
def test_the_page_counts_the_tests_that_passed(clone, endings, status, cells):
    cases = "".join(f'<testcase name="test_{n}" time="1.5">{ending}</testcase>' for n, ending in enumerate(endings))
    folder = results.FRESH / "test-x"
    write = f"mkdir -p {folder} && echo '<testsuite>{cases}</testsuite>' > {folder}/lab.xml; exit {status}"
    results.run("test-x", ["sh", "-c", write])
    results.collect()
    assert row("test-x")[:2] == cells


@pytest.mark.parametrize(
    ("value", "target", "missed"),
    [
        (9.3, "6.5 s", True),
        (6.5, "6.5 s", False),
        (8.004, "8", True),
        (0.0, "0", False),
        (1.0, "at most 2", False),
        (0.496, "at least 0.7", True),
        (0.9, "at least 0.9", False),
        ("1,200 s", "1,000 s", True),
        ("never", "5 s", True),
        (9.3, "", False),
    ],
)
def test_a_figure_is_compared_with_its_target(value, target, missed):
    assert results_page.misses({"metric": "x", "value": value, "target": target}) is missed


@pytest.mark.parametrize(("value", "text"), [(15.8554, "15.9"), (3170.84, "3,170"), (0.03912, "0.0391"), (0.0, "0")])
def test_a_figure_has_at_most_three_digits(value, text):
    assert results_page.rounded(value) == text


def test_every_missed_target_is_a_headline_once(clone):
    figures = ("a | b", 1234.5, "s", "2 s"), ("fast", 1, "s", "2 s"), ("plain", 3)
    measure("bench-x", *figures)
    measure("test-x", *figures)
    measure("bench-y", ("other", 1, "s", "2 s"))
    page = results_page.page()
    assert "**Benchmarks that miss a target: 1 of the 2 with a result** (`bench-x`)" in page
    assert page.count("| a \\| b | 1,230 s | at most 2 s | **missed** |") == 1
    assert [row(suite)[0] for suite in ("bench-x", "test-x", "bench-y")] == [
        "**1 of 2 targets missed**",
        "passed; **1 of 2 targets missed**",
        "passed",
    ]


@pytest.mark.parametrize("path", RECORDS, ids=lambda path: path.stem)
def test_a_record_is_as_the_run_of_a_suite_wrote_it(path):
    assert results.read(path)
    assert path.stem in results.suites()


def test_the_page_is_that_of_the_records():
    assert PAGE.read_text().endswith(results_page.page()), "run `make docs`"


@pytest.mark.parametrize("headline", results_page.HEADLINES, ids=lambda headline: headline.title)
def test_a_suite_that_has_passed_has_its_headline_figure(headline):
    assert headline.suite in results.suites()
    path = results.KEPT / f"{headline.suite}.json"
    if path.exists() and (record := results.read(path))["result"] == "passed":
        assert headline.metric in results_page.figures_of(record)


def test_the_readme_repeats_recorded_figures():
    section = (ROOT / "README.md").read_text().partition("## When a server fails\n")[2].partition("\n## ")[0]
    repeated = set(re.findall(r"([\d.]+ s) \(\d+ runs?\)", section))
    figures = results.read(results.KEPT / "bench-failover.json")["figures"]
    assert repeated
    assert repeated <= set(map(results_page.shown, figures))


def test_only_the_results_name_a_commit():
    commits = subprocess.check_output(("git", "log", "--format=%H"), cwd=ROOT, text=True).split()
    short = {commit[:7] for commit in commits}
    named = [(page, word) for page in PAGES for word in re.findall(r"\b[0-9a-f]{7,40}\b", page.read_text())]
    assert [(page, word) for page, word in named if word[:7] in short and page != PAGE] == []


@pytest.mark.parametrize("status", [0, 3])
def test_a_part_says_and_records_its_minutes(tmp_path, monkeypatch, capsys, status):
    monkeypatch.setattr(results.signal, "signal", lambda *_: None)
    monkeypatch.setenv("CAIRN_FIGURES", str(tmp_path / "figures"))
    monkeypatch.setattr(results, "time", SimpleNamespace(monotonic=iter((10, 100)).__next__))
    assert results.part("linters", ["sh", "-c", f"exit {status}"]) == status
    assert capsys.readouterr().out == "linters: 1.5 min\n"
    assert json.loads((tmp_path / "figures").read_text()) == {"metric": "linters", "value": 1.5, "unit": "min"}
