#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module san_access."""

from __future__ import annotations

DOCUMENTATION = r"""
module: san_access
short_description: Connect a node to the LUNs of its SAN pools
version_added: 1.2.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Hides the LUNs from the node's own LVM, gives them to multipath, logs in to their iSCSI targets, and starts
    C(cairn-san.timer), which must be installed. It writes nothing to a LUN.
  - List all SAN pools of the node in one call, because they share LVM's filter and the settings of multipath.
extends_documentation_fragment: [cairn.hci._attributes]
options:
  name: &name
    description: Name of the pool.
    type: str
  wwids: &wwids
    description: The pool's LUNs, as C(multipath -ll) shows them.
    type: list
    elements: str
  iscsi: &iscsi
    description: The target that has the LUNs. Leave it out for Fibre Channel.
    type: dict
    suboptions:
      portals:
        description: Its addresses, each with or without a port. Write V(ADDRESS/TARGET) for one with its own target.
        type: list
        elements: str
        required: true
      target:
        description: Its name. Required unless each portal has its own.
        type: str
      user:
        description: The user for CHAP.
        type: str
      password:
        description: The password for CHAP.
        type: str
  cluster:
    description: The ID of the cluster. LUNs of a pool that another cluster has created are refused.
    type: str
    required: true
  pools:
    description: List of pools to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      wwids:
        <<: *wwids
        required: true
      iscsi: *iscsi
"""

EXAMPLES = r"""
- name: Connect to a LUN by two paths
  cairn.hci.san_access:
    cluster: 0b6f1e0c-3c1d-4b7e-9a52-6f0d8a1c2e34
    name: san
    wwids: [36001405ca1200000000000000000000a]
    iscsi: {portals: [192.0.2.5, 198.51.100.5], target: "iqn.2001-04.com.example:vms"}
"""

RETURN = r"""
pools:
  description: Whether each pool is C(configured) and C(connected), and how many C(paths) of each LUN work.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: san, configured: true, connected: true, paths: {36001405ca1200000000000000000000a: 2}, changed: true}
"""

from ansible_collections.cairn.hci.plugins.module_utils.module import managing, run
from ansible_collections.cairn.hci.plugins.module_utils.pools.san.access import COMMON, OPTIONS, SanAccess

ENTRY = managing(SanAccess, OPTIONS, COMMON)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
