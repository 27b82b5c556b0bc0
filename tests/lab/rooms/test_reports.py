"""report.yml and benchmark.yml. Both compare with their earlier runs."""

from __future__ import annotations

import json
import time
from contextlib import contextmanager
from functools import cache
from pathlib import Path

import pytest

from tests.lab.harness.basics import wait
from tests.lab.harness.cluster import Cluster

pytestmark = [pytest.mark.lab("reports", guests="none", slow=6), pytest.mark.story]

MIB = 1024**2
DAY = 86400
# The lab's links and disks are as fast as its processors are idle. Limits make them behave like hardware.
LINK_MBIT, DISK_MIB = 200, 20
# Latencies still depend on what else the machine does.
FACTOR = 3
WRITER = """
import rados, time
with rados.Rados(conffile="") as ceph, ceph.open_ioctx("vms") as pool, open("/run/writer", "w", 1) as log:
    while True:
        start = time.monotonic()
        pool.write_full("writer", bytes(4096))
        print(time.monotonic() - start, file=log)
        time.sleep(0.2)
"""


def write(cluster: Cluster, image: str, mib: int) -> None:
    """Fill the beginning of an image, and wait until the OSDs have reported it. Each has a copy."""

    def used() -> dict[str, float]:
        osds = json.loads(cluster.run("node1", "ceph osd df -f json"))["nodes"]
        return {osd["name"]: osd["kb_used_data"] / 1024 for osd in osds}

    before = used()
    cluster.run("node1", f"rbd bench --io-type write --io-size 4M --io-threads 1 --io-total {mib}M vms/{image}")
    wait(lambda: [f"{osd} has {now:.0f} MiB" for osd, now in used().items() if now < before[osd] + mib - 2], 120)


def await_check(cluster: Cluster, check: str, *, raised: bool = True) -> None:
    """Wait until Ceph raises or clears a health check."""
    wait(lambda: [] if (check in cluster.ask("ceph health detail")) == raised else [f"{check} has not changed"], 120)


def limit_link(cluster: Cluster, node: str, links: str, mbit: int) -> None:
    """Limit what a node sends; 0 ends that."""
    queue = f"tbf rate {mbit}mbit burst 128k latency 50ms" if mbit else "pfifo"
    cluster.run(node, f"set -e; for link in {links}; do tc qdisc replace dev $link root {queue}; done")


@cache
def device_of(cluster: Cluster, node: str) -> str:
    """Return the numbers of a node's disk."""
    return cluster.run(node, "stat -Lc %Hr:%Lr /var/lib/ceph/osd/*/block").strip()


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
def hardware(cluster: Cluster):
    """Limit all links and disks. Fail if the cluster notices a benchmark, or if one leaves something behind."""

    def limit(mbit: int, mib: int) -> None:
        for node in cluster.nodes:
            limit_disk(cluster, node, mib)
            limit_link(cluster, node, "eno1 eno2", mbit)

    def state() -> list[str]:
        own = "corosync-quorumtool | grep Ring; pgrep qemu-system; pgrep -u nobody python; true"
        shared = "ceph osd dump | grep -o 'up_from [0-9]*'; rados -p vms ls | grep -F benchmark.; true"
        return [cluster.run("node1", shared), *(cluster.run(node, own) for node in cluster.nodes)]

    before = state()
    try:
        limit(LINK_MBIT, DISK_MIB)
        yield
    finally:
        limit(0, 0)
    assert state() == before


@pytest.fixture
def figures(site, tmp_path):
    """`figures("report")` runs a playbook, and returns the run and its JSON."""

    def run(playbook, **answers):
        file = tmp_path / "figures.json"
        file.unlink(missing_ok=True)
        done = site.play(playbook, json_file=str(file), **answers)
        assert file.exists(), f"{playbook}.yml has written no figures"
        return done, json.loads(file.read_text())

    return run


@pytest.mark.number(301)
def test_a_new_cluster_without_a_manager_has_a_report(play):
    text = play("report", "--check")
    assert "shop 2 1 3 192 MiB 4 GiB" in text
    assert "again tomorrow" in text


@pytest.mark.number(302)
def test_usage_and_growth_are_right_to_the_mib(cluster, figures):
    """Data is written after a report, which is made ten days older."""
    write(cluster, "wiki.disk0", 40)
    today = figures("report")[1]["date"]
    sample = json.loads(cluster.run("node1", f"rados -p vms getomapval cairn.usage {today} /run/x >&2 && cat /run/x"))
    sample["at"] -= 10 * DAY
    then = time.strftime("%F", time.gmtime(sample["at"]))
    move = f"rados -p vms rm cairn.usage && rados -p vms setomapval cairn.usage {then}"
    cluster.run("node1", move, stdin=json.dumps(sample).encode())
    cluster.run("node1", "rbd snap create vms/wiki.disk0@before && rbd create --size 1G vms/forgotten.disk0")
    write(cluster, "wiki.disk0", 20)
    write(cluster, "db1.disk1", 300)

    done, found = figures("report", warn_days=365)
    for group, wanted in {"shop": [300, 0, 900], "office": [40, 20, 60], "vms": [340, 20, 960]}.items():
        own = [round(found["groups"][group][field] / MIB) for field in ("written", "snapshots", "growth")]
        assert own == wanted, group
    assert list(found["other_images"]) == ["vms/forgotten.disk0"]
    osd = json.loads(cluster.run("node1", "ceph osd df -f json"))["nodes"][0]
    days = next(one["days_left"] for one in found["limits"] if one["name"] == "pool vms")
    assert days == pytest.approx((0.85 * osd["kb"] - osd["kb_used"]) / 1024 / 32, rel=0.1)
    assert done.status
    assert "Full within 365 days: pool vms" in done.text


@pytest.mark.number(303)
def test_a_pool_that_takes_no_more_writes_is_reported_as_full(cluster, play):
    cluster.run(
        "node1", "rados -p vms rmomapkey cairn.usage $(date -u +%F) && ceph osd pool set-quota vms max_bytes 1M"
    )
    await_check(cluster, "POOL_FULL")
    text = play("report")
    assert "quota of vms" in text
    assert "NOW" in text
    cluster.run("node1", "ceph osd pool set-quota vms max_bytes 0")
    await_check(cluster, "POOL_FULL", raised=False)


@pytest.mark.number(304)
def test_the_benchmark_measures_the_limits_and_finds_nothing_slow(cluster, figures, record_property):
    with hardware(cluster):
        done, found = figures("benchmark", factor=FACTOR)
    assert (done.status, found["findings"]) == (0, [])
    links = sorted(one["figures"]["rate"]["now"] / 125e3 for one in found["results"] if one["kind"] == "path")
    disks = sorted(one["figures"]["write"]["now"] / MIB for one in found["results"] if one["kind"] == "disk")
    assert (len(links), len(disks)) == (12, 3)
    assert 0.8 < links[6] / LINK_MBIT < 1.2
    assert 0.5 < disks[1] / DISK_MIB < 1.5
    record_property("benchmark.yml", f"{done.seconds:.0f} s")


@pytest.mark.number(305)
def test_a_slow_link_and_a_slow_disk_are_named_while_a_client_writes(cluster, figures):
    with hardware(cluster):
        limit_link(cluster, "node2", "eno2", LINK_MBIT // 5)
        limit_disk(cluster, "node3", DISK_MIB // 10)
        osd = cluster.run("node3", "cat /var/lib/ceph/osd/*/whoami").strip()
        cluster.run("node1", 'systemd-run --collect --unit writer python3 -c "$(cat)"', stdin=WRITER.encode())
        done, found = figures("benchmark", factor=FACTOR)
        stall = max(map(float, cluster.run("node1", "systemctl stop writer && cat /run/writer").split()))
    named = [one for one in found["findings"] if not one.startswith("The pool")]
    assert done.status
    assert len(named) == 2
    assert "The storage link of node2 (eno2) is slow when sending" in done.text
    assert f"The disk of osd.{osd} on node3" in done.text
    assert all("earlier" in one and "peers" in one for one in named), named
    assert stall < 5, "the benchmark has held the client up"


@pytest.mark.number(306)
def test_the_paths_that_lose_large_packets_are_named(cluster, figures):
    """As behind a switch with too small an MTU."""
    rule = "iifname eno2 tcp sport 49200-49215 meta length > 1000 drop"
    with hardware(cluster):
        cluster.run("node3", f"nft 'table inet mtu {{ chain in {{ type filter hook input priority 0; {rule}; }}; }}'")
        done, found = figures("benchmark", factor=FACTOR, only="network", accept="management")
        cluster.run("node3", "nft delete table inet mtu")
    assert done.status
    assert ["to node3" in one and "MTU" in one for one in found["findings"]] == [True, True], found["findings"]
    assert sum("is accepted" in one for one in found["notes"]) == 6, "not just the other network is accepted"


@pytest.mark.number(307)
def test_with_an_osd_down_the_benchmark_refuses_and_the_report_works(cluster, site, play):
    cluster.run("node3", "systemctl stop ceph-osd.target")
    await_check(cluster, "OSD_DOWN")
    done = site.play("benchmark")
    assert done.status
    assert "no state for a benchmark (1 osds down" in done.text
    assert not cluster.ask("pgrep -u nobody python"), "a probe still runs"
    assert "OSDs are down" in play("report")
