# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures disks through their OSDs, and a pool as a client. Neither touches anybody's data.

Private to the collection.
"""

from __future__ import annotations

import json
import os
import time
from collections.abc import Callable, Collection, Iterator
from contextlib import suppress
from functools import partial
from statistics import median

from ...base.resource import Object, ResourceError
from ...base.units import MIB
from ...engines.ceph.connection import Cluster, librados
from ...engines.ceph.report import Lock
from ...engines.osd import map as osd_map
from .verdict import Subject

LOCK = "/run/lock/cairn.benchmark"
BLOCK = 4096
# The writes of VMs wait behind ours. So the amount doubles only until it takes that many seconds.
BURST = 0.2
AMOUNTS = tuple(MIB << step for step in range(8))
SAMPLES = 15
# Always the same, so that they are on the same OSDs, and a run removes those of an interrupted one.
OBJECTS = tuple(f"cairn.benchmark.{number}" for number in range(SAMPLES))
# Slow operations are not among them: they are a reason to measure.
UNFIT = {
    *("MON_DOWN", "OSD_DOWN", "PG_AVAILABILITY", "PG_DEGRADED", "PG_DAMAGED"),
    *("OSD_NEARFULL", "OSD_BACKFILLFULL", "OSD_FULL", "POOL_FULL"),
}


def unfit_reasons(status: Object, *, storage: bool = True) -> str:
    """Return why Ceph should get no more load now. A slow recovery is a reason to measure the network. Pure."""
    checks = UNFIT if storage else {"MON_DOWN"}
    return "; ".join(one["summary"]["message"] for name, one in status["health"]["checks"].items() if name in checks)


def ceph_status(cluster: Cluster) -> Object:
    """Return what `ceph status` shows."""
    status: Object = cluster.command({"prefix": "status"})
    return status


def measure_alone(seconds: int) -> None:
    """Wait until no other benchmark runs on this node. The lock ends with this process."""
    Lock(seconds, LOCK).take()


def osd_bench(cluster: Cluster, osd: int, size: int) -> float:
    """Return the seconds in which an OSD commits that many bytes to objects of its own, which it then removes."""
    command = {"prefix": "bench", "count": size, "size": min(size, MIB), "format": "json"}
    number, answer, text = cluster.rados.osd_command(osd, json.dumps(command), b"")
    if number:
        raise ResourceError(cluster.failure("bench", -number, text))
    return float(json.loads(answer)["elapsed_sec"])


def measure_disk(write: Callable[[int], float]) -> dict[str, float]:
    """Return the rate of large writes, and the latency of small ones. `write` returns the seconds for an amount."""

    def burst(size: int) -> float:
        seconds = write(size)
        time.sleep(seconds)
        return seconds

    latency = median(write(BLOCK) for _sample in range(SAMPLES))
    for size in AMOUNTS:
        seconds = burst(size)
        if seconds >= BURST or size == AMOUNTS[-1]:
            seconds = median((seconds, burst(size), burst(size)))
        if seconds >= BURST:
            break
    return {"write": size / seconds, "latency": latency}


def disk_subjects(cluster: Cluster, nodes: Collection[str]) -> Iterator[Subject]:
    """Yield the OSDs of these nodes that are up."""
    details = {one["id"]: one for one in cluster.command({"prefix": "osd metadata"})}
    for number, osd in sorted(osd_map.read(cluster).items()):
        if osd["up"] and osd["host"] in nodes:
            own = details.get(number, {})
            # The former has model and serial number, too.
            device = own.get("device_ids") or own.get("devices") or "unknown device"
            name = f"disk of osd.{number} on {osd['host']} ({device})"
            about = {"kind": "disk", "name": name, "osd": number, "node": osd["host"], "device": device}
            # Ceph puts NVMe and SATA into the same class.
            family = f"{osd['class']}/{'nvme' in own.get('devices', '')}/{own.get('bluefs_dedicated_db')}"
            measure = partial(measure_disk, partial(osd_bench, cluster, number))
            yield Subject(f"disk/{osd['uuid']}", family, about, measure)


def median_seconds(operation: Callable[[str], object]) -> float:
    """Apply an operation to our objects, one at a time."""
    times = []
    for name in OBJECTS:
        start = time.monotonic()
        operation(name)
        times.append(time.monotonic() - start)
    return median(times)


def measure_pool(cluster: Cluster, pool: str) -> dict[str, float]:
    """Return what a VM gets that waits for each request, with network and copies."""
    rados, data = librados(), os.urandom(MIB)
    with cluster.ioctx(pool) as context:
        try:
            return {
                "write": len(data) / median_seconds(lambda name: context.write_full(name, data)),
                "read": len(data) / median_seconds(lambda name: context.read(name, len(data))),
                "latency": median_seconds(lambda name: context.write(name, data[:BLOCK])),
            }
        except rados.Error as error:
            raise ResourceError(str(error)) from error
        finally:
            with suppress(rados.Error):
                for name in OBJECTS:
                    context.remove_object(name)


def pool_subject(cluster: Cluster, pool: str) -> Subject:
    """Return a pool, as this node sees it."""
    node = os.uname().nodename
    about = {"kind": "pool", "name": f"pool {pool}", "pool": pool, "node": node}
    return Subject(f"pool/{pool}/{node}", pool, about, partial(measure_pool, cluster, pool))
