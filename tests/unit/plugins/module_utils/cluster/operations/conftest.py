from __future__ import annotations

import pytest

from tests.unit.store import Cluster


@pytest.fixture
def cluster(monkeypatch):
    return Cluster(monkeypatch)
