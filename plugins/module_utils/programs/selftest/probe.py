# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What each node does for the self-test: hold ports open, probe its neighbors, make disks, and remove files.

Private to the collection.
"""

from __future__ import annotations

import os
import select
import shutil
import socket
import struct
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from functools import partial
from pathlib import Path
from typing import NoReturn

from ...base.command import run, wait
from ...base.resource import Object, ResourceError
from ...engines.node.system import read_text
from ...engines.tiny import mark
from ...verbs.backup.restic import FIRST_SECONDS, Restic
from ...verbs.backup.settings import read_settings
from .bmc import probe_bmc
from .equipment import equipment
from .paths import LIBVIRT_PORT
from .pools import make_disks, probe_pools, remove_disks

# libvirt takes the first free ones from 49152 to 49215, so real migrations use the others meanwhile. Only ports that we
# hold are probed: QEMU would take our connection for the migration that it waits for, and fail.
PORTS = range(49152, 49168)
# Whoever connects to it ends the process that holds them.
SWITCH = "\0cairn-selftest"
LIFETIME, PATIENCE = 300, 5
NOBODY = 65534
# By family: ICMP's protocol and echo request, the size of the IP header, and the option that forbids fragments and
# ignores the known MTU of the path (IP_MTU_DISCOVER or IPV6_MTU_DISCOVER with PMTUDISC_PROBE; man 7 ip).
ICMP = {
    socket.AF_INET: (socket.IPPROTO_ICMP, 8, 20, (socket.IPPROTO_IP, 10, 3)),
    socket.AF_INET6: (socket.IPPROTO_ICMPV6, 128, 40, (socket.IPPROTO_IPV6, 23, 3)),
}
SMALL, PINGS, PING_SECONDS = 100, 3, 0.5
IMAGE_FOLDER = Path("/var/cache/cairn-selftest")
LOGS = Path("/var/log/libvirt/qemu")


def family_of(address: str) -> socket.AddressFamily:
    """Return the family of an IP address."""
    return socket.AF_INET6 if ":" in address else socket.AF_INET


def release_ports() -> None:
    """End the process that holds the ports, if there is one."""

    def is_gone() -> bool:
        with socket.socket(socket.AF_UNIX) as switch:
            switch.setblocking(False)
            return switch.connect_ex(SWITCH) != 0

    wait(is_gone, PATIENCE)


def hold_ports(address: str) -> list[int]:
    """Listen on the first ports for migration, in a process without privileges that outlives the module."""
    release_ports()
    listeners, errors = {}, []
    with ExitStack() as own:
        for port in PORTS:
            try:
                listeners[port] = own.enter_context(socket.create_server((address, port), family=family_of(address)))
            except OSError as error:
                errors.append(error)
        if not listeners:
            raise errors[0]
        switch = own.enter_context(socket.create_server(SWITCH, family=socket.AF_UNIX))
        if not (child := os.fork()):
            linger(switch)
        if status := os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]):
            raise OSError(os.strerror(status) if status > 0 else f"The process got signal {-status}")
    return list(listeners)


def linger(switch: socket.socket) -> NoReturn:
    """Leave a process behind that keeps this one's sockets, and exit; after an error, with its number."""
    status = 0
    try:
        os.setsid()
        for stream in range(3):
            os.dup2(os.open(os.devnull, os.O_RDWR), stream)
        if os.getuid() == 0:
            os.setuid(NOBODY)
        if not os.fork():
            select.select([switch], [], [], LIFETIME)
    except OSError as error:
        status = error.errno or 1
    finally:
        os._exit(status)


def closed_ports(node: str, address: str, ports: list[int]) -> list[int]:
    """Return the ports of another node that accept no connection: libvirt's by its name, the others by its address."""

    def is_closed(place: tuple[str, int]) -> bool:
        with suppress(OSError), socket.create_connection(place, PATIENCE):
            return False
        return True

    places = [(node, LIBVIRT_PORT), *((address, port) for port in ports)]
    with ThreadPoolExecutor(len(places)) as threads:
        return [port for (_host, port), closed in zip(places, threads.map(is_closed, places), strict=True) if closed]


def echo_request(kind: int, payload: bytes) -> bytes:
    """Return an ICMP message with its checksum (RFC 1071). Pure."""
    message = struct.pack("!BBHHH", kind, 0, 0, os.getpid() & 0xFFFF, 1) + payload
    total = sum(word for (word,) in struct.iter_unpack("!H", message + bytes(len(message) % 2)))
    return message[:2] + struct.pack("!H", -total % 0xFFFF) + message[4:]


def is_answered(address: str, size: int) -> bool:
    """Whether a ping of exactly that many bytes, with all headers and in one piece, is answered."""
    protocol, kind, header, option = ICMP[family_of(address)]
    payload = os.urandom(size - header - 8)
    with suppress(OSError), socket.socket(family_of(address), socket.SOCK_RAW, protocol) as raw:
        raw.setsockopt(*option)
        raw.connect((address, 0))
        for _ping in range(PINGS):
            raw.send(echo_request(kind, payload))
            end = time.monotonic() + PING_SECONDS
            while select.select([raw], [], [], max(end - time.monotonic(), 0))[0]:
                if raw.recv(1 << 16).endswith(payload):
                    return True
    return False


def largest_packet(answers: Callable[[int], bool], size: int) -> int:
    """Return the largest size up to `size` that is answered; 0 if none is."""
    if answers(size):
        return size
    if not answers(SMALL):
        return 0
    # A busy node may have missed the first attempt.
    good, bad = SMALL, size + 1
    while bad - good > 1:
        middle = (good + bad) // 2
        good, bad = (middle, bad) if answers(middle) else (good, middle)
    return good


def probe_neighbors(params: Object) -> Object:
    """Probe all at once: the BMC of one node, and packets and ports of several."""
    with ThreadPoolExecutor(16) as threads:
        bmc = params["bmc"] and threads.submit(probe_bmc, params["bmc"]["name"], params["bmc"])
        packets = {
            node: threads.submit(largest_packet, partial(is_answered, address), params["size"])
            for node, address in params["packets"].items()
        }
        ports = {
            node: threads.submit(closed_ports, node, address, params["held"].get(node, []))
            for node, address in params["migration"].items()
        }
    found: Object = {
        "server": read_text(Path("/sys/class/dmi/id/product_uuid")).strip(),
        "packets": {node: one.result() for node, one in packets.items()},
        "ports": {node: one.result() for node, one in ports.items()},
    }
    try:
        return found | {"bmc": bmc and bmc.result()}
    except ResourceError as error:
        return found | {"bmc": None, "bmc_error": str(error)}


def guest_logs(folder: Path) -> Iterator[Path]:
    """Yield libvirt's logs of our guests. That of QEMU has the mark in its command line."""
    for log in folder.glob(f"{mark.PREFIX}*.log"):
        if mark.GUEST.fullmatch(log.stem) and mark.guest_uuid(log.stem) in read_text(log):
            yield from folder.glob(f"{log.stem}-console.log*")
            yield from folder.glob(f"{log.name}*")


def release_repository() -> None:
    """End the server for restores, whose lock would keep our backup in the repository. Its socket starts it again."""
    # If this fails, so does the removal of the backup, which reports it.
    with suppress(ResourceError):
        run("systemctl", "stop", "cairn-restore.service")
        # Only removes the locks of dead programs, which only their own node can tell.
        Restic(read_settings()).run("unlock", seconds=FIRST_SECONDS)


def tidy_node(*, keep_image: bool, release: bool) -> bool:
    """Remove what runs have left on this node; return whether there was something."""
    release_ports()
    if release:
        release_repository()
    logs = list(guest_logs(LOGS))
    for log in logs:
        log.unlink(missing_ok=True)
    if image := IMAGE_FOLDER.exists() and not keep_image:
        shutil.rmtree(IMAGE_FOLDER)
    return remove_disks() or image or bool(logs)


def run_probe(params: Object, check_mode: bool) -> Object:
    """Return the result of the module."""
    if check_mode:
        return {"changed": False}
    try:
        if params["step"] == "listen":
            return {"changed": False, "ports": hold_ports(params["address"])}
        if params["step"] == "describe":
            return {"changed": False, "equipment": equipment()}
        if params["step"] == "disks":
            return {"changed": False, "errors": make_disks(params["image"], params["guests"])}
        if params["step"] == "tidy":
            return {"changed": tidy_node(keep_image=params["keep_image"], release=params["release"]), "tidy": True}
        return {"changed": False, "found": probe_neighbors(params) | {"pools": probe_pools(params["pools"])}}
    except OSError as error:
        raise ResourceError(f"{os.uname().nodename}: {error}.") from error
