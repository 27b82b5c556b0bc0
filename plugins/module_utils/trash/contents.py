# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the trash of a pool has, and whose images those are.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from contextlib import suppress
from datetime import UTC, datetime
from typing import Any, TypedDict

from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import read_omap
from ansible_collections.cairn.hci.plugins.module_utils.pools.names import HELD
from ansible_collections.cairn.hci.plugins.module_utils.rbd.header import number_in
from ansible_collections.cairn.hci.plugins.module_utils.rbd.read import librbd

# Begins the names of the images from which disks are cloned, and of CDs: base.debian-13.5f3a9c01.
BASE = "base."


class Trashed(TypedDict):
    """An image in the trash. The times are in ISO format."""

    pool: str
    name: str
    id: str
    size: int
    at: str
    kept_until: str  # before that, Ceph refuses to delete it; empty if it never did


def vm_of(name: str) -> str:
    """Return the VM that an image is named after: web1 for web1.disk0. Empty for a base image."""
    owner, _dot, last = name.removesuffix(HELD).rpartition(".")
    is_version = len(last) == 8 and set(last) <= set("0123456789abcdef")
    return "" if owner.startswith(BASE) and is_version else owner


def trash_keys(ioctx: Any) -> dict[str, bytes]:
    """Return Ceph's record of each image in the trash by its ID, in one read (src/cls/rbd/cls_rbd.cc)."""
    return {key.removeprefix("id_"): value for key, value in read_omap(ioctx, "rbd_trash", "id_").items()}


def trash_of(ioctx: Any, pool: str) -> list[Trashed]:
    """Return what people have moved to the trash, the newest first. Ceph also keeps images there for its own ends."""
    rbd, found = librbd(), []
    for number in trash_keys(ioctx):
        with suppress(rbd.ImageNotFound):
            entry = rbd.RBD().trash_get(ioctx, number)
            if entry["source"] == "USER":
                at, until = _iso(entry["deletion_time"]), _iso(entry["deferment_end_time"])
                size = number_in(read_omap(ioctx, f"rbd_header.{number}", "size").get("size", b""))
                name, until = entry["name"].removesuffix(HELD), until if until > at else ""
                found.append(Trashed(pool=pool, name=name, id=number, size=size, at=at, kept_until=until))
    return sorted(found, key=lambda one: (one["at"], one["id"]), reverse=True)


def _iso(time: datetime) -> str:
    """The binding's times are in UTC, but only newer releases say so."""
    return time.replace(tzinfo=UTC).isoformat(timespec="seconds")
