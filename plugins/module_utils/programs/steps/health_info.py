# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Return what status.yml shows and what the role verify checks, in one call."""

from __future__ import annotations

from ...base.module import acting
from ...cluster.state.health import look_at_health
from ...engines.libvirt.connection import CONNECTION
from ...engines.store.opener import CONNECTION as CEPH

CLUSTER = {
    # Ask only the daemons that this node has, and go on if one fails.
    "tolerant": {"type": "bool", "default": False},
    # Seconds for the store, for Pacemaker and for OVN, each.
    "wait": {"type": "int", "default": 0},
    "ignore": {"type": "list", "elements": "str", "default": []},
    # Members of etcd that are not waited for.
    "away": {"type": "list", "elements": "str", "default": []},
    "pacemaker": {"type": "bool", "default": True},
    "pool": {"type": "str", "default": "vms"},
    "disks": {"type": "dict", "default": {}},
    "addresses": {"type": "dict", "default": {}},
    "ovn": {"type": "bool", "default": False},
    "ovn_ignore": {"type": "list", "elements": "str", "default": []},
    # When the run began, by the node's clock.
    "since": {"type": "float"},
    # The hosts whose certificates to return.
    "certificates": {"type": "list", "elements": "str", "default": []},
}
OPTIONS = {
    "node": {"type": "bool", "default": False},
    "rules": {"type": "bool", "default": False},
    "domains": {"type": "bool", "default": False},
    "cluster": {"type": "dict", "options": CLUSTER},
}
ENTRY = acting(look_at_health, CEPH | CONNECTION | OPTIONS)
