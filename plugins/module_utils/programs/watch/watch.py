# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells the manager what happens on this node, and in the cluster if the manager wants to know that from here."""

from __future__ import annotations

import math

from .ceph import ceph
from .ceph_images import snapshots
from .ceph_sizes import disks
from .claims import claims
from .domains import domains
from .etcd import contents, members
from .machine import machine, rules
from .orders import orders
from .pacemaker import fencings, pacemaker
from .pools import pools
from .routers import routers
from .watcher import Watcher, readers

LISTING_SECONDS = 600.0

if __name__ == "__main__":
    watcher = Watcher()
    for part in (machine, rules, domains, pacemaker, orders, ceph, members, contents, routers, claims, readers):
        watcher.start(part)
    # These take longer with each volume.
    for listing in (snapshots, pools):
        watcher.start(listing, patience=LISTING_SECONDS)
    # These make their pauses without the bell.
    for follower in (fencings, disks):
        watcher.start(follower, patience=math.inf)
    watcher.listen()
