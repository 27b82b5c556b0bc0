"""The demo's manager on a port of this machine."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
from cairn.server.inventory.reader import Reader

from ..demo.manager import TOKEN, demo_manager
from ..demo.served import serve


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
    with serve(demo_manager(home, reader)) as served:
        yield Server(served.url, home / "ca.pem", home)
