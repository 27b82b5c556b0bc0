#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module rbd_trash."""

from __future__ import annotations

DOCUMENTATION = r"""
module: rbd_trash
short_description: Move unused RBD images to the trash, restore them, or delete them for good
version_added: 1.2.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - An image in the trash keeps its data and its snapshots, and takes its space, until it is deleted.
  - Waits for other operations on the VM that an image is named after, such as a rollback of C(web1) for
    C(web1.disk0).
  - For a local pool, run it on the node that has the image. Any other node fails, even for V(absent).
extends_documentation_fragment: [cairn.hci._attributes, cairn.hci._ceph]
options:
  name: &name
    description: Name of the image, such as V(web1.disk0).
    type: str
  pool: &pool
    description: Pool of the image.
    type: str
    default: vms
  id: &id
    description:
      - Ceph's ID of the image, as M(cairn.hci.rbd_trash_info) returns it. The trash may have several with one name.
      - Without it, the newest of that name is restored. Deleting needs it.
    type: str
  state: &state
    description:
      - V(restored) brings the image back from the trash. That is refused if another image has its name.
      - V(trashed) moves it to the trash. That is refused if it has clones, if it is open, or if the definition of any
        VM has it as a disk or CD.
      - V(absent) deletes it from the trash, with its snapshots. It never deletes an image that is not in the trash.
    type: str
    choices: [restored, trashed, absent]
    default: restored
  images:
    description: List of images to handle in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      pool: *pool
      id: *id
      state: *state
  nodes:
    description: Names of the nodes to ask for their VMs. The default is all nodes of a Pacemaker cluster.
    type: list
    elements: str
    default: []
seealso:
  - module: cairn.hci.rbd_trash_info
  - module: cairn.hci.rbd_image
"""

EXAMPLES = r"""
- name: Bring the disks of a removed VM back
  cairn.hci.rbd_trash:
    images:
      - {name: web1.disk0}
      - {name: web1.disk1, pool: bulk}

- name: Delete one image in the trash for good
  cairn.hci.rbd_trash:
    name: web1.disk0
    id: 5e3a1f6b8b45
    state: absent
"""

RETURN = r"""
images:
  description: Each image, with its ID and whether it is in the trash now. The state of a deleted one is C(absent).
  returned: success
  type: list
  elements: dict
  sample:
    - {name: web1.disk0, pool: vms, id: 5e3a1f6b8b45, in_trash: false, state: present, changed: true}
"""

from ..module_utils.base.module import managing, run
from ..module_utils.engines.ceph.connection import CONNECTION
from ..module_utils.verbs.trash.resource import Trash

OPTIONS = {
    "name": {"type": "str", "required": True},
    "pool": {"type": "str", "default": "vms"},
    "id": {"type": "str"},
    "state": {"type": "str", "choices": ["restored", "trashed", "absent"], "default": "restored"},
}
ENTRY = managing(Trash, OPTIONS, CONNECTION | {"nodes": {"type": "list", "elements": "str", "default": []}})


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
