# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Removes backups that never expire by themselves: `cairn-backup forget [VM [ID...]]`.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
from collections.abc import Mapping

from ...base.command import say
from ...base.resource import Object, ResourceError
from ...cluster.operations import identities
from ...cluster.operations.records import Record
from ...engines.store.interface import Store
from ...engines.store.opener import connection
from . import owners, records
from .night import CONNECTION
from .restic import HOST, LOCKED, RepositoryFault, Restic, to_point
from .settings import Settings, read_settings

IN_USE = (
    "Nothing was deleted, because the repository is in use. Try again when the backups and restores have ended; a "
    "restore keeps it open for five more minutes, and a node that was lost meanwhile for 30."
)


def backed_up(settings: Settings, store: Store) -> dict[str, Record]:
    """Return the records of the VMs that still get backups, also of those outside the inventory."""
    due = {name for name, state in records.read_backups(store).items() if state.get("due") and "/" not in name}
    known, names = identities.known(store), settings.scheduled() | (due - settings.vms.keys())
    return {name: known.get(name, Record(unsorted=name)) for name in names if name in known or name in settings.vms}


def former(there: Mapping[str, list[Object]], vms: Mapping[str, Record]) -> dict[str, list[Object]]:
    """Return, by name, the snapshots that are of none of these VMs. Pure."""
    catalogue = owners.Catalogue(there)
    used = {one["id"] for name, vm in vms.items() for one in owners.own(catalogue.related(name, vm), vm)}
    found = {name: [one for one in own if one["short_id"] not in used] for name, own in there.items() if name != HOST}
    return {name: own for name, own in found.items() if own}


def choose(name: str, there: Mapping[str, list[Object]], vms: Mapping[str, Record], wanted: list[str]) -> list[Object]:
    """Return the wanted snapshots of a name; without any, all of former VMs, unless a VM has the name. Pure."""
    related = {one["id"] for one in owners.Catalogue(there).related(name, vms.get(name, Record()))}
    known = [one for own in there.values() for one in own if one["hostname"] == name or one["short_id"] in related]
    if not known:
        raise ResourceError(f"The repository has no backup of {name}; 'cairn-backup forget' lists former VMs.")
    unused = [one for own in former(there, vms).values() for one in own if one in known]
    if not wanted and (name in vms or not unused):
        raise ResourceError(f"{name} is still backed up; give the IDs of the backups to remove.")
    by_id = {one[key]: one for one in known for key in ("id", "short_id")}
    if unknown := [one for one in wanted if one not in by_id]:
        raise ResourceError(f"{name} has no backup {', '.join(unknown)}; see 'cairn-backup points {name}'.")
    return [one for one in known if one["id"] in wanted or one["short_id"] in wanted] if wanted else unused


def remove_former(name: str, wanted: list[str], *, check: bool) -> None:
    """Remove exactly these backups, none of which may be of a VM that still gets some."""
    settings = read_settings()
    restic = Restic(settings)
    with connection(CONNECTION) as cluster, cluster.store(settings.pool) as store:
        there, vms = restic.by_name(), backed_up(settings, store)
        going = {one["short_id"] for one in former(there, vms).get(name, ())}.intersection(wanted)
        # An interrupted run may have deleted some that the record still lists.
        recorded = {one["id"] for one in records.read_backups(store).get(name, {}).get("points", ())}
        gone = recorded.intersection(wanted) - {one["short_id"] for own in there.values() for one in own}
        if others := [one for one in wanted if one not in going | gone]:
            raise ResourceError(f"{', '.join(others)}: no backup of a removed VM {name}, so nothing was deleted.")
        if check:
            return
        if going:
            remove(restic, store, cluster.cluster_id(), name, sorted(going))
        if name not in vms and name not in settings.vms and len(going) == len(there.get(name, ())):
            store.put(records.OBJECT, {}, [name])
        elif gone:
            records.drop_points(store, name, gone)


def listed() -> Object:
    """Return the backups of former VMs as the manager takes them, or why they are unknown."""
    try:
        settings = read_settings()
        with connection(CONNECTION) as cluster, cluster.store(settings.pool) as store:
            found = former(Restic(settings, reader=True).by_name(), backed_up(settings, store))
    except ResourceError as error:
        return {"code": "failed", "text": str(error)}

    def described(one: Object) -> Object:
        return {"id": one["short_id"], "at": one["time"], "size": (to_point(one) or {}).get("size") or 0}

    return {"vms": [{"name": name, "backups": list(map(described, own))} for name, own in sorted(found.items())]}


def remove(restic: Restic, store: Store, fsid: str, name: str, wanted: list[str]) -> int:
    """Remove backups of a VM, and return how many."""
    if restic.settings.append_only:
        raise ResourceError("The nodes can't remove backups (backup_append_only); use restic forget on the server.")
    key, tag = (records.CLUSTER, HOST) if name == HOST else (name, "vm")
    with store.lock(f"backup/{key}"):
        going = choose(name, restic.by_name(), backed_up(restic.settings, store), wanted)
        restic.refuse_foreign(fsid, restic.points(name, tag))
        if records.restore_sources(store) & {one["hostname"] for one in going}:
            raise ResourceError(f"Disks are still being copied from a backup of {name}; wait until that is done.")
        restic.clear_locks()
        try:
            restic.run("forget", *(one["id"] for one in going))
        except RepositoryFault as error:
            if error.reason == LOCKED:
                raise ResourceError(IN_USE) from error
            raise
        if wanted or name in restic.settings.vms:
            records.drop_points(store, key, {one["short_id"] for one in going})
        else:
            store.put(records.OBJECT, {}, [key])
    return len(going)


def main(arguments: list[str]) -> int:
    """Remove backups. Without arguments, list the VMs that have some but get no more; --json is for the manager."""
    if arguments == ["--json"]:
        say(json.dumps(listed()))
        return 0
    settings = read_settings()
    restic = Restic(settings)
    with connection(CONNECTION) as cluster, cluster.store(settings.pool) as store:
        if not arguments:
            vms = backed_up(settings, store)
            for name, own in sorted(former(restic.by_name(), vms).items()):
                ids = (
                    f"; not known to be of today's {name}: {' '.join(one['short_id'] for one in own)}"
                    if name in vms
                    else ""
                )
                say(f"{name}: {len(own)} backups, the last one of {max(one['time'] for one in own)[:10]}{ids}")
            return 0
        number = remove(restic, store, cluster.cluster_id(), arguments[0], arguments[1:])
    say(f"{arguments[0]}: {number} backups removed. Their space is freed after the next nightly check.")
    return 0
