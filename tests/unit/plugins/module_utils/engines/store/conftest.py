"""Clusters of the real etcd."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing
from pathlib import Path

import pytest

from tests.unit.etcd import Cluster


@pytest.fixture
def make_cluster(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Callable[[int, int], Cluster]]:
    """`make_cluster(4, 3)` has four nodes, of which the first three are members."""
    with ExitStack() as stack:

        def make(nodes: int, members: int) -> Cluster:
            (folder := tmp_path / "cluster").mkdir()
            cluster = stack.enter_context(closing(Cluster(folder, monkeypatch, nodes)))
            if members:
                cluster.start(cluster.nodes[:members])
            return cluster

        yield make
