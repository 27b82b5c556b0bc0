# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module vm_receive."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vm_receive
short_description: Take the target's next step in moving a VM from another cluster
version_added: 1.2.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - A step of C(playbooks/vm/receive.yml).
  - With an offer and O(place), it checks that this node can run the VM, makes empty volumes, and waits for the source
    in the background. With the ticket of a VM that has been given, it lets the VM run, and gives it to Pacemaker.
  - Otherwise, it deletes what an earlier attempt has left. It never deletes the disks of a VM that has run here.
extends_documentation_fragment: cairn.hci._attributes
options:
  name:
    description: Name of the VM.
    type: str
    required: true
  ticket:
    description: What M(cairn.hci.vm_send) has returned in the other cluster. It is no secret.
    type: str
  place:
    description: What this cluster has planned for a VM that is offered.
    type: dict
    suboptions:
      address:
        description: The address at which the source reaches this node.
        type: str
        required: true
      step:
        description: The step for M(cairn.hci.vm_steps) that gives the VM to Pacemaker.
        type: dict
        required: true
      declared:
        description: What to return when the VM has arrived.
        type: dict
        default: {}
seealso:
  - module: cairn.hci.vm_send
"""

EXAMPLES = r"""
- name: Take a VM that the other cluster has given
  cairn.hci.vm_receive:
    name: web1
    ticket: "{{ ticket }}"
"""

RETURN = r"""
stage:
  description: V(arriving), V(arrived) or V(dropped).
  returned: success
  type: str
  sample: arrived
ticket:
  description: What the other cluster needs next; empty if nothing.
  returned: success
  type: str
node:
  description: The node that has the copy, or had it.
  returned: success
  type: str
  sample: west1
declared:
  description: The value of O(place.declared) from the time of the offer.
  returned: when the VM has arrived
  type: dict
"""

from ansible_collections.cairn.hci.plugins.module_utils.module import acting, run
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.vm import Vms
from ansible_collections.cairn.hci.plugins.module_utils.relocation.receive import receive

# What the step calls. Ansible only sends a node the code that a module imports.
RESOURCES = (Vms,)
PLACE = {
    "address": {"type": "str", "required": True},
    "step": {"type": "dict", "required": True},
    "declared": {"type": "dict", "default": {}},
}
OPTIONS = {
    "name": {"type": "str", "required": True},
    "ticket": {"type": "str"},
    "place": {"type": "dict", "options": PLACE},
}
ENTRY = acting(receive, OPTIONS)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
