"""Delay and drop frames between nodes. This replaces netem, which the kernels of some test machines lack.

    bad_line.py DELAY LOSS LINK...

Each LINK is the host's end of a node's cable. This program takes it off its bridge and relays its frames, DELAY seconds
late and without the share LOSS of them. On SIGTERM it puts the links back.
"""

from __future__ import annotations

import json
import random
import select
import signal
import socket
import subprocess
import sys
import time
from collections import deque
from contextlib import suppress

ETH_P_ALL = 3
# linux/if_packet.h. Frames keep their virtio header, because checksums and segmentation may still be pending.
SOL_PACKET, PACKET_VNET_HDR, PACKET_IGNORE_OUTGOING = 263, 15, 23
LARGEST_FRAME = 70_000
BUFFER = 8 * 1024**2


def ip(*words: str) -> str:
    """Run ip(8)."""
    return subprocess.run(("ip", *words), check=True, capture_output=True, text=True).stdout


def tap(link: str) -> socket.socket:
    """Return a raw socket on a link."""
    found = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL))
    for option in (PACKET_VNET_HDR, PACKET_IGNORE_OUTGOING):
        found.setsockopt(SOL_PACKET, option, 1)
    found.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, BUFFER)
    found.bind((link, 0))
    found.setblocking(False)
    return found


def relay(pairs: dict[socket.socket, socket.socket], delay: float, loss: float) -> None:
    """Relay frames forever; `pairs` maps each socket to its peer."""
    waiting: deque[tuple[float, socket.socket, bytes]] = deque()
    while True:
        patience = max(0.0, waiting[0][0] - time.monotonic()) if waiting else None
        for end in select.select(pairs, [], [], patience)[0]:
            with suppress(OSError):  # no more frames, or the node is off
                while frame := end.recv(LARGEST_FRAME):
                    if random.random() >= loss:
                        waiting.append((time.monotonic() + delay, pairs[end], frame))
        while waiting and waiting[0][0] <= time.monotonic():
            _when, other, frame = waiting.popleft()
            with suppress(OSError):
                other.send(frame)


def main(delay: str, loss: str, *links: str) -> None:
    """Relay the frames of all links until SIGTERM."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    bridges = {link: json.loads(ip("-json", "link", "show", link))[0]["master"] for link in links}
    pairs: dict[socket.socket, socket.socket] = {}
    try:
        for number, (link, bridge) in enumerate(bridges.items()):
            near, far = (f"{link[:8]}r{number}{side}" for side in "ab")
            ip("link", "add", near, "mtu", "9000", "type", "veth", "peer", "name", far, "mtu", "9000")
            ip("link", "set", far, "master", bridge, "up")
            ip("link", "set", near, "up")
            ip("link", "set", link, "nomaster")
            one, other = tap(link), tap(near)
            pairs |= {one: other, other: one}
        print("ready", flush=True)
        relay(pairs, float(delay), float(loss))
    finally:
        for number, (link, bridge) in enumerate(bridges.items()):
            ip("link", "set", link, "master", bridge)
            ip("link", "delete", f"{link[:8]}r{number}a")


if __name__ == "__main__":
    main(*sys.argv[1:])
