"""The table of tests and benchmarks."""

from __future__ import annotations

import re
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def test_the_table_has_every_target_once() -> None:
    targets = set(re.findall(r"^(test|(?:test|bench)-[a-z-]+):", (ROOT / "Makefile").read_text(), re.MULTILINE))
    # storage.py is bench-placement and bench-encryption.
    targets |= {f"bench-{path.stem}" for path in ROOT.glob("benchmarks/[a-z]*.py") if path.stem != "storage"}
    rows = re.findall(r"^\| `((?:test|bench)[a-z-]*)`", (ROOT / "docs/tests.md").read_text(), re.MULTILINE)
    assert sorted(rows) == sorted(targets)
