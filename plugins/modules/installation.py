#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module installation."""

from __future__ import annotations

DOCUMENTATION = r"""
module: installation
short_description: Copy the installer from a server's memory to its disks
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Installs Debian on a server that has booted the image of C(make installer). The disks boot by BIOS and by UEFI.
  - The new system has the same SSH host keys, keys of root, machine ID and DHCP lease. The module doesn't reboot.
  - It does nothing on a server that runs from a disk.
  - A disk must be empty, hold an interrupted installation, or be named in O(wipe).
extends_documentation_fragment: cairn.hci._attributes
options:
  name: &name
    description: Hostname of the new system.
    type: str
  disks: &disks
    description: One disk, or two for a mirror.
    type: list
    elements: str
  installations:
    description: A list of one installation, with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      disks: *disks
  wipe:
    description: Contents of disks that may be erased. The error message for a disk that is not empty has the value.
    type: list
    elements: str
    default: []
  osd_devices:
    description: Paths and patterns of the devices for OSDs. A disk that matches is refused.
    type: list
    elements: str
    default: []
  osd_db_devices:
    description: Paths and patterns of the devices for OSD databases. A disk that matches is refused.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Install the system on a mirror
  cairn.hci.installation:
    name: node1
    disks: [/dev/disk/by-id/ata-EXAMPLE_0001, /dev/disk/by-id/ata-EXAMPLE_0002]
"""

RETURN = r"""
installations:
  description: The installation. While C(runs_from) is V(memory) instead of V(disk), the server needs a reboot.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: node1, runs_from: memory, disks: [/dev/disk/by-id/ata-EXAMPLE_0001], state: present, changed: true}
"""

from ansible_collections.cairn.hci.plugins.module_utils.installer.installation import Installations
from ansible_collections.cairn.hci.plugins.module_utils.module import run_module

OPTIONS = {"name": {"type": "str", "required": True}, "disks": {"type": "list", "elements": "str"}}
COMMON = {
    name: {"type": "list", "elements": "str", "default": []} for name in ("wipe", "osd_devices", "osd_db_devices")
}


def main() -> None:
    """Entry point."""
    run_module(Installations, OPTIONS, COMMON)


if __name__ == "__main__":
    main()
