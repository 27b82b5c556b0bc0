"""The demo's manager on a port of this machine."""

from __future__ import annotations

import logging
import os
import subprocess
import sys
import threading
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.command import wait
from cairn.server.__main__ import web_server
from cairn.server.app import create_app
from cairn.server.inventory.reader import Reader

from ..demo.manager import TOKEN, demo_manager


@dataclass(frozen=True)
class Server:
    """A server on this machine, with a certificate that only its own authority vouches for."""

    url: str
    authority: Path
    home: Path

    @property
    def environment(self) -> dict[str, str]:
        """Return what programs need to reach it as ops1."""
        programs = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
        return {
            "CAIRN_URL": self.url,
            "CAIRN_TOKEN": TOKEN,
            "PATH": programs,
            "SSL_CERT_FILE": str(self.authority),
            "CURL_CA_BUNDLE": str(self.authority),
            "XDG_CONFIG_HOME": str(self.home),
        }


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory, reader: Reader) -> Iterator[Server]:
    """Serve the demo."""
    home = tmp_path_factory.mktemp("server")
    manager = demo_manager(home, reader)
    certify(home)
    settings = manager.settings
    settings.certificate, settings.key = home / "chain.pem", home / "key.pem"
    settings.listen, settings.port = "127.0.0.1", 0
    serving = web_server(create_app(settings, manager), settings)
    # Tests read the output of the command, which runs in this process.
    for name in ("uvicorn.access", "uvicorn.error"):
        logging.getLogger(name).setLevel(logging.WARNING)
    thread = threading.Thread(target=serving.run)
    thread.start()
    assert wait(lambda: serving.started, 300, pause=0.05)
    port = serving.servers[0].sockets[0].getsockname()[1]
    yield Server(f"https://127.0.0.1:{port}", home / "ca.pem", home)
    serving.should_exit = True
    thread.join()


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
