"""Debian 13's rsyslog on any release of Debian, and a syslog server made of it."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.console.packages import unpack
from tests.unit.programs import ROOT

DEBIAN = ROOT / "build/rsyslog"
LIBRARIES = DEBIAN / "usr/lib/x86_64-linux-gnu"
PACKAGES = "rsyslog rsyslog-openssl libc6 libcap2 libestr0 libfastjson4 libssl3t64 libsystemd0 libuuid1 libzstd1 zlib1g"
NAME = "logs.example.com"
SERVER = """
global(defaultNetstreamDriverCAFile="{home}/ca.pem" defaultNetstreamDriverCertFile="{home}/own.pem"
       defaultNetstreamDriverKeyFile="{home}/key.pem")
module(load="imtcp" streamDriver.name="ossl" streamDriver.mode="1" streamDriver.authMode="anon")
input(type="imtcp" address="{address}" port="{port}")
template(name="line" type="string" string="%hostname% %app-name% %msg%\\n")
action(type="omfile" file="{home}/received" template="line")
"""


def rsyslogd(configuration: Path) -> list[str]:
    """Return the command."""
    program = DEBIAN / "usr/sbin/rsyslogd"
    if not program.exists():
        unpack(DEBIAN, tuple(PACKAGES.split()))
    loader = [LIBRARIES / "ld-linux-x86-64.so.2", "--library-path", LIBRARIES]
    return list(map(str, [*loader, program, "-n", "-iNONE", "-M", LIBRARIES / "rsyslog", "-f", configuration]))


@contextmanager
def running(command: list[str], **more: object) -> Iterator[subprocess.Popen[bytes]]:
    """Run a program for a while."""
    with subprocess.Popen(command, **more) as process:
        try:
            yield process
        finally:
            process.kill()


class Server:
    """A syslog server for `NAME`, with an authority of its own."""

    def __init__(self, home: Path, address: str, port: int) -> None:
        self.home, self.address, self.port = home, address, port
        script = f"""
            key="-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
            openssl req -x509 $key -days 2 -subj /CN=authority -keyout ca.key -out ca.pem
            openssl req $key -subj /CN=server -keyout key.pem -out request.pem
            echo subjectAltName=DNS:{NAME} > names
            openssl x509 -req -in request.pem -CA ca.pem -CAkey ca.key -days 2 -extfile names -out own.pem
        """
        home.mkdir()
        subprocess.run(["sh", "-ec", script], cwd=home, check=True, capture_output=True)
        (home / "server.conf").write_text(SERVER.format(home=home, address=address, port=port))
        (home / "received").touch()
        self.command = rsyslogd(home / "server.conf")

    @property
    def variable(self) -> dict[str, object]:
        """The value of base_syslog."""
        return {
            "server": self.address,
            "port": self.port,
            "name": NAME,
            "authority": (self.home / "ca.pem").read_text(),
        }

    def lines(self, *words: str) -> list[str]:
        """Return the lines that have arrived with all these words."""
        received = (self.home / "received").read_text(errors="replace").splitlines()
        return [line for line in received if all(word in line for word in words)]
