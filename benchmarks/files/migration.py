"""Runs on the nodes: `listen RUNS` on the target, then `measure RUNS TARGET MEBIBYTES STREAMS...` on the source."""

from __future__ import annotations

import importlib
import json
import mmap
import os
import socket
import ssl
import sys
import time
from pathlib import Path
from typing import Any

NAME, PORT, MIB = "cairn-bench-migration", 49215, 2**20
PATIENCE = 900
STREAMS = ("bare", "kept")
# Memory beside the random data, in MiB at each end, which the firmware uses.
MARGIN = 32
XML = """<domain type='qemu'><name>{name}</name><memory unit='MiB'>{size}</memory><os><type>hvm</type></os>
<devices><controller type='usb' model='none'/><memballoon model='none'/></devices></domain>"""


def library(name: str) -> Any:
    """Import the code that migrates VMs."""
    sys.path.insert(0, "/usr/local/lib/cairn/library/current")
    return importlib.import_module(f"ansible_collections.cairn.hci.plugins.module_utils.{name}")


def context(purpose: ssl.Purpose, role: str) -> ssl.SSLContext:
    """Return TLS with the certificates of migrations."""
    found = ssl.create_default_context(purpose, cafile="/etc/pki/qemu/ca-cert.pem")
    found.load_cert_chain(f"/etc/pki/qemu/{role}-cert.pem", f"/etc/pki/qemu/{role}-key.pem")
    found.check_hostname, found.verify_mode = False, ssl.CERT_REQUIRED
    found.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return found


def listen(runs: int) -> None:
    """Print this node's name, and receive streams in the background. Each says its size, and where it goes."""
    address = library("verbs.migrate.settings").settings_for(socket.gethostname())["address"].strip("[]")
    server = socket.create_server((address, PORT), family=socket.AF_INET6 if ":" in address else socket.AF_INET)
    server.settimeout(PATIENCE)
    print(socket.gethostname(), flush=True)
    ready, detached = os.pipe()
    if os.fork():
        os.read(ready, 1)
        return
    os.setsid()
    os.closerange(0, 3)
    os.write(detached, b"1")
    tls = context(ssl.Purpose.CLIENT_AUTH, "server")
    for _run in range(runs * len(STREAMS)):
        with tls.wrap_socket(server.accept()[0], server_side=True) as stream:
            receive(stream)


def receive(stream: ssl.SSLSocket) -> None:
    """Receive a stream into one buffer, or like a guest's memory into new huge pages."""
    size, kind = stream.recv(40).decode().split()
    left = int(size)
    with mmap.mmap(-1, left if kind == "kept" else MIB, flags=mmap.MAP_PRIVATE) as memory:
        memory.madvise(mmap.MADV_HUGEPAGE)
        with memoryview(memory) as view:
            while left and (received := stream.recv_into(view[-left:] if kind == "kept" else view)):
                left -= received
        stream.sendall(b"1")


def stream_seconds(address: str, mebibytes: int, kind: str) -> float:
    """Send random data, and wait until all of it has arrived."""
    block, begin = os.urandom(MIB), time.monotonic()
    with context(ssl.Purpose.SERVER_AUTH, "client").wrap_socket(socket.create_connection((address, PORT))) as stream:
        stream.sendall(f"{mebibytes * MIB} {kind}".ljust(40).encode())
        for _block in range(mebibytes):
            stream.sendall(block)
        stream.recv(1)
    return time.monotonic() - begin


def fill(mebibytes: int) -> None:
    """Write random data into the guest's memory, because QEMU doesn't send pages of zeros."""
    process = Path("/proc", Path(f"/run/libvirt/qemu/{NAME}.pid").read_text(encoding="ascii"))
    lines = (process / "maps").read_text(encoding="utf-8").splitlines()
    ranges = [[int(end, 16) for end in line.split()[0].split("-")] for line in lines]
    start = next(start for start, end in ranges if end - start == (mebibytes + 2 * MARGIN) * MIB)
    block = os.urandom(MIB)
    with (process / "mem").open("r+b", buffering=0) as memory:
        memory.seek(start + MARGIN * MIB)
        for _block in range(mebibytes):
            memory.write(block)


def migration_seconds(target: str, mebibytes: int, streams: int) -> float:
    """Start a guest, and migrate it as cairn-migrate.service does."""
    transfer, connection = library("verbs.migrate.transfer"), library("engines.libvirt.connection")
    both = connection.connect(transfer.LOCAL), connection.connect_to(target)
    try:
        both[0].createXML(XML.format(name=NAME, size=mebibytes + 2 * MARGIN))
        fill(mebibytes)
        record = library("verbs.migrate.journal").Record(NAME, target)
        one = transfer.Transfer(record, library("verbs.migrate.settings").settings_for(target) | {"streams": streams})
        begin = time.monotonic()
        one.run()
        record.remove()
        if one.why:
            sys.exit(one.why)
        return time.monotonic() - begin
    finally:
        for domain in filter(None, (transfer.running_domain(node, NAME) for node in both)):
            domain.destroy()


def measure(runs: int, target: str, mebibytes: int, *streams: int) -> None:
    """Print the seconds of each run. The kinds take turns, so that a busy machine slows all of them."""
    address = library("verbs.migrate.settings").settings_for(target)["address"].strip("[]")
    found: dict[object, list[float]] = {kind: [] for kind in (*STREAMS, *streams)}
    for _run in range(runs):
        for kind in STREAMS:
            found[kind].append(stream_seconds(address, mebibytes, kind))
        for number in streams:
            found[number].append(migration_seconds(target, mebibytes, number))
    print(json.dumps(found))


if __name__ == "__main__":
    if sys.argv[1] == "listen":
        listen(int(sys.argv[2]))
    else:
        measure(int(sys.argv[2]), sys.argv[3], *map(int, sys.argv[4:]))
