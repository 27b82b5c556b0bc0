"""Run `rbd bench` twice: with an OSD on its node and in a storage VM, or with plain and encrypted connections.

`placement` needs the converged lab of the scenario passthrough_smoke. Its only OSD is moved to the node and back to the
storage VM, as docs/handbook/setup/storage-vms.md describes, and keeps its data. `encryption` needs any converged lab.
"""

from __future__ import annotations

import argparse
import json
import re
from collections.abc import Iterator
from contextlib import contextmanager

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


def rates() -> list[float]:
    """Return the requests per second of each load."""
    # Without librbd's cache, to measure the OSD.
    past = f"rbd bench {IMAGE} --rbd-cache=false --io-type"
    printed = commands(
        *(f"{past} {kind} --io-pattern {how} --io-size {io} --io-total {mib}M" for kind, how, io, mib in LOADS)
    )
    return [float(re.findall(r"ops/sec: ([\d.]+)", text)[-1]) for text in printed]


@contextmanager
def filled_image() -> Iterator[None]:
    """Provide the image. It is full, so that reads come from the disk."""
    commands(f"rbd create --size 256M {IMAGE}", f"rbd bench {IMAGE} --io-type write --io-size 4M --io-total 256M")
    try:
        yield
    finally:
        commands(f"rbd rm --no-progress {IMAGE}")


def measured() -> list[list[float]]:
    """Return the rates of several runs."""
    with filled_image():
        return [rates() for _ in range(RUNS)]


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
    """Switch the encryption of Ceph's traffic as the role ceph does, without the time of a whole run."""
    modes = dict.fromkeys(("ms_cluster_mode", "ms_service_mode", "ms_client_mode"), "secure" if wanted else None)
    switch = {"cairn.hci.ceph_config": {"name": "global", "options": modes}, "run_once": True}
    reset = "ss --kill --tcp --numeric state established ( sport >= 6800 and sport <= 7568 and not src 127.0.0.1 )"
    play([switch, {"ansible.builtin.command": reset}], "nodes")


def compare(bench: Bench, ways: dict[str, list[list[float]]]) -> None:
    """Add the rates of two ways, the second compared with the first."""
    (plain, first), (other, second) = ways.items()
    for number, (kind, how, size, _) in enumerate(LOADS):
        what = f"{how} {kind} of {size}"
        floor = bench.add(f"{what}, {plain}", [run[number] for run in first], "/s")
        bench.add(f"{what}, {other}", [run[number] for run in second], "/s", against=floor)


def encryption(bench: Bench) -> None:
    """Measure plain and encrypted connections in turns, because the speed of a machine drifts."""
    ways: dict[str, list[list[float]]] = {"plain": [], "encrypted": []}
    try:
        with filled_image():
            for _ in range(RUNS):
                for way, runs in ways.items():
                    encrypt(way == "encrypted")
                    runs.append(rates())
    finally:
        encrypt(True)
        ansible("playbooks/site.yml", "--tags", "ceph")
    compare(bench, ways)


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
