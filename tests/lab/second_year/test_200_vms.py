"""The same year with 200 VMs."""

from __future__ import annotations

import pytest

from tests.lab.second_year import test_events

pytestmark = [*test_events.pytestmark, pytest.mark.long, pytest.mark.timeout(3 * 3600)]

EVENTS = {
    f"200_{name.removeprefix('test_')}": test for name, test in vars(test_events).items() if name.startswith("test_")
}


@pytest.fixture
def count():
    return 200


@pytest.mark.parametrize("event", EVENTS)
def test_with_200_vms(year, event):
    EVENTS[event](year)
