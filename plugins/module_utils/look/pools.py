# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pools outside Ceph as one node sees them, for the plan.

Private to the collection.
"""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict

from ansible_collections.cairn.hci.plugins.module_utils.pools.storage import Storage
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, ResourceError


def describe(storage: Storage, name: str) -> Object:
    """Return the kind of a pool, its room and the size of each volume. If it is silent, `error` says why."""
    found = {"kind": storage.declared[name]["kind"], "size": None, "free": None, "volumes": None, "error": None}
    try:
        return found | asdict(storage[name].status()) | {"volumes": storage[name].sizes()}
    except ResourceError as error:
        return found | {"error": str(error)}


def report() -> dict[str, Object]:
    """Return each pool that the node has, by name. All are asked at once, as each may be silent for seconds."""
    try:
        storage = Storage()
    except ResourceError:
        return {}  # The role pools replaces the damaged settings.
    names = list(storage.declared)
    with ThreadPoolExecutor(len(names) or 1) as threads:
        return dict(zip(names, threads.map(lambda name: describe(storage, name), names), strict=True))
