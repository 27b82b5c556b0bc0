#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module vm_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vm_info
short_description: Get the highly available VMs (deprecated)
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Deprecated, with no date of removal. In new tasks, use M(cairn.hci.domain_info) and M(cairn.hci.ha_info).
  - Returns VMs in the spelling of the options of M(cairn.hci.vm), each with the node that runs it.
extends_documentation_fragment: [cairn.hci._attributes.info, cairn.hci._ceph, cairn.hci._libvirt]
options:
  name:
    description: The VMs to return, by default all. One that does not exist is not returned.
    type: list
    elements: str
  pool:
    description: The pool with the registry of definitions.
    type: str
    default: vms
  members:
    description: The nodes of the cluster.
    type: list
    elements: str
    required: true
seealso:
  - module: cairn.hci.vm
"""

EXAMPLES = r"""
- name: Find the node of each VM
  cairn.hci.vm_info:
    members: [node1, node2, node3]
  register: all_vms
"""

RETURN = r"""
vms:
  description: The VMs, as M(cairn.hci.vm) returns them.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: web1, power: running, node: node2, memory: 2GiB, vcpus: 2}
"""

from ansible_collections.cairn.hci.plugins.module_utils.deprecated import run_deprecated
from ansible_collections.cairn.hci.plugins.module_utils.libvirt.connection import CONNECTION
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker import registry
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.vm import COMMON, Vms
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object
from ansible_collections.cairn.hci.plugins.module_utils.store.opener import CONNECTION as CEPH


class Registered(Vms):
    """The VMs of the registry."""

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return those named, or all."""
        if wanted is None:
            with self.stores.store(self.params["pool"]) as store:
                wanted = [{"name": name} for name in registry.read(store)[0]]
        return super().read(wanted)

    def find_closed(self, entry: Object, home: str, live: str) -> Object:
        """Don't ask the nodes for their processors."""
        return {}


def main() -> None:
    """Entry point."""
    run_deprecated("vm_info", "domain_info and ha_info", Registered, CEPH | CONNECTION | COMMON)


if __name__ == "__main__":
    main()
