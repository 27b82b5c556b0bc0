# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the commands ask of Ceph's monitors.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import Cluster
from ansible_collections.cairn.hci.plugins.module_utils.ceph.flag import CephFlags
from ansible_collections.cairn.hci.plugins.module_utils.ceph.health import checks
from ansible_collections.cairn.hci.plugins.module_utils.command import wait
from ansible_collections.cairn.hci.plugins.module_utils.command_line.common import apply, options
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.ceph import health
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, tell, warn

# Until the OSDs of a node are up.
OSD_SECONDS = 300


def ceph_health(seconds: int) -> Object:
    """Return Ceph's health, and its checks."""
    found = health(options(timeout=seconds))
    return {"health": found["status"], "checks": checks(found)}


def set_noout(node: str, state: str) -> None:
    """Tell Ceph whether to wait for the OSDs of a node, however long that is off."""
    apply(CephFlags, [{"name": "noout", "node": node, "state": state}])


def down_osds(cluster: Cluster, node: str) -> list[str]:
    """Return the OSDs of a node that should hold data, and are down."""
    tree = cluster.command({"prefix": "osd tree"})["nodes"]
    own = {osd for host in tree if host["type"] == "host" and host["name"] == node for osd in host["children"]}
    return [one["name"] for one in tree if one["id"] in own and one["status"] == "down" and one["reweight"] > 0]


def await_osds(node: str) -> None:
    """Wait for the OSDs of a node. One with a dead disk never comes up, and must not block the others."""
    with Cluster(options()) as cluster:

        def are_up() -> bool:
            if down := down_osds(cluster, node):
                tell(f"Waits for {', '.join(down)}.")
            return not down

        if not (cluster.external or wait(are_up, OSD_SECONDS, pause=2)):
            warn(f"Continuing without {', '.join(down_osds(cluster, node))}, down for five minutes.")
