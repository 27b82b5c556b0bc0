"""A store for restic on loopback that counts its requests and can delay them, and the programs that use it."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Lock, Thread
from typing import Any

from _bench import ROOT

from tests.unit.plugins.module_utils.verbs.backup.nights import new_repository


class Handler(BaseHTTPRequestHandler):
    """restic's REST protocol, for a repository in a folder."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Store

    def log_message(self, *_words: object) -> None:
        """Log nothing."""

    def place(self) -> Path:
        """Wait as the store would, and return the file or folder of the request."""
        self.server.wait()
        return self.server.folder / re.sub(r"^data/(..)", r"data/\1/\1", self.path.lstrip("/"))

    def begin(self, status: int, length: int = 0, kind: str = "application/octet-stream") -> None:
        """Send the head of an answer."""
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(length))
        self.end_headers()

    def do_HEAD(self) -> None:
        """Return the size of a file."""
        file = self.place()
        self.begin(*((HTTPStatus.OK, file.stat().st_size) if file.is_file() else (HTTPStatus.NOT_FOUND, 0)))

    def do_GET(self) -> None:
        """Return a file, a part of it, or the list of a folder."""
        place = self.place()
        if self.path.endswith("/"):
            files = [{"name": file.name, "size": file.stat().st_size} for file in place.rglob("*") if file.is_file()]
            text = json.dumps(files).encode()
            self.begin(HTTPStatus.OK, len(text), "application/vnd.x.restic.rest.v2")
            self.server.count(self.wfile.write(text))
        elif place.is_file():
            span = re.fullmatch(r"bytes=(\d+)-(\d*)", self.headers.get("Range", "bytes=0-"))
            first, end = int(span[1]) if span else 0, int(span[2]) + 1 if span and span[2] else place.stat().st_size
            self.begin(HTTPStatus.PARTIAL_CONTENT, end - first)
            with place.open("rb") as file:
                self.server.count(self.connection.sendfile(file, first, end - first))
        else:
            self.begin(HTTPStatus.NOT_FOUND)

    def do_POST(self) -> None:
        """Store a file."""
        file = self.place()
        file.parent.mkdir(parents=True, exist_ok=True)
        self.server.count(file.write_bytes(self.rfile.read(int(self.headers["Content-Length"]))))
        self.begin(HTTPStatus.OK)

    def do_DELETE(self) -> None:
        """Remove a file."""
        self.place().unlink(missing_ok=True)
        self.begin(HTTPStatus.OK)


class Store(ThreadingHTTPServer):
    """A new repository with the password `secret`. `most` is how many requests have waited at once."""

    daemon_threads = True
    request_queue_size = 128

    def __init__(self, folder: Path) -> None:
        """Create it in a folder, and serve it."""
        super().__init__(("127.0.0.1", 0), Handler)
        self.folder, self.url = new_repository(folder), f"rest:http://127.0.0.1:{self.server_port}/"
        self.delay, self.lock = 0.0, Lock()
        self.requests = self.bytes = self.waiting = self.most = 0
        Thread(target=self.serve_forever, daemon=True).start()

    def wait(self) -> None:
        """Count a request, and delay it."""
        with self.lock:
            self.requests, self.waiting = self.requests + 1, self.waiting + 1
            self.most = max(self.most, self.waiting)
        time.sleep(self.delay)
        with self.lock:
            self.waiting -= 1

    def count(self, size: int) -> None:
        """Count bytes, in either direction."""
        with self.lock:
            self.bytes += size

    def reset(self) -> None:
        """Count from zero."""
        self.requests = self.bytes = self.most = 0

    def handle_error(self, request: Any, client_address: Any) -> None:
        """Report errors, but not that restic has gone."""
        if not isinstance(sys.exception(), ConnectionError):
            super().handle_error(request, client_address)


@contextmanager
def program(name: str, *words: object) -> Iterator[subprocess.Popen[str]]:
    """Run a program of the folder files. It ends with its input."""
    command = [sys.executable, str(ROOT / "benchmarks/files" / name), *map(str, words)]
    environment = os.environ | {"PYTHONPATH": f"{ROOT / 'collections'}:{ROOT}"}
    with subprocess.Popen(
        command, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    ) as process:
        yield process


def answer(process: subprocess.Popen[str], question: object) -> Any:
    """Send a program a line, and return the JSON object with which it answers."""
    if process.stdin is None or process.stdout is None:
        raise ValueError("the program has no pipes")
    print(question, file=process.stdin, flush=True)
    return json.loads(next(line for line in process.stdout if line.startswith("{")))
