"""Measure for how long a guest does not answer."""

from __future__ import annotations

import contextlib
import itertools
import os
import socket
import struct
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager

PING_SECONDS = 0.05


def echo(number: int) -> bytes:
    """Return an ICMP echo request (RFC 792)."""
    plain = struct.pack("!BBHHH", 8, 0, 0, os.getpid() & 0xFFFF, number)
    total = sum(struct.unpack("!4H", plain))
    return struct.pack("!BBHHH", 8, 0, ~(total + (total >> 16)) & 0xFFFF, os.getpid() & 0xFFFF, number)


@contextmanager
def pinging(address: str) -> Iterator[list[float]]:
    """Ping a guest; at the end, the list has the longest time without an answer in seconds. Needs root."""
    gap: list[float] = []
    times, ended = [time.monotonic()], threading.Event()

    def ping() -> None:
        with socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP) as wire:
            wire.settimeout(PING_SECONDS)
            for number in itertools.count():
                if ended.wait(PING_SECONDS):
                    return
                wire.sendto(echo(number & 0xFFFF), (address, 0))
                with contextlib.suppress(TimeoutError):
                    while wire.recvfrom(1500)[1][0] != address:
                        pass
                    times.append(time.monotonic())

    thread = threading.Thread(target=ping)
    thread.start()
    try:
        yield gap
    finally:
        ended.set()
        thread.join()
    gap.append(max(later - earlier for earlier, later in itertools.pairwise([*times, time.monotonic()])))
