# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The end of a self-test: a table, a page, and a sentence for each failure. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from pathlib import Path

from jinja2 import Environment, StrictUndefined

from ...module_utils.base.resource import Object
from ...module_utils.base.units import aligned
from ...module_utils.programs.selftest.results import FAILED, HELD, PLANNED, SKIPPED, TITLES, WARNING
from ...module_utils.verbs.benchmark.verdict import figure_text

PAGE = Path(__file__).resolve().parents[3] / "roles/selftest/templates/page.html.j2"
COUNTED = {HELD: "held", FAILED: "failed", WARNING: "with a warning", SKIPPED: "skipped", PLANNED: "would be tried"}


def in_order(results: Sequence[Object]) -> list[Object]:
    """Return results by their checks."""
    return sorted(results, key=lambda one: list(TITLES).index(one["check"]))


def summary(results: Sequence[Object]) -> str:
    """Return how many checks have ended in which way."""
    counts = Counter(one["state"] for one in results)
    return f"Self-test: {', '.join(f'{counts[state]} {word}' for state, word in COUNTED.items() if counts[state])}."


def row_of(one: Object) -> tuple[str, ...]:
    """Return a result as a row of the table."""
    return one["check"], one["subject"] or "-", one["state"].upper() if one["remedy"] else one["state"], one["text"]


def sentences(results: Sequence[Object], state: str) -> list[str]:
    """Return cause and remedy of each failure or warning."""
    return [f"{one['text']} {one['remedy']}" for one in results if one["state"] == state]


def table_lines(results: Sequence[Object]) -> list[str]:
    """Return the table, what to do about warnings, and the summary."""
    rows = aligned([("CHECK", "OF", "RESULT", "DETAIL"), *map(row_of, results)])
    return [*rows, "", *sentences(results, WARNING), summary(results)]


def page_html(report: Object) -> str:
    """Return the page: one file that loads nothing, and in which all texts are escaped."""
    environment = Environment(autoescape=True, undefined=StrictUndefined, trim_blocks=True, keep_trailing_newline=True)
    template = environment.from_string(PAGE.read_text(encoding="utf-8"))
    return template.render(report, titles=TITLES, figure_text=figure_text)
