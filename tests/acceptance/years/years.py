"""What the tests of `make test-years` share."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.lab.harness.basics import expect, wait
from tests.lab.harness.cluster import Cluster

# Seconds between two records. At the usual rate, emulated guests leave dpkg little of two processors.
PERIOD = 1.0


@contextmanager
def witnessed(inventory: Path) -> Iterator[tuple[Cluster, list[str]]]:
    """Fail if a guest restarts, runs twice or loses a record meanwhile. Print the figures at the end."""
    figures: list[str] = []
    with Cluster(inventory, slow=2) as cluster:
        cluster.install_witness(PERIOD)
        since = time.monotonic()
        runs = cluster.runs()
        yield cluster, figures
        wait(cluster.ill, 300)
        stall = max(cluster.acks.stall(guest, since, time.monotonic()) for guest in cluster.guests)
        wrong = cluster.harmed(runs)
        wrong += [f"{guest} {one}" for guest in runs for one in cluster.acks.together(guest, since)]
        expect(not wrong, "; ".join(wrong))
        records = sum(len(cluster.acks.since(guest, since)) for guest in cluster.guests)
    print("; ".join([*figures, f"0 of {records} records lost, no VM stopped, longest stall {stall:.1f} s"]))
