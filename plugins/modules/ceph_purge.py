#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_purge."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_purge
short_description: Remove a Ceph cluster and all its data from a node
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Stops the Ceph daemons, erases the OSDs of the cluster on this node, and removes its monitor, manager, keys and
    configuration. On all nodes, this destroys the cluster and every disk in it.
  - O(fsid) confirms which cluster to remove. OSDs of other clusters are left alone.
  - To remove a single OSD or monitor, use M(cairn.hci.ceph_osd) or M(cairn.hci.ceph_mon).
extends_documentation_fragment: cairn.hci._attributes
options:
  fsid: &fsid
    description: ID of the cluster.
    type: str
  state: &state
    description: V(absent) removes the cluster from this node.
    type: str
    choices: [absent]
    default: absent
  clusters:
    description: List of clusters to manage in one call, each with the options above. Mutually exclusive with O(fsid).
    type: list
    elements: dict
    suboptions:
      fsid:
        <<: *fsid
        required: true
      state: *state
seealso:
  - module: cairn.hci.ceph_info
"""

EXAMPLES = r"""
- name: Remove the cluster from this node
  cairn.hci.ceph_purge:
    fsid: 5d3b7e8e-0f5c-4f3a-9a52-0f1a1d5ec9f5
"""

RETURN = r"""
clusters:
  description: Each cluster, and whether it was removed.
  returned: success
  type: list
  elements: dict
  sample:
    - {fsid: 5d3b7e8e-0f5c-4f3a-9a52-0f1a1d5ec9f5, state: absent, changed: true}
"""

from ansible_collections.cairn.hci.plugins.module_utils.module import run_module
from ansible_collections.cairn.hci.plugins.module_utils.osd.purge import CephPurge

OPTIONS = {
    "fsid": {"type": "str", "required": True},
    "state": {"type": "str", "choices": ["absent"], "default": "absent"},
}


def main() -> None:
    """Entry point."""
    run_module(CephPurge, OPTIONS)


if __name__ == "__main__":
    main()
