# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module vm_send."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vm_send
short_description: Take the source's next step in moving a VM to another cluster
version_added: 1.2.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - A step of C(playbooks/vm/send.yml), on the node that runs the VM.
  - Without a ticket, it offers the VM, or repeats its last ticket if the VM has been given. With the ticket of a target
    that waits, it migrates the VM with its disks. With the next one, it notes that the VM has arrived there.
extends_documentation_fragment: cairn.hci._attributes
options:
  name:
    description: Name of the VM. Without it, only O(forget) counts.
    type: str
  ticket:
    description: What M(cairn.hci.vm_receive) has returned in the other cluster. It is no secret.
    type: str
  variables:
    description: For an offer, the VM's variables in the inventory, with a name for each interface.
    type: dict
    default: {}
  cancel:
    description: Whether to end the move, unless the VM has been given.
    type: bool
    default: false
  lost:
    description: The node to which the VM was given, if its cluster is gone for good. The VM then starts here again.
    type: str
  forget:
    description: VMs that have left, and whose names may be used again.
    type: list
    elements: str
    default: []
seealso:
  - module: cairn.hci.vm_receive
"""

EXAMPLES = r"""
- name: Migrate a VM to the cluster that waits for it
  cairn.hci.vm_send:
    name: web1
    ticket: "{{ ticket }}"
"""

RETURN = r"""
stage:
  description: V(offered), V(given), V(left) or V(kept).
  returned: with O(name)
  type: str
  sample: given
ticket:
  description: What the other cluster needs next; empty if nothing.
  returned: with O(name)
  type: str
node:
  description: The node of the other cluster, once the VM has been given.
  returned: with O(name)
  type: str
  sample: west1
variables:
  description: The variables with which the VM was offered.
  returned: if there is a move
  type: dict
"""

from ansible_collections.cairn.hci.plugins.module_utils.module import acting, run
from ansible_collections.cairn.hci.plugins.module_utils.relocation.send import send

OPTIONS = {
    "name": {"type": "str"},
    "ticket": {"type": "str"},
    "variables": {"type": "dict", "default": {}},
    "cancel": {"type": "bool", "default": False},
    "lost": {"type": "str"},
    "forget": {"type": "list", "elements": "str", "default": []},
}
ENTRY = acting(send, OPTIONS)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
