#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_osd_map_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_osd_map_info
short_description: Return information about the OSDs in the map of a Ceph cluster
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Returns the OSDs of all nodes. For OSDs named in O(id), also returns whether they can be stopped or removed.
extends_documentation_fragment:
  - cairn.hci._attributes.info
  - cairn.hci._ceph
options:
  id:
    description: IDs of the OSDs to return. By default, all are returned.
    type: list
    elements: str
seealso:
  - module: cairn.hci.ceph_osd_map
"""

EXAMPLES = r"""
- name: Check whether osd.1 and osd.2 can be removed together
  cairn.hci.ceph_osd_map_info:
    id: [1, 2]
"""

RETURN = r"""
osds:
  description:
    - OSDs in the map. Sizes are in bytes. C(groups) is the number of placement groups on the OSD.
    - C(safe), C(stoppable), C(dispensable) and C(obstacle) apply to all OSDs that the task names together, and are
      returned only if it names any.
    - C(safe) is true if no data would be lost without the OSDs, C(stoppable) if all pools would stay writable, and
      C(dispensable) if the OSDs are down and all data is available from others.
    - C(obstacle) is the reason why their data can't be moved to other OSDs, or null.
    - C(replacing) is true from the time an OSD is destroyed for a new disk until its replacement is complete.
  returned: success
  type: list
  elements: dict
  sample:
    - id: 3
      uuid: 0d0e8a4b-9e4c-4a37-b3c5-5b1f6d2c7f10
      host: node1
      class: ssd
      up: true
      in: true
      destroyed: false
      new: false
      replacing: false
      weight: 0.9
      size: 989560464998
      used: 30408704
      groups: 33
      safe: false
      stoppable: true
      dispensable: false
      obstacle: null
"""

from ..module_utils.base.module import run_info
from ..module_utils.engines.ceph.connection import CONNECTION
from ..module_utils.engines.osd.map import CephOsdMap


def main() -> None:
    """Entry point."""
    run_info(CephOsdMap, CONNECTION)


if __name__ == "__main__":
    main()
