#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module usage_report."""

from __future__ import annotations

DOCUMENTATION = r"""
module: usage_report
short_description: Report who uses how much, and what will be full when
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Adds up the sizes of VMs and the space of their RBD images by group, and forecasts when memory, vcpus, pools and
    OSDs run out.
  - Growth comes from earlier reports. The first one of each day is saved in the object C(cairn.usage).
extends_documentation_fragment: [cairn.hci._attributes, cairn.hci._ceph]
attributes:
  check_mode:
    details: Reports, but saves nothing. It needs a cluster.
  diff_mode:
    support: none
options:
  declared:
    description: VMs, groups and nodes, from P(cairn.hci.declared_usage#filter).
    type: dict
    required: true
  pool:
    description: The pool that keeps the earlier figures. By default, that of the VMs.
    type: str
  days:
    description: Number of days over which growth is averaged.
    type: int
    default: 30
"""

EXAMPLES = r"""
- name: Report with the growth of the last year
  cairn.hci.usage_report:
    declared: "{{ hostvars | cairn.hci.declared_usage(groups) }}"
    days: 365
  register: reported
"""

RETURN = r"""
usage:
  description:
    - Sizes are in bytes. C(growth) is per 30 days, or null if it isn't known yet; that of VMs and groups is the growth
      of C(written) and C(snapshots). C(since) is the day of the first figures that it is based on.
    - The C(kind) of a limit is V(memory), V(vcpus), V(pool), V(quota), V(osd) or V(other_pool).
      C(days_left) and C(full_on) are null
      unless it will be reached within ten years. A pool's C(used) includes other pools on its OSDs;
      C(stored) is its own.
  returned: success
  type: dict
  sample:
    date: "2027-03-01"
    since: "2027-01-30"
    groups:
      shop: {vms: 1, running: 1, vcpus: 2, memory: 1073741824, provisioned: 4294967296, written: 8388608,
             snapshots: 0, growth: 4194304}
    vms:
      web1: {running: true, vcpus: 2, memory: 1073741824, provisioned: 4294967296, written: 8388608, snapshots: 0,
             growth: 4194304}
    other_images: {vms/old.disk0: {provisioned: 4294967296, written: 8388608, snapshots: 0}}
    limits: [{kind: vcpus, name: vcpus, used: 2, capacity: 4, growth: 2, days_left: 30, full_on: "2027-03-31"}]
    notes: []
"""

from ..module_utils.base.module import run_function
from ..module_utils.engines.store.opener import CONNECTION
from ..module_utils.verbs.usage.report import report_usage

OPTIONS = {
    "declared": {"type": "dict", "required": True},
    "pool": {"type": "str"},
    "days": {"type": "int", "default": 30},
}


def main() -> None:
    """Entry point."""
    run_function(report_usage, OPTIONS | CONNECTION)


if __name__ == "__main__":
    main()
