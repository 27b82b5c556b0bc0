"""Playbooks wait as long for a guest as the inventory says."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.filter.vms import shutdown_timeout


@pytest.mark.parametrize(
    ("names", "seconds"), [("fast", 5), ("fast slow", 600), ("fast undeclared", 120), ("empty", 120), ("", 120)]
)
def test_the_slowest_guest_counts(names: str, seconds: int) -> None:
    given = {"fast": 5, "slow": "600", "empty": None}
    assert shutdown_timeout(names.split(), {vm: {"vm_shutdown_timeout": own} for vm, own in given.items()}) == seconds
