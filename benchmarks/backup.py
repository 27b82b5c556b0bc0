"""Measure backups: the second one with 1 % changed, against `restic --stdin` and `rbd export`, and what guests notice.

Needs a converged lab with backup_repository, whose programs this uses with a repository of its own on the first node.
"""

from __future__ import annotations

from _bench import Bench, script


def main() -> None:
    """Run the benchmark."""
    bench = Bench("backup")
    found = script("backup_node.py")
    stdin = bench.add("second backup by restic --stdin", [found["stdin"]], "s")
    bench.add("rbd export", [found["export"]], "s")
    bench.add("first backup", found["first"], "s")
    bench.add("second backup, 1 % changed", [found["second"]], "s", against=stdin)
    ratio = [found["read"] / found["changed"]]
    bench.add("objects read for each that has changed", ratio, "", target="at most 2")
    before = bench.add("p99 of 4 KiB writes before", [found["before"]], "ms")
    most = f"at most {1.2 * before['value']:.1f}"
    bench.add("p99 of 4 KiB writes during the first backup", [found["during"]], "ms", against=before, target=most)
    bench.finish()


if __name__ == "__main__":
    main()
