"""Measure a night of backups with ten times the VMs, and with ten times the data.

Needs no lab: restic is real, and works with a store on loopback; Ceph is simulated. A chunk has 64 bytes instead of
4 MiB, so what is left is the work that doesn't depend on what has changed. The third night counts, with its check and
its prune.
"""

from __future__ import annotations

import tempfile
from pathlib import Path

from _bench import Bench
from _store import Store, answer, program

# VMs, and the chunks of each.
SIZES = {"1 VM of 4 GiB": (1, 1024), "10 VMs of 4 GiB": (10, 1024), "1 VM of 40 GiB": (1, 10240)}


def third_night(vms: int, chunks: int) -> dict[str, float]:
    """Return the costs of a night."""
    with (
        tempfile.TemporaryDirectory(prefix="cairn-bench-") as place,
        Store(Path(place, "repository")) as store,
        program("backup_nights.py", store.url, place, vms, chunks) as node,
    ):
        for night in range(3):
            store.reset()
            costs: dict[str, float] = answer(node, night)
        return costs | {"requests to the store": store.requests, "KiB to and from the store": store.bytes >> 10}


def main() -> None:
    """Run the benchmark."""
    bench = Bench("repository")
    for name, size in SIZES.items():
        for metric, value in third_night(*size).items():
            bench.add(f"{name}: {metric}", [value], "")
    bench.finish()


if __name__ == "__main__":
    main()
