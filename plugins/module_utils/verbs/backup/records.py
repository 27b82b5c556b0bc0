# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is known of the backups, in the store: a copy for console, metrics and checks. The repository is the truth.

The table `cairn.backups` has a JSON object for each VM:

- `identity`: whose they are; see owners.py
- `at`: time of the last good backup; `due`: time by which there must be another one
- `tried`: when the last attempt ended; `problem`: why it failed, or empty; `failures`: how many have failed in a row
- `points`: the backups, oldest first, each with `id`, `at`, `new` and `size` in bytes
- `running`: `node`, `since`, `done` and `size` in bytes; null if none is being made

Keys with a slash stand for other things: `/cluster`, its configuration, and `/repository`, its check. That one has:

- `checked`: when the last check that has passed began; `share`: the share of the data that it has read
- `damaged`: the option of a check that has found damage, until the same check passes
- `postponed`: why the check or the removal of old backups has yet to be done, although nothing has failed
- `packs`: how many the repository has; `cache` and `memory`: what restic needs for it, in bytes

`/node/NAME` has the `shortages` of a node, while it has any.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
from collections.abc import Container, Iterable
from datetime import UTC, datetime

from ...base.resource import Object
from ...engines.store.interface import Store

OBJECT = "cairn.backups"
# VM -> time of the request for a backup outside the schedule.
WANTED = "cairn.backups.wanted"
# The images that are being fetched from backups: see the package restore.
FETCHED = "cairn.restore"
# A note of a volume: the ID of the backup that it was made from.
ORIGIN = "cairn.backup"
CLUSTER, REPOSITORY, NODE = "/cluster", "/repository", "/node/"


def current_time() -> datetime:
    """The time, with a time zone."""
    return datetime.now(UTC)


def iso_time(time: datetime) -> str:
    """A time as it is written in records."""
    return time.astimezone(UTC).isoformat(timespec="seconds")


def read_backups(store: Store) -> dict[str, Object]:
    """Return all records."""
    return store.read(OBJECT)


def write_backup(store: Store, name: str, record: Object) -> None:
    """Write a record."""
    store.write(OBJECT, {name: record})


def request_backups(store: Store, names: Iterable[str]) -> str:
    """Ask for backups of VMs now, whatever their schedule; return the time of the request.

    The nodes see it when `cairn-backup.service` starts, at the latest after ten minutes.
    """
    at = iso_time(current_time())
    store.put(WANTED, dict.fromkeys(names, at))
    return at


def read_requests(store: Store) -> dict[str, str]:
    """Return the VMs of which somebody wants a backup now, with the time of the request."""
    return store.entries(WANTED)


def being_restored(store: Store) -> set[str]:
    """Return the VMs whose disks are still being copied from a backup."""
    return {path.partition("/")[2].rpartition(".")[0] for path in store.entries(FETCHED)}


def restore_sources(store: Store) -> set[str]:
    """Return the names of the backups from which disks are still being copied."""
    return {json.loads(text).get("vm") for text in store.entries(FETCHED).values()}


def answer_request(store: Store, name: str, seen: str) -> None:
    """Remove a request, unless there has been another one since."""
    if read_requests(store).get(name) == seen:
        store.put(WANTED, {}, [name])


def merge_points(old: list[Object], found: list[Object]) -> list[Object]:
    """Return the backups that the repository has, for a record.

    restic 0.14 does not know how much a backup has added, so that is only known from the backup itself.
    """
    known = {point["id"]: point["new"] for point in [*old, *found] if point["new"] is not None}
    return [{**{key: one[key] for key in ("id", "at", "size")}, "new": known.get(one["id"])} for one in found]


def drop_points(store: Store, name: str, gone: Container[str]) -> None:
    """Take backups out of a record, by their IDs."""
    if text := store.entries(OBJECT, name).get(name):
        record = json.loads(text)
        write_backup(
            store, name, record | {"points": [one for one in record.get("points", []) if one["id"] not in gone]}
        )


def note_shortages(store: Store, nodes: list[str], own: str, shortages: list[str]) -> None:
    """Write down what a node lacks, and forget those that have left the cluster."""
    there = {name: record for name, record in read_backups(store).items() if name.startswith(NODE)}
    put = {NODE + own: {"shortages": shortages}} if shortages else {}
    gone = there.keys() - {NODE + node for node in nodes if node != own} - put.keys()
    if gone or any(there.get(name) != record for name, record in put.items()):
        store.write(OBJECT, put, gone)
