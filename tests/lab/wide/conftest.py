"""`make test-wide` runs these files one after another on the lab that Molecule has built, so each leaves it usable."""

from __future__ import annotations

import pytest

from tests.lab.harness.guests import calm_down
from tests.lab.harness.handbook import set_up_backups

CALM = pytest.StashKey[bool]()


@pytest.fixture(autouse=True)
def calm_guests(lab, pytestconfig):
    """Guests write seldom, unless a test watches them."""
    if CALM not in pytestconfig.stash:
        calm_down(lab.inventory)
        pytestconfig.stash[CALM] = True


@pytest.fixture
def backups(site):
    """Backups as the first evening sets them up."""
    set_up_backups(site, "--tags", "base,backup")
