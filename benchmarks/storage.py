"""Run `rbd bench` twice: with an OSD on its node and in a storage VM, or with plain and encrypted connections.

`placement` needs the converged lab of the scenario passthrough_smoke. Its only OSD is moved to the node and back to the
storage VM, as docs/handbook/setup/storage-vms.md describes, and keeps its data. `encryption` needs any converged lab,
whose OSDs it restarts.
"""

from __future__ import annotations

import argparse
import json
import re

from _bench import INVENTORY, Bench, Object, ansible, play

from tests.lab.harness.basics import extra_inventory

RUNS = 3
IMAGE = "vms/bench"
# Type, pattern, size of a request and total MiB; 16 requests at a time, which is the default of rbd bench.
LOADS = [
    ("write", "rand", "4K", 4),
    ("read", "rand", "4K", 8),
    ("write", "seq", "1M", 128),
    ("read", "seq", "1M", 128),
]
ON_THE_NODE = {"nodes": {"vars": {"ceph_osd_placement": "host"}}, "storage_vms": {"vars": {"vm_state": "absent"}}}


def commands(*lines: str) -> list[str]:
    """Run commands on the node and return their outputs."""
    return [str(task["result"]["stdout"]) for task in play([{"ansible.builtin.command": line} for line in lines])]


def rates(scale: int) -> list[float]:
    """Return the requests per second of each load, with `scale` times its data."""
    # Without librbd's cache, to measure the OSD.
    past = f"rbd bench {IMAGE} --rbd-cache=false --io-type"
    printed = commands(
        *(f"{past} {kind} --io-pattern {how} --io-size {io} --io-total {mib * scale}M" for kind, how, io, mib in LOADS)
    )
    return [float(re.findall(r"ops/sec: ([\d.]+)", text)[-1]) for text in printed]


def measured(scale: int = 1) -> list[list[float]]:
    """Return the rates of several runs."""
    # Fill the image first, so that reads come from the disk.
    commands(f"rbd create --size 256M {IMAGE}", f"rbd bench {IMAGE} --io-type write --io-size 4M --io-total 256M")
    turns = [rates(scale) for _ in range(RUNS)]
    commands(f"rbd rm --no-progress {IMAGE}")
    return turns


def site(change: Object) -> None:
    """Run site.yml with a change of the inventory."""
    with extra_inventory(change, INVENTORY.parent) as more:
        ansible("-i", more, "playbooks/site.yml")


def give_to_node() -> None:
    """Move the disk and its OSD to the node."""
    commands("systemctl disable --now cairn-storage-vm")
    play([{"cairn.hci.pci_device": {"device": "class=0108", "state": "absent"}}])
    site(ON_THE_NODE)


def give_to_storage_vm(osd: int) -> None:
    """Move the disk and its OSD to the storage VM."""
    play([{"cairn.hci.ceph_osd_daemon": {"id": osd, **step}} for step in ({"running": False}, {"state": "absent"})])
    site({})


def only_osd() -> tuple[int, str]:
    """Return the number and the uuid of the cluster's only OSD."""
    (osd,) = json.loads(commands("ceph osd dump --format json")[0])["osds"]
    return osd["osd"], osd["uuid"]


def encrypt(wanted: bool) -> None:
    """Switch the encryption of Ceph's traffic, which the OSDs apply when they restart."""
    site({"nodes": {"vars": {"ceph_traffic_encrypted": wanted}}})
    # Units of Ceph start only three times in 30 minutes otherwise.
    reset = {"ansible.builtin.command": "systemctl reset-failed ceph-*"}
    play([reset, {"ansible.builtin.systemd_service": {"name": "ceph-osd.target", "state": "restarted"}}], "nodes")
    play([{"cairn.hci.ceph_info": {"wait": 300}}])


def compare(bench: Bench, ways: dict[str, list[list[float]]]) -> None:
    """Add the rates of two ways, the second compared with the first."""
    (plain, first), (other, second) = ways.items()
    for number, (kind, how, size, _) in enumerate(LOADS):
        what = f"{how} {kind} of {size}"
        floor = bench.add(f"{what}, {plain}", [run[number] for run in first], "/s")
        bench.add(f"{what}, {other}", [run[number] for run in second], "/s", against=floor)


def encryption(bench: Bench) -> None:
    """Measure plain connections before and after encrypted ones, because the speed of a machine drifts."""
    # Containers are so much faster than emulated nodes that a run would last less than a second.
    scale = 4
    encrypt(False)
    before = measured(scale)
    try:
        encrypt(True)
        encrypted = measured(scale) + measured(scale)
    finally:
        encrypt(False)
    compare(bench, {"plain": before + measured(scale), "encrypted": encrypted})


def placement(bench: Bench) -> None:
    """Measure an OSD in its storage VM, then on its node."""
    osd = only_osd()
    guest = measured()
    give_to_node()
    assert only_osd() == osd
    host = measured()
    give_to_storage_vm(osd[0])
    assert only_osd() == osd
    compare(bench, {"OSD on the node": host, "OSD in a storage VM": guest})


def main() -> None:
    """Run one of the comparisons."""
    comparisons = {"placement": placement, "encryption": encryption}
    top = argparse.ArgumentParser(description=(__doc__ or "").partition("\n")[0])
    top.add_argument("comparison", choices=comparisons)
    name = top.parse_args().comparison
    bench = Bench(name)
    comparisons[name](bench)
    bench.finish()


if __name__ == "__main__":
    main()
