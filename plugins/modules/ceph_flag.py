#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_flag."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_flag
short_description: Set and clear OSD flags of a Ceph cluster
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Sets and clears OSD flags, for example during maintenance. With V(noout), Ceph does not recreate the data of a node
    that is offline.
extends_documentation_fragment: [cairn.hci._attributes, cairn.hci._ceph]
options:
  name: &name
    description: Name of the flag.
    type: str
    choices: &names
      [noup, nodown, noin, noout, nobackfill, norebalance, norecover, noscrub, nodeep-scrub, nosnaptrim, pause]
  node: &node
    description:
      - Set the flag only for the OSDs of this node. Supported for V(noup), V(nodown), V(noin) and V(noout).
      - Nothing is done for a node without OSDs.
    type: str
  state: &state
    description: V(present) sets the flag, V(absent) clears it.
    type: str
    choices: [present, absent]
    default: present
  flags:
    description: List of flags to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      node: *node
      state: *state
"""

EXAMPLES = r"""
- name: Set noout for the OSDs of node2
  cairn.hci.ceph_flag:
    name: noout
    node: node2
"""

RETURN = r"""
flags:
  description: State of each flag, and whether it was changed.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: noout, node: node2, state: present, changed: true}
"""

from ..module_utils.base.module import run_module
from ..module_utils.engines.ceph.connection import CONNECTION
from ..module_utils.engines.ceph.flag import CephFlags

NAMES = [
    *("noup", "nodown", "noin", "noout", "nobackfill", "norebalance", "norecover", "noscrub", "nodeep-scrub"),
    *("nosnaptrim", "pause"),
]
OPTIONS = {
    "name": {"type": "str", "required": True, "choices": NAMES},
    "node": {"type": "str"},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}


def main() -> None:
    """Entry point."""
    run_module(CephFlags, OPTIONS, CONNECTION)


if __name__ == "__main__":
    main()
