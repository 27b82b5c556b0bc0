# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The runs that may have left something, in the VMs' pool. A run is noted before it creates anything.

Private to the collection.
"""

from __future__ import annotations

import json
from contextlib import suppress
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import librados, read_omap, write_entry
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object

OBJECT = "cairn.selftest"


def read_runs(ioctx: Any) -> dict[str, Object]:
    """Return the runs by name; `backups` says whether one has written to the repository."""
    return {run: json.loads(text) for run, text in read_omap(ioctx, OBJECT).items()}


def note_run(ioctx: Any, run: str, *, backups: bool = False) -> None:
    """Note what a run is about to create."""
    write_entry(ioctx, OBJECT, run, {"backups": backups})


def forget_run(ioctx: Any, run: str) -> None:
    """Forget a run of which nothing is left; with the last one, the journal goes, too."""
    write_entry(ioctx, OBJECT, run, None)
    if not read_runs(ioctx):
        with suppress(librados().ObjectNotFound):
            ioctx.remove_object(OBJECT)
