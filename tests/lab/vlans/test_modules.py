"""The integration test of bonds, which needs a node with its own kernel."""

from __future__ import annotations

import pytest

from tests.lab.harness import ROOT

pytestmark = [pytest.mark.lab("vlans"), pytest.mark.number(35), pytest.mark.timeout(4 * 3600)]


def run_target(target, play, monkeypatch):
    """Run a role of tests/integration/targets, which asserts by itself."""
    monkeypatch.setenv("ANSIBLE_ROLES_PATH", str(ROOT / "tests/integration/targets"))
    # Tags would leave out all its tasks.
    monkeypatch.delenv("ANSIBLE_RUN_TAGS", raising=False)
    play("../tests/lab/vlans/target", target=target)


def test_bond(play, monkeypatch):
    run_target("bond", play, monkeypatch)
