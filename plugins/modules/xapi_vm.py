#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module xapi_vm."""

from __future__ import annotations

DOCUMENTATION = r"""
module: xapi_vm
short_description: Read or stop a virtual machine in a pool of XCP-ng or XenServer
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Describes a VM that is to be imported, and fails if it can't be. The node must reach the hosts of the pool.
extends_documentation_fragment:
  - cairn.hci._attributes
  - cairn.hci._xapi
attributes:
  diff_mode:
    support: none
options:
  xapi:
    required: true
  stopped:
    description: Whether to shut the VM down, and to keep it from starting with its host. It is never stopped by force.
    type: bool
    default: false
  shutdown_timeout:
    description: Seconds that the VM may take to shut down.
    type: int
    default: 300
seealso:
  - module: cairn.hci.rbd_import
"""

EXAMPLES = r"""
- name: Read a VM
  cairn.hci.xapi_vm:
    xapi: {host: xcp1.example.com, password: "{{ url_password }}", vm: web9}
  register: old
"""

RETURN = r"""
machine:
  description: The machine as M(cairn.hci.appliance_info) returns it, and whether it was C(running).
  returned: success
  type: dict
"""

from ansible_collections.cairn.hci.plugins.module_utils.image.xapi import XAPI
from ansible_collections.cairn.hci.plugins.module_utils.image.xapi_vm import visit
from ansible_collections.cairn.hci.plugins.module_utils.module import run_function

OPTIONS = {
    "xapi": {"type": "dict", "required": True, "options": XAPI},
    "stopped": {"type": "bool", "default": False},
    "shutdown_timeout": {"type": "int", "default": 300},
}


def main() -> None:
    """Entry point."""
    run_function(visit, OPTIONS)


if __name__ == "__main__":
    main()
