"""Check that stale entries in ceph_osd_wipe never erase the OSDs of a cluster that has lost its monitors.

    PYTHONPATH=tests/faults python tests/acceptance/consent.py INVENTORY

The lab of INVENTORY must be converged; afterwards it has a new cluster. All nodes are reinstalled but keep their disks.
Then site.yml runs with entries that administrators may have left in the inventory, and must refuse without changing
anything. Finally it runs with the entries that its own error messages suggest, and must create a new cluster.
"""

from __future__ import annotations

import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path

from host import read_inventory

from tests.lab.harness.basics import Outcome, lab_py, play, report

LOST = r"no node has a monitor store for osd\.\d+ of the cluster (\S+) on .* set ceph_osd_wipe: \[(.+)\]\."
STALE: tuple[list[str], ...] = ([], ["/dev/disk/by-id/*"], ["*"], ["nvme-disk1@0123456789ab"])


def cases(inventory: Path) -> Iterator[Outcome]:
    """Lose the monitors, try the stale entries, then the right ones."""
    nodes = read_inventory(inventory)["nodes"]["hosts"]

    def running() -> str:
        return lab_py(inventory, "ssh", nodes[0], "timeout 20 ceph fsid 2>/dev/null", check=False).strip()

    old = running()
    for node in nodes:
        lab_py(inventory, "ssh", node, "systemctl stop pacemaker corosync", check=False)
    for node in nodes:
        lab_py(inventory, "reinstall", node, "--keep-disks")
    found: dict[str, str] = {}
    for wipe in STALE:
        done = play(inventory, "site", "-e", json.dumps({"ceph_osd_wipe": wipe}))
        found = {word: fsid for fsid, words in re.findall(LOST, done.stdout) for word in words.split(", ")}
        fine = set(found.values()) == {old} and len(found) >= len(nodes) and "Nothing was changed" in done.stdout
        yield f"refused with {wipe}", [] if fine else ["it changes something, or does not name all OSDs"]
    done = play(inventory, "site", "-e", json.dumps({"ceph_osd_wipe": list(found)}))
    fine = bool(old) and running() not in ("", old) and not done.status
    yield f"a new cluster with {list(found)}", [] if fine else ["site.yml fails, or there is no new cluster"]


if __name__ == "__main__":
    report(cases(Path(sys.argv[1]).resolve()))
