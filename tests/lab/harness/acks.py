"""The controller's side of the witness: receive acknowledgements, and find lost records."""

from __future__ import annotations

import itertools
import socket
import threading
import time
from collections import defaultdict
from typing import NamedTuple

from tests.lab.harness.witness import SIZE, Record, unpack

PORT = 6220


class Ack(NamedTuple):
    """An acknowledged record and its time of arrival (time.monotonic)."""

    time: float
    record: Record


class Acks:
    """Receive acknowledgements in a thread."""

    def __init__(self, address: str, port: int = PORT) -> None:
        """Start to listen."""
        self.of: dict[str, list[Ack]] = defaultdict(list)
        # When each run of a guest's witness was heard first and last.
        self.heard: dict[str, dict[str, list[float]]] = defaultdict(dict)
        self._socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self._socket.bind((address, port))
        self._thread = threading.Thread(target=self._receive, daemon=True)
        self._thread.start()

    def _receive(self) -> None:
        while words := self._socket.recv(256).decode().split():
            name, number, run = words
            now = time.monotonic()
            self.heard[name].setdefault(run, [now, now])[1] = now
            if int(number):
                self.of[name].append(Ack(now, Record(int(number), run)))
        self._socket.close()

    def close(self) -> None:
        """Stop listening."""
        self._socket.sendto(b"", self._socket.getsockname())
        self._thread.join()

    def since(self, name: str, start: float) -> list[Ack]:
        """Return a guest's acknowledgements since a time."""
        return [ack for ack in self.of[name] if ack.time >= start]

    def runs(self, name: str) -> str:
        """Return the latest run of a guest's witness; it changes when the guest restarts."""
        return self.of[name][-1].record.run if self.of[name] else ""

    def together(self, name: str, start: float) -> list[str]:
        """Return a sentence for each time that two copies of a guest were reachable at once."""
        runs = sorted(self.heard[name].values())
        both = [old[1] - new[0] for old, new in itertools.pairwise(runs) if new[0] >= start]
        return [f"had two reachable copies for {seconds:.2f} s" for seconds in both if seconds > 0]

    def first(self, name: str, start: float, not_run: str = "") -> float | None:
        """Return when a guest first answered since `start`, ignoring the run `not_run`."""
        return next((ack.time for ack in self.since(name, start) if ack.record.run != not_run), None)

    def stall(self, name: str, start: float, end: float) -> float:
        """Return the longest time without an acknowledgement between `start` and `end`."""
        times = [ack.time for ack in self.of[name] if start <= ack.time <= end]
        return max(after - before for before, after in zip([start, *times], [*times, end], strict=True))


def lost(acks: list[Ack], data: bytes, first: int = 1) -> list[str]:
    """Return what is wrong with a guest's file, one sentence each. `data` begins with the record `first`."""
    found: dict[int, Record] = {}
    wrong = []
    for place in range(len(data) // SIZE):
        record = unpack(data[place * SIZE : (place + 1) * SIZE])
        if record and record.number == first + place:
            found[record.number] = record
        else:
            wrong.append(f"record {first + place} is corrupt")
    missing = [ack.record for ack in acks if ack.record.number >= first and found.get(ack.record.number) != ack.record]
    if missing:
        wrong.append(f"{len(missing)} acknowledged records are lost, the first is {missing[0].number}")
    return wrong[:3]
