"""A repository of the real restic."""

from __future__ import annotations

from pathlib import Path

import pytest

from .nights import Site, new_repository


@pytest.fixture(scope="session")
def empty_repository(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return new_repository(tmp_path_factory.mktemp("restic") / "empty")


@pytest.fixture
def site(tmp_path: Path, empty_repository: Path, monkeypatch: pytest.MonkeyPatch) -> Site:
    return Site(tmp_path, empty_repository, monkeypatch)
