#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module wanted."""

from __future__ import annotations

DOCUMENTATION = r"""
module: wanted
short_description: Declare VMs, networks and security groups through the manager, with a token
version_added: 2.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Tells the manager how VMs, networks and security groups should be. The manager writes what differs into the
    cluster's inventory, as one change, and applies it. The task waits for that.
  - It runs on any machine that reaches the manager, usually C(localhost), and needs no login on a node.
  - What the task doesn't name stays as it is. If nothing differs, the task makes one request, however many VMs it has.
  - A change that has failed halfway is finished by running the task again.
extends_documentation_fragment: [cairn.hci._attributes]
options:
  url:
    description: Address of the manager, such as V(https://cairn.example.com). The default is E(CAIRN_URL).
    type: str
    required: true
  token:
    description: A token with the role C(change). The default is E(CAIRN_TOKEN).
    type: str
    required: true
  ca:
    description:
      - File with the certificate of the authority that signed the manager's, if this machine doesn't know it. The
        default is E(CAIRN_CA).
    type: path
  name:
    description: Name of one VM.
    type: str
  settings:
    description:
      - Variables of the inventory, such as C(vm_memory), for each VM of the task. One that is V(null) returns to its
        default. A list or dictionary is replaced as a whole.
    type: dict
  groups:
    description:
      - All groups of the inventory that list each VM of the task; it leaves the others. One that doesn't exist is
        created. By default, a VM's groups stay as they are.
    type: list
    elements: str
  state:
    description: Whether the VMs and networks of the task exist.
    type: str
    choices: [present, absent]
    default: present
  delete_disks:
    description: Move the disks of removed VMs to the trash. Otherwise, they stay in their pools.
    type: bool
    default: false
  tags:
    description:
      - With O(state=absent), remove all VMs that have each of these tags in C(vm_tags). Those with C(vm_protected)
        stay, and are named in a warning. To give a VM tags, put C(vm_tags) into O(settings).
    type: list
    elements: str
  vms:
    description: List of VMs. The options above are their defaults.
    type: list
    elements: dict
    suboptions:
      name:
        description: Name of the VM.
        type: str
        required: true
      settings:
        description: Its variables, in addition to O(settings).
        type: dict
      groups:
        description: Its groups.
        type: list
        elements: str
      state:
        description: Whether it exists.
        type: str
        choices: [present, absent]
      delete_disks:
        description: Whether its removal moves its disks to the trash.
        type: bool
  networks:
    description: List of networks, of what they need, and of security groups.
    type: list
    elements: dict
    suboptions:
      kind:
        description: What it is.
        type: str
        required: true
        choices: [bridge, isolated, overlay, vlan, bond, router, balancer, security-group]
      name:
        description: Its name.
        type: str
        required: true
      options:
        description: Its options, as in the inventory. Others stay, and one that is V(null) returns to its default.
        type: dict
      state:
        description: Whether it exists. The default is O(state).
        type: str
        choices: [present, absent]
  timeout:
    description: Seconds to wait for the change. After that, the task fails, and the manager goes on.
    type: int
    default: 3600
"""

EXAMPLES = r"""
- name: Have two web servers
  cairn.hci.wanted:
    url: https://cairn.example.com
    token: "{{ vault_cairn_token }}"
    settings: {vm_image: debian-13, vm_memory: 2GiB, vm_tags: [test]}
    vms:
      - name: test1
      - name: test2
        settings: {vm_memory: 4GiB}
  delegate_to: localhost

- name: Remove all VMs with a tag
  cairn.hci.wanted:
    url: https://cairn.example.com
    token: "{{ vault_cairn_token }}"
    tags: [test]
    state: absent
    delete_disks: true
  delegate_to: localhost
"""

RETURN = r"""
objects:
  description:
    - Each VM and network, with its C(fate), which is V(unchanged), V(created), V(changed), V(removed) or V(protected),
      and the values that change.
  returned: success
  type: list
  elements: dict
  sample:
    - {kind: vm, name: test2, fate: changed, before: {vm_memory: 2GiB}, after: {vm_memory: 4GiB}}
protected:
  description: The VMs that O(tags) selects, and that stay because of C(vm_protected).
  returned: success
  type: list
  elements: str
effects:
  description: What the cluster has done, or in check mode would do, in sentences.
  returned: success
  type: list
  elements: str
changes:
  description: IDs of the manager's changes, for C(cairn changes revert). Check mode discards the one that it proposes.
  returned: success
  type: list
  elements: str
"""

from ansible.module_utils.basic import env_fallback

from ..module_utils.base import calls
from ..module_utils.base.module import Entry, run
from ..module_utils.verbs.wanted import establish

STATE = {"type": "str", "choices": ["present", "absent"]}
VM = {
    "name": {"type": "str", "required": True},
    "settings": {"type": "dict"},
    "groups": {"type": "list", "elements": "str"},
    "state": STATE,
    "delete_disks": {"type": "bool"},
}
KINDS = ["bridge", "isolated", "overlay", "vlan", "bond", "router", "balancer", "security-group"]
NETWORK = {
    "kind": {"type": "str", "required": True, "choices": KINDS},
    "name": {"type": "str", "required": True},
    "options": {"type": "dict"},
    "state": STATE,
}
OPTIONS = {
    "url": {"type": "str", "required": True, "fallback": (env_fallback, ["CAIRN_URL"])},
    "token": {"type": "str", "required": True, "no_log": True, "fallback": (env_fallback, ["CAIRN_TOKEN"])},
    "ca": {"type": "path", "fallback": (env_fallback, ["CAIRN_CA"])},
    **VM,
    "name": {"type": "str"},
    "state": {**STATE, "default": "present"},
    "delete_disks": {"type": "bool", "default": False},
    "tags": {"type": "list", "elements": "str"},
    "vms": {"type": "list", "elements": "dict", "options": VM},
    "networks": {"type": "list", "elements": "dict", "options": NETWORK},
    "timeout": {"type": "int", "default": 3600},
}
RULES = {"required_one_of": [("name", "vms", "tags", "networks")], "mutually_exclusive": [("name", "vms", "tags")]}


def main() -> None:
    """Entry point. Settings may have secrets, so the result doesn't repeat them."""
    run(Entry(calls.act, establish, OPTIONS, rules=RULES, repeated=("url", "state")))


if __name__ == "__main__":
    main()
