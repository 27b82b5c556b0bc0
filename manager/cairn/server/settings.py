"""Where the manager finds its things. The role `manager` writes the file."""

from __future__ import annotations

import json
from pathlib import Path

from pydantic import BaseModel

FILE = Path("/etc/cairn/manager.json")


class Settings(BaseModel):
    """Settings of the server."""

    home: Path = Path("/var/lib/cairn")  # inventory.git, inventory/, runs/, sessions, factors/, acme/, audit/
    collections: Path = Path("/usr/share/ansible/collections")
    inventory: str = "hosts"  # the inventory in its repository
    connection: Path | None = None  # a second inventory: how the manager reaches the nodes
    ssh: Path | None = None  # settings for ssh; by default, those of the system
    nodes: Path = Path("/etc/cairn/nodes")  # the addresses of those that get copies of the inventory
    copies: Path = Path("/var/lib/cairn-inventory")  # where they keep them
    waiting: Path = Path("/run/cairn-pxe")  # the reports of servers that run the installer
    users: Path = Path("/etc/cairn/users.json")  # who may do what; only the service reads it
    ldap: Path = Path("/etc/cairn/ldap.json")  # only there if users of a directory may log in
    acme: Path = Path("/etc/cairn/acme.json")  # only there if the certificate comes by ACME
    acme_port: int = 80  # where the authority checks the names
    certbot: str = "certbot"
    share: Path = Path("/usr/share")  # where Debian has the JavaScript of others
    vault: Path = Path("/etc/cairn/vault-password")  # only needed if parts of the inventory are encrypted
    prometheus: str = "http://127.0.0.1:9090"
    alertmanager: str = "http://127.0.0.1:9093"
    grafana_socket: Path = Path("/run/cairn-grafana/socket")
    grafana_port: int | None = None  # where browsers reach Grafana, if it runs
    journal: Path | None = None  # the socket of syslog, which gets each entry of the audit log, too
    require_factor: bool = False  # whether all people need a second factor
    shell: bool = True  # whether administrators may open a root shell on a node
    listen: str = "0.0.0.0"
    port: int = 443
    certificate: Path | None = None
    key: Path | None = None

    @property
    def collection(self) -> Path:
        """The collection, with its playbooks."""
        return self.collections / "ansible_collections/cairn/hci"


def load(file: Path = FILE) -> Settings:
    """Read the settings."""
    return Settings.model_validate(json.loads(file.read_text(encoding="utf-8"))) if file.exists() else Settings()
