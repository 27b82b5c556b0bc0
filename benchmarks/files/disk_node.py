"""Measure one RBD image through librbd and through QEMU: `disk_node.py RUNS CACHE DISCARD THREADS`.

Prints the requests per second of each run, by load and way. The ways take turns, because a machine's speed drifts.
"""

from __future__ import annotations

import json
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from functools import partial
from pathlib import Path
from typing import NamedTuple

POOL, NAME, USER = "vms", "bench-disk", "libvirt"
KIB, MIB = 1 << 10, 1 << 20
SIZE, DEPTH = 128 * MIB, 16
# Seconds that a run should take, and that a command may take.
SECONDS, PATIENCE = 2, 300
# The driver that qemu-img has in place of a guest's. Debian 12's QEMU lacks it.
DRIVER = "virtio-blk-vhost-user"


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
Command = Callable[[Load, int], list[str]]


def run(*command: str) -> str:
    """Run a command that must succeed, and return its output."""
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, timeout=PATIENCE).stdout


def librbd(load: Load, count: int) -> list[str]:
    """Return the command for librbd alone."""
    requests = [f"--io-type={load.kind}", f"--io-size={load.size}", f"--io-total={count * load.size}"]
    return ["rbd", f"--id={USER}", "bench", f"{POOL}/{NAME}", *requests, f"--io-pattern={load.pattern}"]


def qemu(image: str, cache: str, load: Load, count: int) -> list[str]:
    """Return the command for QEMU's block layer."""
    writing = ["-w", "--pattern=165"] if load.kind == "write" else []
    requests = ["-c", str(count), "-d", str(DEPTH), "-s", str(load.size), "-S", str(load.step)]
    return ["qemu-img", "bench", *writing, *requests, "-t", cache, "--image-opts", image]


def layers(discard: str) -> str:
    """Return the block nodes that libvirt makes of a raw disk in RBD."""
    source = f"file.driver=rbd,file.pool={POOL},file.image={NAME},file.user={USER}"
    return f"driver=raw,discard={discard},{source}"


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
                yield partial(qemu, f"driver={DRIVER},path={socket}", "none")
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


def fitting_count(load: Load) -> int:
    """Return the number of requests that take librbd about SECONDS."""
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
    chosen = [*ways.items(), *(queues.items() if DRIVER in run("qemu-img", "--help") else ())]
    for name, load in LOADS.items():
        for way, opened in chosen * runs:
            with opened() as command:
                found[name].setdefault(way, []).append(rate(command, load, counts[name]))
    return found


def main() -> None:
    """Make a full image, measure it, and remove it."""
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
