#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin xapi_passthrough."""

from __future__ import annotations

DOCUMENTATION = r"""
module: xapi_passthrough
short_description: Take disk controllers away from hosts of XCP-ng
version_added: 1.2.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - A step of C(playbooks/xcp.yml). Runs on the controller, and reads the disks of the hosts by SSH, as root.
  - Refuses a host without an IOMMU, and a controller that has the system, a storage repository or any other data, or
    that belongs to a VM.
  - Reboots one host at a time. Its VMs migrate away, and back.
extends_documentation_fragment:
  - cairn.hci._attributes
  - cairn.hci._xapi.pool
options:
  hosts:
    description: The hosts.
    type: list
    elements: dict
    required: true
    suboptions:
      host:
        description: The UUID of the host.
        type: str
        required: true
      controllers:
        description: The PCI addresses of the controllers, such as C(0000:04:00.0). Others are left alone.
        type: list
        elements: str
        required: true
  reboot:
    description: Whether hosts may be rebooted. Otherwise, the module fails if one still has such a controller.
    type: bool
    default: false
  reboot_timeout:
    description: Seconds that a host may take to come back.
    type: int
    default: 1800
"""

EXAMPLES = r"""
- name: Take a controller
  cairn.hci.xapi_passthrough:
    xapi: {host: 192.0.2.11, password: "{{ password }}"}
    hosts: [{host: "{{ host_uuid }}", controllers: ["0000:04:00.0"]}]
    reboot: true
"""

RETURN = r"""
hosts:
  description: Each host, with its C(name) and the C(controllers) that it has given up.
  returned: success
  type: list
  elements: dict
"""

# Implemented by the action plugin of the same name.
