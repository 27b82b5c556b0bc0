# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The record of each VM in the store: what neither its definition nor the inventory can say.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import copy
import json
from collections.abc import Callable, Collection
from contextlib import suppress
from typing import TypedDict, cast

from ...base import formats
from ...base.resource import Object
from ...engines.store.interface import Outdated, Store

TABLE = "cairn.records"
FORMAT = "record"
# The fields that say what the inventory has given a VM.
DECLARED = ("disks", "detached", "addresses")
# And those that say how it is labelled there.
LABELS = ("tags", "groups", "protected")


class Record(TypedDict, total=False):
    """What the store has under a VM's name."""

    # Stays with the VM under any name and in any cluster. Another VM with the same name has another one.
    identity: str

    # When it was created, in ISO format. Unknown for one that has come back, or is from before release 2.0.
    created: str

    # What cloud-init knows it by, if that follows from a former name.
    instance: str

    # Backups from before release 2.0: the IDs of its own, and the name of those about which that is still unknown.
    inherited: list[str]
    unsorted: str

    # The notes of what has begun on the VM and has not ended; see work.py.
    work: Object

    # The names of its volumes, such as disk0 and nvram, and of those that it has given up; see declared.py.
    disks: list[str]
    detached: list[str]
    # Those that the inventory has given it. They stay taken if it leaves the inventory.
    addresses: list[str]

    # vm_tags, its groups and vm_protected, unless they are empty; see labels.py.
    tags: list[str]
    groups: list[str]
    protected: bool


def read(store: Store, names: Collection[str] | None = None) -> dict[str, Record]:
    """Return the records that exist among `names`; None: all."""
    return {
        name: cast("Record", formats.understood(FORMAT, stored, f"The record of {name}"))
        for name, stored in store.read(TABLE, names).items()
    }


def change(store: Store, names: Collection[str], edit: Callable[[dict[str, Record]], None]) -> dict[str, Record]:
    """Let `edit` change the records of `names` in place, write those that differ at once, and return them all.

    A VM without a record has an empty one, and a record that is left empty is removed. If somebody else writes
    meanwhile, `edit` is called again.
    """
    while True:
        revision = store.revision(TABLE)
        old = {name: Record() for name in names} | read(store, names)
        new = copy.deepcopy(old)
        edit(new)
        differing = {name: record for name, record in new.items() if record != old[name]}
        if not differing:
            return new
        texts = {name: json.dumps(formats.versioned(FORMAT, dict(one))) for name, one in differing.items() if one}
        with suppress(Outdated):
            store.put(TABLE, texts, differing.keys() - texts.keys(), if_revision=revision)
            return new
