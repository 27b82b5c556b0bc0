# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Removes backups that never expire by themselves: `cairn-backup forget [VM [ID...]]`.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from ansible_collections.cairn.hci.plugins.module_utils.backup import records
from ansible_collections.cairn.hci.plugins.module_utils.backup.night import CONNECTION
from ansible_collections.cairn.hci.plugins.module_utils.backup.restic import HOST, Restic
from ansible_collections.cairn.hci.plugins.module_utils.backup.settings import Settings, read_settings
from ansible_collections.cairn.hci.plugins.module_utils.command import say
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.store.interface import Store
from ansible_collections.cairn.hci.plugins.module_utils.store.opener import connection


def choose(settings: Settings, name: str, there: list[Object], wanted: list[str]) -> list[str]:
    """Return the IDs of the wanted backups of a VM; without any, of all, unless the VM is still backed up. Pure."""
    if not there:
        raise ResourceError(f"The repository has no backup of {name}; 'cairn-backup forget' lists former VMs.")
    if not wanted and name in {HOST, *settings.scheduled()}:
        raise ResourceError(f"{name} is still backed up; give the IDs of the backups to remove.")
    ids = {one[key]: one["id"] for one in there for key in ("id", "short_id")}
    if unknown := [one for one in wanted if one not in ids]:
        raise ResourceError(f"{name} has no backup {', '.join(unknown)}; see 'cairn-backup points {name}'.")
    return sorted({ids[one] for one in wanted or ids})


def remove(restic: Restic, store: Store, fsid: str, name: str, wanted: list[str]) -> int:
    """Remove backups of a VM, and return how many."""
    if restic.settings.append_only:
        raise ResourceError("The nodes can't remove backups (backup_append_only); use restic forget on the server.")
    key, tag = (records.CLUSTER, HOST) if name == HOST else (name, "vm")
    with store.lock(f"backup/{key}"):
        ids = choose(restic.settings, name, restic.by_name().get(name, []), wanted)
        restic.refuse_foreign(fsid, restic.points(name, tag))
        if name in records.restore_sources(store):
            raise ResourceError(f"Disks are still being copied from a backup of {name}; wait until that is done.")
        restic.run("forget", *ids)
        left = restic.points(name, tag)
        if left or name in {HOST, *restic.settings.vms}:
            records.note_points(store, key, left)
        else:
            store.put(records.OBJECT, {}, [key])
    return len(ids)


def main(arguments: list[str]) -> int:
    """Remove backups. Without arguments, list the VMs that have some but get no more."""
    settings = read_settings()
    restic = Restic(settings)
    if not arguments:
        for name, own in sorted(restic.by_name().items()):
            if name not in {HOST, *settings.scheduled()}:
                say(f"{name}: {len(own)} backups, the last one of {max(one['time'] for one in own)[:10]}")
        return 0
    with connection(CONNECTION) as cluster, cluster.store(settings.pool) as store:
        number = remove(restic, store, cluster.cluster_id(), arguments[0], arguments[1:])
    say(f"{arguments[0]}: {number} backups removed. Their space is freed after the next nightly check.")
    return 0
