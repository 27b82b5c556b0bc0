"""Compare a live move of a disk with `qemu-img convert` between the same pools; both begin with creating the volume.

It needs the lab of test-pools. RUNS in the environment sets the number of runs.
"""

from __future__ import annotations

import os

from _bench import Bench, script

RUNS = int(os.environ.get("RUNS", "3"))


def main() -> None:
    """Measure on the first node."""
    bench = Bench("move")
    (small, few), (large, many) = script("move_node.py", RUNS).items()
    for way, runs in many["ways"].items():
        bench.add(f"{large} MiB {way}, qemu-img", [plain for plain, _ours in runs], "s")
        bench.add(
            f"{large} MiB {way}, live", [plain / ours for plain, ours in runs], "of qemu-img", target="at least 0.7"
        )
    for job in ("move", "backup"):
        for size, found in ((small, few), (large, many)):
            bench.add(f"our memory up to the {job} of {size} MiB", [found[job]], "MiB")
    bench.finish()


if __name__ == "__main__":
    main()
