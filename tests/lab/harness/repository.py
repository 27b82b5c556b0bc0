"""A repository for backups on the first node, on a file system of its own."""

from __future__ import annotations

import json
from typing import Any

from tests.lab.harness.site import Site

PORT, FOLDER = 8000, "/srv/cairn-backup-test"
PASSWORD = "a secret of the lab"
IN_MEMORY = f"mkdir -p {FOLDER}; mountpoint -q {FOLDER} || mount -t tmpfs -o size=3G cairn-backup-test {FOLDER}"
# It runs until its node restarts.
SERVER = f"""
command -v restic-rest-server || {{
    apt-get update -qq; apt-get install -y -qq -o DPkg::Lock::Timeout=600 --no-install-recommends restic-rest-server
}}
systemctl reset-failed cairn-backup-test 2>/dev/null
systemd-run --quiet --unit=cairn-backup-test restic-rest-server --path {FOLDER} --listen :{PORT} --no-auth
"""
NIGHT_SECONDS = 900.0


class Repository:
    """The repository. It is in memory, so each test file has a new one."""

    def __init__(self, site: Site) -> None:
        """Start its server, and unless the inventory has it already, add it and run site.yml."""
        self.cluster = site.cluster
        self.home = next(iter(site.hosts))
        self.url = f"rest:http://{site.hosts[self.home]['ansible_host']}:{PORT}/lab/"
        self.serve()
        values = site.tree["nodes"]["vars"]
        if "backup_repository" not in values:
            values |= {"backup_repository": self.url, "backup_password": PASSWORD, "backup_window": "00:00-23:59"}
            site.succeed("site")

    def on(self, command: str, node: str = "") -> str:
        """Run a command that must succeed, by default on the repository's node."""
        return self.cluster.run(node or self.home, command, seconds=NIGHT_SECONDS)

    def serve(self) -> None:
        """Start the server, unless it runs."""
        if not self.cluster.succeeds(self.home, "systemctl is-active -q cairn-backup-test"):
            self.on(IN_MEMORY)
            self.on(SERVER)

    def restic(self, *words: str) -> str:
        """Run restic by itself, as somebody would who has nothing else."""
        return self.on(f"RESTIC_REPOSITORY={self.url} RESTIC_PASSWORD='{PASSWORD}' restic {' '.join(words)}")

    def points(self, *names: str) -> Any:
        """Return restic's snapshots of VMs."""
        return json.loads(self.restic("snapshots", "--no-lock", "--json", *(f"--host {name}" for name in names)))

    def record(self, name: str) -> Any:
        """Return what the cluster knows of a VM's backups."""
        read = f": > /tmp/r; rados -p vms getomapval cairn.backups {name} /tmp/r >/dev/null; cat /tmp/r"
        return json.loads(self.on(read) or "{}")
