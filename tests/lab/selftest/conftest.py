"""The lab of the self-test has a backup store and a receiver of alerts, both on the manager's machine."""

from __future__ import annotations

import pytest

from tests.lab.harness.basics import succeed
from tests.lab.harness.machines import Machines

SERVICES = r"""
set -e
apt-get -o DPkg::Lock::Timeout=900 update -qq
apt-get -o DPkg::Lock::Timeout=900 install -y -qq --no-install-recommends restic-rest-server
mkdir -p /srv/backup
cat > /usr/local/bin/receiver <<'END'
from http.server import BaseHTTPRequestHandler, HTTPServer

class Receiver(BaseHTTPRequestHandler):
    def do_POST(self):
        with open("/srv/alerts", "ab") as file:
            file.write(self.rfile.read(int(self.headers["Content-Length"])) + b"\n")
        self.send_response(200)
        self.end_headers()

HTTPServer(("127.0.0.1", 8001), Receiver).serve_forever()
END
cd /etc/systemd/system
unit() { printf '[Service]\nExecStart=%s\n[Install]\nWantedBy=multi-user.target\n' "$2" > $1.service; }
unit store "restic-rest-server --path /srv/backup --listen :8000 --no-auth"
unit receiver "python3 /usr/local/bin/receiver"
systemctl enable --now store receiver
"""


@pytest.fixture
def converge():
    def with_services(lab):
        lab("ssh", "console", SERVICES)
        succeed(lab.inventory, "site")

    return with_services


@pytest.fixture
def machines(lab):
    return Machines(lab.inventory)
