# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Small secrets of the whole cluster, as JSON by name.

Our own monitors keep them. In an external cluster, they are in the first pool, out of the guests' reach.

Private to the collection.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import (
    PRIVATE,
    Cluster,
    librados,
    read_omap,
    write_entry,
)
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, ResourceError

OBJECT = "secrets"
# Unlike the traffic with the monitors, that with the OSDs is not encrypted by default.
ENCRYPTED = {"ms_client_mode": "secure crc"}


@contextmanager
def private_part(cluster: Cluster, pool: str) -> Iterator[Any]:
    """Open the nodes' own namespace in a pool."""
    with cluster.ioctx(pool) as ioctx:
        ioctx.set_namespace(PRIVATE)
        try:
            yield ioctx
        except librados().Error as error:
            raise ResourceError(f"The Ceph pool {pool!r} can't be used as {cluster.client}: {error}") from error


def load_secrets(cluster: Cluster, prefix: str) -> dict[str, Object]:
    """Return the secrets whose names begin with `prefix`, by the rest of their names."""
    if cluster.external:
        with private_part(cluster, cluster.external["pools"][0]) as ioctx:
            found = read_omap(ioctx, OBJECT, prefix)
    else:
        found = cluster.command({"prefix": "config-key dump", "key": prefix}) or {}
    return {name.removeprefix(prefix): json.loads(text) for name, text in found.items()}


def save_secret(cluster: Cluster, name: str, value: Object | None) -> None:
    """Store a secret; None removes it."""
    if cluster.external:
        with private_part(cluster, cluster.external["pools"][0]) as ioctx:
            write_entry(ioctx, OBJECT, name, value)
    elif value is None:
        cluster.command({"prefix": "config-key rm", "key": name})
    else:
        cluster.command({"prefix": "config-key set", "key": name, "val": json.dumps(value)})
