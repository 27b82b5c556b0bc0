"""Measure one RBD image through librbd and through QEMU: `disk_node.py RUNS CACHE DISCARD THREADS`.

`disk_node.py RUNS` measures a volume in each pool outside Ceph instead: bare, and as libvirt would give it to QEMU.
`disk_node.py` prints the resident MiB of the programs that each kind of storage needs.
`disk_node.py drive SOCKET LOAD COUNT` stands in for a guest's driver.

Prints the requests per second of each run, by load and way. The ways take turns, because a machine's speed drifts.
"""

from __future__ import annotations

import ctypes
import json
import re
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from ctypes.util import find_library
from functools import partial
from importlib import import_module
from pathlib import Path
from typing import Any, NamedTuple

POOL, NAME, USER = "vms", "bench-disk", "libvirt"
LIBRARY, CODE = "/usr/local/lib/cairn/library/current", "ansible_collections.cairn.hci.plugins.module_utils."
KIB, MIB = 1 << 10, 1 << 20
SIZE, DEPTH = 128 * MIB, 16
# Seconds that a run should take, and that a command may take.
SECONDS, PATIENCE = 2, 300
# The sizes of libblkio's blkio_mem_region and blkio_completion in words of 64 bits.
REGION_WORDS = 5
COMPLETION_WORDS = 4


class Load(NamedTuple):
    """Requests of one kind and size. QEMU has no random pattern, so it leaps by `step`, to another object each time."""

    kind: str
    size: int
    pattern: str
    step: int


LOADS = {
    "4 KiB, read": Load("read", 4 * KIB, "rand", 20 * MIB + 148 * KIB),
    "4 KiB, write": Load("write", 4 * KIB, "rand", 20 * MIB + 148 * KIB),
    "4 MiB, read": Load("read", 4 * MIB, "full-seq", 4 * MIB),
    "4 MiB, write": Load("write", 4 * MIB, "full-seq", 4 * MIB),
}
# Patterns for the command lines of their processes. DRBD itself is in the kernel.
PROGRAMS = {"Ceph": r"^\S*ceph-(osd|mon|mgr) ", "etcd": r"^\S*/etcd\b", "cairn-mirrored": "/mirrored.py serve"}
Command = Callable[[Load, int], list[str]]


def run(*command: str) -> str:
    """Run a command that must succeed, and return its output."""
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, timeout=PATIENCE).stdout


def librbd(load: Load, count: int) -> list[str]:
    """Return the command for librbd alone."""
    requests = [f"--io-type={load.kind}", f"--io-size={load.size}", f"--io-total={count * load.size}"]
    return ["rbd", f"--id={USER}", "bench", f"{POOL}/{NAME}", *requests, f"--io-pattern={load.pattern}"]


def qemu(image: str, cache: str, load: Load, count: int, aio: str = "threads") -> list[str]:
    """Return the command for QEMU's block layer."""
    writing = ["-w", "--pattern=165"] if load.kind == "write" else []
    requests = ["-c", str(count), "-d", str(DEPTH), "-s", str(load.size), "-S", str(load.step)]
    engine = ["-n"] if aio == "native" else []
    return ["qemu-img", "bench", *writing, *requests, "-t", cache, *engine, "--image-opts", image]


def layers(discard: str) -> str:
    """Return the block nodes that libvirt makes of a raw disk in RBD."""
    source = f"file.driver=rbd,file.pool={POOL},file.image={NAME},file.user={USER}"
    return f"driver=raw,discard={discard},{source}"


def drive(socket: str, load: Load, count: int) -> None:
    """Keep DEPTH requests in a virtio queue, each with its own buffer in shared memory as in a guest, and flush.

    qemu-img can't: it copies each request through a bounce buffer that holds 128 KiB more than one of them.
    """
    blkio, word = ctypes.CDLL("libblkio.so.1"), ctypes.c_uint64
    blkio.blkio_get_queue.restype, blkio.blkio_get_error_msg.restype = ctypes.c_void_p, ctypes.c_char_p
    device, region, completion = ctypes.c_void_p(), (word * REGION_WORDS)(), (word * COMPLETION_WORDS)()

    def check(result: int) -> None:
        if result < 0:
            sys.exit(f"The virtio queue has failed with {result}: {blkio.blkio_get_error_msg().decode()}")

    def completed() -> int:
        """Wait for a request, and return its buffer."""
        check(blkio.blkioq_do_io(queue, completion, 1, 1, None))
        check(ctypes.c_int(completion[2]).value)
        return int(completion[0])

    check(blkio.blkio_create(b"virtio-blk-vhost-user", ctypes.byref(device)))
    check(blkio.blkio_set_str(device, b"path", socket.encode()))
    check(blkio.blkio_connect(device))
    check(blkio.blkio_start(device))
    check(blkio.blkio_alloc_mem_region(device, region, word(DEPTH * load.size)))
    check(blkio.blkio_map_mem_region(device, region))
    ctypes.memset(region[0], 165, DEPTH * load.size)
    queue, submit = ctypes.c_void_p(blkio.blkio_get_queue(device, 0)), blkio[f"blkioq_{load.kind}"]
    for number in range(count):
        buffer = word(region[0] + number * load.size if number < DEPTH else completed())
        submit(queue, word(number * load.step % SIZE), buffer, word(load.size), buffer, 0)
    for _request in range(min(count, DEPTH)):
        completed()
    blkio.blkioq_flush(queue, None, 0)
    completed()


def guest(socket: Path, load: Load, count: int) -> list[str]:
    """Return the command for a virtio queue."""
    return [sys.executable, __file__, "drive", str(socket), json.dumps(load), str(count)]


@contextmanager
def virtqueue(cache: str, discard: str, threads: int) -> Iterator[Command]:
    """Serve the image as a virtio disk, with QEMU's block layer in a process of its own."""
    with tempfile.TemporaryDirectory() as folder:
        socket, pid = Path(folder, "socket"), Path(folder, "pid")
        direct = "on" if cache in {"none", "directsync"} else "off"
        export = f"type=vhost-user-blk,id=disk,node-name=disk,writable=on,addr.type=unix,addr.path={socket}"
        command = ["qemu-storage-daemon", f"--pidfile={pid}", *(["--object=iothread,id=io"] if threads else [])]
        command += [f"--blockdev={layers(discard)},node-name=disk,cache.direct={direct}"]
        with subprocess.Popen([*command, f"--export={export}{',iothread=io' if threads else ''}"]) as daemon:
            try:
                while not pid.exists() and daemon.poll() is None:
                    time.sleep(0.05)
                yield partial(guest, socket)
            finally:
                daemon.terminate()


def seconds(command: list[str]) -> float:
    """Return how long a command takes. That includes the last flush, which qemu-img leaves out of its own figure."""
    started = time.monotonic()
    run(*command)
    return time.monotonic() - started


def rate(command: Command, load: Load, count: int) -> float:
    """Return the requests per second, without the time to start and to connect."""
    idle = seconds(command(load, 1))
    return count / max(seconds(command(load, count + 1)) - idle, SECONDS / 100)


def direct_rate(command: Command, load: Load, count: int) -> float:
    """Return the requests per second by qemu-img's own clock. That is exact if no cache is left to flush."""
    return count / float(re.findall(r"Run completed in ([\d.]+) seconds", run(*command(load, count)))[0])


def fitting_count(load: Load) -> int:
    """Return the number of requests that take about SECONDS."""
    count, idle = DEPTH, seconds(librbd(load, 1))
    while (taken := seconds(librbd(load, count)) - idle) < SECONDS / 2:
        count *= 4
    return max(DEPTH, int(count * SECONDS / taken))


def measure(runs: int, cache: str, discard: str, threads: int) -> dict[str, dict[str, list[float]]]:
    """Return the rates by load and way."""
    ways = {
        "librbd": partial(nullcontext, librbd),
        "block": partial(nullcontext, partial(qemu, layers(discard), cache)),
    }
    queues = {"ours": partial(virtqueue, cache, discard, threads), "plain": partial(virtqueue, "default", "ignore", 0)}
    counts = {name: fitting_count(load) for name, load in LOADS.items()}
    found: dict[str, dict[str, list[float]]] = {name: {} for name in LOADS}
    # Debian 12 has no libblkio.
    chosen = [*ways.items(), *(queues.items() if find_library("blkio") else ())]
    for name, load in LOADS.items():
        for way, opened in chosen * runs:
            with opened() as command:
                found[name].setdefault(way, []).append(rate(command, load, counts[name]))
    return found


def our_driver(pool: Any) -> Any:
    """Return the element `driver` of a new VM's disk in a pool."""
    names = ("options", "hardware", "to_xml")
    options, hardware, to_xml = (import_module(f"{CODE}engines.libvirt.{name}") for name in names)
    host = options.Capabilities("kvm", "x86_64", frozenset({"q35"}), 0)
    disk = {"name": "disk0", "pool": pool.name, "image": NAME}
    given = {"name": "new", "hardware": hardware.VERSIONS[-1], "disks": [disk]}
    wanted = options.Normaliser(given, None, host, {"pools": {pool.name: pool.can}}).options()
    return to_xml.domain_xml(wanted, host).find("devices/disk/driver")


def measure_pool(pool: Any, runs: int) -> dict[str, dict[str, list[float]]]:
    """Return the rates of a full volume by load and way. The bare one is its device, or a raw file beside its file.

    A volume on a pair of nodes is read from this node's copy alone, so that is the bare one for reads.
    """
    driver, is_file = our_driver(pool), pool.can.disk_type == "file"
    protocol = "file" if is_file else "host_device"
    with pool.qemu_image(NAME) as image:
        bare = f"{image.file}.bare" if is_file else image.file
        if is_file:
            run("truncate", f"--size={SIZE}", bare)
        nodes = f"driver={driver.get('type')},discard={driver.get('discard', 'ignore')},file.driver={protocol}"
        ways = {
            "bare": partial(qemu, f"driver={protocol},filename={bare}", "none", aio="native"),
            "ours": partial(
                qemu, f"{nodes},file.filename={image.file}", driver.get("cache"), aio=driver.get("io", "threads")
            ),
        }
        for command in ways.values():
            run(*command(LOADS["4 MiB, write"], SIZE // (4 * MIB)))
        found: dict[str, dict[str, list[float]]] = {name: {} for name in LOADS}
        for name, load in LOADS.items():
            chosen = dict(ways)
            if pool.can.paired and load.kind == "read":
                own = pool.disks.group.device(pool.copy(NAME).data)
                chosen["bare"] = partial(qemu, f"driver={protocol},filename={own}", "none", aio="native")
            count = max(2 * DEPTH, int(SECONDS * direct_rate(chosen["bare"], load, 16 * MIB // load.size)))
            for way, command in list(chosen.items()) * runs:
                found[name].setdefault(way, []).append(direct_rate(command, load, count))
    return found


def measure_pools(runs: int) -> dict[str, object]:
    """Return the rates of each pool that this node has, by the title of its kind."""
    sys.path.append(LIBRARY)
    storage, found = import_module(f"{CODE}engines.pools.storage").Storage(), dict[str, object]()
    for pool in (storage[name] for name in storage.declared):
        if NAME not in pool.volumes():
            pool.create(NAME, SIZE)
        try:
            found[pool.can.title] = measure_pool(pool, runs)
        finally:
            pool.remove(NAME)
    return found


def memory() -> dict[str, float]:
    """Return the resident MiB of those PROGRAMS that run on this node."""
    processes = [line.split(maxsplit=1) for line in run("ps", "-e", "-o", "rss=,args=").splitlines()]
    sums = {name: sum(int(kib) for kib, line in processes if re.search(one, line)) for name, one in PROGRAMS.items()}
    return {name: kib / KIB for name, kib in sums.items() if kib}


def main() -> None:
    """Make a full image, measure it, and remove it."""
    if len(sys.argv) == 1:
        print(json.dumps(memory()))
        return
    if len(sys.argv) == 2:
        print(json.dumps(measure_pools(int(sys.argv[1]))))
        return
    if sys.argv[1] == "drive":
        drive(sys.argv[2], Load(*json.loads(sys.argv[3])), int(sys.argv[4]))
        return
    if not shutil.which("rbd"):
        print("{}")
        return
    runs, cache, discard, threads = sys.argv[1:]
    rbd, image = ("rbd", f"--id={USER}"), f"{POOL}/{NAME}"
    if NAME not in run(*rbd, "ls", POOL).split():
        run(*rbd, "create", f"--size={SIZE // MIB}M", image)
    try:
        # A guest flushes while it boots, which switches librbd's cache on.
        run(*rbd, "config", "image", "set", image, "rbd_cache_writethrough_until_flush", "false")
        run(*librbd(LOADS["4 MiB, write"], SIZE // (4 * MIB)))
        print(json.dumps(measure(int(runs), cache, discard, int(threads))))
    finally:
        run(*rbd, "rm", "--no-progress", image)


if __name__ == "__main__":
    main()
