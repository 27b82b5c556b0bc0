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
from years import PERIOD, expect, expect_no_change, lab, main, play, start, witnessed

GUEST, ARBITER = "db1", "arbiter"
LONG = 600


def variant(inventory: Path, without: tuple[str, ...] = (), disks: object = None, **variables: object) -> Path:
    """Write the inventory without some nodes, with other variables for the rest, and with other disks for the guest."""
    found = yaml.safe_load(inventory.read_text().replace("{{ inventory_dir }}", str(inventory.parent)))
    for name in without:
        del found["nodes"]["hosts"][name]
    found["nodes"]["vars"] |= variables
    found["vms"]["vars"]["vm_disks"] = disks or []
    path = ROOT / "build/years/rooms/hosts"
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(yaml.safe_dump(found, sort_keys=False))
    return path


def two_servers(inventory: Path) -> Path:
    """Return the inventory of the beginning."""
    return variant(inventory, ("east2", "west2"), ceph_copies=2, ha_survive="node")


def ceph(cluster: Cluster, words: str) -> Any:
    """Return Ceph's answer to a command."""
    return json.loads(cluster.ask(f"timeout 30 ceph {words} -f json"))


def unclean(cluster: Cluster) -> list[str]:
    """Return a sentence while Ceph moves or copies data."""
    states = {one["state"] for one in ceph(cluster, "pg ls")["pg_stats"]}
    return [f"data is {state}" for state in states if not state.startswith("active+clean") or "remapped" in state]


def room_of_guest(cluster: Cluster) -> list[str]:
    """Return the nodes of the room in which the guest runs."""
    return [name for name in cluster.nodes if name[:4] == cluster.holder(GUEST)[:4]]


@contextmanager
def lost(cluster: Cluster, *names: str) -> Iterator[float]:
    """Cut the power of nodes and their BMCs for a while. Yield the seconds until the guest had its disk elsewhere."""
    cluster.kill_bmc(*names)
    cluster.kill(*names)
    since = time.monotonic()
    seconds = wait(lambda: [f"{GUEST} has not moved"] if cluster.holder(GUEST) in ("", *names) else [], LONG)
    expect(cluster.holder(GUEST) != ARBITER, f"{GUEST} runs on the witness")
    # Long enough for every timeout of the survivors to pass.
    wait(lambda: [] if cluster.acks.since(GUEST, since + 45) else [f"{GUEST} does not write"], LONG)
    wrong = cluster.acks.together(GUEST, since) + cluster.lost(GUEST)
    expect(not wrong, f"without {', '.join(names)}: {'; '.join(wrong)}")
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
    with Cluster(small) as cluster:
        sizes = {(one["size"], one["min_size"]) for one in ceph(cluster, "osd pool ls detail")}
        expect(sizes == {(2, 1)}, f"the pools have {sizes} copies")
    print(f"two servers and a witness in {seconds:.0f} s; a second run changes nothing")


def each_lost(inventory: Path) -> None:
    """The guest survives the loss of the witness, of its server, and then of the other one."""
    with Cluster(two_servers(inventory), slow=2) as cluster:
        cluster.install_witness(PERIOD)
        runs, times = cluster.acks.runs(GUEST), []
        with lost(cluster, ARBITER):
            expect(cluster.acks.runs(GUEST) == runs, f"the loss of the witness restarted {GUEST}")
        for _server in range(2):
            with lost(cluster, cluster.holder(GUEST)) as seconds:
                times.append(f"{seconds:.0f} s")
    print(f"witness lost: VM runs on; each server lost: VM on the other after {' and '.join(times)}; no record lost")


def grown(inventory: Path) -> None:
    """Each room gets a second node, and Ceph learns the rooms, while the guest writes."""
    lab(inventory, "up")
    with witnessed(inventory) as (cluster, figures):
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
    """The guest's room is lost with its BMCs. site.yml works without it, and moves no data."""
    with Cluster(inventory, slow=2) as cluster:
        cluster.install_witness(PERIOD)
        room, before = room_of_guest(cluster), ceph(cluster, "osd crush dump")
        with lost(cluster, *room) as seconds:
            expect(not start(variant(inventory, tuple(room)), "site").wait(), "site.yml fails without the room")
            expect(ceph(cluster, "osd crush dump") == before, "site.yml has changed the CRUSH map")
    print(f"room and its BMCs lost: VM in the other after {seconds:.0f} s, no record lost; site.yml works meanwhile")


def pools(inventory: Path) -> None:
    """The guest's disk moves to an erasure-coded pool, and it gets another one in a pool of a device class."""
    bulk = {"erasure": "2+2", "failure_domain": "host", "pg_num": 8}
    declared = {"vms": {}, "fast": {"device_class": "fast", "pg_num": 8}, "bulk": bulk}
    disks = [{"pool": "bulk"}, {"size": "1GiB", "pool": "fast"}, {"image": "debian-13", "pool": "bulk"}]
    more = variant(inventory, disks=disks, ceph_pools=declared)
    with witnessed(more) as (cluster, figures):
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
