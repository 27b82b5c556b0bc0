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
author: The cairn.hci authors (!UNKNOWN)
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
    - C(backups) has the latter again as C(problems), as C(faults) with a code and a VM before each text, and the VMs
      that have a backup.
    - C(errors) has the names of the C(checks) that Ceph calls errors.
  returned: success
  type: dict
  sample:
    fsid: 5d3b7e8e-0f5c-4f3a-9a52-0f1a1d5ec9f5
    health: HEALTH_OK
    healthy: true
    checks: []
    errors: []
    notes: ["Ceph is copying data, 8.4 % of the data is degraded, 110 MiB/s."]
    monitors: [node1, node2, node3]
    quorum: [node1, node2, node3]
    managers: [node1, node2, node3]
    osds:
      - {id: 0, host: node1, class: ssd, up: true, in: true, destroyed: false, size: 8589934592, used: 30408704}
    fenced: []
    pools:
      - {name: vms, size: 3, min_size: 2, pg_num: 32, stored: 1073741824, available: 7730941132}
    backups: {problems: [], faults: [], vms: [db1, web1]}
"""

from ..module_utils.base.module import asking, run
from ..module_utils.cluster.state.ceph import query_ceph
from ..module_utils.engines.ceph.connection import CONNECTION

OPTIONS = {
    "wait": {"type": "int", "default": 0},
    "ignore": {"type": "list", "elements": "str", "default": []},
}
ENTRY = asking("ceph", query_ceph, CONNECTION | OPTIONS)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
