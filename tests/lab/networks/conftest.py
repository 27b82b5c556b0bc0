from __future__ import annotations

import pytest

from tests.lab.networks.stand_ins import StandIns


@pytest.fixture
def net(lab):
    """New stand-ins for all VMs of the inventory."""
    return StandIns(lab.inventory)
