#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_pool."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_pool
short_description: Manage the pools of a Ceph cluster
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Creates, changes and removes pools.
  - A pool that contains images or other objects is removed only with O(force). The monitors' protection against
    deleting pools is lifted only while the module removes one.
  - The managers create their pool, C(.mgr), themselves. The module only gives it more copies if it has a single one,
    unless O(failure_domain) or O(device_class) is set.
extends_documentation_fragment:
  - cairn.hci._attributes
  - cairn.hci._ceph
options:
  name: &name
    description: Name of the pool.
    type: str
  size: &size
    description: Number of copies of the data. New pools get the default of the cluster, normally 3.
    type: int
  min_size: &min_size
    description:
      - Number of copies that must be writable for the pool to accept I/O. New pools get the default of the cluster,
        normally 2.
    type: int
  pg_num: &pg_num
    description: Number of placement groups. If O(pg_autoscale_mode) is V(on), this is only the initial number.
    type: int
  pg_autoscale_mode: &pg_autoscale_mode
    description: Whether the cluster adjusts the number of placement groups. V(warn) only raises a health warning.
    type: str
    choices: ["on", "off", "warn"]
  target_size_ratio: &target_size_ratio
    description: Expected share of the cluster's space, relative to other pools. Helps the cluster to choose O(pg_num).
    type: float
  crush_rule: &crush_rule
    description: Existing CRUSH rule that determines where the copies are stored.
    type: str
  device_class: &device_class
    description:
      - Use only OSDs of this device class, such as V(ssd). This creates a CRUSH rule.
      - Takes precedence over O(crush_rule).
    type: str
  failure_domain: &failure_domain
    description:
      - Whether the copies are on different hosts, or in different domains of M(cairn.hci.ceph_location). This creates a
        CRUSH rule, unless O(crush_rule) names one.
      - With V(zone) and a O(size) of 4 or more, a domain has two copies, on different hosts.
    type: str
    choices: [host, zone]
  erasure: &erasure
    description:
      - Numbers of data and coding chunks, such as V(4+2). They can't be changed later. Needs O(application=rbd).
      - This adds the erasure-coded pool C(NAME.data), where all new images of the pool keep their data. O(size) and
        O(min_size) only apply to their metadata.
    type: str
  erasure_failure_domain: &erasure_failure_domain
    description: Another O(failure_domain) for the chunks, if there are fewer domains than chunks.
    type: str
    choices: [host, zone]
  application: &application
    description: Application that uses the pool.
    type: str
    choices: [rbd, cephfs, rgw]
  quota: &quota
    description: The most that the pool may store, with a unit and without its copies. Further writes wait.
    type: str
  force: &force
    description: Whether to remove the pool even if it is not empty.
    type: bool
    default: false
  state: &state
    description: Whether the pool should exist.
    type: str
    choices: [present, absent]
    default: present
  pools:
    description: List of pools to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      size: *size
      min_size: *min_size
      pg_num: *pg_num
      pg_autoscale_mode: *pg_autoscale_mode
      target_size_ratio: *target_size_ratio
      crush_rule: *crush_rule
      device_class: *device_class
      failure_domain: *failure_domain
      erasure: *erasure
      erasure_failure_domain: *erasure_failure_domain
      application: *application
      quota: *quota
      force: *force
      state: *state
"""

EXAMPLES = r"""
- name: Create a pool for images with three copies
  cairn.hci.ceph_pool:
    name: vms
    size: 3
    min_size: 2
    application: rbd

- name: Create a fast pool and a large pool
  cairn.hci.ceph_pool:
    pools:
      - {name: fast, device_class: nvme, application: rbd}
      - {name: large, device_class: hdd, erasure: 4+2, application: rbd, target_size_ratio: 0.8}
"""

RETURN = r"""
pools:
  description: Settings of each pool.
  returned: success
  type: list
  elements: dict
  sample:
    - name: vms
      size: 3
      min_size: 2
      pg_num: 32
      pg_autoscale_mode: "on"
      crush_rule: replicated_rule
      target_size_ratio: 0.0
      application: rbd
"""

from ..module_utils.base.module import managing, run
from ..module_utils.engines.ceph.connection import CONNECTION
from ..module_utils.engines.ceph.pool import OPTIONS, CephPool

ENTRY = managing(CephPool, OPTIONS, CONNECTION)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
