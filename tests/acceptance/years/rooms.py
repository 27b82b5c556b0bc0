"""Test two servers with a witness, their growth to two rooms, and pools, while a guest writes records.

    python tests/acceptance/years/rooms.py INVENTORY pair|each_lost|grown|room_lost|pools

Each test continues with the lab of the one before; the first one recreates it.
"""

from __future__ import annotations

import json
import os
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import yaml
from _path import ROOT
from cluster import Cluster, wait
from years import expect, expect_no_change, lab, main, play, start, witnessed

# An emulated guest takes minutes to boot, so the VM that fails over has an empty disk.
GUEST, IDLE, ARBITER = "db1", "idle", "arbiter"
LONG = 600


def variant(inventory: Path, *without: str, disks: object = None, **variables: object) -> Path:
    """Write the inventory without some hosts, with other variables for the nodes, and other disks for the guest."""
    found = yaml.safe_load(inventory.read_text().replace("{{ inventory_dir }}", str(inventory.parent)))
    for name in without:
        del found["vms" if name == IDLE else "nodes"]["hosts"][name]
    found["nodes"]["vars"] |= variables
    found["vms"]["hosts"][GUEST]["vm_disks"] = disks or []
    path = ROOT / "build/years/rooms" / "-".join(("hosts", *without))
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(yaml.safe_dump(found, sort_keys=False))
    return path


def two_servers(inventory: Path) -> Path:
    """Return the inventory of the beginning."""
    return variant(inventory, "east2", "west2", ceph_copies=2, ha_survive="node")


def ceph(cluster: Cluster, words: str) -> Any:
    """Return Ceph's answer to a command."""
    return json.loads(cluster.ask(f"timeout 30 ceph {words} -f json"))


def unclean(cluster: Cluster) -> list[str]:
    """Return a sentence while Ceph moves or copies data."""
    states = {one["state"] for one in ceph(cluster, "pg ls")["pg_stats"]}
    return [f"data is {state}" for state in states if not state.startswith("active+clean") or "remapped" in state]


def running(cluster: Cluster, vm: str) -> frozenset[str]:
    """Return the nodes that have a process of a VM."""
    return cluster.sampler.nodes(vm)


def put(cluster: Cluster, inventory: Path, vm: str, node: str) -> None:
    """Migrate a VM unless it is there already."""
    if running(cluster, vm) != {node}:
        expect(not start(inventory, "vm/migrate", "-e", f"vms={vm} to={node}").wait(), "migrate.yml fails")


@contextmanager
def lost(cluster: Cluster, *names: str) -> Iterator[float]:
    """Cut the power of nodes and their BMCs for a while. Yield the seconds until the idle VM ran elsewhere."""
    cluster.kill_bmc(*names)
    cluster.kill(*names)
    since = time.monotonic()
    seconds = wait(lambda: [] if running(cluster, IDLE) - {*names, ARBITER} else [f"no server runs {IDLE}"], LONG)
    # Long enough for every timeout of the survivors to pass.
    wait(lambda: [] if cluster.acks.since(GUEST, since + 45) else [f"{GUEST} does not write"], LONG)
    yield seconds
    cluster.start(*names)
    wait(lambda: cluster.ill() or unclean(cluster), LONG)


def pair(inventory: Path) -> None:
    """Two servers and a witness become a cluster."""
    lab(inventory, "down")
    small = two_servers(inventory)
    for words in ("up", "guest-image"):
        lab(small, words)
    since = time.monotonic()
    expect(not start(small, "site").wait(), "site.yml fails")
    seconds = time.monotonic() - since
    expect_no_change(small, "site")
    with Cluster(variant(small, IDLE)) as cluster:
        sizes = {(one["size"], one["min_size"]) for one in ceph(cluster, "osd pool ls detail")}
        expect(sizes == {(2, 1)}, f"the pools have {sizes} copies")
    print(f"two servers and a witness in {seconds:.0f} s; a second run changes nothing")


def each_lost(inventory: Path) -> None:
    """Each of the three machines is lost in turn. A VM on it restarts, and the guest on another one keeps writing."""
    small = two_servers(inventory)
    with witnessed(variant(small, IDLE)) as (cluster, figures):
        with lost(cluster, ARBITER):
            servers = sorted(("east1", "west1"), key=lambda name: name in running(cluster, GUEST))
        times = []
        for victim, survivor in (servers, servers[::-1]):
            put(cluster, small, GUEST, survivor)
            put(cluster, small, IDLE, victim)
            with lost(cluster, victim) as seconds:
                times.append(f"{seconds:.0f}")
        figures.append(f"3 losses, failover in {' and '.join(times)} s")


def grown(inventory: Path) -> None:
    """Each room gets a second node, and Ceph learns the rooms, while the guest writes."""
    lab(inventory, "up")
    with witnessed(variant(inventory, IDLE)) as (cluster, figures):
        status, text = play(inventory, "site")
        expect(not status and "Ceph will move data" in text, "site.yml fails, or does not announce that data moves")
        wait(lambda: unclean(cluster), LONG)
        # It raises min_size if the copies took longer than the first run.
        expect(not start(inventory, "site", "--tags", "ceph").wait(), "site.yml fails")
        sizes = {(one["size"], one["min_size"]) for one in ceph(cluster, "osd pool ls detail")}
        expect(sizes == {(4, 2)}, f"the pools have {sizes} copies")
        # Four copies on four nodes are right with any rule, so look at their order: a room's two come together.
        rooms = {one["id"]: one["hostname"][:4] for one in ceph(cluster, "osd metadata")}
        places = [[rooms[osd] for osd in one["acting"]] for one in ceph(cluster, "pg ls")["pg_stats"]]
        expect(all(a == b != c == d for a, b, c, d in places), "CRUSH does not choose by room")
        figures.append(f"2 + 2 copies, {len(ceph(cluster, 'mon dump')['mons'])} monitors")


def room_lost(inventory: Path) -> None:
    """A room is lost with its BMCs, and its VM restarts. site.yml works without it, and moves no data."""
    with witnessed(variant(inventory, IDLE)) as (cluster, figures):
        room = ("west1", "west2") if cluster.holder(GUEST).startswith("east") else ("east1", "east2")
        put(cluster, inventory, IDLE, room[0])
        before = ceph(cluster, "osd crush dump")
        with lost(cluster, *room) as seconds:
            expect(not start(variant(inventory, *room), "site").wait(), "site.yml fails without the room")
            expect(ceph(cluster, "osd crush dump") == before, "site.yml has changed the CRUSH map")
        figures.append(f"room lost, failover in {seconds:.0f} s")


def pools(inventory: Path) -> None:
    """The guest's disk moves to an erasure-coded pool, and it gets another one in a pool of a device class."""
    bulk = {"erasure": "2+2", "erasure_failure_domain": "host", "pg_num": 8}
    declared = {"vms": {}, "fast": {"device_class": "fast", "pg_num": 8}, "bulk": bulk}
    disks = [{"pool": "bulk"}, {"size": "1GiB", "pool": "fast"}, {"image": "debian-13", "pool": "bulk"}]
    more = variant(inventory, disks=disks, ceph_pools=declared)
    with witnessed(variant(inventory, IDLE)) as (cluster, figures):
        expect(not start(more, "site").wait(), "site.yml fails")
        for disk in ("disk0", "disk2"):
            image = json.loads(cluster.ask(f"timeout 30 rbd info --format json bulk/{GUEST}.{disk}"))
            expect(image.get("data_pool") == "bulk.data", f"{disk} is not erasure-coded")
        expect(not cluster.on(GUEST, "sudo dd if=/dev/zero of=/dev/vdb count=8 conv=fsync").returncode, "vdb fails")
        rule = ceph(cluster, "osd crush rule dump " + ceph(cluster, "osd pool get fast crush_rule")["crush_rule"])
        expect(rule["steps"][0]["item_name"] == "default~fast", "the pool fast does not keep to its class")
        expect(not start(more, "vm/snapshot", "-e", f"vms={GUEST}").wait(), "snapshot.yml fails")
        expect_no_change(more, "site")
        used = next(one["stats"] for one in ceph(cluster, "df")["pools"] if one["name"] == "bulk.data")
        figures.append(f"moved to 2+2, {used['bytes_used'] / used['stored']:.1f} bytes per byte")


if __name__ == "__main__":
    # All variants of the inventory are one lab.
    os.environ.setdefault("LAB_NAME", str(Path(sys.argv[1]).resolve()))
    main(pair, each_lost, grown, room_lost, pools)
