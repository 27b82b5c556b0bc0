# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How many placement groups a pool should have. Pure.

Ceph's autoscaler sizes a pool by its data. An empty one gets 32 groups however many OSDs there are, which leaves most
of their queues idle, and its data moves each time that it has grown enough. A target_size_ratio makes the autoscaler
count the disks instead.

Private to the collection.
"""

from __future__ import annotations

from ...module_utils.base.resource import Object

USUAL = 32
# Ceph's mon_target_pg_per_osd, and the factor by which a pool must be off before the autoscaler acts.
PER_OSD, TOLERANCE = 100, 3
# Ceph refuses a pool that would exceed mon_max_pg_per_osd, so room is left for the groups of five others.
MOST_PER_OSD, FOR_OTHERS = 250, 5 * USUAL
# Each group costs an OSD memory and time. Below these sizes, OSDs are for trying things out.
LEAST_MEMORY, LEAST_DISK = 2 * 1024**3, 32 * 1024**3
# With one of these, the inventory decides.
CHOICES = ("pg_num", "pg_autoscale_mode", "target_size_ratio", "crush_rule")


def groups_for(osds: int, size: int) -> int:
    """The power of two that is nearest to the target, for a pool of `size` copies or chunks that has the OSDs alone.

    A pool with fewer than three copies may get the others later, as that of a cluster's first server does.
    """
    target = max(USUAL, PER_OSD * osds // max(size, 3))
    lower = 1 << target.bit_length() - 1
    nearest = lower if 2 * target < 3 * lower else 2 * lower
    crowded = (nearest + FOR_OTHERS) * size > MOST_PER_OSD * osds
    return max(USUAL, nearest // 2) if crowded else nearest


def share_disks(one: Object, other: Object) -> bool:
    """Whether two pools have OSDs in common."""
    classes = {one.get("device_class"), other.get("device_class")}
    return len(classes) == 1 or None in classes


def too_few(pool: Object, wanted: int) -> bool:
    """Whether a target_size_ratio would give an existing pool more groups."""
    scaled = pool.get("pg_autoscale_mode") == "on" and not pool.get("target_size_ratio")
    return scaled and pool["pg_num"] * TOLERANCE < wanted
