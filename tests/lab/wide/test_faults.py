"""The quick ones among the faults of test-faults."""

from __future__ import annotations

import pytest

from tests.lab.harness.scenarios import SCENARIOS
from tests.lab.harness.trial import survive

pytestmark = pytest.mark.lab("default")


@pytest.mark.parametrize("scenario", [one for one in SCENARIOS if one.quick], ids=lambda one: one.name)
def test_the_cluster_survives(cluster, scenario):
    survive(cluster, scenario)
