"""Test two servers with a witness, their growth to two rooms, and pools, while records are written to an image.

    python tests/acceptance/years/rooms.py INVENTORY pair|each_lost|grown|room_lost|pools

Each test continues with the lab of the one before; the first one recreates it.
"""

from __future__ import annotations

import json
import os
import shlex
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import yaml
from host import ssh_command

from tests.lab.harness.basics import ROOT, expect, expect_no_change, lab_py, main, succeed, wait
from tests.lab.harness.cluster import Cluster

VM, ARBITER = "idle", "arbiter"
LONG = 600


def variant(inventory: Path, *without: str, disks: object = None, **variables: object) -> Path:
    """Write the inventory without some nodes, with other variables for the rest, and with other disks for the VM."""
    found = yaml.safe_load(inventory.read_text().replace("{{ inventory_dir }}", str(inventory.parent)))
    for name in without:
        del found["nodes"]["hosts"][name]
    found["nodes"]["vars"] |= variables
    found["vms"]["hosts"][VM] |= {"vm_disks": disks} if disks else {}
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


def copies(cluster: Cluster) -> set[tuple[int, int]]:
    """Return size and min_size of the pools."""
    return {(one["size"], one["min_size"]) for one in ceph(cluster, "osd pool ls detail")}


def unclean(cluster: Cluster) -> list[str]:
    """Return a sentence while Ceph moves or copies data."""
    states = {one["state"] for one in ceph(cluster, "pg ls")["pg_stats"]}
    return [f"data is {state}" for state in states if not state.startswith("active+clean") or "remapped" in state]


class Rooms(Cluster):
    """A lab whose VM has no system, because five nodes leave an emulated guest too little of two processors."""

    def __init__(self, inventory: Path) -> None:
        """Watch no guests. `writes` has the seconds that each record took."""
        super().__init__(inventory, group="ungrouped", slow=2)
        self.writes: list[float] = []

    def home(self) -> str:
        """Return the node that runs the VM."""
        wait(lambda: [] if len(self.sampler.nodes(VM)) == 1 else [f"{VM} does not run once"], LONG)
        return min(self.sampler.nodes(VM))

    def wait_records(self, more: int) -> None:
        """Wait until some more records are written."""
        goal = len(self.writes) + more
        wait(lambda: [] if len(self.writes) >= goal else ["writes hang"], LONG)

    @contextmanager
    def writing(self, node: str, pool: str = "vms") -> Iterator[None]:
        """Write records from a node meanwhile. Fail if one of them, or of the earlier ones, is missing at the end."""
        program = shlex.quote(Path(__file__).with_name("rbd_records.py").read_text())
        login = ssh_command(self.nodes[node].address.partition("/")[0])
        line = (*login, f"python3 -c {program} {pool} {len(self.writes)}")
        # ssh would make our own stderr non-blocking, which Ansible refuses.
        writer = subprocess.Popen(line, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        reader = threading.Thread(target=self.writes.extend, args=(map(float, writer.stdout or ()),), daemon=True)
        reader.start()
        try:
            self.wait_records(5)
            yield
            self.wait_records(30)
            if writer.stdin:
                writer.stdin.close()
            expect(not writer.wait(LONG), "records are lost")
            reader.join()
        finally:
            writer.kill()

    @contextmanager
    def without(self, *names: str) -> Iterator[float]:
        """Cut the power of nodes and their BMCs for a while. Yield the seconds until another server ran the VM."""
        others = self.nodes.keys() - {*names, ARBITER}
        with self.writing(min(others)):
            self.kill_bmc(*names)
            self.kill(*names)
            seconds = wait(lambda: [] if self.sampler.nodes(VM) & others else [f"no server runs {VM}"], LONG)
        print(f"Without {', '.join(names)}: {seconds:.0f} s; {self.figure()}", flush=True)
        yield seconds
        self.start(*names)
        wait(lambda: self.ill() or unclean(self), LONG)

    def figure(self) -> str:
        """Return what the writer has seen."""
        return f"0 of {len(self.writes)} records lost, longest stall {max(self.writes):.0f} s"


def pair(inventory: Path) -> None:
    """Two servers and a witness become a cluster."""
    lab_py(inventory, "down")
    small = two_servers(inventory)
    lab_py(small, "up")
    since = time.monotonic()
    succeed(small, "site")
    seconds = time.monotonic() - since
    expect_no_change(small, "site")
    print(f"two servers and a witness in {seconds:.0f} s; a second run changes nothing")


def each_lost(inventory: Path) -> None:
    """The witness is lost, then the VM's server, and then the other one."""
    with Rooms(two_servers(inventory)) as cluster:
        cluster.home()
        process, times = cluster.sampler.pids(VM), []
        with cluster.without(ARBITER):
            expect(cluster.sampler.pids(VM) == process, f"the loss of the witness restarted {VM}")
        for _server in range(2):
            with cluster.without(cluster.home()) as seconds:
                times.append(f"{seconds:.0f}")
    print(f"witness and each server lost, failover in {' and '.join(times)} s; {cluster.figure()}")


def grown(inventory: Path) -> None:
    """Each room gets a second node, and Ceph learns the rooms."""
    lab_py(inventory, "up")
    with Rooms(inventory) as cluster, cluster.writing(cluster.home()):
        process = cluster.sampler.pids(VM)
        succeed(inventory, "site")
        wait(lambda: unclean(cluster), LONG)
        if copies(cluster) != {(4, 2)}:
            # It raises min_size if the copies took longer than the first run.
            succeed(inventory, "site", "--tags", "ceph")
        expect(copies(cluster) == {(4, 2)}, f"the pools have {copies(cluster)} copies")
        # Four copies on four nodes are right with any rule, so look at their order: a room's two come together.
        rooms = {one["id"]: one["hostname"][:4] for one in ceph(cluster, "osd metadata")}
        places = [[rooms[osd] for osd in one["acting"]] for one in ceph(cluster, "pg ls")["pg_stats"]]
        expect(all(a == b != c == d for a, b, c, d in places), "CRUSH does not choose by room")
        expect(cluster.sampler.pids(VM) == process, f"{VM} was restarted")
    print(f"from 1 + 1 to 2 + 2 copies, no VM stopped; {cluster.figure()}")


def room_lost(inventory: Path) -> None:
    """The VM's room is lost with its BMCs. site.yml works without it, and moves no data."""
    with Rooms(inventory) as cluster:
        room = [name for name in cluster.nodes if name[:4] == cluster.home()[:4]]
        before = ceph(cluster, "osd crush dump"), copies(cluster)
        with cluster.without(*room) as seconds:
            succeed(variant(inventory, *room), "site")
            state = "crmadmin --status $(crmadmin --dc_lookup --quiet)"
            wait(lambda: [] if "S_IDLE" in cluster.ask(state) else ["the dead BMCs keep Pacemaker busy"], 120)
            expect((ceph(cluster, "osd crush dump"), copies(cluster)) == before, "site.yml moves data")
    print(f"room and its BMCs lost, failover in {seconds:.0f} s; {cluster.figure()}")


def pools(inventory: Path) -> None:
    """The VM's disk moves to an erasure-coded pool. It gets a clone there, and a disk in a pool of a device class."""
    bulk = {"erasure": "2+2", "erasure_failure_domain": "host", "pg_num": 8}
    declared = {"vms": {}, "fast": {"device_class": "fast", "pg_num": 8}, "bulk": bulk}
    disks = [{"size": "16MiB", "pool": "bulk"}, {"size": "16MiB", "pool": "fast"}, {"image": "halt", "pool": "bulk"}]
    image = ROOT / "build/years/rooms/halt.raw"
    more = variant(inventory, disks=disks, ceph_pools=declared, vm_images={"halt": {"path": str(image)}})
    image.write_bytes((b"\xfa\xf4".ljust(510) + b"\x55\xaa").ljust(1 << 20))
    succeed(more, "site", "--tags", "ceph,vm,verify")
    with Rooms(inventory) as cluster, cluster.writing(cluster.home(), "bulk"):
        for name in (f"{VM}.disk0", f"{VM}.disk2", "records"):
            found = json.loads(cluster.ask(f"timeout 30 rbd info --format json bulk/{name}"))
            expect(found.get("data_pool") == "bulk.data", f"{name} is not erasure-coded")
        attached = cluster.on(cluster.home(), f"virsh domblklist {VM}").stdout
        expect((attached.count(b"bulk/"), attached.count(b"fast/")) == (2, 1), f"{VM} does not use the new pools")
        rule = ceph(cluster, "osd crush rule dump " + ceph(cluster, "osd pool get fast crush_rule")["crush_rule"])
        expect(rule["steps"][0]["item_name"] == "default~fast", "the pool fast does not keep to its class")
        succeed(more, "vm/snapshot", "-e", f"vms={VM}")
        expect_no_change(more, "site", "--tags", "ceph,vm")
    print(f"disks moved to 2+2, cloned there, and by class; {cluster.figure()}")


if __name__ == "__main__":
    # All variants of the inventory are one lab.
    os.environ.setdefault("LAB_NAME", str(Path(sys.argv[1]).resolve()))
    main(pair, each_lost, grown, room_lost, pools)
