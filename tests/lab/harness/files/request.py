"""Request what vm/migrate.yml or vm/backup.yml would, and don't wait for it. Runs on a node.

request.py migrate|backup VM
"""

from __future__ import annotations

import subprocess
import sys

from ansible_collections.cairn.hci.plugins.module_utils.base.resource import converge
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.requests import Migrations
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.opener import connection
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import records
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.snapshots import CONNECTION


def main(verb: str, name: str) -> None:
    """Write the request."""
    if verb == "migrate":
        converge(Migrations({"timeout": 5}), [{"name": name, "to": None, "state": "present"}], check_mode=False)
        return
    with connection(CONNECTION) as cluster, cluster.store("vms") as store:
        records.request_backups(store, [name])
    subprocess.run(("systemctl", "start", "--no-block", "cairn-backup.service"), check=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
