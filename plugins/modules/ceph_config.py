#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_config."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_config
short_description: Manage the configuration database of a Ceph cluster
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Sets and removes options for all daemons and clients of a section.
  - Options that are not listed are left alone.
extends_documentation_fragment:
  - cairn.hci._attributes
  - cairn.hci._ceph
options:
  name: &name
    description:
      - Section of the configuration, such as V(global), V(mon), V(osd), V(client) or V(osd.3).
      - It may include a mask, such as V(osd/class:hdd) or V(osd/host:node1).
    type: str
  options: &options
    description:
      - Options with their values. A null value removes the option, which restores its default.
      - Sizes may have a unit, such as V(4GiB).
    type: dict
  sections:
    description: List of sections to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      options:
        <<: *options
        required: true
"""

EXAMPLES = r"""
- name: Set the memory target and scrub hours of all OSDs
  cairn.hci.ceph_config:
    name: osd
    options: {osd_memory_target: 4GiB, osd_scrub_begin_hour: 22, osd_scrub_end_hour: 6}

- name: Remove one option and set another
  cairn.hci.ceph_config:
    sections:
      - {name: mon, options: {mon_lease: null}}
      - {name: osd/class:hdd, options: {osd_max_backfills: 1}}
"""

RETURN = r"""
sections:
  description: Each section with all options that are set in it, as formatted by the cluster.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: osd, options: {osd_memory_target: "4294967296"}}
"""

from ..module_utils.base.module import managing, run
from ..module_utils.engines.ceph.config import OPTIONS, CephConfig
from ..module_utils.engines.ceph.connection import CONNECTION

ENTRY = managing(CephConfig, OPTIONS, CONNECTION)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
