# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The snapshots of VMs that are no longer backed up: removed ones, and those with `vm_backup: never`.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from ...base.command import say
from ...base.resource import ResourceError
from ...engines.pools.names import BACKUP
from ...engines.pools.storage import Storage
from ...engines.store.interface import Store
from ..snapshot.records import list_snapshots
from ..snapshot.take import remove_snapshots
from . import manifests, records
from .job import claim_snapshots
from .settings import Settings


def release_snapshots(storage: Storage, store: Store, settings: Settings) -> None:
    """Remove what only another backup would need. The snapshots hold all that the VMs overwrite."""
    # By name, because the pools of an external Ceph may also have the VMs of another cluster.
    known = {name for name in records.read_backups(store) if "/" not in name} | settings.vms.keys()
    names = known - settings.scheduled()
    for name in names:
        manifests.remove_copy(store, name)
    try:
        found = list_snapshots(storage, names) if names else {}
    except ResourceError as error:
        say(f"The snapshots of former backups stay: {error}", problem=True)
        return
    for name, there in found.items():
        for one in (one for one in there if one["kind"] == BACKUP):
            try:
                # A requested backup may be reading it.
                with store.lock(f"backup/{name}"), claim_snapshots(name):
                    remove_snapshots(storage, name, [one["name"]])
            except ResourceError as error:
                say(f"{name}: {one['name']} stays: {error}", problem=True)
