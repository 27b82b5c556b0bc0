"""Two managers with the demo's cluster: east shows west."""

from __future__ import annotations

import io
import ssl
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path

import httpx
import pytest
from cairn.cli import main
from cairn.server.access.guard import COOKIE
from cairn.server.api.schema import Described
from cairn.server.inventory.reader import Reader
from cairn.server.peers import peer
from fastapi import FastAPI

from ..demo.manager import TOKEN, demo_manager
from ..demo.served import Served, join, serve

Browse = Callable[..., httpx.Client]
Run = Callable[..., tuple[int, str]]


@pytest.fixture(scope="module")
def start(tmp_path_factory: pytest.TempPathFactory, reader: Reader) -> Iterator[Callable[..., Served]]:
    """Return a function that serves one more manager until the end of the file."""
    with pytest.MonkeyPatch.context() as monkeypatch, ExitStack() as running:
        monkeypatch.setattr(peer, "ASK_EVERY_SECONDS", 0.2)
        # With shared routes, only the first application of a process has live pages.
        monkeypatch.setattr(Described, "include_router", FastAPI.include_router)

        def one(app: Callable[..., object] = lambda _parts: None) -> Served:
            parts = demo_manager(tmp_path_factory.mktemp("manager"), reader)
            return running.enter_context(serve(parts, app(parts)))

        yield one


@pytest.fixture(scope="module")
def west(start: Callable[..., Served]) -> Served:
    found = start()
    found.parts.cluster.now.vms[3].name = "shipping1"
    return found


@pytest.fixture(scope="module")
def east(start: Callable[..., Served], west: Served) -> Served:
    found = start()
    join(found, "west", west)
    return found


@pytest.fixture
def browse(east: Served) -> Iterator[Browse]:
    """Return a function that opens a browser in which a user is logged in to east."""
    with ExitStack() as clients:

        def log_in(name: str = "ops1") -> httpx.Client:
            cookie = {COOKIE: east.parts.users.start(east.parts.users.person(name), "test")}
            verify = ssl.create_default_context(cadata=east.authority)
            verify.verify_flags &= ~ssl.VERIFY_X509_STRICT
            return clients.enter_context(httpx.Client(base_url=east.url, cookies=cookie, verify=verify, timeout=120))

        yield log_in


@pytest.fixture
def cairn(east: Served, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> Run:
    """Return a function that runs the command at east, and returns its exit code and all that it says."""
    given = {"CAIRN_URL": east.url, "CAIRN_TOKEN": TOKEN, "CAIRN_CA": str(east.parts.settings.home / "ca.pem")}

    def run(*words: str, typed: str = "\ncairn\n") -> tuple[int, str]:
        for name, value in (given | {"XDG_CONFIG_HOME": str(tmp_path), "CAIRN_CLUSTER": ""}).items():
            monkeypatch.setenv(name, value)
        monkeypatch.setattr(sys, "argv", ["cairn", *words])
        monkeypatch.setattr(sys, "stdin", io.StringIO(typed))
        with pytest.raises(SystemExit) as end:
            main()
        return int(end.value.code or 0), "".join(capsys.readouterr())

    return run
