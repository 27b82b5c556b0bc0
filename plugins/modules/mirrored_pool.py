#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module mirrored_pool."""

from __future__ import annotations

DOCUMENTATION = r"""
module: mirrored_pool
short_description: Create and grow a node's part of mirrored pools
version_added: 1.2.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Creates the volume group C(cairn-NAME) with one thin pool, adds new devices to it, and uses the room of devices
    that have grown. It never removes a pool, or a device from one.
  - A device that is not empty is refused until O(wipe) names its content. One that is in use is always refused.
  - It hides the DRBD devices of the volumes from the node's own LVM. C(cairn-mirrored.service) makes the copies.
extends_documentation_fragment: [cairn.hci._attributes]
options:
  name: &name
    description: Name of the pool.
    type: str
  devices: &devices
    description: Paths or patterns of the devices. A pattern that begins with V(!) excludes what it matches.
    type: list
    elements: str
  wipe: &wipe
    description: The devices that may be erased, each with its present content, as the error message writes them.
    type: list
    elements: str
    default: []
  pools:
    description: List of pools to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      devices:
        <<: *devices
        required: true
      wipe: *wipe
"""

EXAMPLES = r"""
- name: Create a pool on one disk
  cairn.hci.mirrored_pool:
    name: twice
    devices: [/dev/disk/by-id/nvme-S4X2]
"""

RETURN = r"""
pools:
  description: Each pool with its C(devices), its C(size) in bytes, and whether they have C(unused) room.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: twice, devices: [/dev/disk/by-id/nvme-S4X2], size: 956301312000, unused: false, changed: true}
"""

from ansible_collections.cairn.hci.plugins.module_utils.module import managing, run
from ansible_collections.cairn.hci.plugins.module_utils.pools.local.setup import OPTIONS
from ansible_collections.cairn.hci.plugins.module_utils.pools.mirrored.setup import MirroredPools

ENTRY = managing(MirroredPools, OPTIONS)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
