"""Print who holds the exclusive locks of RBD images, once per second. Runs on a node.

    lock_owners.py POOL IMAGE...

Each line is a JSON object that maps image names to the address of the lock's owner, or null.
"""

from __future__ import annotations

import json
import sys
import time
from contextlib import suppress

import rados
import rbd

PERIOD_SECONDS = 1.0


def main(pool: str, *names: str) -> None:
    """Print the owners forever."""
    with rados.Rados(conffile="/etc/ceph/ceph.conf") as cluster, cluster.open_ioctx(pool) as ioctx:
        while True:
            owners: dict[str, str | None] = {}
            for name in names:
                owners[name] = None
                with suppress(rbd.ImageNotFound), rbd.Image(ioctx, name, read_only=True) as image:
                    lockers = image.list_lockers() or {"lockers": []}
                    owners[name] = next((address for _client, _cookie, address in lockers["lockers"]), None)
            print(json.dumps(owners), flush=True)
            time.sleep(PERIOD_SECONDS)


if __name__ == "__main__":
    main(*sys.argv[1:])
