"""The integration test of the module pci_device, on a node with an IOMMU. Without Ceph, its disk is free."""

from __future__ import annotations

import pytest

from tests.lab.vlans.test_modules import run_target

pytestmark = [pytest.mark.lab("vlans"), pytest.mark.number(35), pytest.mark.timeout(4 * 3600)]


def test_pci_device(play, monkeypatch):
    run_target("pci_device", play, monkeypatch)
