#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_external_pool."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_external_pool
short_description: Check and claim pools of an external Ceph cluster
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Checks that both clients can use the pools from this node, and that blocklisting its address would fence the node.
  - Notes the addresses of all nodes in each pool. Fails if a pool has other people's images, or belongs to other nodes.
  - Needs no file on the node, so that settings can be tested before they replace working ones.
extends_documentation_fragment: cairn.hci._attributes
requirements:
  - python3-rados (on the node)
options:
  name: &name
    description: Name of the pool, which must exist.
    type: str
  pools:
    description: The option above as a list, as in all modules. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
  fsid: {description: ID of the cluster., type: str, required: true}
  monitors: {description: "The monitors, each as in C(mon_host).", type: list, elements: str, required: true}
  keyring: {description: Text of a keyring with both clients., type: str, required: true}
  client: {description: Client of the nodes., type: str, default: client.cairn}
  guest_client: {description: Client of QEMU., type: str, default: client.cairn-guests}
  address: {description: Storage address of this node., type: str, required: true}
  addresses: {description: Storage addresses of all nodes., type: list, elements: str, required: true}
  replaces: {description: Storage address of a node of a lost cluster whose pools are taken over., type: str}
  new_cluster: {description: Whether no node has used the pools yet., type: bool, default: false}
  new_keys: {description: Whether to log in with other keys than those on the node., type: bool, default: false}
  timeout: {description: Seconds to wait for the connection and for each command., type: int, default: 30}
"""

EXAMPLES = r"""
- name: Claim the pool for three nodes
  cairn.hci.ceph_external_pool:
    name: cairn
    fsid: 5d3b7e8e-0f5c-4f3a-9a52-0f1a1d5ec9f5
    monitors: [192.0.2.1, 192.0.2.2, 192.0.2.3]
    keyring: "{{ lookup('ansible.builtin.file', 'cairn.keyring') }}"
    address: 192.0.2.11
    addresses: [192.0.2.11, 192.0.2.12, 192.0.2.13]
"""

RETURN = r"""
pools:
  description: The pools, with the C(addresses) of their nodes. A pool with images is C(used).
  returned: success
  type: list
  elements: dict
  sample:
    - {name: cairn, addresses: [192.0.2.11, 192.0.2.12, 192.0.2.13], used: false, changed: true}
"""

from ansible_collections.cairn.hci.plugins.module_utils.ceph.external import ExternalPool
from ansible_collections.cairn.hci.plugins.module_utils.module import managing, run

COMMON = {
    "fsid": {"type": "str", "required": True},
    "monitors": {"type": "list", "elements": "str", "required": True},
    "keyring": {"type": "str", "required": True, "no_log": True},
    "client": {"type": "str", "default": "client.cairn"},
    "guest_client": {"type": "str", "default": "client.cairn-guests"},
    "address": {"type": "str", "required": True},
    "addresses": {"type": "list", "elements": "str", "required": True},
    "replaces": {"type": "str"},
    "new_cluster": {"type": "bool", "default": False},
    "new_keys": {"type": "bool", "default": False},
    "timeout": {"type": "int", "default": 30},
}
ENTRY = managing(ExternalPool, {"name": {"type": "str", "required": True}}, COMMON)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
