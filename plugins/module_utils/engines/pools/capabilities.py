# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What each kind of pool can do. Preflight refuses by this table, and the handbook shows it. Pure.

Private to the collection.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

# QEMU's cache modes that go past the node's page cache. That one drops its data when it can't write them.
DIRECT = ("none", "directsync")


@dataclass(frozen=True)
class Capabilities:
    """What a kind of pool can do. Code outside the kind's own package asks this, and never for the kind."""

    title: str  # for messages: "a pool on a SAN"
    disk_type: Literal["network", "file", "block"]  # of a disk in libvirt
    format: Literal["raw", "qcow2"] = "raw"
    shared: bool = False  # all nodes reach a volume, so its VM can fail over, and migrates without a copy
    paired: bool = False  # two nodes have a copy each, so its VM fails over and migrates between them, without a copy
    thin: bool = False  # a volume takes only the room of its data
    snapshots: bool = False
    linked_clones: bool = False  # a clone shares the data of its origin; otherwise it is a copy
    own_library: bool = False  # this process writes volumes without QEMU, and can work on many at once
    tells_unfinished: bool = False  # it knows an interrupted creation, so an empty volume needs no temporary name
    instant_restore: bool = False  # a volume can be used while a restore or an import still fills it
    changed_blocks: bool = False  # it knows what has changed between two snapshots
    fences: bool = False  # the fence's mark stops a node's writes; otherwise that takes a BMC or a watchdog
    mirroring: bool = False  # to a second cluster

    @property
    def local(self) -> bool:
        """Whether only one node has a volume, so that a migration must copy it, and its VM can't fail over."""
        return not (self.shared or self.paired)

    def cache_fault(self, pool: str, cache: str | None) -> str:
        """Return why a disk in such a pool can't have a cache mode; empty if it can."""
        if self.disk_type == "network" or cache in (None, *DIRECT):
            return ""
        return (
            f"{pool} is {self.title}, where {cache} uses the node's cache, which can lose writes when the pool is "
            f"full; use {' or '.join(DIRECT)}, or leave cache out."
        )


CEPH = "ceph"
CAPABILITIES = {
    CEPH: Capabilities(
        "a pool in Ceph",
        "network",
        shared=True,
        thin=True,
        snapshots=True,
        linked_clones=True,
        own_library=True,
        tells_unfinished=True,
        instant_restore=True,
        changed_blocks=True,
        fences=True,
        mirroring=True,
    ),
    "directory": Capabilities("a pool in a directory", "file", "qcow2", thin=True, snapshots=True),
    "local": Capabilities("a local pool", "block", thin=True, snapshots=True),
    "mirrored": Capabilities("a mirrored pool", "block", paired=True),
    "nfs": Capabilities("a pool on NFS", "file", "qcow2", shared=True, thin=True, snapshots=True),
    "san": Capabilities("a pool on a SAN", "block", shared=True),
}
# Of the pool that has seeds, UEFI variables and TPMs in a cluster without Ceph. Nobody declares it.
STORED = Capabilities("a pool in the cluster's store", "file", shared=True, thin=True, snapshots=True)
