#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module rbd_import."""

from __future__ import annotations

DOCUMENTATION = r"""
module: rbd_import
short_description: Import the disks of a machine from another system into RBD
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Creates RBD images that a VM can use at once, on any node. Ceph fetches what the VM reads from this node, and copies
    the rest with O(disks[].copied=true), also while the VM runs.
  - Until they are copied, the images need this node and the source. After an interruption, run the module again.
  - QEMU reads the source where it is, so no space is needed for converting it.
  - Only a disk with O(pieces) is unpacked first, below C(/var/lib/cairn-import), where it stays until it is copied.
    That fails if less than a tenth of the file system would stay free.
  - Disks in the O(format) V(xva) are copied completely at once, from O(path) or from the VM O(xapi).
  - In a pool of the role C(pools), the disks are copied completely before they can be used.
extends_documentation_fragment:
  - cairn.hci._attributes
  - cairn.hci._ceph
  - cairn.hci._xapi
options:
  machine:
    description: The name of the VM.
    type: str
    required: true
  name: &name
    description: Name of the image to create, unique in its pool.
    type: str
  pool: &pool
    description: Ceph pool of the image.
    type: str
    default: vms
  path: &path
    description: The file with the disk, on this node.
    type: path
  offset: &offset
    description: The byte at which the disk begins in O(path), as in an OVA.
    type: int
    default: 0
  length: &length
    description: The number of bytes that the disk has in O(path). For a disk in an XVA, its size.
    type: int
    default: 0
  format: &format
    description: The format of the disk in O(path). V(split_vmdk) is one whose O(pieces) are sparse extents.
    type: str
    choices: [raw, qcow2, vmdk, vdi, vpc, vhdx, xva, split_vmdk]
    default: raw
  pieces: &pieces
    description:
      - For a disk that is split or compressed with gzip, where its pieces are, in their order.
      - O(length) is then that of the unpacked whole.
    type: list
    elements: dict
    version_added: 1.1.0
    suboptions:
      path:
        description: The file with the piece, on this node.
        type: path
        required: true
      offset:
        description: The byte at which the piece begins in the file.
        type: int
        default: 0
      length:
        description: The number of bytes that the piece has in the file.
        type: int
        required: true
  data: &data
    description:
      - The bytes of the disk that hold data, if known. Check mode fails if they don't fit into O(pool).
      - A real run measures the disk itself, unless it is in an XVA.
    type: int
    version_added: 1.1.0
  host: &host
    description: The host whose C(qemu-nbd) shows the disk, or that of O(xapi), instead of O(path).
    type: str
  port: &port
    description: The port of C(qemu-nbd) on O(host).
    type: int
  export: &export
    description: The name of the disk on O(host), or its UUID in an XVA.
    type: str
    default: ""
  key: &key
    description: The key for the connection to O(host), in hexadecimal digits, for the user C(cairn) (TLS-PSK).
    type: str
  copied: &copied
    description: Whether to copy the disk completely. By default, the image is only created.
    type: bool
    default: false
  disks:
    description: List of disks, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      pool: *pool
      path: *path
      offset: *offset
      length: *length
      format: *format
      pieces: *pieces
      data: *data
      host: *host
      port: *port
      export: *export
      key: *key
      copied: *copied
requirements:
  - python3-rbd (on the node)
  - qemu-utils (on the node)
seealso:
  - module: cairn.hci.appliance_info
  - module: cairn.hci.rbd_image
"""

EXAMPLES = r"""
- name: Create the disks, so that the VM can start
  cairn.hci.rbd_import:
    machine: web9
    disks: [{name: web9.disk0, path: /srv/web9.vmdk, length: 812646400, format: vmdk}]

- name: Copy them while it runs
  cairn.hci.rbd_import:
    machine: web9
    disks: [{name: web9.disk0, path: /srv/web9.vmdk, length: 812646400, format: vmdk, copied: true}]
"""

RETURN = r"""
disks:
  description: The images, with their size in bytes. C(copied) is false while they need the source.
  returned: success
  type: list
  elements: dict
  sample:
    - pool: vms
      name: web9.disk0
      size: 21474836480
      source: /srv/web9.vmdk@0:812646400
      copied: true
      state: present
      changed: true
"""

from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import CONNECTION
from ansible_collections.cairn.hci.plugins.module_utils.image.format import FORMATS, SPLIT_VMDK
from ansible_collections.cairn.hci.plugins.module_utils.image.xapi import XAPI
from ansible_collections.cairn.hci.plugins.module_utils.module import run_module
from ansible_collections.cairn.hci.plugins.module_utils.transfer.arrival import ArrivingImages

PIECE = {
    "path": {"type": "path", "required": True},
    "offset": {"type": "int", "default": 0},
    "length": {"type": "int", "required": True},
}
OPTIONS = {
    "name": {"type": "str", "required": True},
    "pool": {"type": "str", "default": "vms"},
    "path": {"type": "path"},
    "offset": {"type": "int", "default": 0},
    "length": {"type": "int", "default": 0},
    "format": {"type": "str", "choices": [*FORMATS, "xva", SPLIT_VMDK], "default": "raw"},
    "pieces": {"type": "list", "elements": "dict", "options": PIECE},
    "data": {"type": "int"},
    "host": {"type": "str"},
    "port": {"type": "int"},
    "export": {"type": "str", "default": ""},
    "key": {"type": "str", "no_log": True},
    "copied": {"type": "bool", "default": False},
}


def main() -> None:
    """Entry point."""
    common = {"machine": {"type": "str", "required": True}, "xapi": {"type": "dict", "options": XAPI}}
    run_module(ArrivingImages, OPTIONS, CONNECTION | common)


if __name__ == "__main__":
    main()
