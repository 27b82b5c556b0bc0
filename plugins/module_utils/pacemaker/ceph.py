# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What Ceph needs of the nodes that are taken out of service.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator

from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import Cluster, CommandError
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object


def blockers(options: Object, down: set[str]) -> Iterator[str]:
    """Yield a sentence if Ceph can't do without these nodes' monitors (quorum) or OSDs (min_size)."""
    with Cluster(options) as cluster:
        if cluster.external:
            return
        tree = cluster.command({"prefix": "osd tree"})["nodes"]
        osds = [
            str(osd) for host in tree if host["type"] == "host" and host["name"] in down for osd in host["children"]
        ]
        monitors = [one["name"] for one in cluster.command({"prefix": "mon dump"})["mons"] if one["name"] in down]
        nodes = " and ".join(sorted(down))
        for prefix, ids, manager in (("mon ok-to-stop", monitors, False), ("osd ok-to-stop", osds, True)):
            try:
                if ids:
                    cluster.command({"prefix": prefix, "ids": ids}, manager=manager)
            except CommandError as error:
                yield f"Ceph can't do without {nodes}: {error}"


def health(options: Object) -> Object:
    """Return what the monitors say, which they also tell a node that only has the guests' key."""
    with Cluster(options) as cluster:
        return dict(cluster.command({"prefix": "health"}))
