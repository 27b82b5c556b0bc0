#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_mgr."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_mgr
short_description: Manage the Ceph manager of a node
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Creates the manager's key and keyring, enables and starts its daemon, and waits until the monitors report it.
  - The packaged manager of Debian 13 (Ceph 18.2) can't load its own modules ("PyO3 modules do not yet support
    subinterpreters"). If a node has this bug, O(substitutes) are placed before the packaged modules on the manager's
    Python path. Packaged files are not changed, and the substitutes are removed when the packages no longer need them.
extends_documentation_fragment:
  - cairn.hci._attributes
  - cairn.hci._ceph
options:
  name: &name
    description: Name of the manager, which is the name of its node.
    type: str
  substitutes: &substitutes
    description: Python modules by file name, used if the manager can't load the packaged C(bcrypt).
    type: dict
  modules: &modules
    description:
      - Modules to enable, such as V(prometheus), in all managers of the cluster. Others that are enabled stay so.
      - The managers restart to load a new module.
    type: list
    elements: str
  state: &state
    description: Whether the manager should exist.
    type: str
    choices: [present, absent]
    default: present
  mgrs:
    description: List of managers to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      substitutes: *substitutes
      modules: *modules
      state: *state
  client:
    description: Name of the Ceph client to connect as, including its type.
    type: str
    default: mon.
  timeout:
    description: Seconds to wait for the connection, each command and the start of each daemon before the module fails.
    type: int
    default: 60
requirements:
  - ceph-mgr (on the node)
"""

EXAMPLES = r"""
- name: Create a manager, authenticated with the key of the monitor on the same node
  cairn.hci.ceph_mgr:
    name: node1
    keyring: /var/lib/ceph/mon/ceph-node1/keyring
"""

RETURN = r"""
mgrs:
  description: State of each manager.
  returned: success
  type: list
  elements: dict
  sample:
    - name: node1
      caps: {mon: allow profile mgr, osd: allow *, mds: allow *}
      keyring: /var/lib/ceph/mgr/ceph-node1/keyring
      substitutes: {}
      modules: [iostat, nfs, prometheus]
      enabled: true
      running: true
"""

from ..module_utils.base.module import managing, run
from ..module_utils.engines.ceph.mgr import COMMON, OPTIONS, CephMgr

ENTRY = managing(CephMgr, OPTIONS, COMMON)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
