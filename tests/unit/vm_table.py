"""The table of the highly available VMs, in memory."""

from __future__ import annotations

from contextlib import nullcontext

from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import bell, stored
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import Table, difference

from .store import MemoryStore


def keys_of(table):
    """Return a table as the store has it."""
    return difference(Table(), table)[0]


def keep_table(patch, vms=(), nodes=()):
    """Give the cluster a store with these records, and return it. `patch` is like setattr. No node is woken."""
    store = MemoryStore()
    store.put(stored.TABLE, keys_of(Table(dict(vms), dict(nodes), active=True)))
    patch(stored, "open_store", lambda *_seconds: nullcontext(store))
    patch(bell, "ring", lambda _nodes: None)
    return store
