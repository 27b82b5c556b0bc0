"""The integration tests of modules, which are roles in tests/integration/targets."""

from __future__ import annotations

import pytest

from tests.lab.harness import ROOT

pytestmark = pytest.mark.lab("default")


def test_bridge_rbd_image_domain_and_vm(play, monkeypatch):
    monkeypatch.setenv("ANSIBLE_ROLES_PATH", str(ROOT / "tests/integration/targets"))
    play("../tests/integration/lab")
