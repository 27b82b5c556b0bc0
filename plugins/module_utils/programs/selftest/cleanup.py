# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Removes what this run and interrupted ones have left in the cluster.

Guests are known by their mark. Images and backups are known by the journal, which has the random name of their run.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence

from ...base.resource import Object, ResourceError
from ...cluster.operations import identities
from ...cluster.operations.records import Record
from ...engines.store.interface import Store
from ...engines.tiny import mark
from ...verbs.restore import fetch
from . import isolated, journal
from .backup import forget_backups, others_restore
from .failover import forget_moves, return_nodes
from .guests import Guests
from .results import WARNING, from_error, held, record
from .store import remove_image

AGAIN = "Fix that, and run playbooks/selftest.yml -e only=cleanup."
STAYS = {
    "append_only": (
        "The backups of {} stay, because the repository is append-only.",
        "On its server, remove those of the host {} with 'restic forget'.",
    ),
    "store_locked": (
        "The backups of {} stay, because other backups or restores use the repository.",
        "Run playbooks/selftest.yml -e only=cleanup when they have ended.",
    ),
}


def own_images(images: Iterable[str], runs: Collection[str], vms: Collection[str]) -> list[str]:
    """Return the images of these runs, clones before their origins, except those of `vms` that still exist. Pure."""
    found = {name: guest for name in images for run, guest in [mark.owner_of(name)] if run in runs and guest not in vms}
    return sorted(found, key=lambda name: (found[name].endswith("-base"), found[name].endswith("-main"), name))


def remove_guests(guests: Guests) -> list[str]:
    """Remove the guests of all runs, after the constraints of their unfinished moves."""
    if guests.plan["ha"]:
        forget_moves(guests.registered())
    gone = guests.remove()
    isolated.remove_ports()
    return gone


def remove_images(guests: Guests, runs: Collection[str]) -> list[str]:
    """Remove the images of runs, the records of their restores, and the traces of their locks."""
    storage, store, pool = guests.finder.storage, guests.finder.store, guests.pool
    there = storage[pool].volumes()
    vms = guests.finder.find(filter(None, (mark.owner_of(name)[1] for name in there)))
    for path in fetch.records(store):
        if own_images([path.partition("/")[2]], runs, vms):
            fetch.write_record(store, path, None)
    names = own_images(there, runs, vms)
    for name in names:
        remove_image(storage, pool, name)
    store.forget_locks(runs)
    return names


def remove_records(store: Store, runs: Collection[str]) -> None:
    """Free the names of the guests of runs. A backup and a restore have given them identities."""
    identities.renew(store, {name: Record() for name in identities.known(store) if mark.owner_of(name)[0] in runs})


def clean_up(guests: Guests, subject: str = "") -> Iterator[Object]:
    """Yield what was removed, or what is left and why. With a `subject`, nothing is yielded if there was nothing."""
    if guests.plan["ha"]:
        yield from return_nodes(guests)
    store = guests.finder.store
    runs, guests.plan["backups"] = journal.read_runs(store), False
    try:
        gone, images = remove_guests(guests), remove_images(guests, runs)
        remove_records(store, runs)
        # Those with backups stay in the journal until `remove_backups`.
        for run in [run for run, left in runs.items() if not left["backups"]]:
            journal.forget_run(store, run)
        guests.plan["backups"] = any(left["backups"] for left in runs.values())
        guests.plan["release"] = guests.plan["backups"] and not others_restore(guests.finder.storage, store)
    except ResourceError as error:
        yield from_error("cleanup", subject, error, AGAIN)
        return
    if images or gone or not subject:
        yield held("cleanup", subject, f"guests removed: {len(gone)}, images: {len(images)}")


def remove_backups(guests: Guests, _earlier: Sequence[Object]) -> Iterator[Object]:
    """Remove the backups of the runs of which nothing else is left, once the nodes have released the repository."""
    store = guests.finder.store
    for run in journal.read_runs(store):
        if code := forget_backups(f"{run}-main"):
            text, remedy = (one.format(f"{run}-main") for one in STAYS[code])
            yield record("cleanup", "backups", WARNING, code, text, remedy=remedy)
        if code != "store_locked":
            journal.forget_run(store, run)
