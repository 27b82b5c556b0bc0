"""Measure a live migration from the first node to the second, against a bare TLS stream over the same link.

The guest has MEBIBYTES of random data, and no disk. The time of a migration includes the start of QEMU on the target.
A second stream is kept in new memory, which a virtual machine may provide more slowly than the link delivers.
"""

from __future__ import annotations

import os

from _bench import ROOT, Bench, play, script

MEBIBYTES, RUNS = int(os.environ.get("MEBIBYTES", "4096")), int(os.environ.get("RUNS", "3"))
# 0 is the default of ha_migration_streams.
STREAMS = {0: "the default number of streams", 1: "1 stream", 2: "2 streams"}


def main() -> None:
    """Run the benchmark."""
    bench = Bench("migration")
    listen = {"cmd": f"{ROOT}/benchmarks/files/migration.py listen {RUNS}", "executable": "/usr/bin/python3"}
    target = play([{"ansible.builtin.script": listen}], "nodes[1]")[-1]["result"]["stdout"].strip()
    seconds = script("migration.py", "measure", RUNS, target, MEBIBYTES, *STREAMS)
    bare = bench.add("a bare TLS stream", [MEBIBYTES / one for one in seconds["bare"]], "MiB/s")
    kept = bench.add("a TLS stream into new memory", [MEBIBYTES / one for one in seconds["kept"]], "MiB/s")
    for number, name in STREAMS.items():
        rate = bench.add(f"a migration, {name}", [MEBIBYTES / one for one in seconds[str(number)]], "MiB/s")
        if not number:
            shares = [rate["value"] / bare["value"]]
            bench.add("a migration, as a share of the bare stream", shares, "", target="at least 0.7")
            shares = [rate["value"] / kept["value"]]
            bench.add("a migration, as a share of the stream into new memory", shares, "", target="at least 0.9")
    bench.finish()


if __name__ == "__main__":
    main()
