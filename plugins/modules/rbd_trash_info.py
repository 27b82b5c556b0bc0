#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module rbd_trash_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: rbd_trash_info
short_description: List the RBD images in the trash, and those that no VM has
version_added: 1.2.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Reads all pools but those of storage clients, and the definitions of all VMs.
extends_documentation_fragment: [cairn.hci._attributes.info, cairn.hci._ceph]
options:
  nodes:
    description: Names of the nodes to ask for their VMs. The default is all nodes of a Pacemaker cluster.
    type: list
    elements: str
    default: []
seealso:
  - module: cairn.hci.rbd_trash
"""

EXAMPLES = r"""
- name: Look into the trash
  cairn.hci.rbd_trash_info:
  register: found
"""

RETURN = r"""
unused:
  description: What no VM uses.
  returned: success
  type: dict
  contains:
    trash:
      description: The images in the trash, the newest of each pool first. None can be deleted before C(kept_until).
      type: list
      elements: dict
      sample:
        - {pool: vms, name: a.disk0, id: 5e3a1f6b8b45, size: 1048576, at: "2026-12-24T17:05:00+00:00", kept_until: ""}
    detached:
      description: The images in the pools that no VM has as a disk or CD. Base images are among them.
      type: list
      elements: dict
      sample:
        - {pool: vms, name: web2.disk1, id: 61c07d2ae894, size: 1073741824}
    silent:
      description: The nodes that did not answer. The disks of VMs that only they know count as detached.
      type: list
      elements: str
"""

from ..module_utils.base.module import asking, run
from ..module_utils.engines.ceph.connection import CONNECTION
from ..module_utils.verbs.trash.resource import unused

ENTRY = asking("unused", unused, CONNECTION | {"nodes": {"type": "list", "elements": "str", "default": []}})


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
