#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_host."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_host
short_description: Remove servers from the maps of a Ceph cluster
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Removes the monitor, the manager with its key, the OSD flags and the CRUSH bucket of a server, which may be dead.
  - Fails if the server still has OSDs, or if the other monitors would have no quorum because some of them are down.
  - Changes nothing on the server itself. Use M(cairn.hci.ceph_purge) for that.
extends_documentation_fragment:
  - cairn.hci._attributes
  - cairn.hci._ceph
options:
  name: &name
    description: Name of the server.
    type: str
  state: &state
    description: V(absent) removes the server.
    type: str
    choices: [absent]
    default: absent
  hosts:
    description: List of servers to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      state: *state
seealso:
  - module: cairn.hci.ceph_osd_map
  - module: cairn.hci.ceph_purge
"""

EXAMPLES = r"""
- name: Remove a server that is gone for good
  cairn.hci.ceph_host:
    name: node4
"""

RETURN = r"""
hosts:
  description: Each server, and whether it was removed.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: node4, state: absent, changed: true}
"""

from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import CONNECTION
from ansible_collections.cairn.hci.plugins.module_utils.ceph.host import CephHost
from ansible_collections.cairn.hci.plugins.module_utils.module import run_module

OPTIONS = {
    "name": {"type": "str", "required": True},
    "state": {"type": "str", "choices": ["absent"], "default": "absent"},
}


def main() -> None:
    """Entry point."""
    run_module(CephHost, OPTIONS, CONNECTION)


if __name__ == "__main__":
    main()
