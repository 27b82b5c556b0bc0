#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin xapi_cloud_vm."""

from __future__ import annotations

DOCUMENTATION = r"""
module: xapi_cloud_vm
short_description: Create Debian VMs on the local storage of hosts of XCP-ng
version_added: 1.2.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - A step of C(playbooks/xcp.yml). Runs on the controller, and ends when root can log in to each VM.
  - A VM is in the management network of its host, and starts with that host. For that, the pool gets C(auto_poweron).
  - A VM that exists keeps its size, disks and controllers.
extends_documentation_fragment:
  - cairn.hci._attributes
  - cairn.hci._xapi.pool
options:
  vms:
    description: The VMs.
    type: list
    elements: dict
    required: true
    suboptions:
      name:
        description: Its name in the pool, and its host name.
        type: str
        required: true
      address:
        description: Its IPv4 address. Prefix, gateway and name servers are those of the host.
        type: str
        required: true
      host:
        description: The UUID of its host.
        type: str
        required: true
      sr:
        description: The UUID of a local storage repository of that host.
        type: str
        required: true
      disk:
        description: The size of its disk, with a unit.
        type: str
        required: true
      memory:
        description: Its memory, with a unit.
        type: str
        required: true
      vcpus:
        description: The number of its processors.
        type: int
        required: true
      controllers:
        description: The PCI addresses of controllers that M(cairn.hci.xapi_passthrough) has taken from the host.
        type: list
        elements: str
        default: []
  image:
    description: A cloud image on the controller, as a raw disk or a C(.tar.xz) of one.
    type: path
    required: true
  ssh_keys:
    description: The public keys that may log in as root.
    type: list
    elements: str
    required: true
  boot_timeout:
    description: Seconds that the VMs may take to boot.
    type: int
    default: 900
"""

EXAMPLES = r"""
- name: Create the VMs of a proposal
  cairn.hci.xapi_cloud_vm:
    xapi: {host: 192.0.2.11, password: "{{ password }}"}
    vms: "{{ agreed.vms }}"
    image: debian-13-generic-amd64.tar.xz
    ssh_keys: "{{ agreed.ssh_keys }}"
"""

RETURN = r"""
vms:
  description: Each VM, with its C(uuid) and its C(power).
  returned: success
  type: list
  elements: dict
"""

# Implemented by the action plugin of the same name.
