# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which VM has a name now. docs/design.md says who gives an identity, and who keeps it.

While a VM exists, its record in the store counts. Where the record can't follow, a passport does: on the disks of a
removed or mirrored VM, in each backup, and in the ticket of a move to another cluster.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
import re
import uuid
from collections.abc import Collection, Mapping
from datetime import UTC, datetime
from typing import cast

from ...engines.store.interface import Store
from . import records
from .records import DECLARED, LABELS, Record

# The note of a disk that has the passport of its VM.
NOTE = "cairn.identity"
# What a passport has, and how each part looks.
PASSPORT = {"identity": re.compile(r"[0-9a-f]{32}"), "instance": re.compile(r"[\w.-]{1,255}")}


def new() -> Record:
    """Return the record of a VM that has never existed."""
    return Record(identity=uuid.uuid4().hex, created=datetime.now(UTC).isoformat(timespec="seconds"))


def passport(found: Mapping[str, object]) -> Record:
    """Return the passport in a record, manifest or ticket. These may be forged, so what looks wrong is left out."""
    texts = {key: text for key in PASSPORT if isinstance(text := found.get(key), str)}
    return cast("Record", {key: text for key, text in texts.items() if PASSPORT[key].fullmatch(text)})


def earlier(name: str, shown: Record) -> Record:
    """Return the record of a VM that has existed before. Its passport is empty if that was before release 2.0."""
    return Record(identity=uuid.uuid4().hex, unsorted=name) | shown


def note(name: str, record: Record) -> str:
    """Return the note for the disks of a VM."""
    return json.dumps({"vm": name, **passport(record)}, sort_keys=True)


def noted(name: str, notes: Mapping[str, str]) -> Record:
    """Return the passport in the notes of a VM's disk. A clone has inherited that of another VM, which is ignored."""
    found = json.loads(notes.get(NOTE, "{}"))
    return passport(found) if found.get("vm") == name else Record()


def is_foreign(name: str, record: Record, notes: Mapping[str, str], trashed: str) -> bool:
    """Whether a disk that went to the trash at a time is that of another VM than the one that has its name now."""
    if "identity" in record and (shown := noted(name, notes).get("identity")):
        return shown != record["identity"]
    return trashed < record.get("created", "")


def of(store: Store, name: str) -> Record:
    """Return the record of a VM; an empty one if it has none."""
    return records.read(store, [name]).get(name, Record())


def _replace(there: dict[str, Record], name: str, record: Record) -> None:
    """Replace all that a record says about the identity."""
    kept = ("work", *(DECLARED + LABELS if record else ()))
    there[name] = cast("Record", {key: value for key, value in there[name].items() if key in kept}) | record


def renew(store: Store, wanted: Mapping[str, Record]) -> None:
    """Give VMs other identities, whatever their names had. An empty record frees the name."""

    def edit(there: dict[str, Record]) -> None:
        for name, record in wanted.items():
            _replace(there, name, record)

    records.change(store, wanted.keys(), edit)


def keep(store: Store, wanted: Mapping[str, Record]) -> dict[str, Record]:
    """Give identities to those VMs that have none, and return all their records.

    A VM whose identity another one has is a copy, and gets a new one.
    """

    def edit(there: dict[str, Record]) -> None:
        lacking = [name for name in wanted if "identity" not in there[name]]
        taken = {one.get("identity") for one in records.read(store).values()} if lacking else set()
        for name in lacking:
            _replace(there, name, new() if wanted[name]["identity"] in taken else wanted[name])
            taken.add(there[name]["identity"])

    return records.change(store, wanted.keys(), edit)


def arrive(store: Store, name: str, shown: Record) -> None:
    """Give a VM from another cluster the identity in its passport, and not one that its name has had here."""
    if of(store, name).get("identity", "") != shown.get("identity"):
        renew(store, {name: Record()})
        keep(store, {name: earlier(name, shown)})


def inherit(store: Store, name: str, backups: list[str]) -> Record:
    """Note which of the unsorted backups are a VM's own, and return its record."""

    def edit(there: dict[str, Record]) -> None:
        there[name].pop("unsorted", None)
        there[name].update({"inherited": backups} if backups else {})

    return records.change(store, [name], edit)[name]


def known(store: Store, names: Collection[str] | None = None) -> dict[str, Record]:
    """Return the records that have an identity, among `names`; None: all."""
    return {name: record for name, record in records.read(store, names).items() if "identity" in record}
