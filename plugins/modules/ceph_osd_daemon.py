#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_osd_daemon."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_osd_daemon
short_description: Manage the OSD daemons of a node
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Starts and stops the daemon of an OSD, or removes what is left on a node of an OSD that the cluster no longer has.
  - OSDs are identified by their ID, so this works even if the disk has failed or is gone.
  - Nodes without the OSD are left unchanged, so the task can run on all nodes.
extends_documentation_fragment:
  - cairn.hci._attributes
  - cairn.hci._ceph.bootstrap
  - cairn.hci._ceph
options:
  id: &id
    description: ID of the OSD.
    type: int
  running: &running
    description:
      - Whether the daemon should be running. It starts at boot in any case. By default, it is neither started nor
        stopped.
    type: bool
  wipe: &wipe
    description:
      - Volumes to remove with O(state=absent). V(db) removes the volume of the OSD's database, V(all) also the one with
        its data.
      - Volumes that are not removed are deactivated, so that their disk can be pulled.
    type: str
    choices: [nothing, db, all]
    default: nothing
  overwrite: &overwrite
    description:
      - Whether to overwrite the data of former OSDs with this ID with zeros, which can take hours on a hard disk. Their
        labels stay, unless O(wipe) removes them.
      - An OSD that is in the cluster's map is left alone. So is an encrypted one, whose key has gone with it.
      - A disk that fails only causes a warning.
    type: bool
    default: false
    version_added: 2.0.0
  state: &state
    description:
      - Whether the node should have a daemon for the OSD.
      - V(absent) fails while the OSD is up. With O(wipe), it also fails while the OSD is in the cluster's map and not
        destroyed. Without O(wipe), the OSD resumes wherever its disk is connected next, on this node or another one.
    type: str
    choices: [present, absent]
    default: present
  daemons:
    description: List of daemons to manage in one call, each with the options above. Mutually exclusive with O(id).
    type: list
    elements: dict
    suboptions:
      id:
        <<: *id
        required: true
      running: *running
      wipe: *wipe
      overwrite: *overwrite
      state: *state
seealso:
  - module: cairn.hci.ceph_osd_daemon_info
  - module: cairn.hci.ceph_osd_map
"""

EXAMPLES = r"""
- name: Stop an OSD
  cairn.hci.ceph_osd_daemon:
    id: 3
    running: false

- name: Remove what is left of an OSD with a failed disk, including its database on another disk
  cairn.hci.ceph_osd_daemon:
    id: 3
    wipe: db
    state: absent
"""

RETURN = r"""
daemons:
  description: Each OSD with the fields that M(cairn.hci.ceph_osd_daemon_info) returns, and whether it was changed.
  returned: success
  type: list
  elements: dict
  sample:
    - {id: 3, running: false, enabled: true, data: [/dev/nvme0n1], state: present, changed: true}
"""

from ..module_utils.base.module import run_module
from ..module_utils.engines.ceph.connection import BOOTSTRAP
from ..module_utils.engines.osd.daemon import CephOsdDaemon

OPTIONS = {
    "id": {"type": "int", "required": True},
    "running": {"type": "bool"},
    "wipe": {"type": "str", "choices": ["nothing", "db", "all"], "default": "nothing"},
    "overwrite": {"type": "bool", "default": False},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}


def main() -> None:
    """Entry point."""
    run_module(CephOsdDaemon, OPTIONS, BOOTSTRAP)


if __name__ == "__main__":
    main()
