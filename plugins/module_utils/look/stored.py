# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the store of a cluster without Ceph has about its VMs, under the names of the facts that Ceph gives.

Private to the collection.
"""

from __future__ import annotations

import json

from ansible_collections.cairn.hci.plugins.module_utils.libvirt.registry import interfaces
from ansible_collections.cairn.hci.plugins.module_utils.look.ceph import NO_CLUSTER
from ansible_collections.cairn.hci.plugins.module_utils.pools.names import ADDRESSES, HELD
from ansible_collections.cairn.hci.plugins.module_utils.pools.stored.table import Table
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.store.opener import connection, home_pool, options_here

# To wait for the store, which this run may be about to repair.
ANSWER_SECONDS = 5


def contents() -> Object:
    """Return the stored volumes, the addresses in seeds, and what the registry says. All are None without answer."""
    try:
        with connection(options_here(ANSWER_SECONDS)) as stores, stores.store(home := home_pool()) as store:
            entries = {f"{home}/{name}": entry for name, entry in Table(home, store).entries().items()}
            of_vms = interfaces(stores, {home})
    except ResourceError:
        return NO_CLUSTER
    notes = {path.removesuffix(HELD): json.loads(entry.notes.get(ADDRESSES, "{}")) for path, entry in entries.items()}
    return NO_CLUSTER | {
        "images": {path: entry.size for path, entry in entries.items()},
        "image_hardware": {},
        "seed_addresses": {path: found for path, found in notes.items() if found and path.endswith(".seed")},
        **of_vms,
    }
