#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_share."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_share
short_description: Manage shares of a CephFS file system
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - A share is a directory at the top of the file system. Everybody may write to a new one, as to C(/tmp).
  - Its data is in a RADOS namespace of its name, so that a key can be limited to it.
extends_documentation_fragment: [cairn.hci._attributes, cairn.hci._ceph]
options:
  name: &name
    description: Name of the directory.
    type: str
  quota: &quota
    description: The most that it may store, with a unit. By default, there is no limit.
    type: str
  state: &state
    description: Whether the share should exist. Only an empty one is removed.
    type: str
    choices: [present, absent]
    default: present
  shares:
    description: List of shares to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      quota: *quota
      state: *state
  file_system:
    description: Name of the file system.
    type: str
    required: true
"""

EXAMPLES = r"""
- name: Create a share
  cairn.hci.ceph_share:
    file_system: shares
    name: media
    quota: 1GiB
"""

RETURN = r"""
shares:
  description: State of each share, and whether it was changed.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: media, namespace: media, quota: 1073741824, entries: 0, state: present, changed: true}
"""

from ..module_utils.base.module import run_module
from ..module_utils.cluster.services.share import CephShare
from ..module_utils.engines.ceph.connection import CONNECTION

OPTIONS = {
    "name": {"type": "str", "required": True},
    "quota": {"type": "str"},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}


def main() -> None:
    """Entry point."""
    run_module(CephShare, OPTIONS, {**CONNECTION, "file_system": {"type": "str", "required": True}})


if __name__ == "__main__":
    main()
