# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The memory that a node keeps for itself, for Ceph and for restic. Pure.

There are two sums. No cluster gets by with less than the first. The second follows Ceph's hardware recommendations.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Any

from ...module_utils.base.units import MIB, parse_size
from ...module_utils.verbs.backup.schedule import NEVER
from .quotas import size_or_zero

GIB = 1024 * MIB
# osd_memory_target is only a target: OSDs exceed it during recovery, and the kernel reclaims what they free late.
OSD_EXCESS = 0.2
# Page tables, slabs and network buffers grow with the memory of the node.
KERNEL_SHARE = 0.02
# A monitor with its manager. On a small node, the cluster is small, too, and they never fill their caches.
MONITOR, MONITOR_SHARE = 5 * GIB, 1 / 16
USUAL_RESERVE = 2 * GIB
TIB = 1024 * GIB
# A TiB makes almost a million entries in restic's index, which a backup and a restore on one node each hold in memory.
RESTIC_PER_TIB = 256 * MIB


def least_reserve(settings: Mapping[str, Any], osds: int) -> int:
    """The bytes that libvirt_reserved_memory and the OSDs' targets add up to."""
    return _own(settings) + _targets(settings, osds)


def advised_reserve(settings: Mapping[str, Any], osds: int, memory: int, *, monitor: bool) -> int:
    """The bytes that a node with so much `memory` should keep.

    Another libvirt_reserved_memory than the default is taken as all that the system and the monitor need.
    """
    more = OSD_EXCESS * _targets(settings, osds)
    if _own(settings) == USUAL_RESERVE:
        more += KERNEL_SHARE * memory + (min(MONITOR, MONITOR_SHARE * memory) if monitor else 0)
    return least_reserve(settings, osds) + int(more) // MIB * MIB


def restic_reserve(setting: Callable[[str], Any], vms: Iterable[Mapping[str, Any]]) -> int:
    """The bytes that a node keeps for the backups of these VMs. Up to a TiB of disks, its own reserve is enough."""
    if not setting("backup_repository"):
        return 0
    if given := setting("backup_memory"):
        return size_or_zero(given)
    disks = [disk for vm in vms if vm.get("vm_backup") != NEVER for disk in vm.get("vm_disks") or []]
    return sum(size_or_zero(disk.get("size")) for disk in disks) // TIB * RESTIC_PER_TIB


def overcommitted(settings: Mapping[str, Any], room: int) -> int:
    """The bytes that a node promises to VMs beyond the `room` that it has for them."""
    return int(max(0, room) * ((settings.get("libvirt_memory_overcommit") or 1) - 1)) // MIB * MIB


def _own(settings: Mapping[str, Any]) -> int:
    return parse_size(own) if (own := settings.get("libvirt_reserved_memory")) else 0


def _targets(settings: Mapping[str, Any], osds: int) -> int:
    return osds * parse_size(settings.get("ceph_osd_memory") or "4GiB")
