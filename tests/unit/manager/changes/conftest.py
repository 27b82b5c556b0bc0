"""Changes with a real repository, whose runs are played."""

from __future__ import annotations

from typing import cast

import pytest
from cairn.models import Change, Edit
from cairn.server.changes import Changes, commits
from cairn.server.inventory import Inventory
from cairn.server.runs import Runs

from ..conftest import OPS1
from ..test_changes import Played
from .simulation import Simulation


@pytest.fixture
def runs() -> Played:
    return Played()


@pytest.fixture
def changes(inventory: Inventory, runs: Played) -> Changes:
    return Changes(inventory, cast(Runs, runs))


@pytest.fixture
def simulation(tmp_path, bring, monkeypatch):
    monkeypatch.setattr(commits, "PREDICTION_TIMEOUT_SECONDS", 0)
    found = Simulation(tmp_path, bring, monkeypatch)
    found.runs.start("site", {}, OPS1)
    found.drain()
    assert found.nodes.vms.keys() == {"web1", "db1"}
    found.nodes.journal.clear()
    return found


def predicted(simulation, edit):
    proposed = simulation.changes.propose([edit], OPS1)
    simulation.drain(only_checks=True)
    return simulation.changes.get(proposed.id)


def done(changes: Changes, what: Change | Edit) -> Change:
    """Apply a change or an edit, and let its run succeed."""
    change = what if isinstance(what, Change) else changes.propose([what], OPS1)
    cast(Played, changes.runs).end(changes.apply(change.id, OPS1).id)
    return changes.get(change.id)


def texts(change: Change) -> list[str]:
    """Return what a change does, in words."""
    return [one.text for one in change.effects]


def push(changes: Changes, files: dict[str, str]) -> Change:
    """Move the main branch as git does for somebody's push."""
    inventory, head = changes.inventory, changes.inventory.head()
    content = {name: text.encode() for name, text in files.items()}
    commit = inventory.git.write(head, content, "Pushed", "ops1", inventory.settings.home / "index")
    inventory.git.move(commit, head, "push", "ops1")
    return changes.get(commit)
