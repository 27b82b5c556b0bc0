# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the cluster knows about its backups, and what is wrong with them.

The table `cairn.backups` in the store has a JSON object for each VM, and others whose names begin with a slash:
`/repository` is the last check of the repository, `/cluster` the backup of the cluster's configuration, `/restore` the
copying of disks from backups, and `/mirror` the second cluster. All have `at` (the last good one), `due` (when the next
good one must exist) and `problem`; those of VMs also `tested`, `test_due` and `test_problem`.
`/node/NAME` only has the `shortages` of a node.

Private to the collection.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from datetime import UTC, datetime
from typing import Any, NamedTuple

from ...base.resource import Object
from ...engines.store.interface import Connection, StoreSilent

RECORD = "cairn.backups"
# More VMs than this with the same fault, such as a full repository, get one sentence together.
SEVERAL = 3
UNREADABLE = {"problem": "what the cluster knows about it can't be read"}


class Fault(NamedTuple):
    """Something that is wrong with a backup."""

    kind: str  # backup, test, repository (it is damaged), upkeep, backup_room, cluster, restore, mirror or pools
    vm: str
    text: str


def backup_record(text: str | bytes) -> Object:
    """Return one entry of the table. Whatever it says, it must not stop those who read all."""
    try:
        found = json.loads(text)
    except ValueError:
        return dict(UNREADABLE)
    return found if isinstance(found, dict) else dict(UNREADABLE)


def backup_records(connection: Connection, pools: list[str]) -> dict[str, Object]:
    """Return all entries, by the names of their VMs. `/pools` says if some can't be read."""
    found: dict[str, Object] = {}
    for pool in pools:
        try:
            with connection.store(pool) as store:
                found |= {name: backup_record(text) for name, text in store.entries(RECORD).items()}
        except StoreSilent:
            found["/pools"] = {"problem": f"the pool {pool} does not answer"}
    return found


def backup_state(connection: Connection, pools: list[str]) -> Object:
    """Return what is wrong with backups, and which VMs have one."""
    records = backup_records(connection, pools)
    faults = list(backup_faults(records, datetime.now(UTC)))
    return {
        "problems": [fault.text for fault in faults],
        "faults": [list(fault) for fault in faults],
        "vms": sorted(name for name, record in records.items() if record.get("at") and not name.startswith("/")),
    }


def moment(value: Any) -> datetime | None:
    """Return a time of an entry; None if there is none. One without a time zone is in UTC."""
    try:
        time = datetime.fromisoformat(str(value))
    except ValueError:
        return None
    return time if time.tzinfo else time.replace(tzinfo=UTC)


def is_late(record: Object, now: datetime, field: str = "due") -> bool:
    """Whether something should exist by now."""
    due = moment(record.get(field))
    return due is not None and due < now


def since(record: Object, field: str = "at") -> str:
    """Say when the last good one was."""
    last = moment(record.get(field))
    return f"the last good one is of {last:%Y-%m-%d %H:%M} UTC" if last else "there is no good one yet"


def backup_faults(records: Mapping[str, Object], now: datetime) -> Iterator[Fault]:
    """Yield a sentence for each thing that is wrong; one for many VMs if they have the same fault."""
    yield from repository_faults(records.get("/repository", {}), now)
    yield from room_faults(records)
    for kind, text in (
        ("cluster", "The backup of the cluster's configuration fails"),
        ("restore", "A disk can't be copied from its backup"),
        ("mirror", "The second cluster's copy is too old"),
        ("pools", "The state of the backups may be incomplete"),
    ):
        record = records.get(f"/{kind}", {})
        if why := reason(record) or (since(record) if is_late(record, now) else ""):
            yield Fault(kind, "", f"{text}: {why}.")
    alike: dict[tuple[str, str], list[str]] = {}
    for name in sorted(name for name in records if not name.startswith("/")):
        for fault in vm_faults(records[name], now):
            alike.setdefault(fault, []).append(name)
    for (kind, text), names in alike.items():
        if len(names) > SEVERAL:
            yield Fault(kind, "", f"{len(names)} VMs, such as {names[0]}: {text}.")
        else:
            yield from (Fault(kind, name, f"{name}: {text}; {since(records[name])}.") for name in names)


def is_damaged(check: Object) -> bool:
    """Whether the record of the repository's check says that there is damage. Those of 1.0.0 only quote restic."""
    return bool(check.get("damaged")) or "repository contains errors" in reason(check)


def repository_faults(check: Object, now: datetime) -> Iterator[Fault]:
    """Yield that the repository is damaged, or only that its check or the removal of old backups isn't done."""
    if is_damaged(check):
        yield Fault("repository", "", "The backups' repository is damaged, so restores may fail.")
    elif why := reason(check):
        yield Fault("upkeep", "", f"The backups' repository can't be checked or pruned: {why}.")
    elif is_late(check, now):
        why = f", because {postponed}" if (postponed := reason(check, "postponed")) else ""
        yield Fault("upkeep", "", f"The check or pruning of the backups' repository is late{why}; {since(check)}.")


def room_faults(records: Mapping[str, Object]) -> Iterator[Fault]:
    """Yield what nodes lack for restic; one sentence for all that lack the same."""
    alike: dict[str, list[str]] = {}
    for name in sorted(name for name in records if name.startswith("/node/")):
        for text in records[name].get("shortages") or []:
            alike.setdefault(str(text), []).append(name.removeprefix("/node/"))
    for text, nodes in alike.items():
        yield Fault("backup_room", "", f"On {', '.join(nodes)}, {text}.")


def reason(record: Object, field: str = "problem") -> str:
    """Return what went wrong, as a part of a sentence."""
    return str(record.get(field) or "").strip().rstrip(".")


def vm_faults(record: Object, now: datetime) -> Iterator[tuple[str, str]]:
    """Yield what is wrong with the backups of a VM, unless it isn't backed up any more."""
    if record.get("due", True) is None:
        return
    if why := reason(record):
        yield "backup", f"the last backup failed, because {why}"
    elif is_late(record, now):
        yield "backup", "the backup is late"
    if fails := reason(record, "test_problem"):
        yield "test", f"the backup does not start, because {fails}"
    elif is_late(record, now, "test_due"):
        yield "test", "nobody has tested in time whether the backup starts"
