"""The system interface of a node's BMC: a TCP port of ipmi_sim, with the codec "VM" (OpenIPMI's README.vm)."""

from __future__ import annotations

import re
import socket
import time
from pathlib import Path

# Linux gives up on a BMC after this time, too.
SECONDS = 5.0
# ipmi_sim saves its users once a second, or later on a busy machine.
UNSAVED_SECONDS = 5.0
END_OF_MESSAGE, END_OF_COMMAND, ESCAPE = 0xA0, 0xA1, 0xAA
# Completion codes.
DONE, WRONG_PASSWORD, TIMEOUT, FORBIDDEN = b"\x00", b"\x80", b"\xc3", b"\xd4"
# Network function and command.
PASSWORD_COMMAND = (0x06, 0x47)
SET, TEST = 2, 3
# Get Device ID, Self Test Results, Device GUID, System GUID, Channel Access, Channel Info, User Access, User Name;
# Get Chassis Status; Get LAN Configuration Parameters.
READING = {*((0x06, command) for command in (0x01, 0x04, 0x08, 0x37, 0x41, 0x42, 0x44, 0x46)), (0, 1), (0x0C, 2)}


def encode(message: bytes) -> bytes:
    """Return a message with its checksum, escapes and end mark."""
    marks = (END_OF_MESSAGE, END_OF_COMMAND, ESCAPE)
    parts = ([ESCAPE, byte | 0x10] if byte in marks else [byte] for byte in (*message, -sum(message) % 256))
    return bytes([*(byte for part in parts for byte in part), END_OF_MESSAGE])


class Interface:
    """A connection to ipmi_sim, which may be restarted at any time. ``users`` is the file where it keeps its users."""

    def __init__(self, address: tuple[str, int], users: Path, *, locked: bool) -> None:
        self.address, self.users, self.locked = address, users, locked
        self.connection: socket.socket | None = None
        # The passwords that were set here, and when.
        self.passwords: dict[int, tuple[bytes, float]] = {}

    def ask(self, function: int, command: int, data: bytes) -> bytes:
        """Return the completion code and the data of the BMC's answer."""
        operation = data[1] & 3 if (function, command) == PASSWORD_COMMAND and len(data) > 2 else None
        if operation == TEST:
            return DONE if data[2:].rstrip(b"\0") == self._password(data[0] & 0x3F) else WRONG_PASSWORD
        if self.locked and (function, command) not in READING:
            return FORBIDDEN
        answer = self._forward(bytes([0, function << 2, command]) + data)
        if operation == SET and answer == DONE:
            self.passwords[data[0] & 0x3F] = (data[2:18].rstrip(b"\0"), time.monotonic())
        return answer

    def _forward(self, message: bytes) -> bytes:
        """Pass a request on; connect again if the old connection has ended."""
        while True:
            fresh = self.connection is None
            try:
                return self._exchange(message)[3:-1]
            except OSError as error:
                if self.connection:
                    self.connection.close()
                self.connection = None
                if fresh or isinstance(error, TimeoutError):
                    return TIMEOUT

    def _password(self, slot: int) -> bytes | None:
        """Return a user's password, because ipmi_sim's own test accepts any."""
        if slot in self.passwords and time.monotonic() < self.passwords[slot][1] + UNSAVED_SECONDS:
            return self.passwords[slot][0]
        stored = self.users.read_bytes() if self.users.exists() else b""
        found = re.search(rb"^%d\.passwd:d:(.*)$" % slot, stored, re.MULTILINE)
        return re.sub(rb"\\(..)", lambda code: bytes([int(code[1], 16)]), found[1]).rstrip(b"\0") if found else None

    def _exchange(self, message: bytes) -> bytes:
        self.connection = self.connection or socket.create_connection(self.address, SECONDS)
        self.connection.sendall(encode(message))
        answer = b""
        while byte := self.connection.recv(1):
            if byte[0] == END_OF_MESSAGE:
                return re.sub(rb"(?s)\xaa(.)", lambda pair: bytes([pair[1][0] & ~0x10]), answer)
            answer = b"" if byte[0] == END_OF_COMMAND else answer + byte
        raise ConnectionResetError
