"""What the real restic says about a server that fails is never taken for a missing repository."""

from __future__ import annotations

import socket
import ssl
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import restic
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.settings import Settings

KEYS = {"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "hidden", "AWS_DEFAULT_REGION": "here"}
REST, S3 = "rest:http://user:hidden@127.0.0.1:{}/cairn/", "s3:http://127.0.0.1:{}/bucket/cairn"


@pytest.fixture(autouse=True)
def own_cache(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(restic, "CACHE", str(tmp_path / "cache"))


@contextmanager
def server(status: int, tls: ssl.SSLContext | None = None) -> Iterator[int]:
    """Answer everything with one status; yield the port."""

    class Handler(BaseHTTPRequestHandler):
        def do_HEAD(self) -> None:
            self.send_response(status)
            self.send_header("Content-Length", "0")
            self.end_headers()

        def do_GET(self) -> None:
            self.do_HEAD()

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as own:
        if tls:
            own.socket = tls.wrap_socket(own.socket, server_side=True)
        Thread(target=own.serve_forever, args=(0.01,)).start()
        try:
            yield own.server_port
        finally:
            own.shutdown()


def reason(repository: str) -> str:
    with pytest.raises(restic.RepositoryFault) as fault:
        restic.Restic(Settings("vms", [], repository, "secret", KEYS, False, "", 0, {})).run("cat", "config", seconds=8)
    assert "hidden" not in str(fault.value) + fault.value.output
    return fault.value.reason


@pytest.mark.parametrize(
    ("repository", "status", "expected"),
    [
        (REST, 401, "it refuses access"),
        (REST, 403, "it refuses access"),
        (S3, 403, "it refuses access"),
        (REST, 503, "it is unreachable"),
        (REST, 404, restic.MISSING),
        (S3, 404, restic.MISSING),
    ],
)
def test_a_servers_answer_is_explained(repository: str, status: int, expected: str) -> None:
    with server(status) as port:
        assert reason(repository.format(port)) == expected


def test_a_dead_server_is_unreachable() -> None:
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        assert reason(REST.format(closed.getsockname()[1])) == "it is unreachable"


def test_an_unknown_certificate_is_named(tmp_path: Path) -> None:
    files = ["-keyout", tmp_path / "key", "-out", tmp_path / "certificate"]
    kind = ["-newkey", "ed25519", "-nodes", "-subj", "/CN=nas"]
    subprocess.run(["openssl", "req", "-x509", *kind, *files], check=True, capture_output=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(tmp_path / "certificate", tmp_path / "key")
    with server(200, tls) as port:
        assert reason(REST.replace("http", "https").format(port)) == "its server's certificate is not valid"


def test_a_missing_repository_is_created_whatever_its_name(tmp_path: Path) -> None:
    place = tmp_path / "forbidden-connection"
    assert restic.Restic(Settings("vms", [], str(place), "secret", {}, False, "", 0, {})).open()
    assert (place / "config").exists()
