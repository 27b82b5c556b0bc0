#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module nfs_pool."""

from __future__ import annotations

DOCUMENTATION = r"""
module: nfs_pool
short_description: Mount NFS shares as pools for the disks of VMs
version_added: 1.2.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Lets systemd mount each share at C(/var/lib/cairn/pools/NAME). The node also boots while the server is away.
  - The file C(.cairn-pool) in a share names its cluster and pool. A share without it must be empty. Nothing on a share
    is ever deleted.
  - The server needs NFS 4.1 or 4.2, and must export the share with C(no_root_squash).
  - If a pool is set up and its server doesn't answer, there is only a warning.
extends_documentation_fragment: [cairn.hci._attributes]
options:
  name: &name
    description: Name of the pool.
    type: str
  kind: &kind
    description: As in C(storage_pools).
    type: str
    choices: [nfs]
  server: &server
    description: Name or address of the server. It only changes while no VM uses the pool.
    type: str
  path: &path
    description: The export, or a folder in it. It only changes while no VM uses the pool.
    type: str
  options: &options
    description:
      - Further mount options, such as V(nconnect=4). Those that change locks, caches or failed writes are refused.
      - While the pool is in use on the node, a change takes effect at the next boot.
    type: list
    elements: str
  state: &state
    description: V(absent) unmounts the share.
    type: str
    choices: [present, absent]
    default: present
  pools:
    description: List of pools to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      kind: *kind
      server: *server
      path: *path
      options: *options
      state: *state
  cluster:
    description: ID of the cluster.
    type: str
    required: true
  claim:
    description: Whether this node writes C(.cairn-pool) into an empty share that is new to it. One node must.
    type: bool
    default: true
  exclusive:
    description: Whether to unmount all other pools on NFS.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Mount the share of a NAS
  cairn.hci.nfs_pool:
    name: nas
    server: 192.0.2.5
    path: /volume1/vms
    cluster: 5d1f0c0e-6f0b-4c58-9d0a-3e6a1c7b2f41
"""

RETURN = r"""
pools:
  description: Each pool with its share and all its mount options.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: nas, source: "192.0.2.5:/volume1/vms", options: "hard,actimeo=0", state: present, changed: true}
"""

from ansible_collections.cairn.hci.plugins.module_utils.module import managing, run
from ansible_collections.cairn.hci.plugins.module_utils.pools.nfs.setup import NfsPools

OPTIONS = {
    "name": {"type": "str", "required": True},
    "kind": {"type": "str", "choices": ["nfs"]},
    "server": {"type": "str"},
    "path": {"type": "str"},
    "options": {"type": "list", "elements": "str"},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}
COMMON = {
    "cluster": {"type": "str", "required": True},
    "claim": {"type": "bool", "default": True},
    "exclusive": {"type": "bool", "default": False},
}
ENTRY = managing(NfsPools, OPTIONS, COMMON)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
