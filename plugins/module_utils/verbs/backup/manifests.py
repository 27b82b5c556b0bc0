# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A copy of each VM's last manifest in the store, because restic loads its whole index to read even one file.

The repository is the truth: a copy only counts for the backup whose ID it has, and nothing is lost without it.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
import zlib
from contextlib import suppress

from ...base.formats import understood, versioned
from ...base.resource import Object, ResourceError
from ...engines.store.interface import Store, StoreSilent

OBJECT = "cairn.manifest.{}"


def write_copy(store: Store, manifest: Object, point: str) -> None:
    """Keep the manifest of a backup, if the store takes it."""
    text = json.dumps(versioned("backup", manifest) | {"id": point})
    with suppress(StoreSilent):
        store.write_blob(OBJECT.format(manifest["vm"]), zlib.compress(text.encode()))


def read_copy(store: Store, name: str, point: str) -> Object | None:
    """Return the manifest of a VM's backup, with its `id`; None if the copy is of another one, or unreadable."""
    key = OBJECT.format(name)
    try:
        found = understood("backup", json.loads(zlib.decompress(store.read_blob(key) or b"")), key)
    except (zlib.error, ValueError, ResourceError):
        return None
    return found if found.get("id") == point else None


def remove_copy(store: Store, name: str) -> None:
    """Remove the copy of a VM, if it has one."""
    with suppress(StoreSilent):
        store.drop(OBJECT.format(name))
