"""Test report.yml and benchmark.yml.

    python tests/acceptance/years/reports.py INVENTORY built|usage|full|healthy|slowed|blocked|unfit

Each test continues with the lab of the one before; the first one recreates it.
"""

from __future__ import annotations

import json
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from pathlib import Path
from typing import Any

from tests.lab.harness.basics import expect, main, play, recreate, succeed, wait
from tests.lab.harness.cluster import Cluster

MIB = 1024**2
DAY = 86400
# The lab's links and disks are as fast as its processors are idle. Limits make them behave like hardware.
LINK_MBIT, DISK_MIB = 200, 20
# Latencies still depend on what else the machine does.
FACTOR = "factor=3"
WRITER = """
import rados, time
with rados.Rados(conffile="") as ceph, ceph.open_ioctx("vms") as pool, open("/run/writer", "w", 1) as log:
    while True:
        start = time.monotonic()
        pool.write_full("writer", bytes(4096))
        print(time.monotonic() - start, file=log)
        time.sleep(0.2)
"""


def must(cluster: Cluster, command: str, node: str = "node1", stdin: str = "") -> str:
    """Run a command that has to succeed."""
    return cluster.run(node, command, stdin=stdin.encode(), seconds=180)


def figures(inventory: Path, playbook: str, variables: str = "") -> tuple[int, str, Any]:
    """Run a playbook; return its exit status, its output and its JSON."""
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "figures.json")
        done = play(inventory, playbook, "-e", f"json_file={file} {variables}")
        expect(file.exists(), f"{playbook}.yml has written no figures")
        return done.status, done.text, json.loads(file.read_text())


def write(cluster: Cluster, image: str, mib: int) -> None:
    """Fill the beginning of an image, and give the OSDs time to report it."""
    must(cluster, f"rbd bench --io-type write --io-size 4M --io-threads 1 --io-total {mib}M vms/{image}; sleep 15")


def limit_link(cluster: Cluster, node: str, links: str, mbit: int) -> None:
    """Limit what a node sends; 0 ends that."""
    queue = f"tbf rate {mbit}mbit burst 128k latency 50ms" if mbit else "pfifo"
    must(cluster, f"set -e; for link in {links}; do tc qdisc replace dev $link root {queue}; done", node)


@cache
def device_of(cluster: Cluster, node: str) -> str:
    """Return the numbers of a node's disk."""
    return must(cluster, "stat -Lc %Hr:%Lr /var/lib/ceph/osd/*/block", node).strip()


def limit_disk(cluster: Cluster, node: str, mib: int) -> None:
    """Let the kernel limit the writes to a node's disk; 0 ends that."""
    device = device_of(cluster, node)
    old = Path("/sys/fs/cgroup/blkio")
    if old.exists():
        # With cgroup v1, the nodes are in the group of whoever started the lab.
        groups = dict(line.split(":", 2)[1:] for line in Path("/proc/self/cgroup").read_text().splitlines())
        (old / groups["blkio"].lstrip("/") / "blkio.throttle.write_bps_device").write_text(f"{device} {mib * MIB}")
    else:
        group = cluster.lab.driver.cgroup
        for parent in (group.parent.parent, group.parent):
            (parent / "cgroup.subtree_control").write_text("+io")
        (group / "io.max").write_text(f"{device} wbps={mib * MIB or 'max'}")


@contextmanager
def hardware(inventory: Path) -> Iterator[Cluster]:
    """Limit all links and disks. Fail if the cluster notices a benchmark, or if one leaves something behind."""

    def limit(mbit: int, mib: int) -> None:
        for node in cluster.nodes:
            limit_disk(cluster, node, mib)
            limit_link(cluster, node, "eno1 eno2", mbit)

    def state() -> list[str]:
        own = "corosync-quorumtool | grep Ring; pgrep qemu-system; pgrep -u nobody python; true"
        shared = "ceph osd dump | grep -o 'up_from [0-9]*'; rados -p vms ls | grep -F benchmark.; true"
        return [must(cluster, shared), *(must(cluster, own, node) for node in cluster.nodes)]

    with Cluster(inventory, group="none") as cluster:
        before = state()
        try:
            limit(LINK_MBIT, DISK_MIB)
            yield cluster
        finally:
            limit(0, 0)
        expect((after := state()) == before, f"the cluster was {before}, and is {after}")


def built(inventory: Path) -> None:
    """A new cluster without a manager has a report at once."""
    recreate(inventory)
    succeed(inventory, "site")
    since = time.monotonic()
    done = play(inventory, "report", "--check")
    expect(
        not done.status and "shop 2 1 3 192 MiB 4 GiB" in done.text and "again tomorrow" in done.text,
        "the report is wrong",
    )
    print(f"first report in {time.monotonic() - since:.0f} s, without a manager")


def usage(inventory: Path) -> None:
    """Data is written after a report, which is then made ten days older."""
    with Cluster(inventory, group="none") as cluster:
        write(cluster, "wiki.disk0", 40)
        today = figures(inventory, "report")[2]["date"]
        sample = json.loads(must(cluster, f"rados -p vms getomapval cairn.usage {today} /run/x >&2 && cat /run/x"))
        sample["at"] -= 10 * DAY
        then = time.strftime("%F", time.gmtime(sample["at"]))
        move = f"rados -p vms rm cairn.usage && rados -p vms setomapval cairn.usage {then}"
        must(cluster, move, stdin=json.dumps(sample))
        must(cluster, "rbd snap create vms/wiki.disk0@before && rbd create --size 1G vms/forgotten.disk0")
        write(cluster, "wiki.disk0", 20)
        write(cluster, "db1.disk1", 300)
        status, text, found = figures(inventory, "report", "warn_days=365")
        osd = json.loads(must(cluster, "ceph osd df -f json"))["nodes"][0]
    for group, wanted in {"shop": [300, 0, 900], "office": [40, 20, 60], "vms": [340, 20, 960]}.items():
        own = [round(found["groups"][group][field] / MIB) for field in ("written", "snapshots", "growth")]
        expect(own == wanted, f"{group} has {own} MiB, not {wanted}")
    expect(list(found["other_images"]) == ["vms/forgotten.disk0"], "the image without a VM is not named")
    days = next(one["days_left"] for one in found["limits"] if one["name"] == "pool vms")
    by_hand = (0.85 * osd["kb"] - osd["kb_used"]) / 1024 / 32
    expect(abs(days / by_hand - 1) < 0.1, f"the pool is full in {by_hand:.0f} days, not in {days}")
    expect(status and "Full within 365 days: pool vms" in text, "warn_days does not warn")
    print(f"usage and growth of 3 groups right to the MiB; pool full in {days} days (by hand: {by_hand:.0f})")


def full(inventory: Path) -> None:
    """A pool that takes no more writes still has a report."""
    with Cluster(inventory, group="none") as cluster:
        must(cluster, "rados -p vms rmomapkey cairn.usage $(date -u +%F) && ceph osd pool set-quota vms max_bytes 1M")
        try:
            wait(lambda: [] if "POOL_FULL" in cluster.ask("ceph health detail") else ["the pool is not full"], 120)
            done = play(inventory, "report")
        finally:
            must(cluster, "ceph osd pool set-quota vms max_bytes 0")
        wait(lambda: ["the pool is full"] if "POOL_FULL" in cluster.ask("ceph health detail") else [], 120)
    expect(not done.status and "quota of vms" in done.text and "NOW" in done.text, "the full pool is not reported")
    print("a pool that takes no more writes is reported as full")


def healthy(inventory: Path) -> None:
    """The benchmark measures the limits, and finds nothing slow."""
    with hardware(inventory):
        since = time.monotonic()
        status, _text, found = figures(inventory, "benchmark", FACTOR)
        seconds = time.monotonic() - since
    expect(not status and not found["findings"], "something is said to be slow")
    links = sorted(one["figures"]["rate"]["now"] / 125e3 for one in found["results"] if one["kind"] == "path")
    disks = sorted(one["figures"]["write"]["now"] / MIB for one in found["results"] if one["kind"] == "disk")
    expect(len(links) == 12 and 0.8 < links[6] / LINK_MBIT < 1.2, f"the paths have {links} Mbit/s")
    expect(len(disks) == 3 and 0.5 < disks[1] / DISK_MIB < 1.5, f"the disks have {disks} MiB/s")
    rates = f"links {links[6]:.0f} of {LINK_MBIT} Mbit/s, disks {disks[1]:.0f} of {DISK_MIB} MiB/s"
    print(f"nothing slow, in {seconds:.0f} s: {rates}")


def slowed(inventory: Path) -> None:
    """A link gets a fifth of its speed, a disk a tenth. They are named, and no others, while a client writes."""
    with hardware(inventory) as cluster:
        limit_link(cluster, "node2", "eno2", LINK_MBIT // 5)
        limit_disk(cluster, "node3", DISK_MIB // 10)
        osd = must(cluster, "cat /var/lib/ceph/osd/*/whoami", "node3").strip()
        must(cluster, 'systemd-run --collect --unit writer python3 -c "$(cat)"', stdin=WRITER)
        try:
            status, text, found = figures(inventory, "benchmark", FACTOR)
        finally:
            stall = max(map(float, must(cluster, "systemctl stop writer && cat /run/writer").split()))
    named = [one for one in found["findings"] if not one.startswith("The pool")]
    wanted = ("The storage link of node2 (eno2) is slow when sending", f"The disk of osd.{osd} on node3")
    expect(status and len(named) == 2 and all(one in text for one in wanted), f"the findings are {named}")
    expect(all("earlier" in one and "peers" in one for one in named), "they are not compared with both")
    expect(stall < 5, f"a client has waited for {stall:.1f} s")
    print(f"named eno2 of node2 and osd.{osd} on node3, no other link or disk; a client's longest write {stall:.1f} s")


def blocked(inventory: Path) -> None:
    """A node gets no large packets from the probes in one network, as behind a switch with too small an MTU."""
    rule = "iifname eno2 tcp sport 49200-49215 meta length > 1000 drop"
    with hardware(inventory) as cluster:
        must(cluster, f"nft 'table inet mtu {{ chain in {{ type filter hook input priority 0; {rule}; }}; }}'", "node3")
        try:
            status, _text, found = figures(inventory, "benchmark", f"{FACTOR} only=network accept=management")
        finally:
            must(cluster, "nft delete table inet mtu", "node3")
    named = ["to node3" in one and "MTU" in one for one in found["findings"]]
    expect(status and named == [True, True], f"the findings are {found['findings']}")
    expect(sum("is accepted" in one for one in found["notes"]) == 6, "not just the other network is accepted")
    print("the 2 of 12 paths that lose large packets are named")


def unfit(inventory: Path) -> None:
    """While an OSD is down, the benchmark refuses, and the report still works."""
    with Cluster(inventory, group="none") as cluster:
        must(cluster, "systemctl stop ceph-osd.target", "node3")
        try:
            wait(lambda: [] if "OSD_DOWN" in cluster.ask("ceph health detail") else ["no OSD is down"], 120)
            done = play(inventory, "benchmark")
            expect(
                done.status and "no state for a benchmark (1 osds down" in done.text, "the benchmark does not refuse"
            )
            expect(not cluster.ask("pgrep -u nobody python"), "a probe still runs")
            done = play(inventory, "report")
            expect(not done.status and "OSDs are down" in done.text, "the report does not mention it")
        finally:
            must(cluster, "systemctl start ceph-osd.target", "node3")
    print("with an OSD down, the benchmark refuses and leaves no process; the report works")


if __name__ == "__main__":
    main(built, usage, full, healthy, slowed, blocked, unfit)
