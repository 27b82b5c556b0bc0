"""Managers on ports of this machine, and the trust between them."""

from __future__ import annotations

import logging
import ssl
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from unittest.mock import patch

import anyio
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from cairn.client import Cairn, fingerprint_of
from cairn.models import ClusterAddress, Reach, Role, Trust
from cairn.server.__main__ import web_server
from cairn.server.app import create_app
from cairn.server.manager import Manager
from cairn.server.peers.link import network
from sse_starlette import EventSourceResponse
from uvicorn.lifespan.off import LifespanOff

from .manager import TOKEN


def certify(home: Path) -> None:
    """Create an authority and a certificate for 127.0.0.1."""
    script = """
        key="-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
        openssl req -x509 $key -days 2 -subj /CN=authority -keyout ca.key -out ca.pem
        openssl req $key -subj /CN=cairn -keyout key.pem -out request.pem
        echo subjectAltName=IP:127.0.0.1 > names
        openssl x509 -req -in request.pem -CA ca.pem -CAkey ca.key -days 2 -extfile names -out own.pem
        cat own.pem ca.pem > chain.pem
    """
    subprocess.run(["sh", "-ec", script], cwd=home, check=True, capture_output=True)


@dataclass(frozen=True)
class Served:
    """A manager that answers."""

    parts: Manager
    url: str

    @property
    def authority(self) -> str:
        """Its authority's certificate."""
        return (self.parts.settings.home / "ca.pem").read_text()

    @property
    def fingerprint(self) -> str:
        """That of its authority."""
        return fingerprint_of(ssl.PEM_cert_to_DER_cert(self.authority))

    def client(self, token: str = TOKEN, cluster: str = "") -> Cairn:
        """Return a client; by default, that of ops1."""
        return Cairn(self.url, token, self.authority, cluster)


@contextmanager
def serve(parts: Manager, app: Any = None, *, tls: bool = True, works: bool = True) -> Iterator[Served]:
    """Serve a manager, or another application with its certificate. Unless it `works`, it only answers requests."""
    settings = parts.settings
    certify(settings.home)
    if tls:
        settings.certificate, settings.key = settings.home / "chain.pem", settings.home / "key.pem"
    settings.listen, settings.port = "127.0.0.1", 0
    serving = web_server(app or create_app(settings, parts), settings)
    if not works:
        serving.config.lifespan_class = LifespanOff
    # Tests read the output of the command, which runs in this process.
    for name in ("uvicorn.access", "uvicorn.error"):
        logging.getLogger(name).setLevel(logging.WARNING)
    thread = threading.Thread(target=serving.run)
    thread.start()
    try:
        assert wait(lambda: serving.started, 300, pause=0.05)
        port = serving.servers[0].sockets[0].getsockname()[1]
        # All streams of a process would wait for one event, which belongs to the loop of one server.
        with patch.object(EventSourceResponse, "_listen_for_exit_signal", staticmethod(anyio.sleep_forever)):
            yield Served(parts, f"https://127.0.0.1:{port}" if tls else f"http://localhost:{port}")
    finally:
        serving.should_exit = True
        thread.join()


def show(home: Served, name: str, other: Served) -> str:
    """Let a manager, which the other one calls east, ask that one. Return the hash of its secret."""
    home.parts.peers.transports = network
    with home.client() as cairn:
        return cairn.add_cluster(
            name, ClusterAddress(url=other.url, fingerprint=other.fingerprint, known_as="east")
        ).hash


def join(home: Served, name: str, other: Served, role: Role = Role.CHANGE) -> None:
    """Do what `cairn cluster add` does."""
    with other.client() as cairn:
        cairn.give_trust(Trust(name="east", hash=show(home, name, other), role=role))
    await_reach(home, name, Reach.ANSWERS)


def await_reach(home: Served, name: str, reach: Reach) -> None:
    """Wait until a manager has found out how another cluster is."""
    peer = home.parts.peers.all[name]
    assert wait(lambda: peer.reach == reach, 120, pause=0.02), (peer.reach, peer.why)
