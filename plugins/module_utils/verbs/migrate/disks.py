# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The disks that a live migration takes along, because only one node reaches their pool.

For a while, both nodes have a volume for each. The store lists those on which no VM may start: first the target's,
then the source's. One write changes that, after the source has given the guest up and before the target starts it. So
whatever fails, exactly one node has the VM's disks. Only listed volumes are ever deleted.

Private to the collection.
"""

from __future__ import annotations

import fcntl
import json
import os
import time
from collections.abc import Callable, Collection, Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import asdict, dataclass
from typing import Any

from ...base.resource import Object, ResourceError
from ...engines.pools.names import UNFINISHED, split
from ...engines.pools.places import attached
from ...engines.pools.pool import Pool, VolumeBusy, VolumeMissing
from ...engines.pools.storage import STALE, Storage
from ...engines.store.interface import Outdated, Store, StoreSilent
from ...engines.store.opener import open_store
from . import journal

# By the ID of a volume: its `node` and `path`. While it may yet become a VM's, also that `vm`, the ID of its `origin`,
# and `since` when it exists.
TABLE = STALE
# After this time, a volume is given up unless a guest is arriving on it.
ABANDONED_SECONDS = 600


@dataclass(frozen=True)
class LocalDisk:
    """What the target must know of a disk."""

    target: str
    path: str
    identity: str
    size: int
    notes: dict[str, str]


def to_text(disks: list[LocalDisk]) -> str:
    """Return the disks for the mark of a copy."""
    return json.dumps([asdict(one) for one in disks]) if disks else ""


def from_text(text: str) -> list[LocalDisk]:
    """Return the disks in the mark of a copy."""
    return [LocalDisk(**one) for one in json.loads(text or "[]")]


def unshared(storage: Storage) -> list[Pool]:
    """Return the pools that only this node reaches."""
    return [storage[name] for name in storage.declared if storage[name].can.local]


def local_disks(xml: str, domain: Any) -> list[LocalDisk]:
    """Return the local disks of a running domain. Raise ResourceError if moving them would lose something."""
    storage, found = Storage(), []
    for target, path in attached(xml):
        pool, name = storage[split(path)[0]], split(path)[1]
        if pool.can.local:
            with pool.open(name, read_only=True, domain=domain) as volume:
                if snapshots := sorted(volume.snapshots()):
                    raise ResourceError(
                        f"{path} is in {pool.can.title}, whose snapshots can't move to another node; delete "
                        f"{', '.join(snapshots)} first"
                    )
                found.append(LocalDisk(target, path, pool.volumes()[name], volume.size(), volume.notes()))
    return found


def paired_disks(xml: str) -> list[str]:
    """Return the volumes of a domain that are on a pair of nodes. They need no copy, but a new owner."""
    storage = Storage()
    return [path for _target, path in attached(xml) if storage.can(split(path)[0]).paired]


def change_owner(paths: Collection[str], to: str) -> bool:
    """On the source, give such volumes to the target. Return False if it has lost one of them."""
    storage, volumes = Storage(), [split(path) for path in paths]
    return all(storage[pool].hand_over([name for its, name in volumes if its == pool], to) for pool in dict(volumes))


@contextmanager
def ledger() -> Iterator[Store]:
    """Open the store."""
    with ExitStack() as stack:
        if (store := stack.enter_context(open_store())) is None:
            raise StoreSilent("This node is in no cluster, so it can't know which node has the disks; run site.yml.")
        yield store


@contextmanager
def alone() -> Iterator[None]:
    """Keep this node's other processes from creating or deleting listed volumes."""
    journal.RECORDS.mkdir(parents=True, exist_ok=True)
    with journal.RECORDS.with_suffix(".disks").open("w", encoding="ascii") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        yield


def entry(node: str, path: str, **more: object) -> str:
    """Return a record of the table."""
    return json.dumps({"node": node, "path": path, **more})


def give_up(store: Store, chosen: Callable[[Object], bool]) -> dict[str, Object]:
    """Make sure that some arriving volumes never become a VM's. Return the table afterwards."""
    while True:
        revision, listed = store.revision(TABLE), store.read(TABLE)
        ended = {key: entry(one["node"], one["path"]) for key, one in listed.items() if "origin" in one and chosen(one)}
        with suppress(Outdated):
            if ended:
                store.put(TABLE, ended, if_revision=revision)
            return listed | {key: json.loads(text) for key, text in ended.items()}


def discard(store: Store, chosen: Callable[[Object], bool]) -> None:
    """Give up some of this node's arriving volumes, and delete all that it has given up or left."""
    node, pools = os.uname().nodename, {pool.name: pool for pool in unshared(Storage())}
    for identity, one in give_up(store, lambda one: one["node"] == node and chosen(one)).items():
        if one["node"] == node and "origin" not in one and (pool := pools.get(split(one["path"])[0])):
            with suppress(VolumeBusy, VolumeMissing):
                for name in [name for name, other in pool.volumes().items() if other == identity]:
                    pool.remove(name)
                store.put(TABLE, {}, [identity])


def sweep() -> None:
    """Delete what migrations have left on this node."""

    def is_abandoned(one: Object) -> bool:
        return time.time() - one["since"] > ABANDONED_SECONDS and not (journal.STATUS / f"{one['vm']}.xml").exists()

    if unshared(Storage()):
        with ledger() as store, alone():
            discard(store, is_abandoned)


def receive(vm: str, disks: list[LocalDisk]) -> None:
    """On the target, create an empty volume for each disk."""
    storage, node = Storage(), os.uname().nodename
    with ledger() as store, alone():
        discard(store, lambda one: one["vm"] == vm)
        for pool_name in sorted({split(one.path)[0] for one in disks}):
            # The copy writes every block, also those that the guest has never written.
            need = sum(one.size for one in disks if split(one.path)[0] == pool_name)
            storage[pool_name].refuse_overfill(need, f"Migrating {vm} to {node}")
        for one in disks:
            pool, name = storage[split(one.path)[0]], split(one.path)[1]
            there, new = pool.volumes(), name + UNFINISHED
            if name in there:
                raise ResourceError(f"{node} has another volume {one.path}; delete or rename it there.")
            if new in there:
                pool.remove(new)
            pool.create(new, one.size)
            listed = entry(node, one.path, vm=vm, origin=one.identity, since=time.time())
            store.put(TABLE, {pool.volumes()[new]: listed})
            with pool.open(new) as volume:
                for key, text in one.notes.items():
                    volume.set_note(key, text)
            pool.rename(new, name)


def reject(vm: str) -> None:
    """On the target, delete the volumes of a copy that has ended, unless they have become the VM's."""
    with ledger() as store, alone():
        discard(store, lambda one: one["vm"] == vm)


def withdraw(volumes: Collection[str]) -> None:
    """On the source, give up the copies of volumes, so that their node deletes them."""
    with ledger() as store:
        give_up(store, lambda one: one["origin"] in volumes)


def hand_over(volumes: Collection[str], to: str) -> bool:
    """On the source, let the copies of volumes take their place. Return False if one of them was given up."""
    node = os.uname().nodename
    with ledger() as store:
        while True:
            revision, listed = store.revision(TABLE), store.read(TABLE)
            copies = {key: one for key, one in listed.items() if one.get("origin") in volumes and one["node"] == to}
            if {one["origin"] for one in copies.values()} != set(volumes):
                # An earlier attempt has succeeded if this node's volumes are listed, or have been deleted since.
                own = {identity for pool in unshared(Storage()) for identity in pool.volumes().values()}
                return all(identity in listed or identity not in own for identity in volumes)
            left = {one["origin"]: entry(node, one["path"]) for one in copies.values()}
            with suppress(Outdated):
                store.put(TABLE, left, copies, if_revision=revision)
                return True


def claim_own(vm: str, paths: Collection[str]) -> None:
    """Before a start, make sure that this node has a VM's local disks, and keeps them. Raise ResourceError if not."""
    storage, node = Storage(), os.uname().nodename
    own = {path: storage[split(path)[0]].volumes().get(split(path)[1]) for path in paths}
    with ledger() as store:
        # A migration that is still to be handed over would now have older data.
        listed = give_up(store, lambda one: one["origin"] in own.values())
    for path, identity in own.items():
        if identity is None or identity in listed:
            raise ResourceError(f"{vm} can't start on {node}, because another node has {path}; run site.yml.")
