#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_osd_map."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_osd_map
short_description: Manage the OSDs in the map of a Ceph cluster
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Marks OSDs in or out, destroys them to reuse their IDs, and removes them from the map.
  - Fails if the other OSDs can't hold the data of an OSD that is to be marked out, or if an OSD that is to be removed
    may hold the last copy of some data.
  - Changes nothing on the node of the OSD. Use M(cairn.hci.ceph_osd_daemon) for that.
extends_documentation_fragment:
  - cairn.hci._attributes
  - cairn.hci._ceph
options:
  id: &id
    description: ID of the OSD.
    type: int
  in: &in
    description: Whether the OSD stores data. If it is marked out, Ceph moves its data to other OSDs.
    type: bool
  by_size: &by_size
    description: Whether to set the CRUSH weight of the OSD to its size, for example after a larger disk was installed.
    type: bool
  replacing: &replacing
    description: Set to V(false) when the replacement of a destroyed OSD is complete.
    type: bool
  state: &state
    description:
      - Whether the OSD should be in the map.
      - V(destroyed) keeps the ID of the OSD for a new disk, and deletes its keys, so that an encrypted OSD can't be
        read any more. The OSD may be down if all its data is available from others, which leaves fewer copies until it
        is replaced.
      - V(absent) fails if data would be lost without the OSD. A destroyed OSD can always be removed.
    type: str
    choices: [present, destroyed, absent]
    default: present
  osds:
    description: List of OSDs to manage in one call, each with the options above. Mutually exclusive with O(id).
    type: list
    elements: dict
    suboptions:
      id:
        <<: *id
        required: true
      in: *in
      by_size: *by_size
      replacing: *replacing
      state: *state
seealso:
  - module: cairn.hci.ceph_osd_map_info
  - module: cairn.hci.ceph_settle
"""

EXAMPLES = r"""
- name: Move the data of an OSD to the others
  cairn.hci.ceph_osd_map:
    id: 3
    in: false

- name: Destroy an OSD and keep its ID for a new disk
  cairn.hci.ceph_osd_map:
    id: 3
    state: destroyed
"""

RETURN = r"""
osds:
  description: Each OSD with the fields that M(cairn.hci.ceph_osd_map_info) returns, and whether it was changed.
  returned: success
  type: list
  elements: dict
  sample:
    - {id: 3, host: node1, up: true, in: false, groups: 33, safe: false, state: present, changed: true}
"""

from ..module_utils.base.module import run_module
from ..module_utils.engines.ceph.connection import CONNECTION
from ..module_utils.engines.osd.map import CephOsdMap

OPTIONS = {
    "id": {"type": "int", "required": True},
    "in": {"type": "bool"},
    "by_size": {"type": "bool"},
    "replacing": {"type": "bool"},
    "state": {"type": "str", "choices": ["present", "destroyed", "absent"], "default": "present"},
}


def main() -> None:
    """Entry point."""
    run_module(CephOsdMap, OPTIONS, CONNECTION)


if __name__ == "__main__":
    main()
