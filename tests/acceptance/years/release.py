"""Test that this release takes over a cluster of the last one. Its VMs have no system, to save time.

    python tests/acceptance/years/release.py INVENTORY inherited|finished

upgrade.py does the same on Debian 12, with guests that write.
"""

from __future__ import annotations

import subprocess
import tempfile
from pathlib import Path

from _harness import ROOT, expect, expect_no_change, main, play, recreate, succeed, wait
from cluster import Cluster

from tests.unit.last_release import last_release

VMS = ("vm1", "vm2")


def build_with_last_release(inventory: Path, *words: str) -> None:
    """Recreate the lab, and run the last release's site.yml."""
    recreate(inventory)
    with tempfile.TemporaryDirectory() as clone:
        subprocess.run(f"git archive {last_release()} | tar -x -C {clone}", shell=True, cwd=ROOT, check=True)
        expect(not play(inventory, "site", *words, clone=Path(clone)).status, "site.yml of the last release fails")


def inherited(inventory: Path) -> None:
    """The same inventory works with both releases. The VMs keep running, and can still migrate."""
    build_with_last_release(inventory)
    with Cluster(inventory, group="none") as cluster:
        wait(lambda: [f"{vm} does not run" for vm in VMS if not cluster.sampler.pids(vm)], 60)
        before = list(map(cluster.sampler.pids, VMS))
        succeed(inventory, "site")
        expect_no_change(inventory, "site")
        expect(list(map(cluster.sampler.pids, VMS)) == before, "a VM was restarted")
        other = min(cluster.nodes.keys() - cluster.sampler.nodes("vm1"))
        succeed(inventory, "vm/migrate", "-e", f"vms=vm1 to={other}")
        expect(other in cluster.sampler.nodes("vm1"), "vm1 has not moved")
    print(f"built by {last_release()}; no VM stopped, a second run changes nothing, and a VM migrates")


def finished(inventory: Path) -> None:
    """The remaining steps of the changelog work on that cluster."""
    with Cluster(inventory, group="none") as cluster:
        for playbook in ("rolling_reboot", "rotate_secrets", "verify"):
            succeed(inventory, playbook)
        expect_no_change(inventory, "site")
        for vm in VMS:
            seen = cluster.sampler.seen[vm]
            expect(seen and all(one.nodes for one in seen), f"{vm} has stopped")
    print("rebooted and all secrets rotated; no VM stopped, and site.yml changes nothing")


if __name__ == "__main__":
    main(inherited, finished)
