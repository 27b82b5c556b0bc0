#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module libvirt_secret."""

from __future__ import annotations

DOCUMENTATION = r"""
module: libvirt_secret
short_description: Manage libvirt secrets with the keys of Ceph clients
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Defines secrets with the usage type C(ceph) and sets their values. The value of an existing secret is compared too.
  - The definition of a guest refers to the UUID of the secret, so the UUID must be the same on all nodes.
extends_documentation_fragment:
  - cairn.hci._attributes
  - cairn.hci._libvirt
options:
  uuid: &uuid
    description: UUID of the secret.
    type: str
  usage: &usage
    description: Usage ID of the secret, unique on the node.
    type: str
  value: &value
    description: Key of the Ceph client in base64, as printed by Ceph.
    type: str
  state: &state
    description: Whether the secret should exist.
    type: str
    choices: [present, absent]
    default: present
  secrets:
    description: List of secrets to manage in one call, each with the options above. Mutually exclusive with O(uuid).
    type: list
    elements: dict
    suboptions:
      uuid:
        <<: *uuid
        required: true
      usage: *usage
      value: *value
      state: *state
"""

EXAMPLES = r"""
- name: Store the key with which guests open their disks as client.archive
  cairn.hci.libvirt_secret:
    uuid: 5fd3ee1c-3d2c-5d3c-a3a5-3f2a2b7d5a51
    usage: client.archive
    value: "{{ vault_archive_key }}"
"""

RETURN = r"""
secrets:
  description: Secrets, without their values.
  returned: success
  type: list
  elements: dict
  sample:
    - {uuid: 5fd3ee1c-3d2c-5d3c-a3a5-3f2a2b7d5a51, usage: client.libvirt, state: present, changed: false}
"""

from ..module_utils.base.module import run_module
from ..module_utils.engines.libvirt.connection import CONNECTION
from ..module_utils.engines.libvirt.secret import LibvirtSecret

OPTIONS = {
    "uuid": {"type": "str", "required": True},
    "usage": {"type": "str"},
    "value": {"type": "str", "no_log": True},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}


def main() -> None:
    """Entry point."""
    run_module(LibvirtSecret, OPTIONS, CONNECTION)


if __name__ == "__main__":
    main()
