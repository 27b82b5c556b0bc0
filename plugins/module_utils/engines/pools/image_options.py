# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Convert the options of an RBD image to the units and spelling in which images are read. Pure.

Private to the collection.
"""

from __future__ import annotations

import re

from ...base.resource import Object, ResourceError
from ...base.units import parse_size
from ..image.source import check_source
from .names import ORIGIN, check_name, path_of

NEEDS = {"object-map": "exclusive-lock", "fast-diff": "object-map", "journaling": "exclusive-lock"}


def split_snapshot(text: str, pool: str) -> tuple[str, str, str]:
    """Return pool, image and snapshot of `image@snap` (in `pool`) or `pool/image@snap`."""
    match = re.fullmatch(r"(?:([^/@]+)/)?([^/@]+)@([^/@]+)", text)
    if match is None:
        raise ResourceError(f"clone_of: {text!r} is not a snapshot; write image@snapshot or pool/image@snapshot.")
    return match[1] or pool, match[2], match[3]


def normalise(wanted: Object) -> Object:
    """Return the options in the units and spelling in which images are read. Raise ResourceError for invalid ones."""
    where = f"Image {path_of(wanted)}"
    check_name(wanted["pool"], wanted["name"])
    if wanted.get("source") and wanted.get("clone_of"):
        raise ResourceError(f"{where}: source and clone_of are mutually exclusive.")
    source, checksum = wanted.get("source"), wanted.get("checksum")
    if source:
        check_source(where, source, checksum)
    size, parent, protected = wanted.get("size"), wanted.get("clone_of"), wanted.get("protected")
    metadata = {
        str(key): value if value is None else str(value) for key, value in (wanted.get("metadata") or {}).items()
    }
    if parent:
        parent = "{}/{}@{}".format(*split_snapshot(parent, wanted["pool"]))
        metadata[ORIGIN] = parent
    return wanted | {
        "size": None if size is None else parse_size(size, f"{where}: size"),
        "parent": parent,
        "checksum": checksum.lower() if checksum else None,
        "features": check_features(where, wanted.get("features")),
        "metadata": metadata,
        "snapshots": sorted({*(wanted.get("snapshots") or []), *(protected or [])}),
        "snapshots_absent": sorted(wanted.get("snapshots_absent") or []),
        "protected": None if protected is None else sorted(protected),
    }


def check_features(where: str, features: list[str] | None) -> list[str] | None:
    """Return `features` sorted. Raise ResourceError if a feature lacks another that it needs."""
    for name in features or []:
        if NEEDS.get(name, name) not in (features or []):
            raise ResourceError(f"{where}: the feature {name} needs {NEEDS[name]}.")
    return None if features is None else sorted(features)
