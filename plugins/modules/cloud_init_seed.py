#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module cloud_init_seed."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cloud_init_seed
short_description: Manage cloud-init seeds for virtual machines
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Writes the data that cloud-init reads when a VM boots for the first time (data source NoCloud) to a
    file system labeled C(cidata), in an RBD image or a file. Attach it to the VM with the option C(cloud_init) of
    M(cairn.hci.domain).
  - Seeds are compared by a checksum of their documents, which is stored in the metadata of the image (C(cairn.sha256))
    and in the file system. The documents may contain password hashes, so they are neither returned nor shown in a diff.
  - Cloud-init reads the seed at every boot, but does most of its work only once per instance ID. An existing VM
    therefore ignores most changes to its seed until O(meta_data) has a new C(instance-id) and the VM reboots.
    Cloud-init then treats it as a new VM and, for example, generates new SSH host keys.
  - Documents are written as JSON, which is also valid YAML, so the node needs no YAML library.
extends_documentation_fragment: [cairn.hci._attributes, cairn.hci._ceph]
options:
  name: &name
    description: Name of the seed. With O(pool), also the name of the RBD image.
    type: str
  pool: &pool
    description: Ceph pool of the RBD image.
    type: str
  file: &file
    description:
      - Path of a file on the node, used instead of O(pool). Only root can read it; libvirt gives the guest access.
    type: path
  user_data: &user_data
    description:
      - User data in the cloud-config format, see U(https://cloudinit.readthedocs.io/en/latest/reference/modules.html).
    type: dict
  meta_data: &meta_data
    description:
      - Instance metadata. By default, C(instance-id) is derived from O(name), so it does not change with other
        settings.
    type: dict
  network_config: &network_config
    description: Network configuration, version 1 or 2. By default, cloud-init uses DHCP.
    type: dict
  files: &files
    description:
      - Other files to write in place of these documents, each with its text. Installers without cloud-init find their
        answers in them, such as Windows in C(autounattend.xml). Attach the seed as a CD then.
    type: dict
  addresses: &addresses
    description:
      - The addresses that the VM has from pools, by the names of its interfaces. They are recorded in the metadata of
        the RBD image (C(cairn.addresses)), where M(cairn.hci.node_info) finds them. The VM only sees O(network_config).
    type: dict
    version_added: 1.1.0
  state: &state
    description: Whether the seed should exist. With V(absent), an RBD image is moved to the trash.
    type: str
    choices: [present, absent]
    default: present
  seeds:
    description: List of seeds to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      pool: *pool
      file: *file
      user_data: *user_data
      meta_data: *meta_data
      network_config: *network_config
      files: *files
      addresses: *addresses
      state: *state
requirements:
  - python3-pycdlib (on the node)
  - python3-rbd (on the node, for RBD images)
seealso:
  - module: cairn.hci.domain
"""

EXAMPLES = r"""
- name: Create a seed in an RBD image
  cairn.hci.cloud_init_seed:
    name: web1.seed
    pool: vms
    user_data:
      hostname: web1
      users: [{name: admin, ssh_authorized_keys: [ssh-ed25519 AAAAC3Nz... admin@laptop]}]
    network_config:
      version: 2
      ethernets: {lan: {match: {macaddress: "52:54:00:f6:49:df"}, addresses: [192.0.2.21/24]}}

- name: Create a seed in a file
  cairn.hci.cloud_init_seed:
    name: web2
    file: /var/lib/libvirt/images/web2.seed.iso
    user_data: {hostname: web2}
"""

RETURN = r"""
seeds:
  description: Each seed with its pool or file, and whether it was changed. C(sha256) is masked.
  returned: success
  type: list
  elements: dict
  sample:
    - name: web1.seed
      pool: vms
      sha256: VALUE_SPECIFIED_IN_NO_LOG_PARAMETER
      state: present
      changed: true
"""

from ..module_utils.base.module import managing, run
from ..module_utils.base.resource import Object
from ..module_utils.cluster.volumes.seeds import Seeds
from ..module_utils.engines.ceph.connection import CONNECTION

OPTIONS: Object = {
    "name": {"type": "str", "required": True},
    "pool": {"type": "str"},
    "file": {"type": "path"},
    "user_data": {"type": "dict"},
    "meta_data": {"type": "dict"},
    "network_config": {"type": "dict"},
    "files": {"type": "dict"},
    "addresses": {"type": "dict"},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}
ENTRY = managing(Seeds, OPTIONS, CONNECTION)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
