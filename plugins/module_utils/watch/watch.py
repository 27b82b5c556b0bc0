# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells the manager what happens on this node, and in the cluster if the manager wants to know that from here."""

from __future__ import annotations

import math

from ansible_collections.cairn.hci.plugins.module_utils.watch.ceph import ceph
from ansible_collections.cairn.hci.plugins.module_utils.watch.ceph_images import snapshots
from ansible_collections.cairn.hci.plugins.module_utils.watch.ceph_sizes import disks
from ansible_collections.cairn.hci.plugins.module_utils.watch.claims import claims
from ansible_collections.cairn.hci.plugins.module_utils.watch.domains import domains
from ansible_collections.cairn.hci.plugins.module_utils.watch.etcd import contents, members
from ansible_collections.cairn.hci.plugins.module_utils.watch.machine import machine, rules
from ansible_collections.cairn.hci.plugins.module_utils.watch.pacemaker import fencings, pacemaker
from ansible_collections.cairn.hci.plugins.module_utils.watch.pools import pools
from ansible_collections.cairn.hci.plugins.module_utils.watch.routers import routers
from ansible_collections.cairn.hci.plugins.module_utils.watch.watcher import Watcher, readers

LISTING_SECONDS = 600.0

if __name__ == "__main__":
    watcher = Watcher()
    for part in (machine, rules, domains, pacemaker, ceph, members, contents, routers, claims, readers):
        watcher.start(part)
    # These take longer with each volume.
    for listing in (snapshots, pools):
        watcher.start(listing, patience=LISTING_SECONDS)
    # These make their pauses without the bell.
    for follower in (fencings, disks):
        watcher.start(follower, patience=math.inf)
    watcher.listen()
