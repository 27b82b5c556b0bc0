#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module rbd_image_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: rbd_image_info
short_description: Return information about RBD images
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Returns the images of a pool, with their snapshots, their clones and the clients that have them open.
extends_documentation_fragment:
  - cairn.hci._attributes.info
  - cairn.hci._ceph
options:
  name:
    description: Names of the images to return. Names that do not exist are ignored. By default, all are returned.
    type: list
    elements: str
  pool:
    description: Ceph pool of the images.
    type: str
    default: vms
requirements:
  - python3-rbd (on the node)
seealso:
  - module: cairn.hci.rbd_image
"""

EXAMPLES = r"""
- name: Get the clients that have a disk open
  cairn.hci.rbd_image_info:
    name: web1.disk0
  register: disk
"""

RETURN = r"""
images:
  description:
    - Images that exist, with the fields that M(cairn.hci.rbd_image) returns and the clones of each snapshot. Sizes are
      in bytes.
  returned: success
  type: list
  elements: dict
  sample:
    - pool: vms
      name: base.debian-13
      size: 3221225472
      parent: null
      features: [deep-flatten, exclusive-lock, fast-diff, layering, object-map]
      data_pool: null
      snapshots: [base]
      protected: [base]
      children: {base: [vms/web1.disk0]}
      metadata: {}
      watchers: [{client: client.4127, address: 10.10.0.2, host: node2}]
"""

from ..module_utils.base.module import listing, run
from ..module_utils.cluster.volumes.images import Images
from ..module_utils.engines.ceph.connection import CONNECTION

ENTRY = listing(Images, {**CONNECTION, "pool": {"type": "str", "default": "vms"}})


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
