"""Measure how fast the disk of a VM comes from a simulated vCenter, against curl, and what a list of VMs takes.

Needs no lab. The node's server is the real one. The client asks as librbd does when it copies, and drops the data as
curl does; tests/lab/vmware measures the way into Ceph. The limit of a line holds for all connections together.
"""

from __future__ import annotations

import json
import os
import socket
import subprocess
import sys
import tempfile
import time
from http.client import parse_headers
from pathlib import Path
from typing import Any

from _bench import ROOT, Bench
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.qcow2 import CLUSTER, Chunks, Qcow2
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.serve import READY, SETTINGS
from ansible_collections.cairn.hci.plugins.module_utils.engines.vsphere import serve
from ansible_collections.cairn.hci.plugins.module_utils.engines.vsphere.datastore import Datastores
from ansible_collections.cairn.hci.plugins.module_utils.engines.vsphere.vms import look_up
from ansible_collections.cairn.hci.plugins.module_utils.verbs.imports.arrival import START

from tests.vcenter import stand_in

CLUSTERS, DEPTH, RUNS, MANY = 512, 40, 3, 1000
DATA_AT = Qcow2(Chunks(CLUSTERS * CLUSTER, CLUSTER, []), lambda _at, length: bytes(length)).data_at
# Bytes per second, and the seconds before each answer. Without a limit, the processor sets it.
LINES = {"1 Gbit/s and 10 ms": (118e6, 0.01), "1 Gbit/s and 100 ms": (118e6, 0.1), "no limit": (0, 0)}
# The tests have no types.
VCENTER: Any = stand_in


def curl(server: Any) -> float:
    """Return the MiB per second of one download."""
    url = f"https://127.0.0.1:{server.port}/folder/web1/disk0-data.vmdk?dcPath=DC0&dsName=LocalDS_0"
    command = ["curl", "-sSfk", "--noproxy", "*", "-u", f"{stand_in.USER}:{stand_in.PASSWORD}", "-o", os.devnull, url]
    start = time.monotonic()
    subprocess.run(command, check=True)
    return CLUSTERS / (time.monotonic() - start)


def copy(port: int, last: bytes) -> float:
    """Return the MiB per second of reading the whole disk, which must end with `last`."""
    start, data = time.monotonic(), b""
    with socket.create_connection(("127.0.0.1", port)) as client, client.makefile("rb") as answers:
        for position in range(CLUSTERS + DEPTH):
            if position >= DEPTH:
                answers.readline()
                data = answers.read(int(parse_headers(answers)["Content-Length"]))
            if position < CLUSTERS:
                at = DATA_AT + position * CLUSTER
                client.sendall(f"GET /word/disk0 HTTP/1.1\r\nRange: bytes={at}-{at + CLUSTER - 1}\r\n\r\n".encode())
    if data != last:
        raise SystemExit("The server has returned wrong data.")
    return CLUSTERS / (time.monotonic() - start)


def machines(server: Any) -> list[dict[str, Any]]:
    """Return all VMs."""
    return look_up({"vsphere": server.login, "machines": [], "folder": ""})


def measure_copies(bench: Bench, folder: Path) -> None:
    """Compare the node's server with curl, on each line."""
    with (folder / "disk").open("wb") as file:
        for _cluster in range(CLUSTERS):
            file.write(last := os.urandom(CLUSTER))
    with VCENTER.Vcenter(VCENTER.old_vm("web1", folder / "disk", off=True)) as server:
        disk = Datastores(server.login).located(machines(server)[0]["disks"][0]) | {"name": "disk0"}
        settings = {"address": "127.0.0.1", "port": 0, "word": "word", "disks": {"disk0": disk}}
        (folder / SETTINGS).write_text(json.dumps(settings))
        (folder / serve.LOGIN).write_text(json.dumps(server.login))
        program = START.format(code=str(ROOT / "collections"), module=serve.__name__)
        with subprocess.Popen([sys.executable, "-c", program, folder]) as node:
            try:
                wait((folder / READY).exists, 600, "The server did not start")
                port = json.loads((folder / READY).read_text())["port"]
                for line, (rate, delay) in LINES.items():
                    server(rate=rate, delay=delay)
                    pairs = [(curl(server), copy(port, last)) for _run in range(RUNS)]
                    bench.add(f"curl, with {line}", [theirs for theirs, _ours in pairs], "MiB/s")
                    bench.add(f"the copy of a disk, with {line}", [ours for _theirs, ours in pairs], "MiB/s")
                    shares, target = [ours / theirs for theirs, ours in pairs], "at least 0.8" if rate else ""
                    bench.add(f"the copy against curl, with {line}", shares, "times as fast", target=target)
            finally:
                node.kill()


def main() -> None:
    """Run the benchmark."""
    bench = Bench("vmware")
    with tempfile.TemporaryDirectory(prefix="cairn-bench-") as folder:
        measure_copies(bench, Path(folder))
    with VCENTER.Vcenter(others=MANY) as server:
        start = time.monotonic()
        count = len(machines(server))
        bench.add(f"the list of {count} VMs", [time.monotonic() - start], "s")
        bench.add(f"requests for the list of {count} VMs", [len(server()["calls"])], "requests", target="10")
    bench.finish()


if __name__ == "__main__":
    main()
