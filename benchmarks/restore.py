"""Measure the instant restore from a store that takes 50 ms for each request.

Needs no lab, but root and FUSE. The server and restic are the real ones. The client asks as librbd does: for clusters
of the qcow2 file, on one connection, without waiting for the answers.

On few or busy cores, restic's checksums limit the speed before the store does. So the store is also made ten times as
slow, which is like processors that are ten times as fast.
"""

from __future__ import annotations

import json
import os
import random
import socket
import subprocess
import tempfile
import time
import zlib
from http.client import parse_headers
from itertools import product
from pathlib import Path
from typing import BinaryIO

from _bench import Bench
from _store import Store, answer, program
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.qcow2 import CLUSTER, Chunks, Qcow2
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.chunks import CHUNK, chunk_path

CHUNKS, DELAYS = 64, (50, 500)
CLUSTERS = CHUNKS * CHUNK // CLUSTER
DATA_AT = Qcow2(Chunks(CHUNKS * CHUNK, CHUNK, []), lambda _at, length: bytes(length)).data_at
# Which clusters are read, and how many requests are under way. librbd copies ten objects at a time.
READERS = {
    "the copy of a disk": (list(range(CLUSTERS)), 10 * CHUNK // CLUSTER),
    "a guest that reads in order, one request at a time": (list(range(CLUSTERS)), 1),
    "a guest that reads here and there, 32 requests at a time": (random.Random(1).sample(range(CLUSTERS), 64), 32),
}


def back_up(store: Store, folder: Path) -> tuple[str, list[int]]:
    """Back up a disk with random data. Return the ID of the backup, and the checksum of each cluster."""
    sums = []
    for chunk in range(CHUNKS):
        file, data = folder / "disk0" / chunk_path(chunk), os.urandom(CHUNK)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(data)
        sums += [zlib.crc32(data[at : at + CLUSTER]) for at in range(0, CHUNK, CLUSTER)]
    disk = {"folder": "disk0", "size": CHUNKS * CHUNK, "chunks": [[0, CHUNKS, 1]]}
    (folder / "manifest.json").write_text(json.dumps({"chunk": CHUNK, "disks": [disk]}))
    command = ["restic", "--no-cache", "--quiet", "--repo", str(store.folder), "backup", "--compression=off", "."]
    subprocess.run(command, cwd=folder, env=os.environ | {"RESTIC_PASSWORD": "secret"}, check=True)
    return next((store.folder / "snapshots").iterdir()).name[:8], sums


def body(answers: BinaryIO) -> bytes:
    """Return the next answer."""
    answers.readline()
    return answers.read(int(parse_headers(answers)["Content-Length"]))


def read(port: int, backup: str, clusters: list[int], depth: int) -> tuple[float, list[int]]:
    """Read clusters. Return the MiB per second, and their checksums."""
    with socket.create_connection(("127.0.0.1", port)) as client, client.makefile("rb") as answers:

        def ask(at: int) -> None:
            client.sendall(
                f"GET /word/{backup}/disk0 HTTP/1.1\r\nRange: bytes={at}-{at + CLUSTER - 1}\r\n\r\n".encode()
            )

        # The header, for which the repository is mounted.
        ask(0)
        body(answers)
        start, sums = time.monotonic(), []
        for position in range(len(clusters) + depth):
            if position >= depth:
                sums.append(zlib.crc32(body(answers)))
            if position < len(clusters):
                ask(DATA_AT + clusters[position] * CLUSTER)
        return len(clusters) * (CLUSTER >> 20) / (time.monotonic() - start), sums


def measure(store: Store, backup: tuple[str, list[int]], clusters: list[int], depth: int) -> tuple[float, str]:
    """Read clusters from a new server. Return the MiB per second, and what it has taken."""
    before = sum(os.times()[2:4])
    with program("restore_server.py", store.url, store.folder.with_name("cache")) as server:
        port = answer(server, "")["port"]
        store.reset()
        speed, found = read(port, backup[0], clusters, depth)
    if found != [backup[1][cluster] for cluster in clusters]:
        raise SystemExit("The server has returned wrong data.")
    taken = f"{store.bytes >> 20} MiB fetched for {len(clusters)}, in {sum(os.times()[2:4]) - before:.1f} s of CPU"
    return speed, f"up to {store.most} requests at once; {taken}"


def main() -> None:
    """Run the benchmark."""
    bench = Bench("restore")
    with tempfile.TemporaryDirectory(prefix="cairn-bench-") as place, Store(Path(place, "repository")) as store:
        backup = back_up(store, Path(place, "vm"))
        for (reader, (clusters, depth)), delay in product(READERS.items(), DELAYS):
            store.delay, name = delay / 1000, f"{reader}, from a store that takes {delay} ms"
            speed, note = measure(store, backup, clusters, depth)
            bench.add(name, [speed], "MiB/s", note=note)
    bench.finish()


if __name__ == "__main__":
    main()
