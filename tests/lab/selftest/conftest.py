"""The lab of the self-test has a backup store and a receiver of alerts, both on the manager's machine."""

from __future__ import annotations

import json

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.health import is_healthy

from tests.lab.harness.basics import succeed, wait
from tests.lab.harness.machines import Machines

HEALTHY_SECONDS = 600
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


def await_ceph(machines):
    """Wait until Ceph is healthy. Its warnings about a slow moment stay for up to a day, and don't count."""

    def unwell():
        shown = machines.ask("node1", "timeout 30 ceph health -f json")
        return [] if shown and is_healthy(json.loads(shown)) else [f"Ceph is unwell: {shown}"]

    wait(unwell, HEALTHY_SECONDS)


@pytest.fixture
def machines(lab):
    """The lab's hosts. After a snapshot, Ceph first has to recover, or the self-test would report that."""
    found = Machines(lab.inventory)
    await_ceph(found)
    return found
