#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module secure_boot_certificates."""

from __future__ import annotations

DOCUMENTATION = r"""
module: secure_boot_certificates
short_description: Add Microsoft's certificates of 2023 to the UEFI variables of VMs
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Adds Microsoft's certificates of 2023 to C(KEK) and C(db) in RBD images with the variables of UEFI. All other
    variables and certificates are kept.
  - An image that a VM has open, or that has no keys at all, is left alone with a warning.
  - A disk whose key is bound to the TPM, as with BitLocker, asks for its recovery key afterwards, unless its protection
    was suspended.
requirements: [python3-virt-firmware]
extends_documentation_fragment: [cairn.hci._attributes, cairn.hci._ceph]
options:
  name: &name
    description: Name of the image.
    type: str
  pool: &pool
    description: Pool of the image.
    type: str
    default: vms
  images:
    description: List of images to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      pool: *pool
"""

EXAMPLES = r"""
- name: Give a VM that is off the certificates
  cairn.hci.secure_boot_certificates:
    name: dc1.nvram
"""

RETURN = r"""
images:
  description: The images, each with the year of its newest certificates, which is null if it has no keys.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: dc1.nvram, pool: vms, certificates: 2023, in_use: false, state: present, changed: true}
"""

from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import CONNECTION
from ansible_collections.cairn.hci.plugins.module_utils.module import run_module
from ansible_collections.cairn.hci.plugins.module_utils.pools.parts import SecureBootCertificates

OPTIONS = {"name": {"type": "str", "required": True}, "pool": {"type": "str", "default": "vms"}}


def main() -> None:
    """Run the module."""
    run_module(SecureBootCertificates, OPTIONS, CONNECTION)


if __name__ == "__main__":
    main()
