# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a look finds of etcd, and of the backups that are recorded there.

Private to the collection.
"""

from __future__ import annotations

from ansible_collections.cairn.hci.plugins.module_utils.command import wait
from ansible_collections.cairn.hci.plugins.module_utils.health.backups import backup_state
from ansible_collections.cairn.hci.plugins.module_utils.health.etcd import SILENT, etcd_problems
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object
from ansible_collections.cairn.hci.plugins.module_utils.store import etcd_report
from ansible_collections.cairn.hci.plugins.module_utils.store.interface import StoreSilent
from ansible_collections.cairn.hci.plugins.module_utils.store.opener import connection, home_pool


def query_etcd(params: Object) -> Object:
    """Return the state of etcd as soon as it is healthy, or else after `wait` seconds. Members in `away` may be down.

    Raise StoreSilent if it has no majority.
    """
    found: Object = {}

    def is_healthy() -> bool:
        found.update(etcd_report.report())
        return not any(etcd_problems(found, params["away"]))

    healthy = wait(is_healthy, params["wait"])
    if not found["quorum"]:
        raise StoreSilent(SILENT.text)
    with connection(params) as stores:
        backups = backup_state(stores, [home_pool()])
    state = {key: found[key] for key in ("members", "quorum", "alarms", "size")}
    return state | {"healthy": bool(healthy), "backups": backups, "notes": list(backups["problems"])}
