# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a LUN may belong to a pool. No LUN is ever erased: a server that we can't see may be using it.

Private to the collection.
"""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from ....base.resource import Object, ResourceError
from ...disk import block_device, content, erasing
from ..lvm import members
from ..lvm.group import Group
from ..lvm.names import CLUSTER_TAG, KIND_TAG, tagged
from .pool import KIND

TAG = KIND_TAG + KIND


@dataclass(frozen=True)
class Lun:
    """A LUN and what is on it."""

    wwid: str
    device: Object
    member: members.Member | None
    zeros: bool


def inspect(group: Group, wwid: str, path: str) -> Lun:
    """Read a LUN. If it is the pool's, only LVM does: this node's cache doesn't know what other nodes write."""
    member = members.inspect(group, path)
    if member and member.group == group.name and TAG in member.tags:
        return Lun(wwid, {}, member, False)
    return Lun(wwid, block_device.describe(path), member, content.looks_empty(Path(path)))


def belongs(lun: Lun, pool: str, group: str, cluster: str) -> bool:
    """Return True for a LUN of the pool, False for an empty one. Raise ResourceError for all others. Pure."""
    member, variable = lun.member, f"storage_pools.{pool}.wwids"
    if member and member.group == group and TAG in member.tags:
        if (owner := tagged(member.tags, CLUSTER_TAG)) != cluster:
            raise ResourceError(
                f"The LUN {lun.wwid} is in the pool {pool} of another cluster ({owner}); correct {variable}. If that "
                f"cluster is gone, replace the tag {CLUSTER_TAG}{owner} of {group} with {CLUSTER_TAG}{cluster}."
            )
        return True
    if not (member and member.unfinished) and not lun.zeros:
        raise ResourceError(
            f"The LUN {lun.wwid} {erasing.contents(lun.device) or 'has data'}, and no LUN is ever erased; correct "
            f"{variable}, or create an empty one on the SAN."
        )
    erasing.check_use(lun.device, variable)
    return False
