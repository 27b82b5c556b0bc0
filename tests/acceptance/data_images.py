"""VMs that leave and arrive as files, and disks that move while guests write to them."""

from __future__ import annotations

import re
import time
from typing import Any

from data_life import LOGIN, clear_console, end_witness, live_through, shows
from nodes import Site

from tests.lab.harness.basics import expect, wait

FOLDER = "/var/tmp/cairn-acceptance"
OLD, NEW, MOVED, POOL = "web1", "ova1", "db1", "fast"
GROW_SECONDS = 180.0


def ova(site: Site) -> str:
    """Export a VM that runs as OVA, and import that as another VM, which then takes its place for a while."""
    node, hosts = next(iter(site.hosts)), site.tree["vms"]["hosts"]
    # Like most machines that are imported, it keeps its address by itself.
    site.cluster.on(OLD, "sudo touch /etc/cloud/cloud-init.disabled")
    site.succeed("vm/export", "-e", f"vm={OLD}", "-e", f"to={node}:{FOLDER}")
    own = hosts[OLD]
    hosts[OLD] = own | {"vm_state": "absent"}
    clear_console(site, NEW)
    start = time.monotonic()
    try:
        site.succeed("vm/import", "-e", f"vm={NEW}", "-e", f"source={node}:{FOLDER}/{OLD}.ova", "-e", "network=lan")
        site.adopt()
        shows(site, NEW)
        seconds = time.monotonic() - start
        site.cluster.on(node, f"rm -r {FOLDER}")
        site.succeed("site", "--tags", "backup")
        figure = live_through(site, NEW, LOGIN)
    finally:
        hosts[OLD] = own
    site.succeed("site")
    return f"imported in {seconds:.0f} s; {figure}"


def broken(site: Site) -> str:
    """Import an OVA that was cut off: one sentence, and no change."""
    node = next(iter(site.hosts))
    site.succeed("vm/export", "-e", f"vm={OLD}", "-e", f"to={node}:{FOLDER}")
    site.cluster.on(node, f"truncate -s 1M {FOLDER}/{OLD}.ova")
    words = ("-e", "vm=ova2", "-e", f"source={node}:{FOLDER}/{OLD}.ova")
    site.refuse("is truncated: .* copy the file again", "vm/import", *words)
    site.cluster.on(node, f"rm -r {FOLDER}")
    return "refused"


def pools(tree: Any, pool: str) -> None:
    """Set the pool of all disks of a VM in the inventory."""
    for disk in tree["vms"]["hosts"][MOVED]["vm_disks"]:
        disk["pool"] = pool


def disks(site: Site) -> str:
    """Move the disks of a VM to another pool and back while it writes."""
    site.tree["nodes"]["vars"]["ceph_pools"] = {"vms": {}, POOL: {}}
    figures: list[str] = []

    def apply() -> None:
        site.succeed("site")

    for pool, other in ((POOL, "vms"), ("vms", POOL)):
        pools(site.tree, pool)
        figures.append(site.undisturbed(apply))
        left = [name for name in site.cluster.ask(f"rbd ls {other}").split() if re.match(rf"{MOVED}\.disk", name)]
        expect(not left, f"{', '.join(left)} still in the pool {other}")
    end_witness(site)
    site.tree["nodes"]["vars"]["ceph_pools"] = {"vms": {}, POOL: {"state": "absent", "force": True}}
    site.succeed("site", "--tags", "ceph")
    return f"there {figures[0]}; back {figures[1]}"


def grown(site: Site) -> str:
    """Grow the disk of a running guest, whose file system must follow by itself."""

    def size() -> int:
        return int(site.cluster.on(OLD, "df --output=size --block-size=1M / | tail -n 1").stdout or 0)

    before, disk = size(), site.tree["vms"]["hosts"][OLD]["vm_disks"][0]
    expect(before, f"{OLD} does not answer")
    disk["size"] = f"{int(disk['size'].removesuffix('GiB')) + 1}GiB"
    site.succeed("site", "--tags", "vm")
    wait(lambda: [] if size() > before else [f"/ still has {before} MiB"], GROW_SECONDS)
    return f"/ has grown from {before} to {size()} MiB"


STEPS = (ova, broken, disks, grown)
