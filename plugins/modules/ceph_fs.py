#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_fs."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_fs
short_description: Create, start and stop CephFS file systems
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Waits until the metadata servers have started or stopped serving the file system. It never removes one.
extends_documentation_fragment: [cairn.hci._attributes, cairn.hci._ceph]
options:
  name: &name
    description: Name of the file system.
    type: str
  metadata_pool: &metadata_pool
    description: Pool for the metadata of a new file system.
    type: str
  data_pool: &data_pool
    description: Pool for the data of a new file system.
    type: str
  standbys: &standbys
    description: Ceph warns if fewer metadata servers than this stand by.
    type: int
  power: &power
    description: A file system that is V(stopped) keeps its data, and needs no metadata server. It is not created.
    type: str
    choices: [running, stopped]
    default: running
  file_systems:
    description: List of file systems to manage at once, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      metadata_pool: *metadata_pool
      data_pool: *data_pool
      standbys: *standbys
      power: *power
"""

EXAMPLES = r"""
- name: Create a file system
  cairn.hci.ceph_fs:
    name: shares
    metadata_pool: shares.meta
    data_pool: shares.data
"""

RETURN = r"""
file_systems:
  description: State of each file system, and whether it was changed.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: shares, power: running, standbys: 1, state: present, changed: true}
"""

from ..module_utils.base.module import run_module
from ..module_utils.cluster.services.file_system import CephFileSystem
from ..module_utils.engines.ceph.connection import CONNECTION

OPTIONS = {
    "name": {"type": "str", "required": True},
    "metadata_pool": {"type": "str"},
    "data_pool": {"type": "str"},
    "standbys": {"type": "int"},
    "power": {"type": "str", "choices": ["running", "stopped"], "default": "running"},
}


def main() -> None:
    """Entry point."""
    run_module(CephFileSystem, OPTIONS, CONNECTION)


if __name__ == "__main__":
    main()
