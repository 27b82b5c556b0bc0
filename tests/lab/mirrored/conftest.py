"""The tests of mirrored pools begin with guests that write records, and with two current copies of each."""

from __future__ import annotations

import pytest

from tests.lab.mirrored.copies import await_whole
from tests.lab.pools.kinds import PERIOD_SECONDS


@pytest.fixture
def writing(cluster):
    """The cluster, once it is whole."""
    cluster.install_witness(PERIOD_SECONDS)
    await_whole(cluster)
    return cluster
