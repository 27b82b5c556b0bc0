# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The runs that may have left something, in the store. A run is noted before it creates anything.

Private to the collection.
"""

from __future__ import annotations

from ...base.resource import Object
from ...engines.store.interface import Store

OBJECT = "cairn.selftest"


def read_runs(store: Store) -> dict[str, Object]:
    """Return the runs by name; `backups` says whether one has written to the repository."""
    return store.read(OBJECT)


def note_run(store: Store, run: str, *, backups: bool = False) -> None:
    """Note what a run is about to create."""
    store.write(OBJECT, {run: {"backups": backups}})


def forget_run(store: Store, run: str) -> None:
    """Forget a run of which nothing is left; with the last one, the journal goes, too."""
    store.write(OBJECT, {}, [run])
    if not read_runs(store):
        store.drop(OBJECT)
