#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module vsphere_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vsphere_info
short_description: Describe the virtual machines of vCenter or ESXi
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Describes VMs that are to be imported, in a few requests however many there are.
extends_documentation_fragment:
  - cairn.hci._attributes.info
  - cairn.hci._vsphere
options:
  machines:
    description:
      - Names, IDs such as V(vm-42), or patterns such as V(web*). Each must match a VM. By default, all are described.
      - One that begins with V(!) leaves VMs out.
    type: list
    elements: str
    default: []
  folder:
    description: Only the VMs in this folder or below it. It begins with the datacenter, as V(DC/Web) does.
    type: str
    default: ""
"""

EXAMPLES = r"""
- name: Read the web servers
  cairn.hci.vsphere_info:
    vsphere: {host: esxi1.example.com, password: "{{ url_password }}"}
    machines: ["web*"]
  register: old
"""

RETURN = r"""
machines:
  description:
    - Each machine as M(cairn.hci.appliance_info) returns one, with C(id), C(folder) and C(running).
    - C(refusals) has a sentence for each thing that keeps it from being imported.
  returned: success
  type: list
  elements: dict
"""

from ..module_utils.base.module import run_query
from ..module_utils.engines.vsphere.datastore import VSPHERE
from ..module_utils.engines.vsphere.vms import look_up

OPTIONS = {
    "vsphere": {"type": "dict", "required": True, "options": VSPHERE},
    "machines": {"type": "list", "elements": "str", "default": []},
    "folder": {"type": "str", "default": ""},
}


def main() -> None:
    """Entry point."""
    run_query("machines", look_up, OPTIONS)


if __name__ == "__main__":
    main()
