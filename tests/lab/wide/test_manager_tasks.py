"""The five most common tasks of test-day, and the way back from the change of the memory."""

from __future__ import annotations

import pytest

from tests.lab.day import conftest as fixtures
from tests.lab.day import test_day as tasks

pytestmark = pytest.mark.lab("default")
browser, day, user = fixtures.browser, fixtures.day, fixtures.user

test_create_a_vm = tasks.test_create_a_vm_of_its_own_size
test_open_the_screen = tasks.test_open_the_screen
test_add_memory = tasks.test_add_memory
test_take_a_snapshot = tasks.test_take_a_snapshot
test_revert_a_change = tasks.test_revert_a_change
test_stop_and_start = tasks.test_stop_and_start
