"""The servers of these tests."""

from __future__ import annotations

import pytest

from tests.lab.harness.room import Room


@pytest.fixture
def room(lab, monkeypatch):
    return Room(lab.inventory, monkeypatch).with_data()
