"""The roles of tests/integration/targets that need a node with its own kernel. Without Ceph, its disk is free."""

from __future__ import annotations

import pytest

from tests.lab.harness import ROOT

pytestmark = [pytest.mark.lab("vlans"), pytest.mark.number(35), pytest.mark.timeout(4 * 3600)]


@pytest.mark.parametrize("target", ["bond", "pci_device"])
def test_integration_target(target, play, monkeypatch):
    monkeypatch.setenv("ANSIBLE_ROLES_PATH", str(ROOT / "tests/integration/targets"))
    # Tags would leave out all its tasks.
    monkeypatch.delenv("ANSIBLE_RUN_TAGS", raising=False)
    play("../tests/lab/vlans/target", target=target)
