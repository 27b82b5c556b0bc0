"""The page of results: how figures get there, and that other pages agree with it."""

from __future__ import annotations

import json
import re
import subprocess
import sys
from pathlib import Path

import pytest
import results

ROOT = Path(__file__).resolve().parents[2]
PAGES = [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md"))]
MEASURES = """
import sys
from tests.lab.harness.basics import record
record("a | b", 1234.5, "s", "2 s", "slow")
sys.exit(int(sys.argv[1]))
"""


@pytest.mark.parametrize(("status", "word"), [(0, "passed"), (3, "failed")])
def test_a_run_replaces_the_figures_of_its_suite(tmp_path, monkeypatch, status, word):
    monkeypatch.setattr(results, "KEPT", tmp_path)
    monkeypatch.setattr(results, "FRESH", tmp_path / "fresh")
    monkeypatch.setattr(results.signal, "signal", lambda *_: None)
    monkeypatch.setenv("PYTHONPATH", str(ROOT))
    (tmp_path / "bench-x.json").write_text(json.dumps({"machine": "old", "result": "passed", "figures": []}))
    assert results.run("bench-x", [sys.executable, "-c", MEASURES, str(status)]) == status
    results.collect()
    page = results.page()
    assert f"`make bench-x` {word}" in page
    assert f"Machine: {results.machine()}." in page
    assert "No result is recorded for `test`, " in page
    assert ("`test-outages`" in page, "`test-faults`" in page) == (True, False), "the second only runs others"
    assert "| a \\| b | 1,234.5 s | 2 s | slow |" in page


@pytest.mark.parametrize(
    ("endings", "status", "sentences"),
    [
        (["", "<skipped/>"], 0, ["passed in", "1 of 2 tests on a lab passed; `test_1` skipped."]),
        (
            ["<failure/>", "<error/>"],
            1,
            ["failed in", "0 of 2 tests on a lab passed; `test_0` failed; `test_1` failed."],
        ),
        (["<skipped/>"], 0, ["was skipped in"]),
    ],
)
def test_the_page_names_the_tests_that_did_not_pass(tmp_path, monkeypatch, endings, status, sentences):
    monkeypatch.setattr(results, "FRESH", tmp_path)
    monkeypatch.setattr(results.signal, "signal", lambda *_: None)
    cases = "".join(f'<testcase name="test_{n}" time="1.5">{ending}</testcase>' for n, ending in enumerate(endings))
    write = f"mkdir {tmp_path}/x && echo '<testsuite>{cases}</testsuite>' > {tmp_path}/x/lab.xml; exit {status}"
    results.run("x", ["sh", "-c", write])
    section = results.section("x", json.loads((tmp_path / "x.json").read_text()) | {"seconds": 1})
    assert [sentence for sentence in sentences if sentence not in section] == []


def test_every_result_has_a_suite():
    suites = re.findall(r"^\| `((?:test|bench)[a-z-]*)`", (ROOT / "docs/tests.md").read_text(), re.MULTILINE)
    assert {path.stem for path in results.KEPT.glob("*.json")} - set(suites) == set()


def test_the_readme_repeats_the_results():
    figures = {one["metric"]: one for one in json.loads((results.KEPT / "bench-failover.json").read_text())["figures"]}

    def seconds(metric):
        return re.findall(r"(?:median|longest) ([\d.]+) s", figures[metric]["note"])

    section = (ROOT / "README.md").read_text().partition("## When a server fails")[2].partition("\n## ")[0]
    rows = [re.findall(r"([\d.]+) s\b", line) for line in section.splitlines() if re.match(r"\|.*\d", line)]
    faults = ("killed", "cut", "stall")
    assert rows == [[*seconds(f"{fault}_p95"), seconds(f"baseline_{fault}_p95")[0]] for fault in faults]


def test_no_page_names_a_commit():
    commits = subprocess.check_output(("git", "log", "--format=%H"), cwd=ROOT, text=True).split()
    short = {commit[:7] for commit in commits}
    named = [(page, word) for page in PAGES for word in re.findall(r"\b[0-9a-f]{7,40}\b", page.read_text())]
    assert [(page, word) for page, word in named if word[:7] in short] == []
