#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_mgr_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_mgr_info
short_description: Get the Ceph manager of a node (deprecated)
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Deprecated, with no date of removal. In new tasks, use M(cairn.hci.ceph_info).
  - Returns the managers of the node.
extends_documentation_fragment:
  - cairn.hci._attributes.info
  - cairn.hci._ceph
options:
  name:
    description: The managers to return; those that are here by default.
    type: list
    elements: str
  client:
    description: The name to connect as, with its type.
    type: str
    default: mon.
seealso:
  - module: cairn.hci.ceph_mgr
"""

EXAMPLES = r"""
- name: Find out whether the manager runs
  cairn.hci.ceph_mgr_info:
"""

RETURN = r"""
mgrs:
  description: The manager.
  returned: success
  type: list
  elements: dict
  sample:
    - name: node1
      caps: {mon: allow profile mgr, osd: allow *, mds: allow *}
      keyring: /var/lib/ceph/mgr/ceph-node1/keyring
      substitutes: {}
      enabled: true
      running: true
"""

from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import CONNECTION
from ansible_collections.cairn.hci.plugins.module_utils.ceph.mgr import CephMgr
from ansible_collections.cairn.hci.plugins.module_utils.ceph.mon import STORES
from ansible_collections.cairn.hci.plugins.module_utils.ceph.report import mon_store
from ansible_collections.cairn.hci.plugins.module_utils.deprecated import run_deprecated
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object


class Managers(CephMgr):
    """The managers of this node."""

    def __init__(self, params: Object) -> None:
        """Use the key of this node's monitor, unless the task names another."""
        store = mon_store() if params["client"] == "mon." and not params["keyring"] else None
        super().__init__(params | ({"keyring": str(STORES / f"ceph-{store}" / "keyring")} if store else {}))


def main() -> None:
    """Entry point."""
    run_deprecated("ceph_mgr_info", "ceph_info", Managers, CONNECTION | {"client": {"type": "str", "default": "mon."}})


if __name__ == "__main__":
    main()
