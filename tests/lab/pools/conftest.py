"""All tests of pools begin with guests that write records."""

from __future__ import annotations

import time

import pytest

from tests.lab.harness.machines import Machines
from tests.lab.pools.kinds import PERIOD_SECONDS, await_records


@pytest.fixture
def machines(site):
    site.save()
    return Machines(site.path)


@pytest.fixture
def writing(cluster):
    """The cluster, once each guest has acknowledged a record."""
    cluster.install_witness(PERIOD_SECONDS)
    await_records(cluster, time.monotonic())
    return cluster
