#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin proposal."""

from __future__ import annotations

DOCUMENTATION = r"""
module: proposal
short_description: Propose an inventory for new servers, and write it if people agree
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - A step of C(playbooks/bootstrap.yml). Runs on the controller, and changes no server.
  - Shows the servers, the inventory and what will happen, and asks for consent. Then it writes the inventory, its
    passphrase and a recovery file, and adds the servers to the hosts that SSH knows.
  - Offers storage VMs for the servers that can pass the controllers of their disks through.
  - An inventory that exists is used as it is.
attributes:
  check_mode:
    description: Shows what would happen, without asking or writing anything.
    support: full
  diff_mode:
    description: It shows the same with and without it.
    support: none
options:
  servers:
    description:
      - For each server, its C(address) and C(name), the C(node) of M(cairn.hci.node_info), and the C(server) of
        M(cairn.hci.server_info).
    type: list
    elements: dict
    required: true
  inventory:
    description: The folder of the inventory.
    type: path
    required: true
  image:
    description: The path of Debian's cloud image, as the inventory will have it.
    type: str
    required: true
  manager:
    description: The address of the manager. By default, a free one is proposed.
    type: str
  disks:
    description: Names from C(/dev/disk/by-id) of disks without a signature that are erased although they look used.
    type: list
    elements: str
  storage:
    description:
      - Where the VMs' disks are. By default, that is Ceph, but a mirrored pool is proposed for volumes of RAID
        controllers, and for two servers with disks and one without, which becomes a witness.
      - With O(confirm), the default is always Ceph.
    type: str
    choices: [ceph, mirrored]
    version_added: 1.2.0
  storage_vms:
    description: The servers whose OSDs run in a storage VM, by name or address; V(true) means all that have disks.
    type: list
    elements: str
    version_added: 1.1.0
  storage_addresses:
    description: The addresses of the storage VMs, in the order of O(servers). By default, free ones are proposed.
    type: list
    elements: str
    version_added: 1.1.0
  bmc:
    description: Whether BMCs are used for fencing, with a V(new) user or a V(given) one.
    type: str
    choices: [new, given, none]
    default: new
  confirm:
    description: Whether to go on without asking. A new inventory then needs O(manager), and storage VMs need
      O(storage_addresses).
    type: bool
    default: false
  passphrase:
    description: The passphrase of an inventory that another machine has written.
    type: str
"""

EXAMPLES = r"""
- name: Propose an inventory, and ask for consent
  cairn.hci.proposal:
    servers: "{{ found }}"
    inventory: inventories/mine
    image: /srv/images/debian-13-genericcloud-amd64.qcow2
"""

RETURN = r"""
folder:
  description: The absolute path of the inventory's folder.
  returned: unless in check mode
  type: str
passphrase_file:
  description: The file with the password for Ansible Vault.
  returned: unless in check mode
  type: str
declared_keys:
  description: The value of C(base_ssh_keys) in the inventory.
  returned: unless in check mode
  type: list
  elements: str
own_key:
  description: The public SSH key of the controller.
  returned: unless in check mode
  type: str
console:
  description: The URL of the console.
  returned: unless in check mode
  type: str
image:
  description: The path of the manager's image, as written in the inventory.
  returned: unless in check mode
  type: str
nodes:
  description: The name of each server that is in the inventory, by address.
  returned: unless in check mode
  type: dict
fenced:
  description: The addresses of the servers whose BMC is still to be set up.
  returned: unless in check mode
  type: list
  elements: str
"""

# Implemented by the action plugin of the same name.
