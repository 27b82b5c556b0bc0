"""Which tests a run takes, and which it skips."""

from __future__ import annotations

from pathlib import Path

import pytest


def has_kvm() -> bool:
    """Whether this machine can run VMs at full speed."""
    return Path("/dev/kvm").exists() and bool({"vmx", "svm"} & set(Path("/proc/cpuinfo").read_text().split()))


def names_of(item: pytest.Function) -> set[str]:
    """Return the words by which ONLY selects a test: its name, its case, its file, and its numbers."""
    case = getattr(item, "callspec", None)
    names = {name.removeprefix("test_") for name in (item.originalname, item.path.stem)}
    numbers = {str(number) for marker in item.iter_markers("number") for number in marker.args}
    return names | numbers | ({case.id} if case else set())


def chosen(items: list[pytest.Function], words: set[str]) -> list[pytest.Function]:
    """Return the tests that the words name, and in a story also those before them."""
    if unknown := words.difference(*map(names_of, items)):
        raise pytest.UsageError(f"no test is called {', '.join(sorted(unknown))}; --collect-only lists them")
    last = {item.path: place for place, item in enumerate(items) if names_of(item) & words}
    return [
        item
        for place, item in enumerate(items)
        if names_of(item) & words or (item.get_closest_marker("story") and place < last.get(item.path, 0))
    ]
