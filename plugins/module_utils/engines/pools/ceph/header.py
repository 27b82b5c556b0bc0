# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read plain RBD images from their header object.

Opening an image with librbd takes 2 to 4 ms of CPU time, reading the keys of its header 0.1 ms. The keys are the
interface between librbd and the OSDs (Ceph's src/cls/rbd/cls_rbd.cc). Whatever is unknown here is left to librbd: keys,
features or lengths of a later Ceph, and images with snapshots.

Private to the collection. Pure except for :func:`read_header`.
"""

from __future__ import annotations

from typing import Any

from ....base.resource import Object
from ...ceph.connection import librados
from ..image_plan import FEATURES, feature_names

KNOWN = {
    *(
        "access_timestamp",
        "create_timestamp",
        "modify_timestamp",
        "features",
        "flags",
        "object_prefix",
        "order",
        "size",
    ),
    *("snap_seq", "stripe_unit", "stripe_count", "parent", "op_features", "migration"),
}
# The feature "operations", and the only operation that needs no further data: being a clone, in format 2.
OPERATIONS = 256
CLONE_CHILD = 2
# The feature "migrating": the image is usable, but its data is still being fetched from elsewhere.
MIGRATING = 512
METADATA = "metadata_"
MOST = 100

Header = dict[str, bytes]


def read_header(pool: Any, number: str) -> Header | None:
    """Return the header keys of the image with the ID `number`; None if there are none, or too many."""
    rados = librados()
    try:
        with rados.ReadOpCtx() as operation:
            keys, _status = pool.get_omap_vals(operation, "", "", MOST)
            pool.operate_read_op(operation, f"rbd_header.{number}")
            header = dict(keys)
    except rados.ObjectNotFound:
        return None
    return header if 0 < len(header) < MOST else None


def is_plain(header: Header | None) -> bool:
    """Whether all keys of `header` are known here."""
    if header is None or any(key not in KNOWN and not key.startswith(METADATA) for key in header):
        return False
    if [len(header.get(key, b"")) for key in ("size", "features")] != [8, 8]:
        return False
    others = number_in(header["features"]) & ~sum(FEATURES.values()) & ~MIGRATING
    return others == 0 or (others == OPERATIONS and number_in(header.get("op_features", b"")) == CLONE_CHILD)


def number_in(value: bytes) -> int:
    """Decode a number as Ceph stores it."""
    return int.from_bytes(value, "little")


def decode_migration(value: bytes) -> tuple[int, str]:
    """Return state and description from the key `migration` (MigrationSpec in Ceph's src/cls/rbd/cls_rbd_types.h).

    librbd would ask the source, which may not answer.
    """
    # Versions and length, type of the header, number of the pool.
    at = 6 + 1 + 8
    for size in (1, 1, 1, 16):
        # Namespace, name and ID of the source; then pairs of snapshots.
        at += 4 + number_in(value[at : at + 4]) * size
    # Overlap, and two flags.
    at += 8 + 2
    length = number_in(value[at + 1 : at + 5])
    return value[at], value[at + 5 : at + 5 + length].decode()


def decode_header(header: Header, item: Object, parents: dict[bytes, str | None]) -> Object:
    """Describe the image `item` from its plain `header`; `parents` has the parents' names by the value of the key."""
    return {
        "pool": item["pool"],
        "name": item["name"],
        "size": number_in(header["size"]),
        "parent": parents[header["parent"]] if "parent" in header else None,
        "features": feature_names(number_in(header["features"])),
        "data_pool": None,
        "snapshots": [],
        "protected": [],
        "metadata": {key[len(METADATA) :]: value.decode() for key, value in header.items() if key.startswith(METADATA)},
    } | ({"fetching": True} if "migration" in header else {})
