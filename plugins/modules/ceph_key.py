#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_key."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_key
short_description: Manage the keys and capabilities of Ceph clients
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Creates keys in the cluster, sets their capabilities and writes keyrings on the node.
  - Secrets are returned only with O(with_secret). In that case, set C(no_log) on the task.
extends_documentation_fragment:
  - cairn.hci._attributes
  - cairn.hci._ceph
options:
  name: &name
    description: Name of the client including its type, such as V(client.libvirt) or V(mgr.node1).
    type: str
  caps: &caps
    description:
      - Capabilities of the client by daemon type. They replace all present capabilities.
      - Required for a new key. Use C(profile rbd) with a pool for clients that access RBD images.
    type: dict
  file: &file
    description: Path of a keyring on the node to write the key to, with mode V(0600).
    type: path
  owner: &owner
    description: User and group that own O(file).
    type: str
    default: root
  renew_before: &renew_before
    description:
      - Replace the secret if it was created before this time, in seconds since 1970. The new secret is written to
        O(file) and returned.
      - The old secret stays valid until the new one is first used. Connected clients keep working until they have to
        reconnect to the monitors, so restart them soon. Ceph 16 (Debian 12) revokes the old secret at once.
    type: int
  end_old_secret: &end_old_secret
    description: Whether to revoke the old secret even if the new one has not been used yet.
    type: bool
    default: false
  state: &state
    description: Whether the key should exist. V(absent) also removes O(file).
    type: str
    choices: [present, absent]
    default: present
  ceph_keys:
    description: List of keys to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      caps: *caps
      file: *file
      owner: *owner
      renew_before: *renew_before
      end_old_secret: *end_old_secret
      state: *state
  with_secret:
    description: Whether to return the secrets.
    type: bool
    default: false
seealso:
  - module: cairn.hci.ceph_key_info
"""

EXAMPLES = r"""
- name: Create a client that can only access the images of one pool
  cairn.hci.ceph_key:
    name: client.archive
    caps: {mon: profile rbd, osd: profile rbd pool=vms, mgr: profile rbd pool=vms}

- name: Create a key with its keyring, and remove another key
  cairn.hci.ceph_key:
    ceph_keys:
      - name: client.backup
        caps: {mon: profile rbd, osd: profile rbd-read-only}
        file: /etc/ceph/ceph.client.backup.keyring
      - {name: client.old, state: absent}
"""

RETURN = r"""
ceph_keys:
  description:
    - Each key with its capabilities. C(file) is the keyring, or null if it needs to be written. C(secret) is returned
      only with O(with_secret).
    - C(made) is the time at which the secret was created, in seconds since 1970. C(old_secret) is V(valid) while the
      previous secret still works.
  returned: success
  type: list
  elements: dict
  sample:
    - name: client.libvirt
      caps: {mon: profile rbd, osd: profile rbd pool=vms}
      file: null
      made: 1795224376
      old_secret: null
"""

from ..module_utils.base.module import managing, run
from ..module_utils.engines.ceph.connection import CONNECTION
from ..module_utils.engines.ceph.key import OPTIONS, CephKey

ENTRY = managing(CephKey, OPTIONS, {**CONNECTION, "with_secret": {"type": "bool", "default": False, "no_log": False}})


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
