#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_location."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_location
short_description: Put hosts into failure domains in Ceph's CRUSH map
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Puts hosts into buckets of the type C(zone) below the root C(default), also before they have OSDs.
  - Ceph moves data when a host with OSDs moves. A domain that only gets another name is renamed, which moves none.
  - A host that was put into another kind of bucket by hand is refused.
extends_documentation_fragment: [cairn.hci._attributes, cairn.hci._ceph]
options:
  name: &name
    description: Name of the host.
    type: str
  domain: &domain
    description: Name of its failure domain, such as a rack or a room. Required.
    type: str
  locations:
    description: List of hosts to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      domain:
        <<: *domain
        required: true
"""

EXAMPLES = r"""
- name: Tell Ceph the rooms of two nodes
  cairn.hci.ceph_location:
    locations:
      - {name: node1, domain: east}
      - {name: node2, domain: west}
"""

RETURN = r"""
locations:
  description: Each host with its domain and the device classes of its OSDs.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: node1, domain: east, classes: [ssd], changed: true}
"""

from ..module_utils.base.module import managing, run
from ..module_utils.engines.ceph.connection import CONNECTION
from ..module_utils.engines.ceph.crush import CephLocation

OPTIONS = {"name": {"type": "str", "required": True}, "domain": {"type": "str", "required": True}}
ENTRY = managing(CephLocation, OPTIONS, CONNECTION)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
