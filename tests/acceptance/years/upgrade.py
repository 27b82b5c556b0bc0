"""Test upgrades while the guests write records: from our last release, and from Debian 12 to 13.

    python tests/acceptance/years/upgrade.py INVENTORY released|adopted|refused|trial|back|finished

Each test continues with the lab of the one before; the first one recreates it. SEED repeats the moments of `finished`.
"""

from __future__ import annotations

import json
import os
import random
import signal
import subprocess
import time
from pathlib import Path

from release import released_playbooks
from years import witnessed

from tests.lab.harness.basics import (
    Failure,
    expect,
    expect_no_change,
    lab_py,
    main,
    play,
    recreate,
    start,
    succeed,
    wait,
)
from tests.lab.harness.cluster import Cluster
from tests.unit.last_release import chosen_release

LONG = 1800
# About the seconds that a node takes.
LATEST = 400
# What 0.1.0 needed in a lab.
KEY = "{{ lookup('file', ansible_ssh_private_key_file ~ '.pub') }}"
OLD_VARIABLES = json.dumps({"vm_ssh_keys": [KEY], "ha_storage_fencing": "alone"})


def releases(cluster: Cluster) -> list[str]:
    """Return the number of Debian's release on each node; empty if it doesn't answer."""
    return [cluster.on(node, "cut -d. -f1 /etc/debian_version").stdout.decode().strip() for node in cluster.nodes]


def released(inventory: Path) -> None:
    """The last release builds a cluster on Debian 12."""
    lab_py(inventory, "guest-image")
    recreate(inventory)
    with released_playbooks(inventory) as old:
        old("site", "-e", OLD_VARIABLES)
    print(f"built by {chosen_release()}")


def adopted(inventory: Path) -> None:
    """This release takes the cluster over."""
    with witnessed(inventory) as (_cluster, figures):
        since = time.monotonic()
        succeed(inventory, "site", "-e", OLD_VARIABLES)
        figures.append(f"{time.monotonic() - since:.0f} s")
        expect_no_change(inventory, "site", "-e", OLD_VARIABLES)
        succeed(inventory, "site")


def refused(inventory: Path) -> None:
    """What would break the upgrade of the last nodes is found before the first one; check mode changes nothing."""
    source = "/etc/apt/sources.list.d/vendor.list"
    with Cluster(inventory) as cluster:
        *_others, second, third = cluster.nodes
        cluster.on(second, "apt-mark hold corosync")
        cluster.on(third, f"echo deb file:/opt/vendor bookworm main > {source}")
        done = play(inventory, "upgrade", "-e", "no_return=true")
        cluster.on(second, "apt-mark unhold corosync")
        cluster.on(third, f"rm {source}")
        expect(
            done.status and "apt-mark unhold corosync" in done.text and "/opt/vendor" in done.text,
            "they were not both reported",
        )
        done = play(inventory, "upgrade", "--check")
        expect(not done.status and "To upgrade now: node1." in done.text, "check mode does not predict the first node")
        touched = [node for node in cluster.nodes if cluster.succeeds(node, "grep -r trixie /etc/apt/sources*")]
        expect(not touched and set(releases(cluster)) == {"12"}, "something has changed")
    print("a held package and a source without Debian 13 reported in one run; check mode changes nothing")


def trial(inventory: Path) -> None:
    """Without no_return, only one node is upgraded. Its power is cut while dpkg is at work."""
    with witnessed(inventory) as (cluster, figures):
        first = next(iter(cluster.nodes))
        run = start(inventory, "upgrade")
        half = "dpkg-query -Wf '${Version}' librados2 | grep -q ^18"
        packed = ["Ceph 18 is not unpacked"]
        wait(lambda: packed if run.poll() is None and not cluster.succeeds(first, half) else [], LONG)
        expect(cluster.succeeds(first, "test -e /var/lib/cairn/upgrade/unfinished"), "dpkg is not at work")
        cluster.kill(first)
        run.wait()
        cluster.start(first)
        done = play(inventory, "upgrade")
        expect(not done.status and "no_return=true" in done.text, "the point of no return is not announced")
        expect(releases(cluster) == ["13", "12", "12"], "not only the first node was upgraded")
        expect("interrupted package installation" not in done.text, "the node returned before dpkg had finished")
        figures.append("one node, with a power cut")


def back(inventory: Path) -> None:
    """The upgraded node goes back to Debian 12, as the handbook says."""
    with witnessed(inventory) as (cluster, figures):
        first, since = next(iter(cluster.nodes)), time.monotonic()
        succeed(inventory, "drain", "-e", f"node={first}")
        cluster.on(first, "systemctl poweroff")
        cluster.wait_off(first)
        lab_py(inventory, "reinstall", first)
        succeed(inventory, "replace_node", "-e", f"node={first}")
        expect(set(releases(cluster)) == {"12"}, "not all nodes run Debian 12")
        figures.append(f"{(time.monotonic() - since) / 60:.0f} min")


def finished(inventory: Path) -> None:
    """All nodes are upgraded, although the controller is killed three times."""
    seed = int(os.environ.get("SEED", random.randrange(1000)))
    print(f"SEED={seed}", flush=True)
    moments = random.Random(seed).sample(range(30, LATEST), 3)
    with witnessed(inventory) as (cluster, figures):
        old, since = releases(cluster).count("12"), time.monotonic()
        for nodes, seconds in enumerate(moments):
            run = start(inventory, "upgrade", "-e", "no_return=true")
            # On a slow machine, all moments would otherwise hit the first node.
            while run.poll() is None and releases(cluster).count("13") < nodes:
                time.sleep(10)
            try:
                raise Failure(f"upgrade.yml ended by itself, with {run.wait(seconds)}")
            except subprocess.TimeoutExpired:
                os.killpg(run.pid, signal.SIGKILL)
            print(f"Killed after {seconds} s.", flush=True)
            wait(lambda: [] if all(releases(cluster)) else ["a node does not answer"], LONG)
        succeed(inventory, "upgrade", "-e", "no_return=true")
        figures.append(f"{(time.monotonic() - since) / 60 / old:.1f} min per node, killed after {moments} s")
        expect(set(releases(cluster)) == {"13"}, "not all nodes run Debian 13")
        dump = json.loads(cluster.ask("ceph osd dump -f json"))
        expect(dump["require_osd_release"] == "reef" and not dump["crush_node_flags"], "Ceph's upgrade is unfinished")
        expect_no_change(inventory, "upgrade")


if __name__ == "__main__":
    # With less patience, the retries of a login can keep a busy guest from ever answering.
    os.environ.setdefault("LAB_SSH_TIMEOUT", "60")
    os.environ["LAB_RELEASE"] = "bookworm"
    main(released, adopted, refused, trial, back, finished)
