"""Runs on a node: back up a VM's disk in several ways, and print the figures as JSON.

The VM is never started. Its disk is written through librbd, as QEMU does it for a guest.
"""

from __future__ import annotations

import json
import multiprocessing
import os
import random
import shutil
import subprocess
import sys
import time
from contextlib import suppress
from typing import Any

import rbd

sys.path.insert(0, "/usr/local/lib/cairn/library/current")

from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.connection import Cluster
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.storage import Storage
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.job import VmBackup
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.manifests import remove_copy
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.night import CONNECTION
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.restic import Restic
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.settings import Settings
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.find import VmFinder

# In memory, because a real repository doesn't share its disk with the OSDs, as all files of the lab do.
NAME, POOL, FOLDER = "backup-bench", "vms", "/dev/shm/backup-bench"
IMAGE = f"{NAME}.disk0"
MIB, OBJECT = 1 << 20, 4 << 20
OBJECTS = 200
# The 99th percentile needs thousands of writes. Pauses, in seconds, and backups take turns, so noise hits both.
ROUNDS, PAUSE = 3, 25
DOMAIN = (
    f"<domain type='qemu'><name>{NAME}</name><memory>65536</memory><os><type>hvm</type></os>"
    f"<devices><disk type='network'><source protocol='rbd' name='{POOL}/{IMAGE}'/>"
    "<target dev='vda' bus='virtio'/></disk></devices></domain>"
)
SECRETS = {"RESTIC_PASSWORD": "bench", "RESTIC_CACHE_DIR": f"{FOLDER}/cache"}


def timed(action: Any) -> float:
    """Return how many seconds something takes."""
    start = time.monotonic()
    action()
    return time.monotonic() - start


def shell(command: str) -> None:
    """Run a command."""
    subprocess.run(
        ["bash", "-o", "pipefail", "-c", command], check=True, stdout=subprocess.DEVNULL, env=os.environ | SECRETS
    )


def guest(results: Any) -> None:
    """Write 4 KiB fifty times a second into one object of the disk, and report when each write began and ended."""
    # Like QEMU, it shares neither a process nor a session with the backup.
    os.setsid()
    with Cluster(CONNECTION) as cluster, cluster.ioctx(POOL) as ioctx, rbd.Image(ioctx, IMAGE) as disk:
        while True:
            time.sleep(0.02)
            start = time.monotonic()
            disk.write(os.urandom(4096), random.randrange(OBJECT // 4096) * 4096)
            disk.flush()
            results.put((start, time.monotonic()))


def first_backups(job: VmBackup, restic: Restic) -> dict[str, Any]:
    """Make first backups, each after a pause, under a guest's writes. Return their times, and those of the writes."""
    processes = multiprocessing.get_context("spawn")
    results = processes.Queue()
    writer = processes.Process(target=guest, args=(results,))
    writer.start()
    found: dict[str, list[float]] = {"first": [], "before": [], "during": []}
    try:
        results.get(timeout=60)
        for _round in range(ROUNDS):
            # Otherwise, this would be no first backup.
            if os.path.exists(restic.repository):
                shutil.rmtree(restic.repository)
            restic.open()
            pause = time.monotonic()
            time.sleep(PAUSE)
            begin = time.monotonic()
            found["first"].append(timed(lambda: job.run(NAME)))
            while (write := results.get(timeout=60))[0] < begin + found["first"][-1]:
                if write[0] > pause:
                    found["before" if write[1] < begin else "during"].append(1000 * (write[1] - write[0]))
    finally:
        writer.kill()
    return found


def percentile(values: list[float]) -> float:
    """Return the 99th percentile."""
    return sorted(values)[int(len(values) * 0.99)]


def measure(ioctx: Any, job: VmBackup, restic: Restic) -> dict[str, Any]:
    """Return all figures."""
    with rbd.Image(ioctx, IMAGE) as disk:
        for number in range(OBJECTS):
            disk.write(os.urandom(OBJECT // 2) + bytes(OBJECT // 2), number * OBJECT)
    found = first_backups(job, restic)
    changed = OBJECTS // 100
    with rbd.Image(ioctx, IMAGE) as disk:
        for number in range(50, 50 + changed):
            disk.write(os.urandom(4096), number * OBJECT)
    second = timed(lambda: job.run(NAME))
    snapshot = restic.points(NAME)[-1]["snapshot"]
    summary = json.loads(restic.run("snapshots", "--json", "--host", NAME))[-1]["summary"]
    export = f"rbd export --no-progress {POOL}/{IMAGE}@{snapshot} -"
    stdin = f"{export} | restic -r {FOLDER}/stdin backup --stdin --host {NAME}"
    shell(f"restic -r {FOLDER}/stdin init; {stdin}")
    return {
        "first": found["first"],
        "second": second,
        # Four files describe the backup. One more object was changed by the writer.
        "read": summary["files_new"] + summary["files_changed"] - 4,
        "changed": changed + 1,
        "stdin": timed(lambda: shell(stdin)),
        "export": timed(lambda: shell(f"{export} > /dev/null")),
        "before": percentile(found["before"]),
        "during": percentile(found["during"]),
    }


def main() -> None:
    """Create the VM, measure, and remove it."""
    os.makedirs(FOLDER, exist_ok=True)
    # Only a VM with a schedule keeps the snapshot that its next backup is compared with.
    vms = {NAME: {"backup": "daily"}}
    settings = Settings(
        POOL, [os.uname().nodename], f"{FOLDER}/repository", "bench", {}, False, "00:00-23:59", 100 * MIB, vms
    )
    restic = Restic(settings)
    with Storage(CONNECTION) as storage, VmFinder(storage, POOL, settings.nodes) as finder:
        ioctx = storage.ceph[POOL]
        try:
            rbd.RBD().create(ioctx, IMAGE, 2 * OBJECTS * OBJECT)
            shell(f'echo "{DOMAIN}" > {FOLDER}/domain.xml; virsh -q define {FOLDER}/domain.xml')
            job = VmBackup(finder, restic, settings, lambda _done, _size: None)
            print(json.dumps(measure(ioctx, job, restic)))
        finally:
            shell(f"virsh -q undefine {NAME} || true; rbd snap purge --no-progress {POOL}/{IMAGE} || true")
            with suppress(rbd.ImageNotFound):
                rbd.RBD().remove(ioctx, IMAGE)
            remove_copy(finder.store, NAME)
            shutil.rmtree(FOLDER)


if __name__ == "__main__":
    main()
