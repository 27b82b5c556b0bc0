"""Measure live moves of a disk, and the memory of a move and of a backup: `move_node.py RUNS`.

The disk goes from Ceph through each other pool and back. Its domain is paused, and has no guest.
"""

from __future__ import annotations

import json
import os
import resource
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from importlib import import_module
from itertools import pairwise
from typing import Any
from xml.etree import ElementTree as ET

LIBRARY, CODE = "/usr/local/lib/cairn/library/current", "ansible_collections.cairn.hci.plugins.module_utils."
HOME, NAME, VOLUME, COPY = "vms", "bench-move", "bench-move.disk0", "bench-move.copy"
MIB = 1 << 20
SIZES = (8 * MIB, 512 * MIB)
DOMAIN = f"""<domain type='qemu'><name>{NAME}</name><memory unit='MiB'>32</memory><os><type>hvm</type></os><devices>
<controller type='usb' model='none'/>
<disk device='disk'><driver name='qemu' type='raw' cache='writeback' discard='unmap'/>
<target dev='vda'/><alias name='ua-disk0'/></disk></devices></domain>"""


def library(name: str) -> Any:
    """Import a part of the node's library."""
    return import_module(CODE + name)


@contextmanager
def opened() -> Iterator[Any]:
    """Yield the finder of VMs, with the open storage."""
    storage = library("engines.pools.storage").Storage(library("engines.store.opener").options_here(600))
    with storage, library("verbs.snapshot.find").VmFinder(storage, HOME) as finder:
        yield finder


def disk_in(finder: Any, pool: str) -> dict[str, str]:
    """Return the options of the disk in a pool."""
    secret = finder.connection(finder.own).listSecrets()[0]
    return {"name": "disk0", "pool": pool, "image": VOLUME, "ceph_user": "libvirt", "ceph_secret_uuid": secret}


def seconds(action: Callable[..., object], *arguments: object) -> float:
    """Return how long a call takes."""
    started = time.monotonic()
    action(*arguments)
    return time.monotonic() - started


@contextmanager
def running(finder: Any, size: int, pools: list[str]) -> Iterator[None]:
    """Start the domain with a disk in Ceph that is full of random data; afterwards, remove all."""
    finder.storage[HOME].create(VOLUME, size)
    with finder.storage[HOME].open(VOLUME) as volume:
        for at in range(0, size, 4 * MIB):
            volume.write(at, os.urandom(4 * MIB))
        volume.flush()
    root = ET.fromstring(DOMAIN)
    library("engines.libvirt.to_xml").put_source(root.find("devices/disk"), disk_in(finder, HOME))
    domain = finder.connection(finder.own).defineXML(ET.tostring(root, "unicode"))
    try:
        domain.createWithFlags(library("engines.libvirt.connection").binding().VIR_DOMAIN_START_PAUSED)
        yield
    finally:
        if domain.isActive():
            domain.destroy()
        domain.undefine()
        for pool in set(pools):
            for name in (VOLUME, COPY):
                library("verbs.move_disk.definition").discard_image(finder.storage, f"{pool}/{name}")


def convert(old: Any, new: Any, size: int) -> None:
    """Copy the disk with qemu-img into a new volume."""
    new.create(COPY, size)
    # Only Ceph lends an image that a domain has.
    place = library("engines.pools.places").place_of(old.can, f"{old.name}/{VOLUME}")
    lent = old.qemu_image(VOLUME) if old.name == HOME else nullcontext(library("engines.pools.pool").QemuImage(place))
    with lent as source, new.qemu_image(COPY) as target:
        command = ["qemu-img", "convert", "-n", "-U", "-t", "none", "-T", "none", "-f", old.can.format]
        subprocess.run([*command, "-O", target.format, source.file, target.file], check=True)


def move(finder: Any, old: str, new: str) -> None:
    """Move the disk as site.yml does. The old one is deleted, and doesn't fill the trash."""
    without_finish = type("Move", (library("verbs.move_disk.block_copy").LiveMove,), {"finish": lambda _self: None})
    without_finish(finder, finder.get(NAME), f"{old}/{VOLUME}", disk_in(finder, new)).run()


def back_up(finder: Any) -> None:
    """Make a backup into a new repository."""
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        settings = library("verbs.backup.settings").Settings(HOME, [], folder, "secret", {}, False, "", 0, {})
        restic = library("verbs.backup.restic").Restic(settings)
        restic.open()
        library("verbs.backup.job").VmBackup(finder, restic, settings, lambda *_progress: None).run(NAME)


def peak() -> float:
    """Return the most MiB that this process has had."""
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024


def measure(size: int, runs: int) -> dict[str, Any]:
    """Return the seconds of each move and of qemu-img, by the kinds of both pools."""
    found: dict[str, Any] = {"ways": {}}
    with opened() as finder:
        storage = finder.storage
        pools = [HOME, *storage.declared, HOME]
        with running(finder, size, pools):
            for old, new in list(pairwise(pools)) * runs:
                way = found["ways"].setdefault(f"from {storage.can(old).title} to {storage.can(new).title}", [])
                plain = seconds(convert, storage[old], storage[new], size)
                storage[new].remove(COPY)
                way.append([plain, seconds(move, finder, old, new)])
                library("verbs.move_disk.definition").discard_image(storage, f"{old}/{VOLUME}")
            found["move"] = peak()
            move(finder, HOME, pools[1])
            back_up(finder)
            found["backup"] = peak()
    return found


def main() -> None:
    """Measure each size in a process of its own."""
    sys.path.append(LIBRARY)
    if len(sys.argv) == 3:
        print(json.dumps(measure(int(sys.argv[2]), int(sys.argv[1]))))
        return
    commands = {size // MIB: [sys.executable, *sys.argv, str(size)] for size in SIZES}
    print(json.dumps({size: json.loads(subprocess.check_output(command)) for size, command in commands.items()}))


if __name__ == "__main__":
    main()
