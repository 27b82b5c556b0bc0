#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module node_image."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_image
short_description: Give a node of a cluster without Ceph the images that it needs
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Keeps images for disks and CD drives as qcow2 files in C(/var/lib/cairn/images). An image that exists never changes.
  - Imports an image from its O(source), or else copies it from one of O(nodes), through libvirt.
extends_documentation_fragment: cairn.hci._attributes
options:
  name: &name
    description: The name of the image's file.
    type: str
  source: &source
    description: The absolute path of a file on the node, or an HTTP or HTTPS URL.
    type: str
  checksum: &checksum
    description: The checksum of O(source), such as V(sha256:9f86...). A URL needs one.
    type: str
  format: &format
    description: The format of O(source).
    type: str
    choices: [auto, raw, qcow2, vmdk, vdi, vpc, vhdx]
    default: auto
  nodes: &nodes
    description: The nodes that may have the image, in the order in which they are asked.
    type: list
    elements: str
    default: []
  images:
    description: A list of images, instead of O(name) and the options above.
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      source: *source
      checksum: *checksum
      format: *format
      nodes: *nodes
  tmp_dir:
    description: Where a download is kept until it is imported.
    type: path
    default: /var/tmp
  import_timeout:
    description: The seconds that the import of one image may take.
    type: int
    default: 3600
"""

EXAMPLES = r"""
- name: Copy an image from another node
  cairn.hci.node_image:
    name: base.debian.9f86d081
    nodes: [node1, node2]
"""

RETURN = r"""
images:
  description: The images.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: base.debian.9f86d081, state: present, changed: true}
"""

from ansible_collections.cairn.hci.plugins.module_utils.base_images.images import NodeImages
from ansible_collections.cairn.hci.plugins.module_utils.image.format import FORMATS
from ansible_collections.cairn.hci.plugins.module_utils.module import managing, run
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object

OPTIONS: Object = {
    "name": {"type": "str", "required": True},
    "source": {"type": "str"},
    "checksum": {"type": "str"},
    "format": {"type": "str", "choices": ["auto", *FORMATS], "default": "auto"},
    "nodes": {"type": "list", "elements": "str", "default": []},
}
COMMON = {"tmp_dir": {"type": "path", "default": "/var/tmp"}, "import_timeout": {"type": "int", "default": 3600}}
ENTRY = managing(NodeImages, OPTIONS, COMMON)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
