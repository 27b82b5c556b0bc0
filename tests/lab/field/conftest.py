"""Fixtures of the tests of what happens in machine rooms."""

from __future__ import annotations

import pytest

from tests.lab.harness.basics import wait
from tests.lab.harness.machines import Machines
from tests.lab.harness.trial import HEALTHY_SECONDS


@pytest.fixture
def machines(lab):
    """The nodes and guests, without anything that watches them."""
    return Machines(lab.inventory)


@pytest.fixture
def healthy(cluster):
    """The cluster, once it is healthy and its guests write."""
    cluster.install_witness()
    wait(cluster.ill, HEALTHY_SECONDS)
    return cluster
