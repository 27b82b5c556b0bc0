"""Write numbered records to a guest's disk, and acknowledge each to the controller after its fsync.

    witness.py FILE VM ADDRESS PORT SECONDS

A record has 32 bytes: its number, the run of the witness that wrote it, and a CRC-32 of both. If a record was lost, the
guest reuses its number after a restart; the run distinguishes the two. Number 0 is not a record, but a sign of life,
which is also sent while the disk hangs.
"""

from __future__ import annotations

import binascii
import contextlib
import os
import socket
import sys
import threading
import time
from typing import NamedTuple

SIZE = 32
PERIOD_SECONDS = 0.125
# Three witnesses keep most of a core busy, and a slow machine would have none left to boot a guest. So a slow write is
# followed by a rest of several times its duration. The reported stalls include that rest.
REST_FACTOR, LONGEST_REST_SECONDS = 6, 0.5


class Record(NamedTuple):
    """A record: its number, and the run of the witness that wrote it."""

    number: int
    run: str

    def pack(self) -> bytes:
        """Return the record as in the file."""
        text = f"{self.number:013d} {self.run:8}".encode()
        return text + f" {binascii.crc32(text):08x}\n".encode()


def unpack(data: bytes) -> Record | None:
    """Return the record, or None if the data are not a complete one."""
    try:
        record = Record(int(data[:13]), data[14:22].decode())
    except ValueError:
        return None
    return record if record.pack() == data else None


def recover(file: int) -> int:
    """Remove incomplete records that a crash has left at the end; return the number of the last complete one."""
    number = os.fstat(file).st_size // SIZE
    while number and not unpack(os.pread(file, SIZE, (number - 1) * SIZE)):
        number -= 1
    os.ftruncate(file, number * SIZE)
    return number


class Voice:
    """Send messages to the controller; ignore errors, because the network may be down."""

    def __init__(self, name: str, address: str, port: str) -> None:
        """Start a new run for a guest."""
        self.name, self.run, self.to = name, os.urandom(4).hex(), (address, int(port))
        self._client = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)

    def say(self, number: int) -> None:
        """Acknowledge a record."""
        with contextlib.suppress(OSError):
            self._client.sendto(f"{self.name} {number} {self.run}".encode(), self.to)

    def live(self, period: float) -> None:
        """Send signs of life forever."""
        while True:
            self.say(0)
            time.sleep(period)


def rest(period: float, took: float) -> float:
    """Return the seconds between the end of a write and the next one."""
    return max(period - took, min(REST_FACTOR * took, LONGEST_REST_SECONDS))


def main(path: str, name: str, address: str, port: str, seconds: str) -> None:
    """Write and acknowledge a record every `seconds`, or less often if the disk is slow, forever."""
    voice, period = Voice(name, address, port), float(seconds)
    threading.Thread(target=voice.live, args=(period,), daemon=True).start()
    file = os.open(path, os.O_RDWR | os.O_CREAT, 0o600)
    number = recover(file)
    while True:
        start = time.monotonic()
        number += 1
        os.pwrite(file, Record(number, voice.run).pack(), (number - 1) * SIZE)
        os.fsync(file)
        voice.say(number)
        time.sleep(rest(period, time.monotonic() - start))


if __name__ == "__main__":
    main(*sys.argv[1:])
