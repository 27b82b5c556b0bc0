"""Test that today's code takes over a cluster of a release, with what it stored. Its VMs have no system, to save time.

    [RELEASE=0.1] python tests/acceptance/years/release.py INVENTORY inherited|finished

upgrade.py does the same on Debian 12, with guests that write. tests/unit/releases opens what needs no cluster.
"""

from __future__ import annotations

import json
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.lab.harness.basics import expect, expect_no_change, lab_py, main, play, recreate, succeed, wait
from tests.lab.harness.cluster import Cluster
from tests.unit.last_release import chosen_release

VMS = ("vm1", "vm2")
# It is stopped, so that the test can write to its disk.
STORED = "vm3"
HOME = "node1"
SECONDS = 300
SERVER = """
apt-get update -qq && apt-get install -y -qq --no-install-recommends restic-rest-server &&
systemd-run --quiet --unit=cairn-backup-test restic-rest-server --path /srv/backup --listen :8000 --no-auth
"""
DISK = f"""
import sys, rados, rbd
ceph = rados.Rados(conffile="/etc/ceph/ceph.conf")
ceph.connect()
with rbd.Image(ceph.open_ioctx("vms"), "{STORED}.disk0", read_only=sys.argv[1] == "read") as disk:
    content = sys.argv[2].encode().ljust(16) * (disk.size() // 16)
    if sys.argv[1] == "write":
        disk.write(content, 0)
    same = disk.read(0, disk.size()) == content
sys.exit(0 if same else "The disk has other content.")
""".encode()


@contextmanager
def released_playbooks(inventory: Path) -> Iterator[Callable[..., None]]:
    """Yield a function that runs a playbook of the chosen release, which must succeed."""
    release = chosen_release()
    with tempfile.TemporaryDirectory() as folder:
        clone = release.unpack(Path(folder))

        def run(playbook: str, *words: str) -> None:
            expect(not play(inventory, playbook, *words, clone=clone).status, f"{playbook}.yml of {release} fails")

        yield run


def disk(cluster: Cluster, verb: str, word: str) -> None:
    """Fill the disk of the stopped VM with a word (write), or fail unless it is full of that word (read)."""
    cluster.run(HOME, f"python3 - {verb} {word}", stdin=DISK, seconds=SECONDS)


def store(cluster: Cluster, old: Callable[..., None]) -> str:
    """Let the release take a snapshot and a backup, each of other content. Return the ID of the backup."""
    disk(cluster, "write", "snapshot")
    old("vm/snapshot", "-e", f"vms={STORED} snapshot=released")
    disk(cluster, "write", "backup")
    old("vm/backup", "-e", f"vms={STORED}")
    disk(cluster, "write", "later")
    return str(json.loads(cluster.run(HOME, f"cairn-backup points {STORED} newest", seconds=SECONDS))["id"])


def open_stored(cluster: Cluster, point: str) -> None:
    """The snapshot and the backup of the release bring back every byte."""
    succeed(cluster.inventory, "vm/rollback", "-e", f"vm={STORED} snapshot=released")
    disk(cluster, "read", "snapshot")
    succeed(cluster.inventory, "vm/restore", "-e", f"vm={STORED} over={STORED} point={point}")
    disk(cluster, "read", "backup")


def take_over(cluster: Cluster) -> None:
    """The VMs keep running, and can still migrate. The playbook and the modules that 0.1 had for it still work."""
    wait(lambda: [f"{vm} does not run" for vm in VMS if not cluster.sampler.pids(vm)], 60)
    before = list(map(cluster.sampler.pids, VMS))
    if chosen_release().formats["inventory"] == 1:
        asked = play(cluster.inventory, "site")
        expect(asked.status and "preflight_new_defaults" in asked.text, "backups have begun without a question")
        succeed(cluster.inventory, "site", "-e", "preflight_new_defaults=true")
    else:
        succeed(cluster.inventory, "site")
    expect_no_change(cluster.inventory, "site")
    expect(list(map(cluster.sampler.pids, VMS)) == before, "a VM was restarted")
    other = min(cluster.nodes.keys() - cluster.sampler.nodes("vm1"))
    succeed(cluster.inventory, "../tests/acceptance/years/deprecated", "-e", f"vms=vm1 to={other}")
    expect(other in cluster.sampler.nodes("vm1"), "vm1 has not moved")


def inherited(inventory: Path) -> None:
    """The same inventory works with the release and with today's code."""
    release = chosen_release()
    stores = {"snapshot", "backup"} <= release.formats.keys()
    recreate(inventory)
    lab_py(inventory, "ssh", HOME, SERVER)
    with released_playbooks(inventory) as old:
        old("site")
        with Cluster(inventory, group="none") as cluster:
            point = store(cluster, old) if stores else None
            take_over(cluster)
            if point:
                open_stored(cluster, point)
    opened = "; its snapshot and its backup open whole" if stores else ""
    print(f"built by {release}; no VM stopped, a second run changes nothing, a VM migrates{opened}")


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
