#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module domain."""

from __future__ import annotations

DOCUMENTATION = r"""
module: domain
short_description: Manage libvirt domains
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Creates, changes, starts, stops and removes libvirt domains, any number of them in one task and over one connection.
  - Options that are not set are left unchanged. A new domain gets the default that the description of the option
    states.
  - Changes are always written to the persistent configuration. They are also applied to the running domain where
    libvirt supports it. This includes memory, vCPUs, added and removed disks and NICs, the size of a disk, I/O limits,
    the bridge, network, VLAN and link state of a NIC, and the title and description. All others are returned in
    RV(domains[].restart_fields), by later runs too, until the domain has been restarted. See O(restart).
  - Elements of the domain's XML that these options do not cover are kept, whichever tool created them. Domains can't be
    renamed.
  - The values that M(cairn.hci.domain_info) returns can be passed to this module, which then changes nothing.
  - The images of disks must exist and are never deleted. Manage them with M(cairn.hci.rbd_image). Removing a domain
    keeps its disks and the state of a virtual TPM, and deletes its NVRAM, its saved state and the metadata of its
    snapshots.
extends_documentation_fragment: [cairn.hci._attributes, cairn.hci._libvirt, cairn.hci._domain]
seealso:
  - module: cairn.hci.domain_info
  - module: cairn.hci.rbd_image
  - module: cairn.hci.cloud_init_seed
"""

EXAMPLES = r"""
- name: Create two empty disks; with clone_of, they would have a system
  cairn.hci.rbd_image:
    images:
      - {name: demo1.root, size: 1GiB}
      - {name: demo2.root, size: 1GiB}

- name: Create and start two domains
  cairn.hci.domain:
    domains:
      - name: demo1
        vcpus: 2
        memory: 512MiB
        disks: [{name: root, pool: vms, image: demo1.root}]
        nics: [{name: lan, bridge: lan}]
        power: running
      - name: demo2
        memory: 512MiB
        disks: [{name: root, pool: vms, image: demo2.root, iops: 2000, bandwidth: 200MiB}]
        power: running

- name: Change the CPU model, which takes effect at the next start
  cairn.hci.domain:
    name: demo1
    cpu_model: Nehalem

- name: Remove a domain, and power it off unless it shuts down within ten seconds
  cairn.hci.domain:
    name: demo2
    state: absent
    shutdown_timeout: 10
    force_after: true
"""

RETURN = r"""
domains:
  description: State of each domain, with the same fields as the options.
  returned: success
  type: list
  elements: dict
  contains:
    name:
      description: Name of the domain. All other options that describe it are returned in the same way.
      type: str
      returned: always
      sample: web1
    changed:
      description: Whether the domain was changed.
      type: bool
      returned: always
    power:
      description: Power state, which is V(running), V(stopped), V(paused), V(crashed) or V(suspended).
      type: str
      returned: when the domain exists
    restart_required:
      description: Whether the running domain differs from its persistent configuration.
      type: bool
      returned: when they differ
    restart_fields:
      description: Fields that differ.
      type: list
      elements: str
      returned: when they differ
      sample: [cpu_model, disks.data.cache]
"""

from ..module_utils.base.module import managing, run
from ..module_utils.cluster.vms.domain import Domains
from ..module_utils.engines.libvirt.connection import CONNECTION
from ..module_utils.engines.libvirt.spec import AUTOSTART, DOMAIN, RETURNED, STORAGE

OPTIONS = DOMAIN | AUTOSTART | RETURNED
ENTRY = managing(Domains, OPTIONS, CONNECTION | STORAGE)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
