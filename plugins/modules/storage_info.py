#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module storage_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: storage_info
short_description: Return what the storage outside Ceph lacks, as far as it concerns this node
version_added: 1.2.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Tells whether all members of etcd work, and whether each volume that this node has in a mirrored pool has two
    current copies. Playbooks wait for that before they take a node down, and after it is back.
extends_documentation_fragment: cairn.hci._attributes.info
options:
  wait:
    description: Seconds to wait until nothing is missing. The module doesn't fail if that takes longer.
    type: int
    default: 0
seealso:
  - module: cairn.hci.ceph_info
"""

EXAMPLES = r"""
- name: Wait until this node's copies have caught up
  cairn.hci.storage_info:
    wait: 600
  register: found
  failed_when: found.storage.missing | length > 0
"""

RETURN = r"""
storage:
  description: A sentence for each thing that is C(missing). C(answers) is false while etcd has no majority.
  returned: success
  type: dict
  sample: {answers: true, missing: [The pool twice lacks a current copy of web1.disk0.]}
"""

from ansible_collections.cairn.hci.plugins.module_utils.look.redundancy import query_redundancy
from ansible_collections.cairn.hci.plugins.module_utils.module import asking, run

ENTRY = asking("storage", query_redundancy, {"wait": {"type": "int", "default": 0}})


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
