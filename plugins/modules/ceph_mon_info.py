#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_mon_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_mon_info
short_description: Get the Ceph monitor of a node (deprecated)
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Deprecated, with no date of removal. In new tasks, use M(cairn.hci.ceph_info).
  - Returns what the monitor of the node says of itself. This needs neither a key nor a quorum.
extends_documentation_fragment:
  - cairn.hci._attributes.info
options:
  name:
    description: The monitors to return; whichever is here by default.
    type: list
    elements: str
  timeout:
    description: Seconds that an earlier run may take to end.
    type: int
    default: 60
seealso:
  - module: cairn.hci.ceph_mon
"""

EXAMPLES = r"""
- name: Find out whether the monitor is in quorum
  cairn.hci.ceph_mon_info:
"""

RETURN = r"""
mons:
  description:
    - The monitor, its cluster and its state; C(members) are those of its map.
  returned: success
  type: list
  elements: dict
  sample:
    - name: node1
      fsid: 5d3b7e8e-0f5c-4f3a-9a52-0f1a1d5ec9f5
      mon_state: leader
      enabled: true
      running: true
      members: [{name: node1, address: 10.10.0.1}, {name: node2, address: 10.10.0.2}, {name: node3, address: 10.10.0.3}]
"""

from ansible_collections.cairn.hci.plugins.module_utils.ceph.mon import CephMon
from ansible_collections.cairn.hci.plugins.module_utils.ceph.report import mon_store
from ansible_collections.cairn.hci.plugins.module_utils.deprecated import run_deprecated
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object


class Monitors(CephMon):
    """The monitors of this node."""

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return those named, or the one whose store is here."""
        here = [{"name": name} for name in [mon_store()] if name]
        return super().read(here if wanted is None else wanted)


def main() -> None:
    """Entry point."""
    run_deprecated("ceph_mon_info", "ceph_info", Monitors, {"timeout": {"type": "int", "default": 60}})


if __name__ == "__main__":
    main()
