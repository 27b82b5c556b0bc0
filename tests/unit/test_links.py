"""Whatever leads to a page of the documentation finds it, with its heading."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from functools import cache
from pathlib import Path

import pytest

# A file, the page to which it leads, and the heading there.
Links = Iterator[tuple[Path, Path, str]]
ROOT = Path(__file__).resolve().parents[2]
HANDBOOK = ROOT / "docs/handbook"
OURS = ["benchmarks", "docs", "inventories", "lab", "manager", "molecule", "playbooks", "plugins", "roles"]
FILES = [
    *ROOT.glob("*.md"),
    *(path for place in OURS for kind in ("md", "py", "yml") for path in sorted((ROOT / place).rglob(f"*.{kind}"))),
]
MANAGER = (ROOT / "manager").rglob("*.py")
PAGES = [ROOT / "playbooks/vars/verbs.yml", ROOT / "roles/monitoring/files/rules.yml", *MANAGER]
PAGE = re.compile(r'\bpage(?:: |=")(?!str\b)([a-z/-]+)(?:#([\w-]+))?"?[,)\n]')


@cache
def headings(page: Path) -> set[str]:
    """Return the headings of a page as links name them, and "" for the page itself."""
    titles = re.findall(r"^#+ (.+)$", page.read_text(), re.MULTILINE) if page.suffix == ".md" else []
    return {"", *(re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in titles)}


def links() -> Links:
    """Links of Markdown pages."""
    for file in FILES:
        if file.suffix == ".md":
            for target, anchor in re.findall(r"\]\((?!\w+:)([^)#\s]*)#?([^)\s]*)\)", file.read_text()):
                yield file, (file.parent / target if target else file), anchor


def sentences() -> Links:
    """Pages that a sentence, a comment or an error message names."""
    for file in FILES:
        for target, anchor in re.findall(r"(?<![\w/.])(docs/[\w/-]+\.md)(?:#([\w-]+))?", file.read_text()):
            yield file, ROOT / target, anchor


def pages() -> Links:
    """Pages of the handbook that help with a playbook, an alert or a problem."""
    for file in PAGES:
        for target, anchor in PAGE.findall(file.read_text()):
            yield file, HANDBOOK / f"{target}.md", anchor


@pytest.mark.parametrize("kind", [links, sentences, pages])
def test_nothing_leads_nowhere(kind: Callable[[], Links]) -> None:
    found = [*kind()]
    assert len(found) > 10
    wrong = [f"{file}: {to}#{at}" for file, to, at in found if not to.exists() or (at and at not in headings(to))]
    assert wrong == []


def test_the_handbook_lists_every_page() -> None:
    listed = {to.resolve() for file, to, _anchor in links() if file == ROOT / "docs/handbook.md"}
    assert {*HANDBOOK.rglob("*.md")} - listed == set()


def test_the_threat_model_names_tests_that_exist() -> None:
    named = re.findall(r"\[(\w+)\]\((\S+\.py)\)", (HANDBOOK / "security.md").read_text())
    assert named
    assert [name for name, file in named if f"def test_{name}(" not in (HANDBOOK / file).read_text()] == []
