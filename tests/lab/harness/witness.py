"""The records that the witness writes in a guest. The head of its script describes them."""

from __future__ import annotations

from pathlib import Path
from typing import NamedTuple

SCRIPT = Path(__file__).parents[3] / "roles/selftest/files/guest/witness"
SIZE = 32
PERIOD_SECONDS = 0.125


class Record(NamedTuple):
    """A record: its number, and the run of the witness that wrote it (eight hexadecimal digits)."""

    number: int
    run: str

    def pack(self) -> bytes:
        """Return the record as in the file."""
        checksum = (self.number * 40503 + int(self.run, 16)) % 2147483647
        return f"{self.number:013d} {self.run} {checksum:08x}\n".encode()


def unpack(data: bytes) -> Record | None:
    """Return the record, or None if the data are not a complete one."""
    try:
        record = Record(int(data[:13]), data[14:22].decode())
        return record if record.pack() == data else None
    except ValueError:
        return None
