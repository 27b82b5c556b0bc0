#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module image_file."""

from __future__ import annotations

DOCUMENTATION = r"""
module: image_file
short_description: Manage disk images in files
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Creates, grows and removes qcow2 images, either empty or from a source, for VMs that must not depend on
    the storage of the cluster. For all other VMs, use M(cairn.hci.rbd_image).
  - An image gets its name only when it is complete and verified. Existing images are never recreated or shrunk, and not
    changed while a running guest has them open.
extends_documentation_fragment: cairn.hci._attributes
options:
  path: &path
    description: Absolute path of the image. Only root can read it; libvirt gives the guest access.
    type: path
  size: &size
    description:
      - Size of the image with its unit, such as V(20GiB). All units are powers of 1024.
      - The default is the size of O(source). An existing image is grown if it is smaller. If it is larger, the module
        fails.
    type: str
  source: &source
    description:
      - Create the image from this source, which is an absolute path on the node or an C(http://) or C(https://) URL. A
        URL requires O(checksum).
      - An existing image is not compared with it.
    type: str
  checksum: &checksum
    description: Checksum of O(source), which is C(sha256:) or C(sha512:) followed by hexadecimal digits.
    type: str
  format: &format
    description: Format of O(source). V(auto) detects it from the first bytes of the file.
    type: str
    choices: [auto, raw, qcow2, vmdk, vdi, vpc, vhdx]
    default: auto
  state: &state
    description: Whether the image should exist.
    type: str
    choices: [present, absent]
    default: present
  images:
    description: List of images to manage in one call, each with the options above. Mutually exclusive with O(path).
    type: list
    elements: dict
    suboptions:
      path:
        <<: *path
        required: true
      size: *size
      source: *source
      checksum: *checksum
      format: *format
      state: *state
  tmp_dir:
    description: Directory on the node for downloads.
    type: path
    default: /var/tmp
  import_timeout:
    description: Maximum time to download and convert an image, in seconds.
    type: int
    default: 3600
requirements:
  - qemu-utils (on the node)
seealso:
  - module: cairn.hci.rbd_image
  - module: cairn.hci.domain
"""

EXAMPLES = r"""
- name: Create the disk of a storage VM
  cairn.hci.image_file:
    path: /var/lib/libvirt/images/store1.qcow2
    source: /var/tmp/debian-13-genericcloud-amd64.qcow2
    size: 10GiB
"""

RETURN = r"""
images:
  description:
    - Each image with its size and format, and whether it was changed.
    - C(in_use) is true if a running guest has the image open.
  returned: success
  type: list
  elements: dict
  sample:
    - path: /var/lib/libvirt/images/store1.qcow2
      size: 10GiB
      kind: qcow2
      in_use: false
      state: present
      changed: true
"""

from ..module_utils.base.module import run_module
from ..module_utils.engines.image.file import ImageFiles
from ..module_utils.engines.image.format import FORMATS

OPTIONS = {
    "path": {"type": "path", "required": True},
    "size": {"type": "str"},
    "source": {"type": "str"},
    "checksum": {"type": "str"},
    "format": {"type": "str", "choices": ["auto", *FORMATS], "default": "auto"},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}
COMMON = {
    "tmp_dir": {"type": "path", "default": "/var/tmp"},
    "import_timeout": {"type": "int", "default": 3600},
}


def main() -> None:
    """Entry point."""
    run_module(ImageFiles, OPTIONS, COMMON)


if __name__ == "__main__":
    main()
