#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_settle."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_settle
short_description: Wait until Ceph has finished moving data
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Waits until no data would be lost without certain OSDs, or until the cluster is healthy.
  - Displays the progress in the meantime, and fails if it takes longer than O(wait).
  - The action plugin of the same name calls the module every few seconds.
extends_documentation_fragment:
  - cairn.hci._attributes.info
  - cairn.hci._ceph
options:
  empty:
    description: IDs of the OSDs that must become safe to remove. By default, the module waits for C(HEALTH_OK).
    type: list
    elements: int
    default: []
  ignore:
    description: Health checks, such as V(OSD_FLAGS), that do not count as unhealthy.
    type: list
    elements: str
    default: []
  wait:
    description: Maximum time to wait, in seconds. With V(0), the module only returns the current state.
    type: int
    default: 86400
seealso:
  - module: cairn.hci.ceph_osd_map
  - module: cairn.hci.ceph_info
"""

EXAMPLES = r"""
- name: Wait until the data of an OSD has moved to others
  cairn.hci.ceph_settle:
    empty: [2]
    wait: 36000
"""

RETURN = r"""
settled:
  description:
    - C(done) is true if there is nothing left to wait for. C(line) describes the progress, and C(problem) what is
      missing.
  returned: success
  type: dict
  sample: {done: true, line: Ceph is healthy., problem: null}
shown:
  description: Progress messages that were displayed.
  returned: always
  type: list
  elements: str
  sample: ["osd.3: 12 placement groups left, 8.4 % of the data is misplaced (after 31 s)"]
"""

from ..module_utils.base.module import run_query
from ..module_utils.base.resource import Object
from ..module_utils.engines.ceph import progress
from ..module_utils.engines.ceph.connection import CONNECTION, Cluster
from ..module_utils.engines.osd import map as osd_map

OPTIONS = {
    "empty": {"type": "list", "elements": "int", "default": []},
    "ignore": {"type": "list", "elements": "str", "default": []},
    "wait": {"type": "int", "default": 86400},
}


def look_at_ceph(params: Object) -> Object:
    """Return the current progress."""
    with Cluster(params) as cluster:
        status = cluster.command({"prefix": "status"})
        if not params["empty"]:
            return progress.healthy(status, params["ignore"])
        osds = osd_map.read(cluster)
        # An OSD that is no longer in the map holds no data.
        there = [ident for ident in params["empty"] if ident in osds]
        answer = osd_map.answered(cluster, "osd safe-to-destroy", there) if there else {}
    groups = {ident: osds[ident]["groups"] for ident in there}
    return progress.emptied(there, answer.get("safe_to_destroy", []), groups, status["pgmap"])


def main() -> None:
    """Entry point."""
    run_query("settled", look_at_ceph, CONNECTION | OPTIONS)


if __name__ == "__main__":
    main()
