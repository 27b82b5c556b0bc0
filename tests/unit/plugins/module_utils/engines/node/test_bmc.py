"""Checking a BMC that is simulated according to the specification; the lab's preflight uses ipmi_sim."""

from __future__ import annotations

import hashlib
import hmac
import os
import socket
import struct
import threading
from collections.abc import Iterator

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.node import bmc as node_bmc
from ansible_collections.cairn.hci.plugins.module_utils.engines.node.bmc import check

USER, PASSWORD = "admin", "S3cret"
# The least right that may switch a node off; a BMC refuses who asks for more than the user has.
OPERATOR = 3
GIVEN: dict[str, object] = {"address": "127.0.0.1", "user": USER, "password": PASSWORD, "privilege": "operator"}


class Bmc(threading.Thread):
    """Answers the handshake like a BMC with one cipher suite."""

    # The highest privilege of the channel.
    limit = 4
    # How many requests for a session find none free, and whether other cipher suites get no answer.
    busy, deaf = 0, False

    def __init__(self, authentication: int, digest: str) -> None:
        super().__init__(daemon=True)
        self.authentication, self.digest = authentication, digest
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind(("127.0.0.1", 0))
        self.port: int = self.socket.getsockname()[1]
        self.console = b""

    def run(self) -> None:
        while True:
            try:
                message, sender = self.socket.recvfrom(1024)
            except OSError:
                return
            kind, payload = message[5], message[16:]
            if self.deaf and kind == 0x10 and payload[12] != self.authentication:
                continue
            answer = self.opened(payload) if kind == 0x10 else self.proof(payload)
            header = b"\x06\x00\xff\x07" + struct.pack("<BBIIH", 6, kind + 1, 0, 0, len(answer))
            self.socket.sendto(header + answer, sender)

    def opened(self, payload: bytes) -> bytes:
        self.console = payload[4:8]
        if self.busy:
            self.busy -= 1
            return b"\x00\x01" + bytes(6)
        if payload[12] != self.authentication:
            return b"\x00\x11" + bytes(6)
        if payload[1] > self.limit:
            return b"\x00\x0a" + bytes(6)
        return b"\x00\x00\x04\x00" + self.console + b"BMC1" + payload[8:]

    def proof(self, payload: bytes) -> bytes:
        name = payload[28 : 28 + payload[27]]
        if payload[24] & 0x0F > OPERATOR:
            return b"\x00\x0a\x00\x00" + self.console
        if name.decode() != USER:
            return b"\x00\x0d\x00\x00" + self.console
        random = os.urandom(32)
        data = self.console + b"BMC1" + payload[8:24] + random + payload[24:25] + payload[27:28] + name
        return b"\x00\x00\x00\x00" + self.console + random + hmac.new(PASSWORD.encode(), data, self.digest).digest()


@pytest.fixture(params=[(3, hashlib.sha256, 17), (1, hashlib.sha1, 3)], ids=["suite 17", "suite 3"])
def bmc(request: pytest.FixtureRequest) -> Iterator[tuple[int, int]]:
    """The port of a BMC, and the only cipher suite that it supports."""
    authentication, digest, suite = request.param
    served = Bmc(authentication, digest().name)
    served.start()
    yield served.port, suite
    served.socket.close()


@pytest.mark.parametrize(
    ("user", "password", "error"),
    [
        (USER, PASSWORD, None),
        (USER, "wrong", "rejects the user or password"),
        ("nobody", PASSWORD, "rejects the user or password"),
    ],
)
def test_user_and_password(bmc: tuple[int, int], user: str, password: str, error: str | None) -> None:
    port, suite = bmc
    found = check(GIVEN | {"port": port, "user": user, "password": password})
    assert found == {"error": error, "cipher": suite} | ({"rejected": True} if error else {})


@pytest.mark.parametrize(
    ("limit", "privilege", "error"),
    [
        (3, "operator", None),
        (4, "administrator", "does not grant the user the privilege administrator"),
        (3, "administrator", "does not grant the user the privilege administrator"),
        (2, "operator", "does not grant the user the privilege operator"),
    ],
)
def test_the_privilege_of_user_and_channel(
    bmc: tuple[int, int], monkeypatch: pytest.MonkeyPatch, limit: int, privilege: str, error: str | None
) -> None:
    monkeypatch.setattr(Bmc, "limit", limit)
    assert check(GIVEN | {"port": bmc[0], "privilege": privilege})["error"] == error


def test_nobody_answers() -> None:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as free:
        free.bind(("127.0.0.1", 0))
        port = free.getsockname()[1]
    found = check(GIVEN | {"port": port})
    assert found["error"].startswith("does not answer")


@pytest.mark.parametrize(
    ("habit", "error"),
    [({"busy": 2}, None), ({"busy": 10**6}, node_bmc.BUSY), ({"deaf": True}, None)],
    ids=["busy for a moment", "no free session", "ignores other suites"],
)
def test_habits(bmc: tuple[int, int], monkeypatch: pytest.MonkeyPatch, habit: dict, error: str | None) -> None:
    for name, value in habit.items():
        monkeypatch.setattr(Bmc, name, value)
    monkeypatch.setattr(node_bmc, "REPEAT", 0.05)
    found = check(GIVEN | {"port": bmc[0], "timeout": 4})
    assert found == {"error": error, "cipher": None if error else bmc[1]}


def test_a_password_that_ipmitool_would_refuse(bmc: tuple[int, int]) -> None:
    found = check(GIVEN | {"port": bmc[0], "password": "x" * 21})
    assert found["error"] == "IPMI allows at most 20 bytes for the password"
