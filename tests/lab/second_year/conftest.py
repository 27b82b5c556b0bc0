"""The fixtures of the second year."""

from __future__ import annotations

import os

import pytest

from tests.lab.harness import sampler
from tests.lab.second_year.year import Year


@pytest.fixture
def count():
    """The number of VMs."""
    return int(os.environ.get("VMS") or 20)


@pytest.fixture
def year(site, count, record_property, monkeypatch):
    """The cluster. Tests need no other fixture, so that test_200_vms.py can call them."""
    # At its usual rate, it would take much of a core.
    monkeypatch.setattr(sampler, "PERIOD_SECONDS", 1.0)
    site.save()
    with Year(site, count, record_property) as found:
        yield found
