# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shows the disks of a machine that is being imported, as qcow2 files over HTTP, while Ceph copies them.

This is the program of a systemd unit that :mod:`transfer.arrival` starts. QEMU reads the disks, whatever their format,
and shows each as a sparse file in a folder that only this unit sees.

Private to the collection.
"""

from __future__ import annotations

import json
import os
import re
import socket
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from ...base.command import start
from ...base.config_file import write_atomically
from ...base.resource import Object, ResourceError
from .format import SECTOR, SPLIT_VMDK, in_sectors, sparse_size
from .qcow2 import CLUSTER, Chunks, Qcow2
from .source import qemu_img, whole_size

# The firewall opens them to the nodes.
PORTS = range(49232, 49360)
SETTINGS, READY = "settings.json", "ready.json"
# Seconds until QEMU has opened all disks.
PATIENCE = 60
# Seconds that QEMU waits for another host that doesn't answer. The VM only waits meanwhile.
RECONNECT = 600
# Drivers whose images can refer to another one, which would be read as root.
LAYERED = {"qcow2", "vmdk"}


def block_device(disk: Object) -> Object:
    """Return a disk as the options of QEMU's drivers."""
    if disk.get("host"):
        server = {"type": "inet", "host": disk["host"], "port": str(disk["port"])}
        nbd = {"driver": "nbd", "server": server, "export": disk["export"], "reconnect-delay": RECONNECT}
        return nbd | {"tls-creds": "key", "read-only": True}
    place = {"driver": "file", "filename": disk["path"], "read-only": True}
    size = in_sectors(disk["length"])
    part = {"driver": "raw", "offset": disk["offset"], "size": size, "file": place, "read-only": True}
    if disk["format"] == "raw":
        return part
    alone = {"backing": None} if disk["format"] in LAYERED else {}
    return {"driver": disk["format"], "file": part, "read-only": True} | alone | whole_size(disk["format"])


def credentials(folder: Path) -> str:
    """Return QEMU's object for the key of another host."""
    return f"tls-creds-psk,id=key,endpoint=client,username=cairn,dir={folder}"


def unpacked_file(folder: Path, name: str) -> Path:
    """Return where a disk is that had to be unpacked."""
    return folder / f"{name}.unpacked"


def split_device(folder: Path, name: str, disk: Object) -> Object:
    """Return a disk in several sparse files, by a descriptor of ours: that of the old machine could name any file."""
    lines = ["# Disk DescriptorFile", "version=1", "CID=fffffffe", "parentCID=ffffffff"]
    lines.append('createType="twoGbMaxExtentSparse"')
    for number, piece in enumerate(disk["pieces"]):
        (link := folder / f"{name}.extent{number}").unlink(missing_ok=True)
        link.symlink_to(piece["path"])
        with open(link, "rb") as file:
            lines.append(f'RW {sparse_size(file.read(SECTOR)) // SECTOR} SPARSE "{link.name}"')
    (descriptor := folder / f"{name}.descriptor").write_text("\n".join([*lines, ""]))
    return {"driver": "vmdk", "file": {"driver": "file", "filename": str(descriptor)}, "read-only": True}


def daemon_device(folder: Path, name: str, disk: Object) -> Object:
    """Return a disk for QEMU's daemon. That takes the option of VHD only in the name of a backing file."""
    if disk.get("format") == SPLIT_VMDK:
        return split_device(folder, name, disk)
    if disk.get("pieces"):
        disk = disk | {"path": str(unpacked_file(folder, name)), "offset": 0}
    device = block_device(disk)
    if device["driver"] != "vpc":
        return device
    overlay = str(folder / f"{name}.overlay")
    qemu_img("create", "-q", "-f", "qcow2", "-F", "vpc", "-b", f"json:{json.dumps(device)}", overlay)
    return {"driver": "qcow2", "file": {"driver": "file", "filename": overlay}, "read-only": True}


def show_disks(folder: Path, disks: dict[str, Object]) -> subprocess.Popen[str]:
    """Start QEMU's daemon, which shows each disk as a file in `folder`. Raise ResourceError if it can't."""
    command = ["qemu-storage-daemon"]
    if any(disk.get("host") for disk in disks.values()):
        command += ["--object", credentials(folder)]
    for number, (name, disk) in enumerate(disks.items()):
        place = folder / name
        place.touch()
        command += ["--blockdev", json.dumps({"node-name": f"disk{number}"} | daemon_device(folder, name, disk))]
        command += ["--export", f"type=fuse,id=file{number},node-name=disk{number},mountpoint={place}"]
    daemon = start(*command, stdin=subprocess.DEVNULL)
    deadline = time.monotonic() + PATIENCE
    # The empty files become as large as the disks.
    while not all((folder / name).stat().st_size for name in disks):
        if daemon.poll() is not None or time.monotonic() > deadline:
            daemon.kill()
            raise ResourceError("QEMU can't read the disks; its reason is in the journal.")
        time.sleep(0.1)
    return daemon


def data_runs(handle: int, size: int) -> Iterator[tuple[int, int]]:
    """Yield the first one and the number of the clusters in each part of a sparse file that has data."""
    end = 0
    while end < size:
        try:
            start = os.lseek(handle, end, os.SEEK_DATA)
        except OSError:  # ENXIO: no data until the end
            return
        # Two parts may share a cluster.
        first = max(start // CLUSTER, -(-end // CLUSTER))
        end = os.lseek(handle, start, os.SEEK_HOLE)
        if (count := -(-end // CLUSTER) - first) > 0:
            yield first, count


def open_view(path: Path) -> Qcow2:
    """Return a sparse file as a qcow2 file."""
    handle = os.open(path, os.O_RDONLY)
    size = os.fstat(handle).st_size

    def read(at: int, length: int) -> bytes:
        """Read everything: a file may return less than what was asked for."""
        found = b""
        while len(found) < length and (data := os.pread(handle, length - len(found), at + len(found))):
            found += data
        return found

    return Qcow2(Chunks(size, CLUSTER, list(data_runs(handle, size))), read)


class RangeHandler(BaseHTTPRequestHandler):
    """Answers HEAD and GET, with or without a range."""

    protocol_version = "HTTP/1.1"
    # Header and data in one packet; without delay.
    disable_nagle_algorithm = True
    wbufsize = 1 << 17

    def log_message(self, *_words: object) -> None:
        """Log nothing: the address is a secret."""

    def do_HEAD(self) -> None:
        """Return the size."""
        self.reply(body=False)

    def do_GET(self) -> None:
        """Return a range."""
        self.reply(body=True)

    def reply(self, *, body: bool) -> None:
        """Answer a request."""
        raise NotImplementedError

    def send_data(self, data: bytes, size: int, part: range | None) -> None:
        """Answer with a file of `size` bytes, or a part of it. For HEAD, `data` is empty."""
        self.send_response(HTTPStatus.OK if part is None else HTTPStatus.PARTIAL_CONTENT)
        if part is not None:
            self.send_header("Content-Range", f"bytes {part.start}-{part.stop - 1}/{size}")
        self.send_header("Accept-Ranges", "bytes")
        self.send_header("Content-Length", str(size if part is None else len(part)))
        self.end_headers()
        self.wfile.write(data)


class DiskHandler(RangeHandler):
    """Serves the disks of a machine."""

    server: DiskServer

    def reply(self, *, body: bool) -> None:
        """Answer a request."""
        disk = self.server.disks.get(self.path)
        if disk is None:
            self.send_error(HTTPStatus.NOT_FOUND)
            return
        span = re.fullmatch(r"bytes=(\d+)-(\d*)", self.headers.get("Range") or "")
        first, last = (int(span[1]), min(int(span[2] or disk.size), disk.size - 1)) if span else (0, disk.size - 1)
        try:
            data = disk.read(first, last - first + 1) if body else b""
        except OSError:
            self.send_error(HTTPStatus.SERVICE_UNAVAILABLE)
            return
        self.send_data(data, disk.size, range(first, last + 1) if span else None)


class DiskServer(ThreadingHTTPServer):
    """The server; `disks` has each disk by its path in the URL."""

    daemon_threads = True

    def __init__(self, address: str, port: int, disks: dict[str, Qcow2]) -> None:
        """Listen on the node's address in the storage network."""
        self.address_family = socket.AF_INET6 if ":" in address else socket.AF_INET
        super().__init__((address, port), DiskHandler)
        self.disks = disks


def _on_free_port(address: str, ports: Sequence[int], disks: dict[str, Qcow2]) -> DiskServer:
    """Return a server on the first of these ports that is free."""
    for port in ports[:-1]:
        with suppress(OSError):
            return DiskServer(address, port, disks)
    return DiskServer(address, ports[-1], disks)


def listening(folder: Path, settings: Object, views: dict[str, Qcow2]) -> DiskServer:
    """Return the server of these disks, and say that it is ready."""
    files = {f"/{settings['word']}/{name}": view for name, view in views.items()}
    server = _on_free_port(settings["address"], [settings["port"]] if settings["port"] else PORTS, files)
    # After a restart, the images still know this address.
    settings["port"] = server.server_address[1]
    write_atomically(folder / SETTINGS, json.dumps(settings).encode())
    sizes = {name: {"size": view.chunks.size, "data": view.chunks.data()} for name, view in views.items()}
    write_atomically(folder / READY, json.dumps({"port": settings["port"], "disks": sizes}).encode())
    server.timeout = 1
    return server


def main() -> None:
    """Serve until systemd stops the unit; end if QEMU's daemon does, so that systemd starts both again."""
    folder = Path(sys.argv[1])
    settings = json.loads((folder / SETTINGS).read_text())
    daemon = show_disks(folder, settings["disks"])
    with listening(folder, settings, {name: open_view(folder / name) for name in settings["disks"]}) as server:
        while daemon.poll() is None:
            server.handle_request()
    raise SystemExit(1)
