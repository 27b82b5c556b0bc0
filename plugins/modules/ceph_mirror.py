#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_mirror."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_mirror
short_description: Link a Ceph pool to another cluster for RBD mirroring
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Links a pool to the pool of the same name in another cluster, so that RBD images can be mirrored in both directions.
  - Both clusters derive the key of the user C(client.cairn-mirror) from O(secret), so they can be set up in any order,
    and no token has to be copied.
extends_documentation_fragment: [cairn.hci._attributes, cairn.hci._ceph]
options:
  name: &name
    description: Name of the pool.
    type: str
  site: &site
    description: Name of this cluster. Required for V(present).
    type: str
  peer: &peer
    description: Name of the other cluster, which it must have as its O(site). Required for V(present).
    type: str
  monitors: &monitors
    description: Addresses of monitors of the other cluster. Required for V(present).
    type: list
    elements: str
  secret: &secret
    description: A long random text that is the same in both clusters. Required for V(present).
    type: str
  state: &state
    description: V(absent) removes the link. First stop mirroring the images.
    type: str
    choices: [present, absent]
    default: present
  mirrors:
    description: List of pools to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      site: *site
      peer: *peer
      monitors: *monitors
      secret: *secret
      state: *state
"""

EXAMPLES = r"""
- name: Link the pool vms to the cluster west
  cairn.hci.ceph_mirror:
    name: vms
    site: east
    peer: west
    monitors: [10.20.0.11, 10.20.0.12]
    secret: "{{ vault_mirror_secret }}"
"""

RETURN = r"""
mirrors:
  description:
    - State of each link, and whether it was changed. C(trusted) is whether this cluster accepts and uses the key that
      belongs to the secret.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: vms, site: east, peer: west, monitors: [10.20.0.11], trusted: true, state: present, changed: true}
"""

from ..module_utils.base.module import run_module
from ..module_utils.engines.ceph.connection import CONNECTION
from ..module_utils.verbs.second_cluster.link import OPTIONS, CephMirrors


def main() -> None:
    """Entry point."""
    run_module(CephMirrors, OPTIONS, CONNECTION)


if __name__ == "__main__":
    main()
