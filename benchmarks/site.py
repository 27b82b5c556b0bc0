"""Measure site.yml by phase: from bare nodes to running VMs, and then without any changes.

This recreates the lab of the inventory, with the root file system and the guest image from the cache, and leaves it
converged.
"""

from __future__ import annotations

import itertools
import subprocess
import time

from _bench import INVENTORY, ROOT, Bench, Object, ansible

from tests.lab.harness.basics import lab_py

PLAYBOOK = "playbooks/site.yml"
RUNS = 5


def site() -> tuple[float, list[Object]]:
    """Run site.yml; return the seconds and all results."""
    start = time.monotonic()
    results = ansible(PLAYBOOK)
    return time.monotonic() - start, results


def ping() -> float:
    """The seconds of the least that Ansible can do with the nodes."""
    start = time.monotonic()
    command = ["ansible", "nodes", "-i", str(INVENTORY), "-m", "ansible.builtin.ping"]
    subprocess.run(command, check=True, cwd=ROOT, stdout=subprocess.DEVNULL)
    return time.monotonic() - start


def phases(results: list[Object]) -> dict[str, float]:
    """Return the seconds of each role, in the order of site.yml. Some roles run in several places."""
    found: dict[str, float] = {}
    for before, result in itertools.pairwise([{"end": results[0]["start"]}, *results]):
        if name := result["role"].rpartition(".")[2]:
            found[name] = found.get(name, 0) + result["end"] - before["end"]
    return found


def changed(results: list[Object]) -> int:
    """Return how many tasks changed something."""
    return sum(bool(result["result"].get("changed")) for result in results)


def main() -> None:
    """Run the benchmark."""
    bench = Bench("site")
    lab_py(INVENTORY, "down")
    start = time.monotonic()
    for verb in ("guest-image", "up"):
        lab_py(INVENTORY, verb)
    created = time.monotonic() - start
    total, results = site()
    for name, taken in phases(results).items():
        bench.add(f"first run, {name}", [taken], "s")
    bench.add("first run of site.yml", [total], "s")
    bench.add(
        "bare machine to running VMs",
        [created + total],
        "s",
        target="360 s",
        note="with warm caches, including the lab",
    )

    runs: list[list[Object]] = []

    def again() -> float:
        taken, found = site()
        runs.append(found)
        return taken

    # In turn, because the speed of a machine changes with its neighbours.
    pairs = [(ping(), again()) for _ in range(RUNS)]
    floor = bench.add("ping", [one for one, _ in pairs], "s", note="ansible nodes -m ansible.builtin.ping")
    bench.add("unchanged run of site.yml", [one for _, one in pairs], "s", against=floor)
    bench.add("unchanged run, in pings", [run / one for one, run in pairs], "", target="8")
    for name in phases(runs[0]):
        bench.add(f"unchanged run, {name}", [phases(run)[name] for run in runs], "s")
    bench.add("changed tasks in unchanged runs", [float(changed(run)) for run in runs], "tasks", target="0")
    bench.finish()


if __name__ == "__main__":
    main()
