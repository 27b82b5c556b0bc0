"""The table of tests and benchmarks."""

from __future__ import annotations

import ast
import re
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def test_the_table_has_every_target_once() -> None:
    targets = set(re.findall(r"^(test|(?:test|bench)-[a-z-]+):", (ROOT / "Makefile").read_text(), re.MULTILINE))
    # storage.py is bench-placement and bench-encryption.
    targets |= {f"bench-{path.stem}" for path in ROOT.glob("benchmarks/[a-z]*.py") if path.stem != "storage"}
    rows = re.findall(r"^\| `((?:test|bench)[a-z-]*)`", (ROOT / "docs/tests.md").read_text(), re.MULTILINE)
    assert sorted(rows) == sorted(targets)


def test_the_second_year_repairs_with_commands_of_the_handbook() -> None:
    tree = ast.parse((ROOT / "tests/lab/second_year/test_events.py").read_text())
    calls = [one for one in ast.walk(tree) if isinstance(one, ast.Call) and ast.unparse(one.func) == "year.follow"]
    assert calls
    for call in calls:
        page, *commands = map(ast.literal_eval, call.args)
        text = (ROOT / f"docs/handbook/{page}.md").read_text()
        assert [command for command in commands if command not in text] == [], page
