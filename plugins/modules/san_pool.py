#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module san_pool."""

from __future__ import annotations

DOCUMENTATION = r"""
module: san_pool
short_description: Create and grow pools of shared LVM on a SAN
version_added: 1.2.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Creates the volume group C(cairn-NAME) on LUNs that M(cairn.hci.san_access) has connected, and adds new LUNs to it.
    It never removes a pool, or a LUN from one.
  - A LUN that is not empty is refused.
extends_documentation_fragment: [cairn.hci._attributes]
options:
  name: &name
    description: Name of the pool.
    type: str
  wwids: &wwids
    description: The pool's LUNs, as C(multipath -ll) shows them.
    type: list
    elements: str
  cluster:
    description: The ID of the cluster. LUNs of a pool that another cluster has created are refused.
    type: str
    required: true
  create:
    description:
      - Only one node at a time may have V(true). With V(false), the node checks that it sees the whole pool.
    type: bool
    default: true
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
"""

EXAMPLES = r"""
- name: Create a pool on one LUN
  cairn.hci.san_pool:
    cluster: 0b6f1e0c-3c1d-4b7e-9a52-6f0d8a1c2e34
    name: san
    wwids: [36001405ca1200000000000000000000a]
  run_once: true
"""

RETURN = r"""
pools:
  description: Each pool with its C(wwids).
  returned: success
  type: list
  elements: dict
  sample:
    - {name: san, wwids: [36001405ca1200000000000000000000a], changed: true}
"""

from ansible_collections.cairn.hci.plugins.module_utils.module import managing, run
from ansible_collections.cairn.hci.plugins.module_utils.pools.san.setup import COMMON, OPTIONS, SanPools

ENTRY = managing(SanPools, OPTIONS, COMMON)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
