"""Serves the disks of a repository as a node does: `restore_server.py REPOSITORY CACHE`. Prints its port."""

from __future__ import annotations

import json
import socket
import sys
from contextlib import closing
from threading import Thread

from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import restic
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.settings import Settings
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore.repository import Repository
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore.server import Server, Shelf


def main() -> None:
    """Serve until the input ends."""
    url, restic.CACHE = sys.argv[1:]
    settings = Settings("vms", [], url, "secret", {}, False, "", 0, {})
    with (
        closing(Repository(restic.Restic(settings, reader=True))) as repository,
        Server(socket.create_server(("127.0.0.1", 0)), Shelf(repository), "word") as server,
    ):
        Thread(target=server.serve_forever, daemon=True).start()
        for _line in sys.stdin:
            print(json.dumps({"port": server.socket.getsockname()[1]}), flush=True)


if __name__ == "__main__":
    main()
