# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe many RBD images at once, as the module rbd_image returns them.

Opening an image means a few milliseconds of waiting, during which the binding lets other threads run.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Mapping

from ....base.resource import Object
from ..image_plan import shows_users
from ..names import UNFINISHED, path_of
from ..parallel import each
from .header import Header, decode_header, is_plain, read_header
from .read import Pools


def describe_all(pools: Pools, items: list[Object], numbers: Mapping[str, str]) -> dict[str, Object]:
    """Return the images that exist or are unfinished, by path. `numbers` has the IDs of their pool's images."""
    found = read_plain(pools, [item for item in items if item["name"] in numbers and not shows_users(item)], numbers)

    def look(item: Object) -> Object | None:
        if item["name"] in numbers:
            return pools.describe(item, numbers[item["name"]])
        return pools.leftover(item) if item["name"] + UNFINISHED in numbers else None

    rest = [item for item in items if path_of(item) not in found]
    found |= {path_of(image): image for image in each(look, rest) if image}
    name_hosts(pools, [found[path_of(item)] for item in items if path_of(item) in found and shows_users(item)])
    return found


def read_plain(pools: Pools, items: list[Object], numbers: Mapping[str, str]) -> dict[str, Object]:
    """Read the images whose header is enough; the name of each parent comes from opening one of its clones."""
    plain: list[tuple[Header, Object]] = []
    clones: dict[bytes, Object] = {}

    def look(item: Object) -> Header | None:
        with pools.explained(path_of(item)):
            return read_header(pools[item["pool"]], numbers[item["name"]])

    for item, header in zip(items, each(look, items), strict=True):
        if header and is_plain(header) and ("parent" in header or not item.get("clone_of")):
            plain.append((header, item))
            clones.setdefault(header.get("parent", b""), item)
    clones.pop(b"", None)
    parents = dict(zip(clones, each(pools.parent_of, clones.values()), strict=True))
    return {path_of(item): decode_header(header, item, parents) for header, item in plain}


def name_hosts(pools: Pools, images: list[Object]) -> None:
    """Add the hostnames to the watchers."""
    watchers = [watcher for image in images for watcher in image["watchers"]]
    hosts = pools.hosts() if watchers else {}
    for watcher in watchers:
        watcher["host"] = hosts.get(watcher["address"])
