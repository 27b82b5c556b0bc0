#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_pool_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_pool_info
short_description: Get the pools of a Ceph cluster (deprecated)
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Deprecated, with no date of removal. In new tasks, use M(cairn.hci.ceph_pool) in check mode.
  - Returns the settings of pools.
extends_documentation_fragment:
  - cairn.hci._attributes.info
  - cairn.hci._ceph
options:
  name:
    description: The pools to return; all by default.
    type: list
    elements: str
seealso:
  - module: cairn.hci.ceph_pool
"""

EXAMPLES = r"""
- name: Get all pools
  cairn.hci.ceph_pool_info:
"""

RETURN = r"""
pools:
  description: The pools.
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

from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import CONNECTION
from ansible_collections.cairn.hci.plugins.module_utils.ceph.pool import CephPool
from ansible_collections.cairn.hci.plugins.module_utils.deprecated import run_deprecated


def main() -> None:
    """Entry point."""
    run_deprecated("ceph_pool_info", "ceph_pool in check mode", CephPool, CONNECTION)


if __name__ == "__main__":
    main()
