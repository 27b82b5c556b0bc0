# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option of modules that talk to XCP-ng or XenServer."""

from __future__ import annotations


class ModuleDocFragment:
    """Use as C(cairn.hci._xapi) for one VM, or C(cairn.hci._xapi.pool) for the pool."""

    DOCUMENTATION = r"""
options:
  xapi:
    description: A VM in a pool of XCP-ng or XenServer.
    type: dict
    version_added: 1.1.0
    suboptions:
      host:
        description: The coordinator of the pool.
        type: str
        required: true
      port:
        description: Its port for HTTPS.
        type: int
        default: 443
      user:
        description: A user with the role C(vm-admin) or a higher one.
        type: str
        default: root
      password:
        description: The password of the user.
        type: str
        required: true
      fingerprint:
        description: The SHA-256 fingerprint of the coordinator's certificate. Without it, the node must trust that.
        type: str
        default: ""
      vm:
        description: The name or UUID of the VM.
        type: str
        required: true
"""

    POOL = r"""
options:
  xapi:
    description: The login to a pool of XCP-ng 8.3.
    type: dict
    required: true
    suboptions:
      host:
        description: The coordinator of the pool.
        type: str
        required: true
      port:
        description: The port for HTTPS of all hosts.
        type: int
        default: 443
      user:
        description: A user with the role C(pool-admin).
        type: str
        default: root
      password:
        description: The password of the user.
        type: str
        required: true
      fingerprint:
        description: The SHA-256 fingerprint of the coordinator's certificate. Without it, that must be trusted.
        type: str
        default: ""
requirements:
  - XenAPI and pycdlib on the controller
"""
