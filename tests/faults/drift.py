"""Change by hand, on one node, what site.yml manages, and check that the next run repairs all of it.

    python tests/faults/drift.py INVENTORY

The lab is converged, and is so again afterwards.
"""

from __future__ import annotations

import sys
import time
from pathlib import Path
from typing import NamedTuple

from edited import Site

from tests.lab.harness.basics import Failure
from tests.lab.harness.cluster import Cluster

FIRST_UUID = "virsh secret-list | awk '/ceph/ {print $1; exit}'"


class Drift(NamedTuple):
    """What somebody did, and the command that succeeds once it is repaired."""

    title: str
    change: str
    repaired: str


DRIFTS = (
    Drift("ceph.conf edited", "echo '# by hand' >> /etc/ceph/ceph.conf", "! grep -q 'by hand' /etc/ceph/ceph.conf"),
    Drift(
        "time servers removed", "rm /etc/chrony/sources.d/cairn.sources", "test -s /etc/chrony/sources.d/cairn.sources"
    ),
    Drift("key readable by all", "chmod 644 /etc/corosync/authkey", "test $(stat -c %a /etc/corosync/authkey) = 400"),
    Drift(
        "another BMC password",
        "for file in /etc/pacemaker/cairn/bmc-*; do echo 'echo no' > $file; done",
        "! grep -rqx 'echo no' /etc/pacemaker/cairn",
    ),
    Drift(
        "wrong name in /etc/hosts", "sed -i '/BEGIN cairn/a 192.0.2.9 wrong' /etc/hosts", "! grep -q wrong /etc/hosts"
    ),
    Drift(
        "cairn-guard stopped",
        "systemctl disable -q --now cairn-guard",
        "systemctl -q is-active cairn-guard && systemctl -q is-enabled cairn-guard",
    ),
    Drift("Pacemaker not started at boot", "systemctl disable -q pacemaker", "systemctl -q is-enabled pacemaker"),
    Drift(
        "drop-in removed",
        "rm /etc/systemd/system/corosync.service.d/cairn.conf",
        "systemctl cat corosync | grep -q service.d/cairn.conf"
        " && systemctl show -P NeedDaemonReload corosync | grep -q no",
    ),
    Drift(
        "OSD stopped", "systemctl stop 'ceph-osd@*'", "systemctl list-units --state=running 'ceph-osd@*' | grep -q osd"
    ),
    Drift(
        "libvirt's Ceph key removed",
        f"virsh -q secret-undefine $({FIRST_UUID})",
        f"virsh -q secret-get-value $({FIRST_UUID})",
    ),
    Drift(
        "crash directory of another user",
        "chown root /var/lib/ceph/crash/posted",
        "test $(stat -c %U /var/lib/ceph/crash/posted) = ceph",
    ),
)


def repair(site: Site) -> tuple[list[str], list[str]]:
    """Run site.yml; return the hosts that it changed, and what went wrong."""
    done = site.play(site.tree())
    return done.changed, ["site.yml failed"] if done.status else []


def main(inventory: Path) -> int:
    """Change everything at once, run site.yml twice, and check."""
    site = Site(inventory)
    with Cluster(inventory) as cluster:
        node = list(cluster.nodes)[-1]
        for drift in DRIFTS:
            if not cluster.succeeds(node, f"{drift.change} && ! ( {drift.repaired} )"):
                raise Failure(f"{drift.title}: the change had no effect, so it tests nothing")
        start = time.monotonic()
        _changed, wrong = repair(site)
        seconds = time.monotonic() - start
        for drift in DRIFTS:
            repaired = cluster.succeeds(node, drift.repaired)
            print(f"{'ok' if repaired else 'FAIL':5} {drift.title}")
            wrong += [] if repaired else [drift.title]
    changed, failed = repair(site)
    wrong += failed + ([f"the next run changed {', '.join(changed)}"] if changed else [])
    print("\n".join(wrong))
    print(f"{len(DRIFTS)} changes by hand, {len(wrong)} wrong; repaired in {seconds:.0f} s")
    return int(bool(wrong))


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]).resolve()))
