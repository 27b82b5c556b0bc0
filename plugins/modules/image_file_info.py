#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module image_file_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: image_file_info
short_description: Get size and format of disk images in files (deprecated)
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Deprecated, with no date of removal. In new tasks, use M(cairn.hci.image_file) in check mode.
  - Returns size and format of disk images, and whether a guest has them open.
extends_documentation_fragment: cairn.hci._attributes.info
options:
  path:
    description: The absolute paths of the images.
    type: list
    elements: str
    required: true
seealso:
  - module: cairn.hci.image_file
"""

EXAMPLES = r"""
- name: Get the size of the storage VM's disk
  cairn.hci.image_file_info:
    path: /var/lib/libvirt/images/store1.qcow2
"""

RETURN = r"""
images:
  description: The images that exist.
  returned: success
  type: list
  elements: dict
  contains:
    path:
      description: The absolute path.
      returned: always
      type: str
    size:
      description: The size that a guest sees, with its unit.
      returned: always
      type: str
    kind:
      description: The format, such as V(qcow2).
      returned: always
      type: str
    in_use:
      description: Whether a guest that runs has it open.
      returned: always
      type: bool
  sample:
    - {path: /var/lib/libvirt/images/store1.qcow2, size: 10GiB, kind: qcow2, in_use: true}
"""

from ansible_collections.cairn.hci.plugins.module_utils.deprecated import run_deprecated
from ansible_collections.cairn.hci.plugins.module_utils.image.file import ImageFiles


def main() -> None:
    """Entry point."""
    run_deprecated(
        "image_file_info",
        "image_file in check mode",
        ImageFiles,
        {"path": {"type": "list", "elements": "str", "required": True}},
    )


if __name__ == "__main__":
    main()
