"""An upload of 2 GiB to the manager's own process, over TLS on loopback."""

from __future__ import annotations

import os
import re
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from cairn.client import Cairn
from cairn.errors import TooLarge
from cairn.server.settings import Settings
from cairn.server.uploads import Uploads

from tests.lab.harness.basics import record
from tests.unit.manager.demo.manager import ROOT, TOKEN
from tests.unit.manager.demo.served import certify

MIB, GIB = 1 << 20, 1 << 30
SERVE = """
import sys
from pathlib import Path
from cairn.server.__main__ import web_server
from cairn.server.app import create_app
from tests.unit.manager.demo.manager import demo_manager

home = Path(sys.argv[1])
manager = demo_manager(home)
manager.uploads.transport, settings = None, manager.settings
settings.certificate, settings.key = home / "chain.pem", home / "key.pem"
settings.listen, settings.port = "127.0.0.1", int(sys.argv[2])
web_server(create_app(settings, manager), settings).run()
"""


class Cut(Exception):
    """The user's machine stops sending."""


@dataclass(frozen=True)
class Served:
    """The demo's manager in a process of its own."""

    process: subprocess.Popen[bytes]
    home: Path
    cairn: Cairn

    def peak(self) -> int:
        """Return the most memory that it has had, in MiB."""
        status = Path(f"/proc/{self.process.pid}/status").read_text(encoding="ascii")
        return int(re.findall(r"VmHWM:\s+(\d+)", status)[0]) // 1024

    def kept(self) -> list[Path]:
        """Return the files of its uploads."""
        return [Path(folder, name) for folder, _others, names in os.walk(self.home / "uploads") for name in names]


@pytest.fixture(scope="module")
def served(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Served]:
    home = tmp_path_factory.mktemp("manager")
    certify(home)
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        port = free.getsockname()[1]

    def listens() -> bool:
        with socket.socket() as attempt:
            return attempt.connect_ex(("127.0.0.1", port)) == 0

    paths = os.pathsep.join(str(ROOT / folder) for folder in ("manager", "collections", "."))
    command, environment = [sys.executable, "-c", SERVE, str(home), str(port)], {"PYTHONPATH": paths, "no_proxy": "*"}
    with subprocess.Popen(command, env=os.environ | environment, stdout=subprocess.DEVNULL) as process:
        try:
            assert wait(listens, 120, pause=0.1)
            with Cairn(f"https://127.0.0.1:{port}", TOKEN, (home / "ca.pem").read_text()) as cairn:
                yield Served(process, home, cairn)
        finally:
            process.terminate()


def iso(folder: Path, size: int) -> Path:
    """Return a CD that takes no room on the disk."""
    file = folder / "large.iso"
    file.write_bytes(bytes(32769) + b"CD001")
    os.truncate(file, size)
    return file


def at(place: int, happens: Callable[[], None]) -> Callable[[int, int], None]:
    """Return a listener to the progress, which ends the upload at a place."""

    def listen(sent: int, _size: int) -> None:
        if sent >= place:
            happens()
            raise Cut

    return listen


def test_memory_does_not_grow_with_the_file(served: Served, tmp_path: Path) -> None:
    before = served.peak()
    upload = served.cairn.upload(iso(tmp_path, 2 * GIB))
    record("the manager's peak memory after an upload of 2 GiB", served.peak(), "MiB", note=f"{before} MiB before")
    assert (upload.kind, Path(upload.path).stat().st_size) == ("cd", 2 * GIB)
    assert served.peak() < before + 64
    served.cairn.discard_upload(upload.id)
    assert served.kept() == []


def test_nothing_is_left_after_a_cut_halfway(served: Served, tmp_path: Path) -> None:
    there: list[int] = []
    with pytest.raises(Cut):
        served.cairn.upload(iso(tmp_path, 2 * GIB), at(GIB, lambda: there.append(len(served.kept()))))
    began = time.monotonic()
    assert wait(lambda: not served.kept() and not served.cairn.uploads(), 30, pause=0.02)
    record("until nothing is left of an upload that is cut at 1 GiB", round(time.monotonic() - began, 1), "s")
    assert there == [1]


def test_beyond_the_limit_nothing_is_sent(served: Served, tmp_path: Path) -> None:
    with pytest.raises(TooLarge, match="limit of 256 GiB"):
        served.cairn.upload(iso(tmp_path, 257 * GIB), at(0, lambda: None))


def test_a_download(served: Served, tmp_path: Path) -> None:
    iso(tmp_path, 64 * MIB)
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=str(tmp_path))) as web:
        threading.Thread(target=web.serve_forever, daemon=True).start()
        upload = served.cairn.download(f"http://127.0.0.1:{web.server_port}/large.iso")
        web.shutdown()
    assert (upload.kind, upload.size) == ("cd", 64 * MIB)
    served.cairn.discard_upload(upload.id)


def test_the_next_start_removes_what_a_killed_manager_has_left(served: Served, tmp_path: Path) -> None:
    with pytest.raises(Cut):
        served.cairn.upload(iso(tmp_path, GIB), at(64 * MIB, served.process.kill))
    served.process.wait()
    assert len(served.kept()) == 1
    assert (Uploads(Settings(home=served.home)).list(), served.kept()) == ([], [])
