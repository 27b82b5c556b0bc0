"""Compare QEMU's block layer, with the settings of a new VM's disk, with librbd alone and with libvirt's defaults.

There is no guest. qemu-img drives the block layer, and libblkio a virtio queue of qemu-storage-daemon, because only
that can have an I/O thread. Each makes 16 requests at a time. RUNS in the environment sets the number of runs.

If the lab has pools outside Ceph, each is compared with the same requests to its bare device or file, with Linux's AIO.
For a mirrored pool, that is the DRBD device for writes, and the node's own logical volume for reads. ONLY=pools
leaves Ceph out.
"""

from __future__ import annotations

import os

from _bench import Bench, script
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.hardware import VERSIONS
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.options import Capabilities, Normaliser
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.to_xml import domain_xml

RUNS = int(os.environ.get("RUNS", "7"))


def our_settings() -> tuple[str, str, int]:
    """Return the cache mode, the handling of discards, and the number of I/O threads of a new VM's disk."""
    host = Capabilities("kvm", "x86_64", frozenset({"q35"}), 0)
    options = {"name": "new", "hardware": VERSIONS[-1], "disks": [{"name": "disk0", "pool": "vms", "image": "new"}]}
    (driver,) = domain_xml(Normaliser(options, None, host, {}).options(), host).iterfind("devices/disk/driver")
    return driver.get("cache", "writeback"), driver.get("discard", "ignore"), int("iothread" in driver.attrib)


def shares(rates: list[float], others: list[float]) -> list[float]:
    """Return the ratio of each pair of runs, which were made right after each other."""
    return [rate / other for rate, other in zip(rates, others, strict=True)]


def add_ceph(bench: Bench) -> None:
    """Measure an image in Ceph, if the lab has it."""
    for load, ways in script("disk_node.py", RUNS, *our_settings()).items():
        bench.add(f"{load}, librbd alone", ways["librbd"], "/s")
        compared = {"QEMU's block layer with our settings": "block"}
        if "ours" in ways:
            compared |= {"a virtio queue with our settings": "ours", "a virtio queue with libvirt's defaults": "plain"}
        for title, way in compared.items():
            figure = bench.add(f"{load}, {title}", shares(ways[way], ways["librbd"]), "of librbd")
            if way == "block" or (way, load) == ("ours", "4 MiB, read"):
                figure["target"] = "at least 0.9"


def main() -> None:
    """Measure on the first node."""
    bench = Bench("disk")
    if os.environ.get("ONLY") != "pools":
        add_ceph(bench)
    for kind, loads in script("disk_node.py", RUNS).items():
        for load, ways in loads.items():
            bench.add(f"{load}, {kind}, bare", ways["bare"], "/s")
            figure = bench.add(f"{load}, {kind}, with our settings", shares(ways["ours"], ways["bare"]), "of bare")
            figure["target"] = "at least 0.9"
    for program, mebibytes in script("disk_node.py").items():
        bench.add(f"memory of {program} on one node", [mebibytes], "MiB")
    bench.finish()


if __name__ == "__main__":
    main()
