"""Measure site.yml: from bare nodes to running VMs, and then, with backups, as multiples of Ansible's ping.

This recreates the lab of the inventory, with the root file system and the guest image from the cache, and leaves it
running, with backups. With AS_IS=1, it takes a converged lab instead.
"""

from __future__ import annotations

import itertools
import os
import subprocess
import time
from collections.abc import Callable
from contextlib import ExitStack

from _bench import INVENTORY, ROOT, Bench, Object, ansible

from tests.lab.harness.basics import lab_py
from tests.lab.harness.cluster import Cluster
from tests.lab.harness.repository import Repository
from tests.lab.harness.site import Site

RUNS = int(os.environ.get("RUNS", "5"))
TARGETS = {"site.yml that changes nothing": "8", "site.yml that changes one VM": "11", "status.yml": "3"}


def seconds(*command: str) -> float:
    """Return how long a command takes."""
    start = time.monotonic()
    subprocess.run(command, check=True, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
    return time.monotonic() - start


def phases(results: list[Object]) -> dict[str, float]:
    """Return the seconds of each role, in the order of site.yml. Some roles run in several places."""
    found: dict[str, float] = {}
    for before, result in itertools.pairwise([{"end": results[0]["start"]}, *results]):
        if name := result["role"].rpartition(".")[2]:
            found[name] = found.get(name, 0) + result["end"] - before["end"]
    return found


def first_run(bench: Bench) -> None:
    """Measure the way from nothing to running VMs."""
    lab_py(INVENTORY, "down")
    start = time.monotonic()
    for verb in ("guest-image", "up"):
        lab_py(INVENTORY, verb)
    created = time.monotonic()
    results = ansible("playbooks/site.yml")
    end = time.monotonic()
    for name, taken in phases(results).items():
        bench.add(f"first run, {name}", [taken], "s")
    bench.add("first run of site.yml", [end - created], "s")
    note = "with warm caches, including the lab"
    bench.add("bare machine to running VMs", [end - start], "s", target="360 s", note=note)


def in_pings(bench: Bench, site: Site, playbook: str, title: str, edit: Callable[[], None] = lambda: None) -> None:
    """Measure a playbook and the least that Ansible can do, in turn, because the speed of a machine changes."""
    pairs = []
    for _run in range(RUNS):
        edit()
        site.save()
        ping = seconds("ansible", "nodes", "-i", str(site.path), "-m", "ansible.builtin.ping")
        pairs.append((ping, seconds("ansible-playbook", "-i", str(site.path), f"playbooks/{playbook}.yml")))
    bench.add(title, [run for _ping, run in pairs], "s")
    ratios = [run / ping for ping, run in pairs]
    bench.add(f"{title}, against Ansible's ping", ratios, "times as long", target=TARGETS[title])


def main() -> None:
    """Run the benchmark."""
    bench = Bench("site")
    if not os.environ.get("AS_IS"):
        first_run(bench)
    with ExitStack() as stack:
        site = Site(INVENTORY, lambda: stack.enter_context(Cluster(INVENTORY)))
        if "backup_repository" in site.tree["nodes"]["vars"]:
            site.succeed("site")  # The manager and the backups get the copy of the inventory that is edited here.
        else:
            Repository(site)
    site.unchanged()
    in_pings(bench, site, "site", "site.yml that changes nothing")
    in_pings(bench, site, "status", "status.yml")
    vm, priorities = site.tree["vms"]["hosts"]["web2"], itertools.cycle((11, 12))
    in_pings(bench, site, "site", "site.yml that changes one VM", lambda: vm.update(vm_priority=next(priorities)))
    site.path.unlink()
    bench.finish()


if __name__ == "__main__":
    main()
