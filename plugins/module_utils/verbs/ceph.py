# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a drain and its end need of Ceph.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

from ansible_collections.cairn.hci.plugins.module_utils.applying import apply
from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import Cluster
from ansible_collections.cairn.hci.plugins.module_utils.ceph.flag import CephFlags
from ansible_collections.cairn.hci.plugins.module_utils.command import wait
from ansible_collections.cairn.hci.plugins.module_utils.resource import tell, warn
from ansible_collections.cairn.hci.plugins.module_utils.verbs.verb import Context

# Until the OSDs of a node are up.
OSD_SECONDS = 300


def set_noout(context: Context, node: str, state: str) -> None:
    """Tell Ceph whether to wait for the OSDs of a node, however long that is off."""
    apply(CephFlags, context.options(), [{"name": "noout", "node": node, "state": state}])


def down_osds(cluster: Cluster, node: str) -> list[str]:
    """Return the OSDs of a node that should hold data, and are down."""
    tree = cluster.command({"prefix": "osd tree"})["nodes"]
    own = {osd for host in tree if host["type"] == "host" and host["name"] == node for osd in host["children"]}
    return [one["name"] for one in tree if one["id"] in own and one["status"] == "down" and one["reweight"] > 0]


def await_osds(context: Context, node: str) -> None:
    """Wait for the OSDs of a node. One with a dead disk never comes up, and must not block the others."""
    with Cluster(context.options()) as cluster:

        def are_up() -> bool:
            if down := down_osds(cluster, node):
                tell(f"Waits for {', '.join(down)}.")
            return not down

        if not (cluster.external or wait(are_up, OSD_SECONDS, pause=2)):
            warn(f"Continuing without {', '.join(down_osds(cluster, node))}, down for five minutes.")
