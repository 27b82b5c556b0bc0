# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option of modules that read from vCenter or ESXi."""

from __future__ import annotations


class ModuleDocFragment:
    """Use as C(cairn.hci._vsphere)."""

    DOCUMENTATION = r"""
options:
  vsphere:
    description: A vCenter or an ESXi host, which the node must reach.
    type: dict
    required: true
    suboptions:
      host:
        description: Its name or address.
        type: str
        required: true
      port:
        description: Its port for HTTPS.
        type: int
        default: 443
      user:
        description: The user.
        type: str
        default: root
      password:
        description: The password of the user.
        type: str
        required: true
      fingerprint:
        description: The SHA-256 fingerprint of its certificate. Without it, the node must trust that.
        type: str
        default: ""
requirements:
  - python3-pyvmomi (on the node)
"""
