#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_info
short_description: Return information about a Ceph cluster
version_added: 0.1.0
author: The cairn.hci authors (@cairn-hci)
description:
  - Returns the health, monitors, managers, OSDs and pools of the cluster in one call.
  - Of an external cluster, it returns no daemons, only our pools, and as C(checks) only whether they are full.
extends_documentation_fragment:
  - cairn.hci._attributes.info
  - cairn.hci._ceph
options:
  wait:
    description: Seconds to wait for C(HEALTH_OK). After that, the current state is returned, even if it is unhealthy.
    type: int
    default: 0
  ignore:
    description: Health checks, such as V(OSD_FLAGS), that do not count as unhealthy.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Wait up to a minute for the cluster to be healthy
  cairn.hci.ceph_info:
    wait: 60
  register: ceph
  failed_when: not ceph.ceph.healthy
"""

RETURN = r"""
ceph:
  description:
    - State of the cluster. Sizes are in bytes. C(fenced) lists the addresses whose clients are all blocklisted.
    - C(notes) says whether data is being copied, whether there would be room to copy the data of a lost node, and what
      is wrong with backups.
    - C(backups) has the latter again as C(problems), and the VMs that have a backup.
  returned: success
  type: dict
  sample:
    fsid: 5d3b7e8e-0f5c-4f3a-9a52-0f1a1d5ec9f5
    health: HEALTH_OK
    healthy: true
    checks: []
    notes: ["Ceph is copying data, 8.4 % of the data is degraded, 110 MiB/s."]
    monitors: [node1, node2, node3]
    quorum: [node1, node2, node3]
    managers: [node1, node2, node3]
    osds:
      - {id: 0, host: node1, class: ssd, up: true, in: true, destroyed: false, size: 8589934592, used: 30408704}
    fenced: []
    pools:
      - {name: vms, size: 3, min_size: 2, pg_num: 32, stored: 1073741824, available: 7730941132}
    backups: {problems: [], vms: [db1, web1]}
"""

from datetime import UTC, datetime

from ansible_collections.cairn.hci.plugins.module_utils.ceph.backups import backup_faults, backup_records
from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import CONNECTION, Cluster
from ansible_collections.cairn.hci.plugins.module_utils.ceph.health import external_state, is_healthy, to_dict
from ansible_collections.cairn.hci.plugins.module_utils.ceph.progress import copying
from ansible_collections.cairn.hci.plugins.module_utils.command import wait
from ansible_collections.cairn.hci.plugins.module_utils.module import run_query
from ansible_collections.cairn.hci.plugins.module_utils.osd.capacity import irreplaceable_nodes
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object

OPTIONS = {
    "wait": {"type": "int", "default": 0},
    "ignore": {"type": "list", "elements": "str", "default": []},
}


def notes(cluster: Cluster, osds: list[Object]) -> list[str]:
    """Return sentences about copies of data: being made now, or without room after the loss of a node."""
    pools = cluster.command({"prefix": "osd pool ls", "detail": "detail"})
    crush = cluster.command({"prefix": "osd crush dump"})
    # Ceph copies no data to OSDs that are fuller than this.
    full = cluster.command({"prefix": "osd dump"}).get("backfillfull_ratio", 0.9)
    names = irreplaceable_nodes({osd["id"]: osd for osd in osds}, pools, crush, full)
    text = "If a node such as {} is lost, the others have no room for all its data; add disks, or delete data."
    return [*copying(cluster.command({"prefix": "status"})["pgmap"]), *(text.format(name) for name in names[:1])]


def backups(cluster: Cluster, pools: list[Object]) -> Object:
    """Return what is wrong with backups, and which VMs have one."""
    records = backup_records(cluster, [pool["name"] for pool in pools])
    return {
        "problems": [fault.text for fault in backup_faults(records, datetime.now(UTC))],
        "vms": sorted(name for name, record in records.items() if record.get("at") and not name.startswith("/")),
    }


def awaited_state(cluster: Cluster, ignore: list[str], seconds: int) -> Object:
    """Return the state of the cluster as soon as it is healthy, or else after some seconds."""
    if cluster.external:
        if seconds:
            wait(lambda: external_state(cluster)["healthy"], seconds, pause=5)
        return external_state(cluster)
    if seconds:
        wait(lambda: is_healthy(cluster.command({"prefix": "health"}), ignore), seconds)
    ceph = to_dict(cluster, ignore)
    return ceph | {"notes": notes(cluster, ceph["osds"])}


def query_ceph(params: Object) -> Object:
    """Return the state of Ceph, and of the backups."""
    with Cluster(params) as cluster:
        ceph = awaited_state(cluster, params["ignore"], params["wait"])
        ceph["backups"] = backups(cluster, ceph["pools"])
        ceph["notes"] += ceph["backups"]["problems"]
    return ceph


def main() -> None:
    """Entry point."""
    run_query("ceph", query_ceph, CONNECTION | OPTIONS)


if __name__ == "__main__":
    main()
